package core

import (
	"valkey/server/cluster/nodesfile"
	"valkey/server/cluster/wire"
)

// saveRestMs is the minimum interval between saves of the nodes file, unless a packet is waiting for the save. Without
// it, a resharding would make every node save very often.
const saveRestMs = 2 * TickMs

// save issues a Save if one is due. Only one is in flight at a time: in a large cluster, changes come faster than the
// file can be formatted.
func (n *Node) save() {
	due := n.bus.awaited > n.saving || n.now.Ms-n.savingMs >= saveRestMs
	if n.unsaved = n.unsaved || n.changed; n.unsaved && due && n.bus.saved >= n.saving {
		save := n.Snapshot()
		n.saving = save.Serial
		n.savingMs = n.now.Ms
		n.unsaved = false
		n.act(save)
	}
}

// Snapshot returns a Save of the current state, with a new serial.
func (n *Node) Snapshot() Save {
	f := nodesfile.File{CurrentEpoch: n.currentEpoch, LastVoteEpoch: n.lastVoteEpoch, BusTLS: n.settings.BusTLS}
	f.Current = n.validity.current
	for _, m := range n.members {
		if !m.is(wire.Handshake) {
			f.Nodes = append(f.Nodes, n.line(m))
		}
	}
	n.serial++
	return Save{n.serial, f.Format()}
}

func (n *Node) line(m *member) nodesfile.Node {
	line := nodesfile.Node{
		ID: m.id, ShardID: m.shard, Endpoint: m.Endpoint, Name: m.name, Flags: m.flags, Slots: m.slots,
		PingSentMs: n.now.Clocks.WallOf(m.pingSentMs), PongReceivedMs: n.now.Clocks.WallOf(m.pongMs),
		Epoch: m.head().epoch, Connected: m == n.myself || m.out != nil && m.out.up,
	}
	if m.primary != nil {
		line.Primary = m.primary.id
	}
	if m == n.myself {
		id := func(m *member) string { return m.id }
		line.Migrating, line.Importing = convertMarks(n.migrating, id), convertMarks(n.importing, id)
	}
	return line
}

// convertMarks copies a map of migrating or importing slots, and applies convert to the node that each slot names.
func convertMarks[From, To any](marks map[int]From, convert func(From) To) map[int]To {
	converted := make(map[int]To, len(marks))
	for s, end := range marks {
		converted[s] = convert(end)
	}
	return converted
}

func (n *Node) restore(f *nodesfile.File) {
	n.currentEpoch, n.lastVoteEpoch = f.CurrentEpoch, f.LastVoteEpoch
	n.validity.current = f.Current
	for i := range f.Nodes {
		line := &f.Nodes[i]
		m := n.newMember(line.ID, line.Flags&^wire.Suspected)
		m.Endpoint, m.name = line.Endpoint, line.Name // failedMs stays 0, so the first pong clears a stored Failed flag.
		m.outlived = m.is(wire.Failed)
		if line.ShardID != "" {
			m.shard = line.ShardID
		}
		if line.Primary == "" { // A replica's line shows its primary's epoch.
			m.epoch = line.Epoch
		}
		n.currentEpoch = max(n.currentEpoch, line.Epoch)
		for s := range line.Slots.All() {
			n.assign(s, m)
		}
	}
	for i := range f.Nodes {
		line := &f.Nodes[i]
		m := n.index[line.ID]
		if line.Primary != "" {
			n.moveSlots(m, nil)
			n.makeReplica(m, n.index[line.Primary])
		}
		if m.is(wire.Myself) {
			find := func(id string) *member { return n.index[id] }
			n.myself = m
			n.migrating = convertMarks(line.Migrating, find)
			n.importing = convertMarks(line.Importing, find)
		}
	}
}
