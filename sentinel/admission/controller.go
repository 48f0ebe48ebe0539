package admission

import (
	"slices"
	"time"

	"valkey/sentinel/monitor"
)

// Kind classifies a command by the reasons for which it may have to wait.
type Kind uint8

// The kinds of commands.
const (
	Other Kind = iota
	// Write is a command that CLIENT PAUSE WRITE holds.
	Write
	// Address is a command whose reply names an address from this sentinel's local view.
	Address
	// Confirmed is an address query under consistent-reads, which the group must confirm first.
	Confirmed
	// Premature is a CKQUORUM, FAILOVER, PAUSE or RESUME that would fail only because the group cannot decide yet; see
	// LacksOnlyGroup.
	Premature
	// Unchecked is an address query, while [Controller.HasJustWoken], that the group cannot vouch for: FORCE has left this
	// sentinel alone, and only the servers can show that the others have resumed.
	Unchecked
)

// Verdict is the controller's decision on a command.
type Verdict uint8

// What the controller can decide about a command.
const (
	Pass   Verdict = iota
	Hold           // The command waits until Effects.Release names its client.
	Refuse         // The command fails, because the group has not confirmed the read.
)

// Controller holds back the commands of clients of type C. The zero value is ready to use. All times are the monitor's:
// durations since its start.
type Controller[C comparable] struct {
	// formed is set once this sentinel has belonged to a group, and inContact while it is in contact with a majority.
	formed, inContact bool
	// groupDue is the time by which the Raft group is expected to have formed or recovered. Until then, commands that need
	// the group wait instead of failing.
	groupDue time.Duration
	// ranAt is the time of the last call of Running, or 0 before the first.
	ranAt    time.Duration
	pauseEnd time.Duration
	pauseAll bool
	// catchUp delays all commands of kind [Address] after a start or a stall, until this sentinel has caught up with the
	// Raft log.
	catchUp wait

	// asked and confirmed are the numbers of the last question (read barrier) put to the group, and of the last one
	// confirmed. Invariant: confirmed <= asked <= wanted.question <= asked+1.
	asked, confirmed uint64
	// wanted is the latest read barrier that any waiting command needs from the group, and until when it is needed.
	wanted wait
	// askAt is the earliest time at which to ask the group for the next read barrier. It delays the retry of a failed one.
	askAt time.Duration

	// waits holds what each delayed command of kind [Confirmed] or [Premature] is waiting for. A client has one such
	// command at a time.
	waits map[C]wait
	held  []C
	// releaseAt is the earliest time at which the verdict on a held command may change. It is unused while none is held.
	releaseAt time.Duration
}

// wait describes a command's wait. It ends when the group confirms question or a later one, or at the time until.
type wait struct {
	question uint64
	until    time.Duration
}

// Effects are what the shell has to do after a step.
type Effects[C comparable] struct {
	// Ask is the number of a read barrier to request from the Raft group, or 0 for none. Report the outcome to
	// [Controller.Answered].
	Ask uint64
	// Release lists the clients whose held commands must go through Admit again.
	Release []C
	// Wake is the latest time for the next call of Step, or 0 if none is needed.
	Wake time.Duration
}

// Admit decides about a client's next command.
func (c *Controller[C]) Admit(now time.Duration, client C, kind Kind) Verdict {
	switch {
	case c.Paused(now) && (c.pauseAll || kind == Write):
		delete(c.waits, client) // Time in the pause does not count against the command's timeout.
		return c.hold(client, c.pauseEnd)
	case kind == Address && c.confirmed < c.catchUp.question && now < c.catchUp.until:
		return c.hold(client, c.catchUp.until)
	case kind == Unchecked && c.HasJustWoken(now):
		return c.hold(client, c.catchUp.until)
	case kind == Confirmed:
		return c.admitConfirmed(now, client)
	case kind == Premature && now < c.groupDue:
		return c.admitPremature(now, client)
	}
	delete(c.waits, client)
	return Pass
}

// HasJustWoken reports whether a member's start or stall was less than CatchUpMax ago.
func (c *Controller[C]) HasJustWoken(now time.Duration) bool { return now < c.catchUp.until }

// Paused reports whether a CLIENT PAUSE is in force.
func (c *Controller[C]) Paused(now time.Duration) bool { return now < c.pauseEnd }

// admitConfirmed passes a read once the group has confirmed it. If contact with the group is lost and not expected back
// soon, it refuses the read at once.
func (c *Controller[C]) admitConfirmed(now time.Duration, client C) Verdict {
	w, waiting := c.waits[client]
	if !waiting {
		if !c.inContact && now >= c.groupDue {
			return Refuse
		}
		w = c.need(now + ConfirmMax)
	}
	switch {
	case c.confirmed >= w.question:
		delete(c.waits, client)
		return Pass
	case now >= w.until:
		delete(c.waits, client)
		return Refuse
	}
	c.remember(client, w)
	return c.hold(client, w.until)
}

