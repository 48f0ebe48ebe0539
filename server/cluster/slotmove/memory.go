package slotmove

import (
	"strconv"

	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/server/cluster/slotjob"
)

// sizeCapability is the SYNCSLOTS CAPA argument that precedes the size of a job's slots in bytes. Valkey ignores it.
const sizeCapability = "data-bytes"

// overshootShare lets an import that has evicted keys exceed maxmemory by 1/overshootShare. The import's size and the
// evictable memory are estimates, and an error in them must not fail a move that has already cost keys.
const overshootShare = 8

// sizeAnnouncement returns the command that tells the target how many bytes slots take.
func (m *Mover) sizeAnnouncement(slots *slot.Set) []string {
	return append(slotjob.Capabilities.Command(), sizeCapability, strconv.Itoa(m.Engine.Store.SlotBytes(slots)))
}

// Announced handles a source's SYNCSLOTS CAPA. If it gives the size of the slots, Announced works out how much memory
// the import needs.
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

// makeRoom reports whether there is memory for an imported command of the given size. It evicts only for an import that
// is known to fit: keys that were evicted for a move that then fails would be lost for nothing.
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
