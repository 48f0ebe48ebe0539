package admission

import (
	"slices"
	"time"

	"valkey/sentinel/monitor"
)

// Kind is what the controller needs to know of a command.
type Kind uint8

// The kinds of commands.
const (
	Other     Kind = iota
	Write          // CLIENT PAUSE WRITE holds it
	Address        // its reply names an address, as this sentinel knows it
	Confirmed      // likewise, and only as the group confirms it
	Premature      // CKQUORUM, FAILOVER, PAUSE or RESUME, for which only the group is missing: see LacksOnlyGroup
)

// Verdict is what becomes of a command.
type Verdict uint8

// The verdicts.
const (
	Pass   Verdict = iota
	Hold           // until its client is released
	Refuse         // the group has not confirmed it
)

// Controller holds back the commands of clients of type C. The zero value is open. Times are those of the monitor.
type Controller[C comparable] struct {
	formed, inContact bool          // this sentinel's place in its group
	groupDue          time.Duration // until then a group that cannot decide is expected to recover
	ranAt             time.Duration // the last call of Running; 0: none
	pauseEnd          time.Duration
	pauseAll          bool
	catchUp           wait // for all addresses, after a start or a stall

	// Invariant: confirmed <= asked <= wanted.question <= asked+1.
	asked, confirmed uint64
	wanted           wait          // the latest question that anybody needs, and how long
	askAt            time.Duration // no question is put before

	waits     map[C]wait // of the held Confirmed and Premature commands; a client has one command at a time
	held      []C
	releaseAt time.Duration // when a verdict on a held command may change; unused while none is held
}

// wait ends when a question, or a later one, is confirmed, and at the latest at a time.
type wait struct {
	question uint64
	until    time.Duration
}

// Effects are what the shell has to do after a step.
type Effects[C comparable] struct {
	Ask     uint64        // a question to put to the group, for Answered; 0: none
	Release []C           // clients whose commands go through Admit again
	Wake    time.Duration // when Step is due at the latest; 0: never
}

// Admit decides about a client's next command.
func (c *Controller[C]) Admit(now time.Duration, client C, kind Kind) Verdict {
	switch {
	case c.Paused(now) && (c.pauseAll || kind == Write):
		delete(c.waits, client) // the pause does not count against its limit
		return c.hold(client, c.pauseEnd)
	case kind == Address && c.confirmed < c.catchUp.question && now < c.catchUp.until:
		return c.hold(client, c.catchUp.until)
	case kind == Confirmed:
		return c.admitConfirmed(now, client)
	case kind == Premature && now < c.groupDue:
		return c.admitPremature(now, client)
	}
	delete(c.waits, client)
	return Pass
}

// Paused reports whether a CLIENT PAUSE is in force.
func (c *Controller[C]) Paused(now time.Duration) bool { return now < c.pauseEnd }

// admitConfirmed passes a read once the group has confirmed it. A lasting loss of contact is reported at once.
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

// admitPremature holds a command while a group is expected. Valkey accepts it as soon as enough sentinels answer; a
// group takes a moment longer.
func (c *Controller[C]) admitPremature(now time.Duration, client C) Verdict {
	w, waiting := c.waits[client]
	if !waiting {
		w = wait{until: now + FormingMax} // newcomers may go on moving groupDue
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

// need is a wait for the next question.
func (c *Controller[C]) need(until time.Duration) wait {
	c.wanted = wait{question: c.asked + 1, until: max(c.wanted.until, until)}
	return wait{question: c.wanted.question, until: until}
}

// Step says what is due. The shell calls it after any other method, or a batch of them, and at Effects.Wake.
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

// Answered takes the group's answer to a question. One that failed is put again while anybody waits.
func (c *Controller[C]) Answered(now time.Duration, question uint64, confirmed bool) {
	switch {
	case confirmed:
		c.confirmed, c.releaseAt = max(c.confirmed, question), now
	case question == c.asked:
		c.wanted.question, c.askAt = c.asked+1, now+retryEvery
	}
}

// Started notes the start of the process, which may have missed entries of the group that it belongs to.
func (c *Controller[C]) Started(now time.Duration, formed bool) {
	c.formed = formed
	c.fallBehind(now)
}

// Running notes that the process runs. A long gap means that it was stopped, starved, or paused with its machine.
func (c *Controller[C]) Running(now time.Duration) {
	if c.ranAt != 0 && now-c.ranAt > StallMin {
		c.fallBehind(now)
	}
	c.ranAt = now
}

// fallBehind holds addresses back until this sentinel has caught up. Without a group there is nothing to miss.
func (c *Controller[C]) fallBehind(now time.Duration) {
	if c.formed {
		c.catchUp = c.need(now + CatchUpMax)
		c.groupDue = max(c.groupDue, c.catchUp.until)
	}
}

// Stands takes this sentinel's place in its group. One that was removed for its silence still has a group whose entries
// it misses, so formed stays set.
func (c *Controller[C]) Stands(now time.Duration, s monitor.Standing) {
	if c.inContact && !s.InContact {
		c.groupDue = max(c.groupDue, now+ElectionMax)
	}
	c.formed, c.inContact = c.formed || s.Formed, s.InContact
}

// Emitted takes an event of the monitor: after a new sentinel or primary, a group may be about to form or to learn.
func (c *Controller[C]) Emitted(now time.Duration, e monitor.Emit) {
	if e.Name == "+sentinel" || e.Name == "+monitor" {
		c.groupDue = max(c.groupDue, now+FormingMax)
	}
}

// Pause is CLIENT PAUSE. Of two pauses the later end and the wider scope count.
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
// FAILOVER, and their group cannot decide yet. A lone sentinel waits for seconds before it forms one, which no command
// should.
func LacksOnlyGroup(q monitor.Quorum, formed bool) bool {
	alone := q.Usable == 1 && !formed
	return q.Quorum && q.Majority && !q.Group && !q.Paused && !alone
}
