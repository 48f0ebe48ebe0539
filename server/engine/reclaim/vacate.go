package reclaim

import (
	"time"

	"valkey/frontend/session"
	"valkey/store"
)

// Vacator makes the room of evicted keys available to what they were evicted for. Eviction leaves holes between the
// other keys, which serve only data of the same size. So when something else has grown at the data's expense, such as
// clients or the backlog, the Vacator closes holes and gives their pages back to the system.
type Vacator struct {
	front   *session.Front
	store   *store.Store
	evictor *Evictor

	// beside is the bytes that counted against maxmemory beside the store's data at the last step.
	beside int
	// owed is by how many bytes those have grown without the store giving pages back. It is at most what resident
	// memory exceeds maxmemory by.
	owed int
	// compacting is true until a round through the keys has ended: most slabs become empty only near its end.
	compacting bool
	// besideAtRound is beside at the end of the last round.
	besideAtRound int
}

const (
	// One part in toleranceParts of maxmemory may be owed, and at least toleranceMin bytes. A round through all keys is
	// not worth less.
	toleranceParts = 64
	toleranceMin   = 2 << 20
	// A step takes vacateSlice for each tolerance that is owed, and at most vacateSliceMax. That slows down the clients
	// that grow faster than room is made.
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

// endRound forgives what is still owed after a round during which little has changed. Some holes cannot be closed, and
// must not cost one round after the other.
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

// vacate gives some freed pages back, or else makes some. It reports false when a round of compaction has ended.
func (v *Vacator) vacate() (more bool) {
	if _, freed := v.store.Slack(); freed >= min(v.owed, vacateRelease) {
		v.owed -= v.store.ReleaseFreed(min(v.owed, vacateRelease))
		return true
	}
	v.compacting = v.store.Compact(compactSlice)
	return v.compacting
}
