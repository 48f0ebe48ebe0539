package core_test

import (
	"slices"

	"valkey/server/cluster/nodesfile"
	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// referee checks the safety invariants of a simulated cluster. It observes packets, disks and promotions, and never
// queries a node.
type referee struct {
	w *world
	// unvoted is set once an operator has raised an epoch without a vote, by a takeover or by moving a slot. Two nodes may
	// then pick the same epoch, and disagree about who votes.
	unvoted bool

	voted map[ballot]bool
	// standing holds the epoch of each machine's latest vote request.
	standing map[*machine]uint64
	// tally counts the votes that have reached each candidate in each epoch.
	tally   map[ballot]int
	winners map[uint64]*machine
	// orderedMs holds when an operator last told each machine to fail over.
	orderedMs map[*machine]int64
	// claims holds the claimed slots, by epoch and claimant.
	claims map[uint64]map[string]topology.Slots
}

type ballot struct {
	of    *machine
	epoch uint64
}

func newReferee(w *world) referee {
	return referee{
		w: w, voted: map[ballot]bool{}, standing: map[*machine]uint64{}, tally: map[ballot]int{},
		winners: map[uint64]*machine{}, orderedMs: map[*machine]int64{},
		claims: map[uint64]map[string]topology.Slots{},
	}
}

func (r *referee) sent(by *machine, m *wire.Message) {
	switch {
	case m.Type == wire.AuthAck:
		vote := ballot{by, m.CurrentEpoch}
		if r.voted[vote] || by.stored().LastVoteEpoch < vote.epoch {
			r.w.fail("%s votes in epoch %d a second time, or before that is durable", by.name, vote.epoch)
		}
		r.voted[vote] = true
	case m.Type == wire.AuthRequest:
		r.standing[by] = m.CurrentEpoch
		if by.stored().CurrentEpoch < m.CurrentEpoch {
			r.w.fail("%s asks for votes in epoch %d before that is durable", by.name, m.CurrentEpoch)
		}
	case !m.Light && m.Primary == "":
		r.claimed(by, m)
	}
}

// claimed checks that a primary claims slots only in an epoch that it has saved, and that no slot has two owners in one
// epoch.
func (r *referee) claimed(by *machine, m *wire.Message) {
	claims := r.claims[m.ConfigEpoch]
	if claims == nil {
		claims = map[string]topology.Slots{}
		r.claims[m.ConfigEpoch] = claims
	}
	before, known := claims[m.Sender]
	if known && before == m.Slots {
		return
	}
	nodes := by.stored().Nodes
	own := nodes[slices.IndexFunc(nodes, func(n nodesfile.Node) bool { return n.Flags.Has(wire.Myself) })]
	if own.Epoch < m.ConfigEpoch && own.Primary == "" { // The sender may have stepped down while the packet was held.
		r.w.fail("%s claims in epoch %d before that is durable", by.name, m.ConfigEpoch)
	}
	for other, slots := range claims {
		for s := range m.Slots.All() {
			if other != m.Sender && slots.Has(s) && !r.unvoted {
				r.w.fail("%s and %s both claim slot %d in epoch %d", other, m.Sender, s, m.ConfigEpoch)
			}
		}
	}
	claims[m.Sender] = m.Slots
}

func (r *referee) delivered(to *machine, m *wire.Message) {
	if m.Type == wire.AuthAck {
		r.tally[ballot{to, m.CurrentEpoch}]++
	}
}

// elected checks that a replica that promotes itself has a majority of the votes, and is the only winner in its epoch.
func (r *referee) elected(m *machine) {
	epoch := r.standing[m]
	if votes := r.tally[ballot{m, epoch}]; !r.unvoted && (votes <= r.w.primaries/2 || r.winners[epoch] != nil) {
		r.w.fail("%s is promoted in epoch %d by %d votes, or is the second one", m.name, epoch, votes)
	}
	r.winners[epoch] = m
	r.keptWrites(m)
}

func (r *referee) ordered(m *machine, o topology.Order) {
	if o.Verb == topology.Failover || o.Verb == topology.ForceFailover {
		r.orderedMs[m] = r.w.ms
	}
}

// keptWrites checks that the promotion of m loses no write of the old primary, unless Valkey would have promoted too:
// on an operator's order, or once the old primary is flagged as failed. restartInTime checks that this flag is not set
// early.
func (r *referee) keptWrites(m *machine) {
	old := m.primary
	// The extra two timeouts allow for jumps of m's clock.
	ordered := r.w.ms-r.orderedMs[m] <= m.settings().ManualTimeoutMs+2*r.w.timeoutMs
	if !ordered && !m.view.Myself.Shard().Failed && !m.has(old.last) {
		r.w.fail("%s replaces %s, which has not failed, and lacks its writes", m.name, old.name)
	}
}
