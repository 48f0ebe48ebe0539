package engine

import (
	"valkey/protocol/outlook"
	"valkey/server/engine/state"
	"valkey/store"
)

const (
	// ordinaryDemand is the most bytes that a command may need for its refusal to count against the machine. A larger
	// one is at fault itself.
	ordinaryDemand = 16 << 20
	// Memory is low below ampleRoom bytes plus 1/ampleParts of the data. Servers with the same limit and data differ by
	// less, so that none of them seems better off.
	ampleRoom  = 96 << 20
	ampleParts = 16
)

// shortage is what the engine knows of a lack of memory under the system's limits. maxmemory plays no part.
type shortage struct {
	// unmet is an ordinary demand, in bytes, that the system has refused and would refuse again; 0 for none.
	unmet int
	isLow bool
}

// Illness returns what keeps the engine from storing writes, or soon will.
func (e *Engine) Illness() outlook.Illness {
	switch {
	case e.States.Any(state.AOFFails):
		return outlook.AOFFails
	case e.States.Any(state.Disk):
		return outlook.SaveFails
	case e.shortage.unmet > 0:
		return outlook.NoMemory
	case e.shortage.isLow:
		return outlook.LowMemory
	}
	return outlook.Well
}

// ensure is Store.Ensure, and notes a shortage.
func (e *Engine) ensure(n, spare int) bool {
	ok := e.Store.Ensure(n, spare)
	if !ok && n <= ordinaryDemand {
		e.shortage.unmet = n
	}
	return ok
}

// MeetsShortage reports whether the system has too little memory for an ordinary write such as c. A script's demand is
// not known, so it needs only the reserve.
func (c *Call) MeetsShortage() bool {
	e := c.engine
	if e.shortage.unmet > 0 || !e.States.Any(state.MemoryLimited) {
		return e.shortage.unmet > 0
	}
	n := max(c.demand(), 1)
	return n <= ordinaryDemand && !e.ensure(n, store.SpareForWrites)
}

// reviewShortage finds out whether memory has run low, or has returned.
func (e *Engine) reviewShortage() {
	s := &e.shortage
	if !e.States.Any(state.MemoryLimited) || e.Config.MinSyncReplicas == 0 {
		*s = shortage{}
		return
	}
	if s.unmet > 0 && e.Store.Ensure(s.unmet, store.SpareForWrites) {
		s.unmet = 0
	}
	s.isLow = e.Store.Room() < ampleRoom+int(e.Memory.Used())/ampleParts
}

// DiskGuard is the part of the server that decides the fate of a replica whose disk fails.
type DiskGuard interface {
	// ExitUnlessCovered is called before each write of the primary. It returns only if the replica may go on in memory.
	ExitUnlessCovered()
}
