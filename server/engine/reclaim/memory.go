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

	// scriptBytes is the size of the texts of scripts and functions.
	scriptBytes int
	// staged returns the size in bytes of an incoming data set that may yet be rejected. It is nil while there is none.
	staged func() int
	// hidden lists the databases in which tasks are building values.
	hidden []*Hidden
	// tls returns the bytes that the connections' TLS layers take. It is nil until SetTLS.
	tls func() uint64
}

const (
	// BaseMemory is what an empty server reports: code and tables that do not grow with data or clients.
	BaseMemory = 1 << 20
	// backlogSlack lets the backlog exceed repl-backlog-size by 1/backlogSlack, for its last block and its bookkeeping.
	backlogSlack = 16
)

// NewMemory returns the memory accounting of one engine.
func NewMemory(
	front *session.Front, st *store.Store, history *repl.History, observers *observe.List, headroom Headroom,
) *Memory {
	return &Memory{front: front, store: st, history: history, observers: observers, headroom: headroom}
}

// SetScriptBytes records the size of the texts of scripts and functions.
func (m *Memory) SetScriptBytes(n int) { m.scriptBytes = n }

// ScriptBytes returns the size of the texts of scripts and functions.
func (m *Memory) ScriptBytes() int { return m.scriptBytes }

// SetStaged sets the function that returns the size of an incoming data set that may yet be rejected; nil means none.
// Those bytes do not count against maxmemory, so that no key is evicted and no write refused for them.
func (m *Memory) SetStaged(bytes func() int) { m.staged = bytes }

// SetTLS sets the function that returns the memory of the connections' TLS layers. As in Valkey, no key is evicted for
// that memory.
func (m *Memory) SetTLS(bytes func() uint64) { m.tls = bytes }

// TLS returns the bytes that the connections' TLS layers take.
func (m *Memory) TLS() uint64 {
	if m.tls == nil {
		return 0
	}
	return m.tls()
}

// exempt returns the bytes that do not count against maxmemory. It leaves out two amounts that do not count either: TLS
// buffers and observe.Memory.Streams.
func (m *Memory) exempt() uint64 {
	n := m.beyondBacklog() + m.hiddenBytes() + uint64(m.front.AbsentBytes())
	if m.staged != nil {
		n += uint64(m.staged())
	}
	return n
}

// Used is used_memory.
func (m *Memory) Used() uint64 {
	features := m.observers.Memory()
	return m.own() + features.Dataset + features.Streams + m.TLS()
}

// NotEvictable is the part of Used that does not count against maxmemory: what slow replicas and other receivers of
// effects have yet to be sent. Evicting for it would lengthen their streams, and so evict more. See also SetStaged
// and session.Front.AbsentBytes.
func (m *Memory) NotEvictable() uint64 { return m.exempt() + m.observers.Memory().Streams + m.TLS() }

// limited returns the bytes that count against maxmemory: Used minus NotEvictable.
func (m *Memory) limited() uint64 { return m.own() + m.observers.Memory().Dataset - m.exempt() }

// own is Used without the memory of TLS and what the engine's observers hold outside the store.
func (m *Memory) own() uint64 {
	return uint64(m.store.Used()+m.Clients()+m.history.Memory()+m.scriptBytes) + BaseMemory
}

// Abandoned implements session.Budget.
func (m *Memory) Abandoned() int { return m.store.Abandoned() }

// Clients is what clients make the server keep: their own memory, and the overwritten or deleted values that they are
// still being sent.
func (m *Memory) Clients() int { return m.front.ClientMemory() + m.store.Abandoned() }

func (m *Memory) beyondBacklog() uint64 {
	size := m.front.Config.ReplBacklogSize
	return uint64(max(0, int64(m.history.Memory())-size-size/backlogSlack))
}