// admitPremature holds a command while a group is expected to form. Valkey accepts the command as soon as enough
// sentinels answer, but forming a group takes a moment longer.
func (c *Controller[C]) admitPremature(now time.Duration, client C) Verdict {
	w, waiting := c.waits[client]
	if !waiting {
		// Each command has its own timeout, because every new sentinel extends c.groupDue.
		w = wait{until: now + FormingMax}
	}
	if now >= w.until {
		delete(c.waits, client)
		return Pass
	}
	c.remember(client, w)
	return c.hold(client, min(now+retryEvery, w.until))
}

func (c *Controller[C]) remember(client C, w wait) {
	if c.waits == nil {
		c.waits = map[C]wait{}
	}
	c.waits[client] = w
}

func (c *Controller[C]) hold(client C, until time.Duration) Verdict {
	if len(c.held) == 0 || until < c.releaseAt {
		c.releaseAt = until
	}
	c.held = append(c.held, client)
	return Hold
}

// need schedules a new read barrier with the Raft group. It returns a wait that ends when that barrier is confirmed, or
// at the time until.
func (c *Controller[C]) need(until time.Duration) wait {
	c.wanted = wait{question: c.asked + 1, until: max(c.wanted.until, until)}
	return wait{question: c.wanted.question, until: until}
}

// Step returns the effects that are due. The shell calls it after any other method, or a batch of them, and at
// Effects.Wake.
func (c *Controller[C]) Step(now time.Duration) (e Effects[C]) {
	if now >= c.releaseAt {
		e.Release, c.held = c.held, nil
	} else if len(c.held) > 0 {
		e.Wake = c.releaseAt
	}
	switch {
	case c.wanted.question == c.asked || now >= c.wanted.until:
	case now >= c.askAt:
		c.asked++
		e.Ask = c.asked
	case e.Wake == 0 || c.askAt < e.Wake:
		e.Wake = c.askAt
	}
	return e
}

// Answered records whether the group has confirmed the read barrier numbered question. A failed one is retried while
// any command waits for it.
func (c *Controller[C]) Answered(now time.Duration, question uint64, confirmed bool) {
	switch {
	case confirmed:
		c.confirmed, c.releaseAt = max(c.confirmed, question), now
	case question == c.asked:
		c.wanted.question, c.askAt = c.asked+1, now+retryEvery
	}
}

// Started notes that the process has started. If it belongs to a Raft group (formed), it may have missed log entries,
// so address queries wait until it has caught up.
func (c *Controller[C]) Started(now time.Duration, formed bool) {
	c.formed = formed
	c.fallBehind(now)
}

// Running is the process's heartbeat. A long gap between calls means that the process was stopped, starved of CPU, or
// paused with its machine.
func (c *Controller[C]) Running(now time.Duration) {
	if c.ranAt != 0 && now-c.ranAt > StallMin {
		c.fallBehind(now)
	}
	c.ranAt = now
}

// fallBehind holds address queries back until this sentinel has caught up with the log. Without a group there is
// nothing to miss.
func (c *Controller[C]) fallBehind(now time.Duration) {
	if c.formed {
		c.catchUp = c.need(now + CatchUpMax)
		c.groupDue = max(c.groupDue, c.catchUp.until)
	}
}

// Stands records this sentinel's status in its Raft group. c.formed is never cleared: the group goes on deciding after
// it has removed a silent sentinel, whose view may therefore be stale.
func (c *Controller[C]) Stands(now time.Duration, s monitor.Standing) {
	if c.inContact && !s.InContact {
		c.groupDue = max(c.groupDue, now+ElectionMax)
	}
	c.formed, c.inContact = c.formed || s.Formed, s.InContact
}

// Emitted is told each event that the monitor emits. After a new sentinel or primary appears, the Raft group may be
// about to form or to register that primary, so commands that need the group may wait a little longer.
func (c *Controller[C]) Emitted(now time.Duration, e monitor.Emit) {
	if e.Name == "+sentinel" || e.Name == "+monitor" {
		c.groupDue = max(c.groupDue, now+FormingMax)
	}
}

// Pause implements CLIENT PAUSE. If pauses overlap, the later end and the wider scope apply.
func (c *Controller[C]) Pause(now, until time.Duration, all bool) {
	c.pauseAll = all || c.pauseAll && now < c.pauseEnd
	c.pauseEnd = max(c.pauseEnd, until)
}

// Unpause is CLIENT UNPAUSE.
func (c *Controller[C]) Unpause(now time.Duration) { c.pauseEnd, c.releaseAt = 0, now }

// Forget drops a client that has gone.
func (c *Controller[C]) Forget(client C) {
	delete(c.waits, client)
	c.held = slices.DeleteFunc(c.held, func(held C) bool { return held == client })
}

// Held counts the clients that wait.
func (c *Controller[C]) Held() int { return len(c.held) }

// LacksOnlyGroup reports whether enough sentinels answer for a failover, so that Valkey would accept CKQUORUM and
// FAILOVER, but their group cannot decide yet. It is false for a lone sentinel, which takes seconds to form a group:
// too long for a command to wait.
func LacksOnlyGroup(q monitor.Quorum, formed bool) bool {
	alone := q.Usable == 1 && !formed
	return q.Quorum && q.Majority && !q.Group && !q.Paused && !alone
}
