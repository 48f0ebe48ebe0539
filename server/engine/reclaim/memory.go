package reclaim

import (
	"valkey/frontend/session"
	"valkey/server/engine/observe"
	"valkey/server/repl"
	"valkey/store"
)

// Memory adds up the memory in use.
type Memory struct {
	front     *session.Front
	store     *store.Store
	history   *repl.History
	observers *observe.List
	headroom  Headroom

	scriptBytes int // of the texts of scripts and functions
}

const (
	// BaseMemory is what an empty server reports: code and tables that do not grow with data or clients.
	BaseMemory = 1 << 20
	// backlogSlack is the fraction of the backlog, one in so many, that its last block and its bookkeeping may add.
	backlogSlack = 16
)

// NewMemory returns the accounts of one engine.
func NewMemory(
	front *session.Front, st *store.Store, history *repl.History, observers *observe.List, headroom Headroom,
) *Memory {
	return &Memory{front: front, store: st, history: history, observers: observers, headroom: headroom}
}

// SetScriptBytes records the size of the texts of scripts and functions.
func (m *Memory) SetScriptBytes(n int) { m.scriptBytes = n }

// ScriptBytes returns that size.
func (m *Memory) ScriptBytes() int { return m.scriptBytes }

// Used is used_memory.
func (m *Memory) Used() uint64 {
	features := m.observers.Memory()
	return m.own() + features.Dataset + features.Streams
}

// NotEvictable is the part of Used that does not count against maxmemory: what slow replicas and other receivers of
// effects have yet to be sent. Evicting for it would lengthen their streams, and so evict more.
func (m *Memory) NotEvictable() uint64 { return m.beyondBacklog() + m.observers.Memory().Streams }

// limited is what maxmemory limits: Used without NotEvictable.
func (m *Memory) limited() uint64 { return m.own() + m.observers.Memory().Dataset - m.beyondBacklog() }

// own is Used without the features.
func (m *Memory) own() uint64 {
	return uint64(m.store.Used()) + uint64(m.front.ClientMemory()) + uint64(m.history.Memory()) + uint64(m.scriptBytes) +
		BaseMemory
}

func (m *Memory) beyondBacklog() uint64 {
	size := m.front.Config.ReplBacklogSize
	return uint64(max(0, int64(m.history.Memory())-size-size/backlogSlack))
}
