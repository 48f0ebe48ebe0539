package sim

import (
	"time"

	"valkey/quorum/core"
	"valkey/sentinel/admission"
)

// Simulated clients ask the sentinels for primary addresses, through the admission controller.

// query is a client with one command.
type query struct {
	kind func() admission.Kind
	// run is called if the command is admitted; it may be nil.
	run func()

	group core.GroupID
	// applied is the highest log index that any member of group had applied when the command was sent.
	applied uint64
	// taken is when the sentinel read the command, or 0 if it has not yet.
	taken time.Duration
	// stalled is set if the command was sent to a member that had been suspended for longer than noticedStall.
	stalled bool
}

// The time limits that clients are promised. They deliberately do not reuse the admission controller's constants, since
// they are there to check those.
const (
	noticedStall = 300 * time.Millisecond  // A sentinel notices that it was suspended for this long.
	catchUpMin   = 500 * time.Millisecond  // After such a suspension, it withholds unconfirmed addresses this long.
	addressMax   = time.Second             // A request for an address is answered or refused within this time.
	commandMax   = 1500 * time.Millisecond // Commands other than address requests run within this time.
)

// query makes a client ask each sentinel for an address about once a second, and more often while the sentinel is
// suspended.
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

// send delivers the command q to the sentinel.
func (n *node) send(q *query) {
	q.group = n.group()
	q.applied = n.check.highest[q.group]
	q.stalled = n.Stopped && n.caught && n.place.Formed && n.World.Now-n.ranAt > noticedStall+lookEvery
	n.Do(func() {
		q.taken = n.World.Now
		n.admit(q)
	})
}

// admit simulates one round of the event loop, in which q is offered to the admission controller.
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

// startAdmission starts the admission controller of a new process, and the periodic ticks of its event loop.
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

// stepAdmission steps the admission controller and carries out its effects.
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

// admitted checks that the admission controller lets no stale address through where it promises not to, and keeps no
// client waiting too long.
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
