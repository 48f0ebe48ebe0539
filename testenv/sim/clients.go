package sim

import (
	"time"

	"valkey/quorum/core"
	"valkey/sentinel/gate"
)

// Clients ask the sentinels for addresses, through the gate.

// query is a client with one command.
type query struct {
	kind func() gate.Kind
	run  func() // if it passes; may be nil

	group   core.GroupID
	applied uint64        // the highest entry of the group that anybody had applied when it was sent
	taken   time.Duration // the sentinel read it; 0: not yet
	stalled bool          // it was sent to a member that had been stopped for long
}

// What clients are promised. These are not the gate's constants, which they check.
const (
	noticedStall = 300 * time.Millisecond  // a stop of this length is noticed
	catchUpMin   = 500 * time.Millisecond  // and addresses are then held back this long, unless the group confirms them
	addressMax   = time.Second             // an address is given or refused within this
	commandMax   = 1500 * time.Millisecond // and any other command runs within this
)

// query has a client ask each sentinel for an address about once a second, and more often while it is stopped.
func (f *Fleet) query() {
	kind := gate.Address
	if f.Shape.Consistent {
		kind = gate.Confirmed
	}
	for _, n := range f.Nodes {
		if n.Up && (n.Stopped && f.Chance(3) || f.Chance(10)) {
			n.send(&query{kind: func() gate.Kind { return kind }})
		}
	}
}

// send sends a sentinel a command.
func (n *node) send(q *query) {
	q.group = n.group()
	q.applied = n.check.highest[q.group]
	q.stalled = n.Stopped && n.caught && n.place.Formed && n.World.Now-n.ranAt > noticedStall+lookEvery
	n.Do(func() {
		q.taken = n.World.Now
		n.admit(q)
	})
}

// admit is a round of the event loop with one command.
func (n *node) admit(q *query) {
	now, kind := n.World.Now, q.kind()
	n.gate.Running(now)
	verdict := n.gate.Admit(now, q, kind)
	n.check.gated(n, q, kind, verdict)
	if verdict == gate.Pass && q.run != nil {
		q.run()
	}
	n.Do(n.stepGate)
}

// openGate begins the gate of a process, and the ticks of its event loop.
func (n *node) openGate() {
	n.gate, n.gateAt = gate.Gate[*query]{}, 0
	n.gate.Started(n.World.Now, n.status().Formed)
	n.gate.Running(n.World.Now)
	n.Every(gate.RunEvery, func() {
		n.gate.Running(n.World.Now)
		n.stepGate()
	})
	n.stepGate()
}

// stepGate carries out what the gate wants done.
func (n *node) stepGate() {
	e := n.gate.Step(n.World.Now)
	for _, q := range e.Release {
		n.After(0, func() { n.admit(q) })
	}
	if e.Ask != 0 {
		n.confirm(func(err error) {
			n.gate.Answered(n.World.Now, e.Ask, err == nil)
			n.stepGate()
		})
	}
	if e.Wake != 0 && e.Wake != n.gateAt {
		n.gateAt = e.Wake
		n.After(e.Wake-n.World.Now, n.stepGate)
	}
}

// gated holds that the gate lets no old address through where it promises not to, and keeps no client waiting for long.
func (c *checker) gated(n *node, q *query, kind gate.Kind, verdict gate.Verdict) {
	if verdict == gate.Hold {
		return
	}
	limit := commandMax
	if kind == gate.Address || kind == gate.Confirmed {
		limit = addressMax
	}
	if from := max(q.taken, n.stoppedAt+lookEvery); c.f.Now-from > limit {
		c.fail(heldAnswers, "%s has kept a client waiting since %.3f", n.addr(), from.Seconds())
	}
	promised := kind == gate.Confirmed || kind == gate.Address && q.stalled && c.f.Now-q.taken < catchUpMin
	if verdict == gate.Pass && promised && n.group() == q.group && n.book.Index() < q.applied {
		c.fail(heldAnswers, "%s gives a client an address at entry %d, and another had applied %d when the client asked",
			n.addr(), n.book.Index(), q.applied)
	}
}
