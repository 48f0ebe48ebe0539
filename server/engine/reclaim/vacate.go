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
	// owed is how many bytes the store should return to the system: the growth of beside that it has not yet made up for.
	// It is capped at the excess of resident memory over maxmemory.
	owed int
	// compacting is true until a round through the keys has ended: most slabs become empty only near its end.
	compacting bool
	// besideAtRound is the value of beside at the end of the last round of compaction.
	besideAtRound int
}

const (
	// Compaction starts only once owed reaches the tolerance: maxmemory/toleranceParts, but at least toleranceMin bytes.
	// Less is not worth a round through all keys.
	toleranceParts = 64
	toleranceMin   = 2 << 20
	// A step takes vacateSlice, plus vacateSlice for each multiple of the tolerance that is owed, up to vacateSliceMax.
	// That slows down clients whose memory grows faster than pages are freed.
	vacateSlice    = 250 * time.Microsecond
	vacateSliceMax = 2 * time.Millisecond
	// vacateRelease is how many bytes go back to the system between two readings of the clock.
	vacateRelease = 512 << 10
)

// NewVacator returns the Vacator of one engine.
func NewVacator(evictor *Evictor) *Vacator {
	return &Vacator{front: evictor.with.Front, store: evictor.with.Store, evictor: evictor}
}

// Step does a slice of the work after a batch, and reports whether there is more.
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

// endRound resets owed after a round of compaction during which beside has hardly changed. Some holes cannot be closed,
// and must not cause endless rounds.
func (v *Vacator) endRound(tolerance int) {
	if change := v.beside - v.besideAtRound; max(change, -change) < tolerance/2 && !v.evictor.Running() {
		v.owed = 0
	}
	v.besideAtRound = v.beside
}

// reckon brings owed up to date, and returns how much of it the store could give back now.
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
