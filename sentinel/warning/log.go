package warning

import (
	"maps"
	"slices"
	"time"
)

const (
	trackedMax = 256 // warnings of one Log
	remarksMax = 32  // kept for HISTORY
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

// span is the life of a condition so far.
type span struct{ since, seen, written time.Duration }

// Remark is a warning that was written.
type Remark struct {
	At    time.Duration // the last time
	Text  string
	Times int
}

// Lasts notes that a condition holds, and reports whether to write it: first when it has held for after, then every so
// often.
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

// Sweep forgets the warnings that were not found at this look, unless they were written within the last minute.
func (l *Log) Sweep(now time.Duration) {
	maps.DeleteFunc(l.lasting, func(_ Warning, s span) bool {
		return s.seen != now && (s.written == 0 || now-s.written >= time.Minute)
	})
}

// Throttle reports whether to write an incident: at once, and then once a minute at most.
func (l *Log) Throttle(w Warning, now time.Duration) bool { return l.Lasts(w, now, 0, time.Minute) }

// Remember keeps a warning for HISTORY. One that repeats is kept once, with a count.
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
