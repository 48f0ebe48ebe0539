package core

import (
	"valkey/internal/backoff"
	"valkey/internal/clock"
)

// Log is the state of the AOF and its rewrite.
type Log struct {
	// On is true if writes are appended to the AOF, or will be once its first rewrite begins.
	On bool
	// Waiting is true while the AOF is on but has no base yet, so that nothing in it could be loaded.
	Waiting bool
	// Scheduled is true if a rewrite is to start as soon as it can.
	Scheduled bool
	// Rewriting is true from the Rewrite action until RewriteEnded.
	Rewriting bool
	// Failed is true if a rewrite has failed, and none has succeeded since.
	Failed bool
	// Failures counts consecutive failed rewrites.
	Failures int64
	// Baseless is true if the AOF's first base could not be written. Writes are refused until a retry succeeds, since a
	// restart could not replay them.
	Baseless bool

	// first is true if the running rewrite writes the AOF's first base, and so will clear Waiting.
	first bool
	// delayMin is the current backoff between failing rewrites, in minutes.
	delayMin int64
	// resumesAt is when the backoff ends, or 0 if none is running.
	resumesAt clock.Instant
}

const (
	// rewriteFailuresMax is the number of consecutive failed rewrites at which the backoff begins.
	rewriteFailuresMax = 3
	// rewriteDelayMax is the longest backoff, in minutes.
	rewriteDelayMax = 60
	// baselessDelayMs is the backoff for an AOF without a base. It does not grow, since writes are refused meanwhile.
	baselessDelayMs = 5000
)

func (l *Log) begin() {
	l.Rewriting = true
	l.Scheduled = false
	l.first = l.Waiting
}

func (s *Schedule) rewrite() {
	s.Log.begin()
	s.note("AOF rewrite started")
	s.do(Rewrite{First: s.Log.first})
}

// logOn turns the AOF on. That takes a rewrite, since the AOF must also hold the existing data.
func (s *Schedule) logOn(ev LogOn) {
	l := &s.Log
	l.On = true
	l.Waiting = true
	l.Scheduled = true
	if ev.ByHand {
		l.Failures = 0
	}
	switch {
	case l.Rewriting:
		s.note("appendonly is now on: the running AOF rewrite starts again")
		s.do(AbortRewrite{})
	case ev.InExec:
		// Matched by Valkey's tests: "AOF background was scheduled".
		s.note("appendonly is now on, so the first AOF is written after EXEC (AOF background was scheduled)")
	case s.busy():
		s.note("appendonly is now on: the first AOF is written when the running snapshot ends")
	default:
		s.rewrite()
	}
}

// logOff turns the AOF off. A running rewrite may still succeed, but its base does not count if the AOF is turned on
// again.
func (s *Schedule) logOff() {
	l := &s.Log
	l.On = false
	l.Waiting = false
	l.first = false
	l.Baseless = false
	s.updateWriteRefusal()
	if l.Scheduled {
		l.Scheduled = false
		s.note("appendonly is now off: the scheduled AOF rewrite is dropped")
	}
	if l.Rewriting {
		s.note("Killing the running AOF rewrite (it is no child process here)")
		s.do(AbortRewrite{})
	}
}

func (s *Schedule) rewriteAsked(ev RewriteAsked) {
	switch l := &s.Log; {
	case l.Rewriting:
		s.do(Runs)
	case s.busy(), ev.InExec:
		l.Scheduled, l.Failures = true, 0 // A client's request skips the backoff.
		s.note("AOF rewrite scheduled")
		s.do(Scheduled)
	default:
		s.rewrite()
		s.do(Started)
	}
}

// rewriteIfDue starts a rewrite that was scheduled, or that the AOF needs because it has grown or an fsync has failed.
func (s *Schedule) rewriteIfDue() {
	l, w := &s.Log, &s.w
	growth := w.LogSize*100/max(w.BaseSize, 1) - 100
	switch {
	case w.Held, s.busy():
	case l.Scheduled:
		if !s.limited() {
			s.rewrite()
		}
	case !l.On, l.Waiting:
	case w.LogDoubtful && !w.LogBroken:
		if !s.limited() {
			s.warn("An fsync of the AOF failed earlier: rewriting it, so that everything is on disk")
			s.rewrite()
		}
	case w.Growth != 0 && w.LogSize > w.MinSize && growth >= w.Growth && !s.limited():
		s.note("The AOF has grown by %d%% since its last rewrite, so it is rewritten", growth)
		s.rewrite()
	}
}

// limited reports whether an AOF rewrite that is due must wait for the backoff, and starts the backoff if necessary.
// Each failed rewrite leaves one more incremental AOF file, so the delay doubles from a minute up to an hour.
func (s *Schedule) limited() bool {
	l := &s.Log
	switch {
	case l.Failures < rewriteFailuresMax:
		l.delayMin, l.resumesAt = 0, 0
		return false
	case l.resumesAt == 0 && l.Baseless:
		l.resumesAt = s.now.Instant().AddMs(baselessDelayMs)
		return true
	case l.resumesAt == 0:
		l.delayMin = backoff.Next(l.delayMin, 1, rewriteDelayMax)
		l.resumesAt = s.now.Instant().AddMs(l.delayMin * 60_000)
		// Matched by Valkey's tests: "triggered the limit".
		s.warn("Failed AOF rewrites have triggered the limit on retries; the next one is in %d min", l.delayMin)
		return true
	case s.now.Instant() < l.resumesAt:
		return true
	}
	l.resumesAt = 0
	return false
}

// rewriteEnded records a rewrite's outcome. If the AOF still lacks its first base, another rewrite is scheduled, and
// after a failure writes are refused until one succeeds.
func (s *Schedule) rewriteEnded(o Outcome) {
	l := &s.Log
	switch o {
	case Succeeded:
		l.Failed = false
		l.Failures = 0
		l.Waiting = l.Waiting && !l.first
	case Failed:
		l.Failed = true
		l.Failures++
	case Unwanted:
	}
	l.Rewriting, l.Scheduled = false, l.Scheduled || l.Waiting
	if baseless := l.Waiting && (l.Baseless || o == Failed); baseless != l.Baseless {
		l.Baseless = baseless
		s.updateWriteRefusal()
	}
}
