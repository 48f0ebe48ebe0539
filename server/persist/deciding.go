package persist

import (
	"errors"

	"valkey/configs"
	"valkey/internal/clock"
	"valkey/server/engine"
	"valkey/server/engine/state"
	"valkey/server/persist/core"
)

// Scheduler is what saver and appender share, so that their snapshots take turns.
type Scheduler struct {
	*server
	Jobs     Jobs
	schedule core.Schedule
	// stepAt is Storage.decide.
	stepAt func(ev core.Event, now clock.Reading) core.Answer
}

// step is stepAt at the time of the current batch.
func (s *Scheduler) step(ev core.Event) core.Answer { return s.stepAt(ev, s.engine.Front.Clocks()) }

// Running reports whether a snapshot of one of the given kinds is being made. No kinds means all but Export. A rewrite
// also counts before its snapshot begins, and while its files are being installed.
func (s *Scheduler) Running(kinds ...Kind) bool {
	return s.schedule.Log.Rewriting && Rewrite.among(kinds) || s.Jobs.runs(kinds)
}

// decide passes an event to the core.Schedule, and carries out the actions that it returns. The result is the answer
// for the client, if the event has one.
func (s *Storage) decide(ev core.Event, now clock.Reading) (answer core.Answer) {
	for _, a := range s.Scheduler.schedule.Step(ev, s.world(), now) {
		switch a := a.(type) {
		case core.Save:
			answer, _ = s.Saver.startSave(a, s.FileCodec(), nil) // startSave logs its errors.
		case core.AbortSave:
			s.Scheduler.Jobs.Abort(ErrUnwanted, Save, Sync)
		case core.DeductSaved:
			s.engine.Keyspace.SetDirty(s.engine.Keyspace.Dirty() - a.Changes)
		case core.Rewrite:
			s.Appender.startRewrite(a.First)
		case core.AbortRewrite:
			s.Appender.abortRewrite()
		case core.Writes:
			s.engine.States.SetDiskError(s.diskError(a))
			s.engine.States.Set(state.AOFFails, s.Appender.seen.Err != nil)
		case core.Answer:
			answer = a
		case core.Note:
			s.tell(a.Warning, a.Text)
		}
	}
	return answer
}

func (s *Storage) world() core.World {
	c := s.config
	e := s.engine
	a := &s.Appender
	return core.World{
		Changes: e.Keyspace.Dirty(), Busy: s.Scheduler.Running(), Saving: s.Scheduler.Running(Save, Sync), Yielded: e.Busy(),
		Held:       e.Switches.CronPaused || e.States.Any(state.Loading|state.AsyncLoading),
		SavePoints: c.Save, StopWrites: c.StopWritesOnBgsaveError,
		Insists: s.strict() && s.isReplica(), // It would be unfit for a failover meanwhile.
		LogSize: a.seen.Size, BaseSize: a.seen.BaseSize, LogBroken: a.seen.Err != nil, LogDoubtful: a.seen.Doubtful,
		Growth: c.AutoAofRewritePercentage, MinSize: c.AutoAofRewriteMinSize,
	}
}

// diskError returns the MISCONF error with which writes are refused in state w, or nil if they are accepted.
func (s *Storage) diskError(w core.Writes) error {
	switch {
	case w == core.Taken:
		return nil
	case w == core.LogFailed:
		return engine.ErrDiskLog(configs.Strerror(s.Appender.seen.Err))
	case w == core.BaseFailed:
		return engine.ErrNoBase
	case s.config.ExtendedRedisCompatibility:
		return engine.ErrDiskSave("Redis")
	}
	return engine.ErrDiskSave("Valkey")
}

func outcomeOf(err error) core.Outcome {
	switch {
	case err == nil:
		return core.Succeeded
	case errors.Is(err, ErrUnwanted):
		return core.Unwanted
	}
	return core.Failed
}
