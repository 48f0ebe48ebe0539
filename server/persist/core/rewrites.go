package core

import "valkey/internal/clock"

// Log is how the append-only file stands.
type Log struct {
	On        bool  // effects are logged, or will be
	Waiting   bool  // for the first base: on, but nothing counts yet
	Scheduled bool  // a rewrite waits for what runs
	Rewriting bool  // one is asked for, or runs
	Failed    bool  // the latest did not succeed
	Failures  int64 // one after the other
	Baseless  bool  // The first base has failed, so no restart could replay a write until another succeeds.

	first     bool          // the rewrite makes the base that is waited for
	delayMin  int64         // minutes that rewrites wait after so many failures
	resumesAt clock.Instant // 0: they do not wait
}

const (
	// rewriteFailuresMax is how many rewrites may fail one after the other before the next waits.
	rewriteFailuresMax = 3
	// rewriteDelayMax is the longest wait, in minutes.
	rewriteDelayMax = 60
	// baselessDelayMs is the wait of a log without a base. It does not grow, since writes are refused meanwhile.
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

// logOn turns the log on: with a rewrite, since it has to hold what there is already.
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

// logOff turns it off. A rewrite may still succeed, but its base is not that of a log that is turned on again.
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
		l.Scheduled, l.Failures = true, 0 // asked for by hand, it need not wait
		s.note("AOF rewrite scheduled")
		s.do(Scheduled)
	default:
		s.rewrite()
		s.do(Started)
	}
}

// rewriteIfDue starts a rewrite that was scheduled, or that the state of the log asks for.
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

// limited reports whether a rewrite that is due has to wait: each that fails leaves one more increment, so the waits
// double from a minute to an hour.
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
		l.delayMin = min(max(l.delayMin*2, 1), rewriteDelayMax)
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

// rewriteEnded notes whether a new base is there. A log that still waits for one is tried again, and takes no writes
// once a try has failed.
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
