package reclaim

import "math"

// Headroom says whether the process has the memory for the work of a request. Any goroutine may ask.
type Headroom interface {
	// Heap reports whether n more bytes may be allocated on the Go heap.
	Heap(n int) bool
	// Pages reports whether n more bytes of the arena may become resident.
	Pages(n int) bool
	// Tight reports whether the process was near its limit when Heap or Pages last checked.
	Tight() bool
	// Mappable returns how many more bytes may be mapped outside the heap; math.MaxInt without a limit.
	Mappable() int
}

// Boundless is the Headroom of a process without limits.
type Boundless struct{}

// Heap is always true.
func (Boundless) Heap(int) bool { return true }

// Pages is always true.
func (Boundless) Pages(int) bool { return true }

// Tight is always false.
func (Boundless) Tight() bool { return false }

// Mappable is math.MaxInt.
func (Boundless) Mappable() int { return math.MaxInt }

// Headroom returns the process's Headroom, for work outside the engine lock. It needs no lock itself.
func (m *Memory) Headroom() Headroom { return m.headroom }

// CanAllocate reports whether a command may allocate n bytes on the heap. Before answering no, it makes the store
// return its freed pages to the system.
func (m *Memory) CanAllocate(n int) bool {
	if m.headroom.Heap(n) {
		return true
	}
	m.store.Purge()
	return m.headroom.Heap(n)
}

// HasPages is CanAllocate for memory outside the heap.
func (m *Memory) HasPages(n int) bool {
	if m.headroom.Pages(n) {
		return true
	}
	m.store.Purge()
	return m.headroom.Pages(n)
}

// HasMargin implements session.Budget: it reports whether margin more bytes may become resident. Far from the memory
// limit it checks only for taken, the clients' growth since the last check, so that the system's figures are read less
// often.
func (m *Memory) HasMargin(taken, margin int) bool {
	return m.headroom.Pages(min(taken, margin)) && !m.headroom.Tight() || m.HasPages(margin)
}

// leaseMin is the smallest client buffer that is taken from the arena. A smaller one is not worth its bookkeeping, and
// would lie between the keys, where compaction cannot move it.
const leaseMin = 4 << 10

// Take allocates n bytes for a client to keep, or returns nil if the process has no memory. It prefers the arena, whose
// memory can be reused at once, also for data. free must be called under the engine lock, and is nil if buf is on the
// heap.
func (m *Memory) Take(n int) (buf []byte, free func()) {
	if n < leaseMin {
		return make([]byte, n), nil
	}
	if lease, ok := m.store.Lease(n, m.headroom.Pages); ok {
		return lease.Bytes(), lease.End
	}
	if m.CanAllocate(n) {
		return make([]byte, n), nil
	}
	m.front.NoteRefusal()
	return nil, nil
}

// TakeAnyway is Take for an allocation that must not fail: it falls back to the heap.
func (m *Memory) TakeAnyway(n int) (buf []byte, free func()) {
	if buf, free = m.Take(n); buf == nil {
		buf = make([]byte, n)
	}
	return buf, free
}

// CanStore reports whether the data may grow by n bytes. Before answering no, it makes the store free its garbage and
// return the pages to the system.
func (m *Memory) CanStore(n int) bool {
	for more := true; !m.headroom.Pages(n); {
		if !more {
			return false
		}
		for goal := m.store.Garbage() - max(n, reclaimStep); more && m.store.Garbage() > goal; {
			more = m.store.Reclaim(GarbageSlice)
		}
		m.store.Purge()
	}
	return true
}

// reclaimStep is the least garbage, in bytes, that CanStore frees before it asks the system again.
const reclaimStep = 16 << 20
