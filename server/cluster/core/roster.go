package core

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"valkey/internal/slot"
	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// member is what this node knows about a node, itself included. Times are Unix milliseconds, 0 for never.
type member struct {
	id, shard, name string
	settings        *Settings // the node's
	topology.Endpoint
	flags    wire.Flags
	primary  *member
	replicas []*member // ordered by ID

	slots     topology.Slots
	slotCount int
	epoch     uint64 // of its own claim
	offset    int64
	priority  uint32
	staying   bool // its last message said that it would not exit without a word

	out, in *link
	shown   *topology.Node // in the latest view, if it is

	createdMs, dialedMs, metMs int64
	inboundLostMs              int64
	pingSentMs                 int64 // of the oldest ping that has no answer
	pongMs, heardMs            int64
	failedMs, orphanedMs       int64
	doubtedMs                  int64             // when its ID last came from a second address
	refusals                   int               // dials in a row that were refused
	byName                     bool              // the last dial went to its hostname
	reports                    map[*member]int64 // when each voter last said that it is down
}

func (m *member) is(f wire.Flags) bool { return m.flags.Has(f) }

// votes reports whether the member counts toward a majority: it is a primary with slots, alive or not.
func (m *member) votes() bool { return m.is(wire.Primary) && m.slotCount > 0 }

func (m *member) failing() bool { return m.is(wire.Suspected | wire.Failed) }

// setOffset needs no new view: offsets change with every packet, and a view has an entry for every slot.
func (m *member) setOffset(offset int64) {
	if m.offset = offset; m.shown != nil {
		m.shown.Offset = offset
	}
}

// head is the member whose slots and epoch stand for m's shard.
func (m *member) head() *member { return cmp.Or(m.primary, m) }

// String is how the log names a member.
func (m *member) String() string { return m.id + " (" + cmp.Or(m.name, m.address()) + ")" }

func byID(a, b *member) int { return strings.Compare(a.id, b.id) }

// roster is the members, their roles and their slots: what the nodes file holds.
type roster struct {
	myself  *member
	members []*member // ordered by ID, so that a run depends only on its seed
	index   map[string]*member

	owners               [slot.Count]*member
	unclaimed            topology.Slots // whose owner has stopped claiming them: any claim wins
	migrating, importing map[int]*member

	currentEpoch, lastVoteEpoch uint64

	changed bool // since the last save and view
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

// known returns the member with an ID, unless that is only the placeholder of a handshake.
func (r *roster) known(id string) *member {
	if m := r.index[id]; m != nil && !m.is(wire.Handshake) {
		return m
	}
	return nil
}

// assign gives a slot to a member, or to nobody.
func (r *roster) assign(s int, m *member) {
	if old := r.owners[s]; old != nil {
		old.slots.Remove(s)
		old.slotCount--
	}
	if r.owners[s] = m; m != nil {
		m.slots.Add(s)
		m.slotCount++
	}
	r.unclaimed.Remove(s)
	r.changed = true
}

func (r *roster) moveSlots(from, to *member) {
	for s := range from.slots.All() {
		r.assign(s, to)
	}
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
		m.primary = nil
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

// makeReplica also moves m into the shard of p, which is nil if it is unknown. m must have no slots.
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

// newerOwner returns a member other than claimant that holds one of the slots in a later epoch, or nil.
func (r *roster) newerOwner(claimant *member, slots *topology.Slots, epoch uint64) *member {
	for s := range slots.All() {
		if owner := r.owners[s]; owner != nil && owner != claimant && !r.unclaimed.Has(s) && owner.epoch > epoch {
			return owner
		}
	}
	return nil
}
