package engine

import (
	"time"

	"valkey/internal/clock"
	"valkey/server/engine/reclaim"
	"valkey/server/engine/state"
	"valkey/server/engine/waiting"
)

// Stepper is a hook for the background work that a feature does at the end of each batch of commands. It does not run
// while a command has yielded.
type Stepper struct {
	// When arms the stepper: it runs only while one of these states is set.
	When state.Set
	// Step does a bounded slice of work. Like Engine.After, it returns its next deadline (or 0) and whether more work is
	// ready. run executes the commands that the feature has kept in a waiting.Line.
	Step func(run waiting.Run) (nextMs clock.Instant, more bool)
}

// AddStepper attaches a stepper for the life of the engine. Steppers run in the order in which they were added.
func (e *Engine) AddStepper(s Stepper) { e.steppers = append(e.steppers, s) }

// samplePeriodMs is the time between two samples of the rates in INFO.
const samplePeriodMs = 100

// Cron does the background work of a tick, hz times a second. It returns when to call it again.
func (e *Engine) Cron() (nextMs clock.Instant) {
	now := e.Now()
	hz := max(e.Config.Hz, 1)
	tick := 1000 / hz
	if e.Switches.CronPaused || e.Busy() {
		return now.AddMs(tick)
	}
	start := e.Front.Monotonic()
	e.Expirer.SlowCycle(time.Duration(tick) * time.Millisecond)
	e.Front.ClientsCron(hz)
	e.Compactor.AgeFreed()
	e.States.Set(state.MemoryLimited, e.Store.Limited())
	e.reviewShortage()
	e.Tracking.Limit()
	e.HotKeys.Rotate()
	e.Evictor.Continue()
	e.Stats.PeakMemory = max(e.Stats.PeakMemory, e.Memory.Used())
	if now-e.sampledMs >= samplePeriodMs {
		e.sampledMs = now
		e.Front.SampleRates(now)
		read, sent := e.Replicated()
		e.Stats.ReplicationInPerSecond.Sample(read, now)
		e.Stats.ReplicationOutPerSecond.Sample(sent, now)
	}
	e.Stats.CronNs += e.Front.Monotonic() - start
	return now.AddMs(tick)
}

// After ends a batch: it continues background work, and serves the clients whose wait is over. It returns the next
// deadline, or 0, and whether more work is ready right now.
func (e *Engine) After() (nextMs clock.Instant, more bool) {
	if e.Busy() {
		if !e.suspended.listening {
			e.resume()
		}
		if e.Busy() {
			e.endBusyGrace()
			return 0, !e.suspended.listening
		}
	}
	e.Evictor.Continue()
	e.Expirer.FastCycle()
	if e.Waiting.AnyReady() { // Serve clients blocked on keys that were deleted in the background, or loaded.
		e.Waiting.ServeReady(e.retry)
	}
	more = e.Store.Reclaimable() && e.Store.Reclaim(reclaim.GarbageSlice)
	more = e.Waiting.StepTasks(e.run) || more
	// Steppers run before Resume, so that commands which a feature has postponed see its progress.
	for _, s := range e.steppers {
		if e.States.Any(s.When) {
			ms, again := s.Step(e.run)
			nextMs, more = waiting.Earlier(nextMs, ms), more || again
		}
	}
	for _, ms := range [...]clock.Instant{
		e.Waiting.RingAlarms(e.retry), e.Waiting.TimeOut(), e.Waiting.Resume(e.run),
		e.Compactor.Compact(), e.Compactor.Release(), e.Front.EndDrains(),
	} {
		nextMs = waiting.Earlier(nextMs, ms)
	}
	e.Front.Broadcast()
	e.Front.EvictClients()
	e.Front.GuardMemory()
	e.Waiting.FreeArguments()
	more = e.Vacator.Step() || more
	if !e.Busy() { // A resumed command may have yielded.
		e.activity.endTurn()
	}
	return nextMs, more || e.Evictor.Running()
}

// CheckReplicaWaits serves the clients that wait for replicas, after an acknowledgement.
func (e *Engine) CheckReplicaWaits() { e.Waiting.ServeReplicaWaits(e.run) }

// StepStream runs one slice of the background work that a command from the primary's replication stream waits for, and
// reports whether there is more. The command takes effect in the last slice, so the caller can count it as executed
// before releasing the lock.
func (e *Engine) StepStream() (more bool) { return e.Waiting.StepStream(e.run) }
