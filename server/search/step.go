package search

import (
	"cmp"
	"slices"

	"valkey/internal/clock"
	"valkey/server/engine/state"
)

// schedule queues ix for Step, unless it is already queued.
func (r *Registry) schedule(ix *Index) {
	if !ix.busy {
		ix.busy = true
		r.busy = append(r.busy, ix)
	}
}

// Step does one time slice of pending indexing work. The indexes share the slice round-robin, so its length does not
// grow with their number.
func (r *Registry) Step() (nextMs clock.Instant, more bool) {
	e := r.server
	r.recountAll()
	r.followTopology()
	if len(r.busy) == 0 || e.States.Any(state.Loading) {
		e.States.Set(r.lagging, false)
		r.paused = false
		return 0, false
	}
	r.writers.resize(r.Writers())
	r.paused = slices.ContainsFunc(r.busy, func(ix *Index) bool { return ix.backfill.active() }) && !e.Evictor.MakeRoom()
	end, steps := e.Front.Monotonic()+cmp.Or((e.Front.LastNs-e.Front.BatchNs)/2, int64(idleSlice)), 0
	over := func() bool {
		steps++
		return steps >= sliceSteps || e.Front.Monotonic() >= end
	}
	crowded, state := r.crowded(), idle
	for n := len(r.busy); n > 0 && state != working; n-- {
		ix := r.busy[0]
		state = ix.step(over)
		r.recount(ix)
		r.busy, ix.busy = slices.Delete(r.busy, 0, 1), state != idle
		if ix.busy {
			r.busy = append(r.busy, ix)
		}
		if state == waiting && (ix.filling.Len() > 0 || !r.paused) {
			nextMs = e.Now() + 1
		}
	}
	if state == working {
		nextMs = e.Now() + 1
		more = !crowded || slices.ContainsFunc(r.busy, func(ix *Index) bool { return !ix.onlyBackfills() })
	}
	if e.States.Any(r.lagging) {
		e.States.Set(r.lagging, slices.ContainsFunc(r.busy, (*Index).behind))
	}
	return nextMs, more
}

// recountAll recounts the memory of all indexes and logs their workers' text warnings, at most once every recountMs.
func (r *Registry) recountAll() {
	now, before := r.server.Now(), r.bytes
	if now-r.countedMs < recountMs {
		return
	}
	r.countedMs = now
	r.recount(r.all...)
	for _, ix := range r.all {
		ix.warnOfText()
	}
	if r.bytes > before { // Start eviction here, since no command may arrive to trigger it.
		r.server.Evictor.Start()
	}
}

// crowded reports whether batches of commands follow each other closely. Each Step that has work calls it once.
func (r *Registry) crowded() bool {
	e := r.server
	if e.Front.LastNs > e.Front.BatchNs {
		r.commandsNs = [2]int64{r.commandsNs[1], e.Front.BatchNs}
	}
	return r.commandsNs[0] > 0 && e.Front.BatchNs-r.commandsNs[0] < int64(crowdedSpan)
}
