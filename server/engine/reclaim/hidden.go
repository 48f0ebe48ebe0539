package reclaim

import (
	"slices"

	"valkey/store"
)

// Hidden is where a task builds a value that no client sees yet. It does not count against maxmemory: in Valkey the
// command takes one step, so nothing is evicted or refused while both it and the value that it replaces exist.
type Hidden struct {
	*store.DB
	aside  *store.Aside
	memory *Memory
}

// NewHidden returns an empty database, which the caller has to Drop.
func (m *Memory) NewHidden() *Hidden {
	aside := m.store.Aside()
	h := &Hidden{DB: aside.DB(0), aside: aside, memory: m}
	m.hidden = append(m.hidden, h)
	return h
}

// Bytes returns what it takes of the store's memory.
func (h *Hidden) Bytes() int { return h.aside.Bytes() }

// Drop leaves what is in it as garbage. It may be called again.
func (h *Hidden) Drop() {
	h.aside.Drop(true)
	h.memory.hidden = slices.DeleteFunc(h.memory.hidden, func(o *Hidden) bool { return o == h })
}

func (m *Memory) hiddenBytes() (n uint64) {
	for _, h := range m.hidden {
		n += uint64(h.Bytes())
	}
	return n
}
