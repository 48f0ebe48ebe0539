package core

import "valkey/internal/clock"

// File is the state of the saves of the RDB file.
type File struct {
	// LastSave is the time of the last successful save, or of the server's start.
	LastSave clock.Wall
	// Failed is true if a background save has failed, and no save has succeeded since.
	Failed bool

	// savedMs is LastSave on the monotonic clock.
	savedMs clock.Instant
	lastTry clock.Instant
	// scheduled is true while a BGSAVE waits for another snapshot or a transaction to end.
	scheduled bool
	// covered is the number of unsaved changes that the running save includes.
	covered int64
}

func (f *File) savedAt(now clock.Reading) { f.LastSave, f.savedMs = now.Wall(), now.Instant() }

// saveRetry is how many seconds automatic saves wait after a failed attempt.
const saveRetry = 5

// saveIfDue starts a save that a save point asks for, or one that was scheduled.
func (s *Schedule) saveIfDue() {
	f, w, now := &s.File, &s.w, s.now.Instant()
	if w.Held || w.Yielded || s.busy() || f.Failed && now.SecondsSince(f.lastTry) <= saveRetry {
		return
	}
	for _, p := range w.SavePoints {
		if w.Changes >= p.Changes && now.SecondsSince(f.savedMs) > p.Seconds {
			s.note("Reached the save point of %d changes in %d s", p.Changes, p.Seconds)
			s.do(Save{})
			return
		}
	}
	if f.scheduled {
		s.do(Save{Scheduled: true})
	} else if f.Failed && w.Insists && w.StopWrites && len(w.SavePoints) > 0 {
		s.do(Save{})
	}
}

func (s *Schedule) saveAsked(ev SaveAsked) {
	switch {
	case s.w.Saving:
		s.do(Runs)
	case s.busy() && !ev.Schedule && !ev.InExec:
		s.do(OtherRuns)
	case s.busy(), ev.InExec:
		s.File.scheduled = true
		s.note("Background saving scheduled")
		s.do(Scheduled)
	default:
		s.do(Save{})
	}
}

func (s *Schedule) cancelAsked() {
	switch {
	case s.w.Saving:
		s.do(AbortSave{})
		s.note("BGSAVE CANCEL stops the running save")
		s.do(Cancelled)
	case s.File.scheduled:
		s.File.scheduled = false
		s.note("BGSAVE CANCEL drops the scheduled save")
		s.do(Unscheduled)
	default:
		s.do(NoneRuns)
	}
}

// saveTried records an attempt to start a background save. A scheduled save stays scheduled until it has started.
func (s *Schedule) saveTried(ev SaveTried) {
	f := &s.File
	f.lastTry, f.covered = s.now.Instant(), s.w.Changes
	if ev.Failed {
		s.saveEnded(Failed)
		s.do(NotStarted)
		return
	}
	f.scheduled = f.scheduled && !ev.Scheduled
	s.do(Started)
}

// saveEnded records a save's outcome. Changes made during the save still count as unsaved.
func (s *Schedule) saveEnded(o Outcome) {
	f := &s.File
	switch o {
	case Succeeded:
		s.do(DeductSaved{f.covered})
		f.savedAt(s.now)
		f.Failed = false
		f.covered = 0
	case Failed:
		f.Failed = true
	case Unwanted:
	}
	s.updateWriteRefusal()
}
