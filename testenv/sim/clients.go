package sim

import (
	"time"

	"valkey/quorum/core"
	"valkey/sentinel/admission"
)

// Clients ask the sentinels for addresses, through the admission controller.

// query is a client with one command.
type query struct {
	kind func() admission.Kind
	run  func() // if it passes; may be nil

	group   core.GroupID
	applied uint64        // the highest entry of the group that anybody had applied when it was sent
	taken   time.Duration // the sentinel read it; 0: not yet
	stalled bool          // it was sent to a member that had been stopped for long
}

// What clients are promised. These are not the admission controller's constants, which they check.
const (
	noticedStall = 300 * time.Millisecond  // a stop of this length is noticed
	catchUpMin   = 500 * time.Millisecond  // and addresses are then held back this long, unless the group confirms them
	addressMax   = time.Second             // an address is given or refused within this
	commandMax   = 1500 * time.Millisecond // and any other command runs within this
)

// query has a client ask each sentinel for an address about once a second, and more often while it is stopped.
func (f *Fleet) query() {
	kind := admission.Address
	if f.Shape.Consistent {
		kind = admission.Confirmed
	}
	for _, n := range f.Nodes {
		if n.Up && (n.Stopped && f.Chance(3) || f.Chance(10)) {
			n.send(&query{kind: func() admission.Kind { return kind }})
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
	n.admitter.Running(now)
	verdict := n.admitter.Admit(now, q, kind)
	n.check.admitted(n, q, kind, verdict)
	if verdict == admission.Pass && q.run != nil {
		q.run()
	}
	n.Do(n.stepAdmission)
}

// startAdmission begins the admission controller of a process, and the ticks of its event loop.
func (n *node) startAdmission() {
	n.admitter, n.admitterWakeAt = admission.Controller[*query]{}, 0
	n.admitter.Started(n.World.Now, n.status().Formed)
	n.admitter.Running(n.World.Now)
	n.Every(admission.RunEvery, func() {
		n.admitter.Running(n.World.Now)
		n.stepAdmission()
	})
	n.stepAdmission()
}

// stepAdmission carries out what the admission controller wants done.
func (n *node) stepAdmission() {
	e := n.admitter.Step(n.World.Now)
	for _, q := range e.Release {
		n.After(0, func() { n.admit(q) })
	}
	if e.Ask != 0 {
		n.confirm(func(err error) {
			n.admitter.Answered(n.World.Now, e.Ask, err == nil)
			n.stepAdmission()
		})
	}
	if e.Wake != 0 && e.Wake != n.admitterWakeAt {
		n.admitterWakeAt = e.Wake
		n.After(e.Wake-n.World.Now, n.stepAdmission)
	}
}

// admitted holds that the admission controller lets no old address through where it promises not to, and keeps no
// client waiting for long.
func (c *checker) admitted(n *node, q *query, kind admission.Kind, verdict admission.Verdict) {
	if verdict == admission.Hold {
		return
	}
	limit := commandMax
	if kind == admission.Address || kind == admission.Confirmed {
		limit = addressMax
	}
	if from := max(q.taken, n.stoppedAt+lookEvery); c.f.Now-from > limit {
		c.fail(heldAnswers, "%s has kept a client waiting since %.3f", n.addr(), from.Seconds())
	}
	promised := kind == admission.Confirmed || kind == admission.Address && q.stalled && c.f.Now-q.taken < catchUpMin
	if verdict == admission.Pass && promised && n.group() == q.group && n.book.Index() < q.applied {
		c.fail(heldAnswers, "%s gives a client an address at entry %d, and another had applied %d when the client asked",
			n.addr(), n.book.Index(), q.applied)
	}
}
