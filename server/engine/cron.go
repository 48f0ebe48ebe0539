package engine

import "time"

// Cron does the background work of a tick: hz times a second, engine lock held. It returns the Unix time in
// milliseconds by which it wants to be called again, at the latest.
func (e *Engine) Cron() (nextMs int64) {
	now := e.NowMs()
	hz := max(e.Config.Hz, 1)
	tick := 1000 / hz
	if e.debug.cronPaused || e.Busy() {
		return now + tick
	}
	start := e.Monotonic()
	e.expireSlow(time.Duration(tick) * time.Millisecond)
	e.ClientsCron(hz)
	if now-e.cron.agedMs >= freedPeriodMs || now < e.cron.agedMs {
		e.cron.agedMs = now
		e.Store.AgeFreed()
	}
	e.limited = e.Store.Limited()
	e.limitRead()
	if e.Config.Maxmemory > 0 && e.evictable.running {
		e.makeRoom()
	}
	s := &e.Stats
	s.PeakMemory = max(s.PeakMemory, e.UsedMemory())
	if now-e.cron.sampledMs >= samplePeriodMs {
		e.cron.sampledMs = now
		e.SampleRates(now)
	}
	s.CronNs += e.Monotonic() - start
	return now + tick
}

// cronState is the tick's memory.
type cronState struct {
	sampledMs int64
	agedMs    int64 // when the present period of freed memory began, Unix milliseconds
	releaseNs int64 // when the next slice of it may be released, by Monotonic
}

const samplePeriodMs = 100

// After ends a batch: waits that are over or have their keys, a fast expire cycle if the slow one could not keep up. It
// returns the Unix time in milliseconds of the next deadline, 0 when there is none, and whether more work waits right
// now.
func (e *Engine) After() (nextMs int64, more bool) {
	if e.Busy() {
		if !e.aside.waits {
			e.resumeAside()
		}
		if e.Busy() {
			return 0, !e.aside.waits
		}
	}
	if e.Config.Maxmemory > 0 && e.evictable.running {
		e.makeRoom()
	}
	if e.expiry.active {
		e.expireFast()
	}
	if e.blocked.anyReady() { // keys that went in the background, or were loaded
		e.serveReady()
	}
	more = e.Store.Reclaimable() && e.Store.Reclaim(reclaimSlice)
	more = e.stepTasks() || more
	var indexMs int64
	if e.indexed { // before endWaits, which runs the writers that have waited for an index
		var behind bool
		indexMs, behind = e.Indexes.Step()
		more = more || behind
	}
	nextMs = e.endWaits()
	for _, ms := range [...]int64{e.compact(), e.release(), indexMs} {
		if ms > 0 && (nextMs == 0 || ms < nextMs) {
			nextMs = ms
		}
	}
	e.Broadcast()
	e.EvictClients()
	return nextMs, more || e.evictable.running
}

const (
	// freedPeriodMs is how long freed memory is kept for reuse at least; it is kept twice as long at most.
	freedPeriodMs = 3000
	// releaseSlice is how many bytes go back to the system at a time: about 0.4 ms of work. Slices are releasePause
	// apart, so that they take a tenth of the time.
	releaseSlice = 4 << 20
	releasePause = 4 * time.Millisecond
)

// release gives a slice of idle memory back to the system. It returns the time of the next one in Unix milliseconds, 0
// without one.
func (e *Engine) release() (nextMs int64) {
	if e.Store.Idle() == 0 {
		return 0
	}
	if e.BatchNs >= e.cron.releaseNs {
		e.Store.Release(releaseSlice)
		e.cron.releaseNs = e.BatchNs + int64(releasePause)
	}
	return e.NowMs() + time.Duration(e.cron.releaseNs-e.BatchNs).Milliseconds() + 1
}

// reclaimSlice is how many keys or elements of garbage one slice frees: well below a millisecond.
const reclaimSlice = 2048
