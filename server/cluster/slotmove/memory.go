package slotmove

import (
	"strconv"

	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/server/cluster/slotjob"
)

// sizeCapability precedes the bytes that a job's slots take at the source, in a SYNCSLOTS CAPA. Valkey ignores it.
const sizeCapability = "data-bytes"

// overshootShare is the part of maxmemory by which an import that has evicted may exceed it. The import's size and the
// evictable memory are estimates, and an error in them must not fail a move that has already cost keys.
const overshootShare = 8

// sizeAnnouncement is the command that tells a target the size of some slots.
func (m *Mover) sizeAnnouncement(slots *slot.Set) []string {
	return append(slotjob.Capabilities.Command(), sizeCapability, strconv.Itoa(m.Engine.Store.SlotBytes(slots)))
}

// Announced takes the arguments of a source's SYNCSLOTS CAPA.
func (m *Mover) Announced(cl *session.Client, args [][]byte) {
	announcing := m.importOf(m.jobOf(cl))
	if announcing == nil || len(args) != 2 || string(args[0]) != sizeCapability {
		return
	}
	size, err := strconv.ParseUint(string(args[1]), 10, 56)
	if err != nil {
		return
	}
	announcing.sizeBytes = size
	needed := m.Engine.Evictor.Unevictable()
	for _, i := range m.imports {
		needed += i.sizeBytes
	}
	announcing.neededBytes = needed
}

// makeRoom reports whether there is memory for a source's command of some bytes. It evicts only for an import that is
// known to fit: keys that were evicted for a move that then fails would be lost for nothing.
func (m *Mover) makeRoom(cl *session.Client, bytes int) bool {
	e := m.Engine
	limit := m.Config.Maxmemory
	i := m.importOf(m.jobOf(cl))
	switch {
	case i == nil:
		return false
	case i.neededBytes == 0 || i.neededBytes > limit:
		return e.Evictor.HasRoom(limit - min(limit, uint64(bytes)))
	}
	evicted := e.Stats.EvictedKeys
	made := e.Evictor.MakeRoom()
	i.hasEvicted = i.hasEvicted || e.Stats.EvictedKeys != evicted
	return made || i.hasEvicted && e.Evictor.HasRoom(limit+limit/overshootShare)
}
