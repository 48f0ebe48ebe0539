package core

import "valkey/internal/clock"

// File is how the data and its file stand to each other.
type File struct {
	LastSave clock.Wall // of the file, or of the start
	Failed   bool       // a background save has, and no save has succeeded since

	savedMs   clock.Instant // of LastSave
	lastTry   clock.Instant
	scheduled bool  // BGSAVE waits for another snapshot to end
	covered   int64 // changes that the running save has
}

func (f *File) savedAt(now clock.Reading) { f.LastSave, f.savedMs = now.Wall(), now.Instant() }

// saveRetry is how many seconds saves that are due wait after one that failed.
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

// saveTried notes a try. A save that was scheduled stays so until it has begun.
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

// saveEnded leaves the changes that came during a save to the next one.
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
