package core

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// member is what this node knows about one node of the cluster, which may be itself. A time of 0 means never.
type member struct {
	// id is unique in the roster. During a handshake it is a random placeholder.
	id string
	// shard is the shard ID. A replica has the same as its primary.
	shard string
	// name is the human-readable node name, and may be empty.
	name string
	// settings points to this node's settings, not to the member's.
	settings *Settings
	topology.Endpoint

	// flags never has both Primary and Replica, nor both Suspected and Failed.
	flags wire.Flags
	// marks are the header flags, unknown to Valkey, of the member's latest ping, pong or meet.
	marks wire.Marks
	// primary is nil unless the member is a replica whose primary is known.
	primary *member
	// replicas are exactly the members whose primary is this member, ordered by ID.
	replicas []*member

	// slots mirrors roster.owners for this member. Only roster.assign changes it.
	slots topology.Slots
	// slotCount is the number of slots in slots.
	slotCount int
	// epoch is the member's config epoch. For a replica, its primary's epoch is used instead; see [member.head].
	epoch uint64
	// offset is the replication offset that the member last announced. It is 0 for a replica without data.
	offset int64
	// priority breaks ties between replicas with equal offsets: the lowest is elected.
	priority uint32

	// shardSlots are the slots that the member's latest message showed for its shard. They are kept only if the member is
	// a replica of this node.
	shardSlots *topology.Slots
	// outdated are the slots that this node's shard has imported from the member's shard, and that the member has not been
	// seen to give up yet. It is nil for none.
	outdated *topology.Slots

	// out is the link that this node dialed, and in the link that the member dialed. Each is nil or listed in bus.links.
	out, in *link
	// shown is the member's entry in the latest published view of the cluster's topology. It is nil during a handshake.
	shown *topology.Node

	// createdMs is when the member was added. The handshake timeout runs from then.
	createdMs clock.Instant
	// dialedMs is when the member was last dialed. It is reset to 0 when the address changes.
	dialedMs clock.Instant
	// byName is set if the latest dial went to the member's hostname.
	byName bool
	// metMs is when the member was last sent a MEET.
	metMs clock.Instant
	// inboundLostMs is when the inbound link last closed. It starts as createdMs.
	inboundLostMs clock.Instant
	// pingSentMs is when the oldest unanswered ping or dial was sent. It is 0 if all are answered.
	pingSentMs clock.Instant
	// pongMs is the time of the member's latest pong, received by this node or reported in gossip.
	pongMs clock.Instant
	// heardMs is when this node last received any message from the member.
	heardMs clock.Instant

	// failedMs is when the member was last flagged Failed. It is 0 if the flag came from the nodes file.
	failedMs clock.Instant
	// reports holds when each voter last said that the member is down. It is empty while the member is flagged Failed.
	reports map[*member]clock.Instant
	// orphanedMs is when the member, a primary with slots, was first seen without a healthy replica. Otherwise it is 0.
	orphanedMs clock.Instant

	// outlived is set for a replica that was flagged Failed when its primary was last heard, and so may have stale data.
	outlived bool

	// refusals counts consecutive refused dials. Any message, or any other outcome of a dial, resets it.
	refusals int
	// refusedMs is when a dial was last refused.
	refusedMs clock.Instant
	// toldInSync is whether this node's messages tell the member that it is in sync. It is false unless the member is a
	// replica of this node.
	toldInSync bool

	// displaced is set when another member has answered at this member's address, until this member moves or answers.
	displaced bool

	// listed is where the sentinels of a strict cluster last said that the member runs, or zero.
	listed wire.Address

	// rival is a second address from which a message with the member's ID has arrived. It is zero except while this node
	// probes whether the member still answers at its known address.
	rival wire.Address
	// doubtedMs is when this node began to probe the member's known address because of a second one (see the field rival).
	doubtedMs clock.Instant
}

func (m *member) is(f wire.Flags) bool { return m.flags.Has(f) }

// votes reports whether the member counts toward a majority: it is a primary with slots, alive or not.
func (m *member) votes() bool { return m.is(wire.Primary) && m.slotCount > 0 }

func (m *member) failing() bool { return m.is(wire.Suspected | wire.Failed) }

func (m *member) couldTakeOver() bool { return m.offset > 0 && !m.failing() && !m.is(wire.NoFailover) }

// openLinks returns the links with a member that are connected.
func (m *member) openLinks() []*link {
	return slices.DeleteFunc([]*link{m.out, m.in}, func(l *link) bool { return l == nil || !l.up })
}

// setOffset updates the offset in the current view in place. Offsets change with every packet, and rebuilding a view is
// costly, as it has an entry for every slot.
func (m *member) setOffset(offset int64) {
	m.offset = offset
	if m.shown != nil {
		m.shown.Offset = offset
	}
}

// head returns the member whose slots and epoch stand for m's shard: m's primary if that is known, or else m.
func (m *member) head() *member { return cmp.Or(m.primary, m) }

// String is how the log names a member.
func (m *member) String() string { return m.id + " (" + cmp.Or(m.name, m.address()) + ")" }

func byID(a, b *member) int { return strings.Compare(a.id, b.id) }

