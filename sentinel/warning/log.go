package warning

import (
	"maps"
	"slices"
	"time"
)

const (
	trackedMax = 256 // distinct warnings that one Log tracks; further ones are not logged
	remarksMax = 32  // logged warnings that one Log keeps for HISTORY
)

// Log decides when warnings are written to the operator's log, and keeps the latest for HISTORY. The zero value is
// ready for use. Times are monotonic and above zero.
//
// Conditions are found by looking periodically: the caller passes each one that it finds to Lasts, then calls Sweep.
// Incidents are found when they happen, and go through Throttle.
type Log struct {
	lasting map[Warning]span
	remarks []Remark
}

// span records when a warning was first found, last found, and last logged (0 for never).
type span struct{ since, seen, written time.Duration }

// Remark is a logged warning that is kept for HISTORY. Times counts how often it was logged.
type Remark struct {
	// At is when the warning was last logged.
	At    time.Duration
	Text  string
	Times int
}

// Lasts records that the condition w holds at now, and reports whether to log it: first once it has held for the
// duration after, and then at intervals of every.
func (l *Log) Lasts(w Warning, now, after, every time.Duration) bool {
	s, known := l.lasting[w]
	if !known {
		if len(l.lasting) >= trackedMax {
			return false
		}
		s.since = now
		if l.lasting == nil {
			l.lasting = map[Warning]span{}
		}
	}
	due := now-s.since >= after && (s.written == 0 || now-s.written >= every)
	s.seen = now
	if due {
		s.written = now
	}
	l.lasting[w] = s
	return due
}

// Sweep forgets the warnings whose condition has ended, meaning that [Log.Lasts] was not called for them with this
// value of now. It keeps those logged within the last minute.
func (l *Log) Sweep(now time.Duration) {
	maps.DeleteFunc(l.lasting, func(_ Warning, s span) bool {
		return s.seen != now && (s.written == 0 || now-s.written >= time.Minute)
	})
}

// Throttle reports whether to log the incident w: at its first occurrence, and then at most once a minute.
func (l *Log) Throttle(w Warning, now time.Duration) bool { return l.Lasts(w, now, 0, time.Minute) }

// Remember keeps w for HISTORY. A repeated warning is kept once, with a count.
func (l *Log) Remember(w Warning, now time.Duration) {
	times := 1
	if n := slices.IndexFunc(l.remarks, func(r Remark) bool { return r.Text == w.text }); n >= 0 {
		times += l.remarks[n].Times
		l.remarks = slices.Delete(l.remarks, n, n+1)
	} else if len(l.remarks) >= remarksMax {
		l.remarks = slices.Delete(l.remarks, 0, 1)
	}
	l.remarks = append(l.remarks, Remark{At: now, Text: w.text, Times: times})
}

// Remarks returns the remembered warnings, oldest first.
func (l *Log) Remarks() []Remark { return slices.Clone(l.remarks) }
