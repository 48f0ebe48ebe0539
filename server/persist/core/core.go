package core

import (
	"fmt"

	"valkey/configs"
	"valkey/internal/clock"
)

// TickMs is how often SaveTick and LogTick are to come.
const TickMs = 100

// World is how the server stands at a moment.
type World struct {
	Changes int64 // that no save has seen
	Busy    bool  // a snapshot is being made
	Saving  bool  // for the data file or for replicas
	Held    bool  // data is being loaded, or background work is paused
	Yielded bool  // a command is in the middle of its changes

	SavePoints []configs.SavePoint
	StopWrites bool // stop-writes-on-bgsave-error

	LogSize, BaseSize int64 // of the log now, and after its latest rewrite
	LogBroken         bool  // it takes no writes
	LogDoubtful       bool  // it does, but an fsync has failed: what it held then may not be on the disk
	Growth, MinSize   int64 // auto-aof-rewrite-percentage and auto-aof-rewrite-min-size
}

// Schedule decides for one server. Its fields are there to be read: only Step changes them.
type Schedule struct {
	File File
	Log  Log

	w   World // of the present step
	now clock.Reading
	out []Action
}

// New begins at a time, which counts as that of the last save.
func New(now clock.Reading) (s Schedule) {
	s.File.savedAt(now)
	return s
}

// Step takes in what happened at a time, and says what is to be done. A tick at which nothing is due allocates nothing.
func (s *Schedule) Step(ev Event, w World, now clock.Reading) []Action {
	s.w = w
	s.now = now
	s.out = nil
	switch ev := ev.(type) {
	case Loaded:
		s.File.savedAt(now)
		s.do(DeductSaved{w.Changes})
	case SaveTick:
		s.saveIfDue()
	case SaveAsked:
		s.saveAsked(ev)
	case CancelAsked:
		s.cancelAsked()
	case SaveTried:
		s.saveTried(ev)
	case SaveEnded:
		s.saveEnded(ev.Outcome)
	case SavedNow:
		s.File.covered = w.Changes
		s.saveEnded(Succeeded)
	case Changed:
		s.updateWriteRefusal()
	case LogFound:
		s.Log.On = true
	case LogOn:
		s.logOn(ev)
	case LogOff:
		s.logOff()
	case LogAdopts:
		s.Log.On, s.Log.Waiting = true, true
		s.Log.begin()
	case LogMoves:
		s.Log.Waiting, s.Log.first = true, true
		s.updateWriteRefusal()
	case LogTick:
		s.rewriteIfDue()
	case RewriteAsked:
		s.rewriteAsked(ev)
	case RewriteEnded:
		s.rewriteEnded(ev.Outcome)
	}
	return s.out
}

func (s *Schedule) do(a Action) { s.out = append(s.out, a) }

func (s *Schedule) note(format string, args ...any) { s.do(Note{Text: fmt.Sprintf(format, args...)}) }

func (s *Schedule) warn(format string, args ...any) {
	s.do(Note{Warning: true, Text: fmt.Sprintf(format, args...)})
}

// busy reports whether a new snapshot has to wait. A rewrite counts before its snapshot begins, and after it.
func (s *Schedule) busy() bool { return s.w.Busy || s.Log.Rewriting }

// updateWriteRefusal refuses writes while they cannot be made durable, or takes them again.
func (s *Schedule) updateWriteRefusal() {
	switch {
	case s.File.Failed && s.w.StopWrites && len(s.w.SavePoints) > 0:
		s.do(SaveFailed)
	case s.w.LogBroken:
		s.do(LogFailed)
	case s.Log.Baseless:
		s.do(BaseFailed)
	default:
		s.do(Taken)
	}
}
