package core

import (
	"fmt"

	"valkey/configs"
	"valkey/internal/clock"
)

// TickMs is the interval at which the caller sends the events SaveTick and LogTick.
const TickMs = 100

// World is the server's state and configuration, which the caller passes to each Step.
type World struct {
	// Changes counts the changes to the data that are not yet saved.
	Changes int64
	// Busy is true while any snapshot is being made.
	Busy bool
	// Saving is true while a snapshot for the RDB file or for replicas is being made.
	Saving bool
	// Held is true while data is being loaded, or background work is paused.
	Held bool
	// Yielded is true while a long command, such as a script, has yielded in the middle of its changes.
	Yielded bool

	SavePoints []configs.SavePoint
	// StopWrites is stop-writes-on-bgsave-error.
	StopWrites bool
	// Insists is true if a failed save that stops writes is retried without waiting for a save point.
	Insists bool

	// LogSize and BaseSize are the AOF's size in bytes now, and just after its last rewrite.
	LogSize, BaseSize int64
	// LogBroken is true while the AOF has a write or fsync error.
	LogBroken bool
	// LogDoubtful is true if an fsync of the AOF has failed since its last rewrite, so some of it may not be on disk.
	LogDoubtful bool
	// Growth and MinSize are auto-aof-rewrite-percentage and auto-aof-rewrite-min-size.
	Growth, MinSize int64
}

// Schedule is the state machine that decides about one server's saves and rewrites. Callers may read its fields, but
// only Step changes them.
type Schedule struct {
	File File
	Log  Log

	// w is the World of the current Step.
	w   World
	now clock.Reading
	out []Action
}

// New returns a Schedule that treats now as the time of the last save.
func New(now clock.Reading) (s Schedule) {
	s.File.savedAt(now)
	return s
}

// Step handles one event and returns the actions for the caller to carry out. A tick at which nothing is due allocates
// nothing.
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

// busy reports whether a new snapshot has to wait. A rewrite also counts before its snapshot begins and after it ends.
func (s *Schedule) busy() bool { return s.w.Busy || s.Log.Rewriting }

// updateWriteRefusal emits a Writes action: writes are refused while they cannot be made durable, and accepted
// otherwise.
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