// roster holds the members with their roles and slots: the state that is saved in the nodes file.
type roster struct {
	myself *member
	// members is ordered by ID, so that a simulation run depends only on its random seed.
	members []*member
	index   map[string]*member

	owners [slot.Count]*member
	// unclaimed holds the slots whose owner has stopped claiming them. Any claim wins such a slot, whatever its epoch.
	unclaimed            topology.Slots
	migrating, importing map[int]*member
	// vacancies holds one slot of each primary that has left its shard, until a successor claims that slot. Each entry
	// counts as a voter in electionQuorum.
	vacancies []int

	currentEpoch, lastVoteEpoch uint64

	// changed is set when the current step of the state machine has changed the roster. The topology must then be
	// published again, and the nodes file saved.
	changed bool
}

func (r *roster) add(m *member) {
	at, _ := slices.BinarySearchFunc(r.members, m, byID)
	r.members = slices.Insert(r.members, at, m)
	r.index[m.id] = m
	r.changed = true
}

func (r *roster) unlist(m *member) {
	r.members = slices.DeleteFunc(r.members, func(o *member) bool { return o == m })
	delete(r.index, m.id)
	r.changed = true
}

func (r *roster) rename(m *member, id string) {
	r.unlist(m)
	m.id = id
	r.add(m)
}

// remove deletes a member and every reference to it.
func (r *roster) remove(m *member) {
	r.unlist(m)
	r.moveSlots(m, nil)
	for _, marks := range []map[int]*member{r.migrating, r.importing} {
		maps.DeleteFunc(marks, func(_ int, end *member) bool { return end == m })
	}
	r.detach(m)
	for _, o := range r.members {
		delete(o.reports, m)
		if o.primary == m {
			o.primary = nil
		}
	}
}

// known returns the member with the given id, or nil if there is none or it is still in a handshake.
func (r *roster) known(id string) *member {
	if m := r.index[id]; m != nil && !m.is(wire.Handshake) {
		return m
	}
	return nil
}

// assign makes m the owner of slot s. A nil m leaves the slot unassigned.
func (r *roster) assign(s int, m *member) {
	if old := r.owners[s]; old != nil {
		old.slots.Remove(s)
		old.slotCount--
	}
	r.owners[s] = m
	if m != nil {
		m.slots.Add(s)
		m.slotCount++
		r.vacancies = slices.DeleteFunc(r.vacancies, func(vacant int) bool { return vacant == s })
	}
	r.unclaimed.Remove(s)
	r.changed = true
}

func (r *roster) moveSlots(from, to *member) {
	for s := range from.slots.All() {
		r.assign(s, to)
	}
}

// vacate unassigns the slots of m, which has become a replica in another shard. Unless m had given them up, it has a
// successor that this node has not heard from. A vacancy is then recorded, so that the successor still counts as a
// voter when an election's majority is computed.
func (r *roster) vacate(m *member) {
	for s := range m.slots.All() {
		if !r.unclaimed.Has(s) {
			r.vacancies = append(r.vacancies, s)
			break
		}
	}
	r.moveSlots(m, nil)
}

func (r *roster) closeSlots() {
	clear(r.migrating)
	clear(r.importing)
	r.changed = true
}

func (r *roster) detach(m *member) {
	if p := m.primary; p != nil {
		p.replicas = slices.DeleteFunc(p.replicas, func(o *member) bool { return o == m })
		p.flags.Set(wire.HadReplicas, len(p.replicas) > 0)
		m.primary, m.toldInSync = nil, false
		m.shardSlots = nil
	}
}

func (r *roster) makePrimary(m *member) {
	if m.primary != nil {
		m.flags |= wire.HadReplicas
	}
	r.detach(m)
	m.flags = m.flags&^wire.Replica | wire.Primary
	r.changed = true
}

// makeReplica makes m a replica of p, and moves it into p's shard. p is nil if the primary is unknown. m must have no
// slots.
func (r *roster) makeReplica(m, p *member) {
	r.detach(m)
	m.flags = m.flags&^(wire.Primary|wire.HadReplicas) | wire.Replica
	r.changed = true
	if p != nil {
		at, _ := slices.BinarySearchFunc(p.replicas, m, byID)
		m.primary, p.replicas = p, slices.Insert(p.replicas, at, m)
		p.flags |= wire.HadReplicas
		m.shard = p.shard
	}
}

// setShard moves a primary into a shard, with its replicas.
func (r *roster) setShard(p *member, shard string) {
	for _, m := range append([]*member{p}, p.replicas...) {
		if m.shard != shard {
			m.shard, r.changed = shard, true
		}
	}
}

func (r *roster) voters() (n int) {
	for _, m := range r.members {
		if m.votes() {
			n++
		}
	}
	return n
}

func (r *roster) quorum() int { return r.voters()/2 + 1 }

// electionQuorum is like quorum, but also counts the unknown successors of primaries that have left their shards.
func (r *roster) electionQuorum() int { return (r.voters()+len(r.vacancies))/2 + 1 }

// newerOwner returns a member other than claimant that holds one of the slots in a later epoch, or nil.
func (r *roster) newerOwner(claimant *member, slots *topology.Slots, epoch uint64) *member {
	for s := range slots.All() {
		if owner := r.owners[s]; owner != nil && owner != claimant && !r.unclaimed.Has(s) && owner.epoch > epoch {
			return owner
		}
	}
	return nil
}
