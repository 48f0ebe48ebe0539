package reclaim

import (
	"time"

	"valkey/frontend/session"
	"valkey/store"
)

// Vacator turns the memory of evicted keys into free pages. Eviction leaves holes between the other keys, which only
// data of the same size can reuse. So when something else has grown at the data's expense, such as client buffers or
// the backlog, the Vacator compacts the holes away and returns their pages to the system.
type Vacator struct {
	front   *session.Front
	store   *store.Store
	evictor *Evictor

	// beside is the memory other than the store's data that counted against maxmemory at the last step, in bytes.
	beside int
	// owed is how many bytes the store should return to the system, to make up for the growth of the other memory (the
	// field beside). It is capped at the excess of resident memory over maxmemory.
	owed int
	// compacting is true until the current pass over all keys has ended: most slabs become empty only near its end.
	compacting bool
	// besideAtRound is the memory outside the store (the field beside) at the end of the last compaction pass.
	besideAtRound int
}

const (
	// Compaction starts only once [Vacator.owed], the bytes to return to the system, reaches the tolerance:
	// maxmemory/toleranceParts, but at least toleranceMin. Less is not worth a pass over all keys.
	toleranceParts = 64
	toleranceMin   = 2 << 20
	// A step takes vacateSlice, plus another vacateSlice for each multiple of the tolerance (see toleranceParts) that is
	// due to be returned to the system, up to vacateSliceMax. That slows down clients whose memory grows faster than pages
	// are freed.
	vacateSlice    = 250 * time.Microsecond
	vacateSliceMax = 2 * time.Millisecond
	// vacateRelease is how many bytes go back to the system between two readings of the clock.
	vacateRelease = 512 << 10
)

// NewVacator returns the Vacator of one engine.
func NewVacator(evictor *Evictor) *Vacator {
	return &Vacator{front: evictor.with.Front, store: evictor.with.Store, evictor: evictor}
}

// Step compacts the store and returns free pages to the system for one time slice, after a batch of commands. It
// reports whether there is more to do.
func (v *Vacator) Step() (more bool) {
	maxmemory := int(v.front.Config.Maxmemory)
	if maxmemory <= 0 {
		return false
	}
	tolerance := max(maxmemory/toleranceParts, toleranceMin)
	due := v.reckon(maxmemory)
	if due <= 0 || due < tolerance && !v.compacting {
		v.compacting = false
		return false
	}
	slice := min(vacateSlice*time.Duration(1+due/tolerance), vacateSliceMax)
	for start := v.front.Monotonic(); v.owed > 0 && v.front.Monotonic()-start < int64(slice); {
		if !v.vacate() {
			v.endRound(tolerance)
			return false
		}
	}
	return v.owed > 0
}

// endRound is called after a compaction pass over all keys. If the memory outside the store has hardly changed
// meanwhile, it resets owed: some holes cannot be closed, and must not cause endless passes.
func (v *Vacator) endRound(tolerance int) {
	if change := v.beside - v.besideAtRound; max(change, -change) < tolerance/2 && !v.evictor.Running() {
		v.owed = 0
	}
	v.besideAtRound = v.beside
}

// reckon updates v.owed, the bytes that the store should return to the system, and returns how much of that it could
// give back now.
func (v *Vacator) reckon(maxmemory int) (due int) {
	limited := int(v.evictor.memory.limited())
	beside := limited - v.store.Used()
	holes, freed := v.store.Slack()
	v.owed = max(min(v.owed+beside-v.beside, limited+holes+freed-maxmemory), 0)
	v.beside = beside
	return min(v.owed, holes+freed)
}

// vacate returns some freed pages to the system, or else compacts to free more. It returns false when a round of
// compaction has ended.
func (v *Vacator) vacate() (more bool) {
	if _, freed := v.store.Slack(); freed >= min(v.owed, vacateRelease) {
		v.owed -= v.store.ReleaseFreed(min(v.owed, vacateRelease))
		return true
	}
	v.compacting = v.store.Compact(compactSlice)
	return v.compacting
}
