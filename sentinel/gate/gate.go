package gate

import (
	"slices"
	"time"

	"valkey/sentinel/monitor"
)

// Kind is what the gate needs to know of a command.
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

// Gate holds back the commands of clients of type C. The zero value is open. Times are those of the monitor.
type Gate[C comparable] struct {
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
func (g *Gate[C]) Admit(now time.Duration, client C, kind Kind) Verdict {
	switch {
	case g.Paused(now) && (g.pauseAll || kind == Write):
		delete(g.waits, client) // the pause does not count against its limit
		return g.hold(client, g.pauseEnd)
	case kind == Address && g.confirmed < g.catchUp.question && now < g.catchUp.until:
		return g.hold(client, g.catchUp.until)
	case kind == Confirmed:
		return g.admitConfirmed(now, client)
	case kind == Premature && now < g.groupDue:
		return g.admitPremature(now, client)
	}
	delete(g.waits, client)
	return Pass
}

// Paused reports whether a CLIENT PAUSE is in force.
func (g *Gate[C]) Paused(now time.Duration) bool { return now < g.pauseEnd }

// admitConfirmed passes a read once the group has confirmed it. A lasting loss of contact is reported at once.
func (g *Gate[C]) admitConfirmed(now time.Duration, client C) Verdict {
	w, waiting := g.waits[client]
	if !waiting {
		if !g.inContact && now >= g.groupDue {
			return Refuse
		}
		w = g.need(now + ConfirmMax)
	}
	switch {
	case g.confirmed >= w.question:
		delete(g.waits, client)
		return Pass
	case now >= w.until:
		delete(g.waits, client)
		return Refuse
	}
	g.remember(client, w)
	return g.hold(client, w.until)
}

// admitPremature holds a command while a group is expected. Valkey accepts it as soon as enough sentinels answer; a
// group takes a moment longer.
func (g *Gate[C]) admitPremature(now time.Duration, client C) Verdict {
	w, waiting := g.waits[client]
	if !waiting {
		w = wait{until: now + FormingMax} // newcomers may go on moving groupDue
	}
	if now >= w.until {
		delete(g.waits, client)
		return Pass
	}
	g.remember(client, w)
	return g.hold(client, min(now+retryEvery, w.until))
}

func (g *Gate[C]) remember(client C, w wait) {
	if g.waits == nil {
		g.waits = map[C]wait{}
	}
	g.waits[client] = w
}

func (g *Gate[C]) hold(client C, until time.Duration) Verdict {
	if len(g.held) == 0 || until < g.releaseAt {
		g.releaseAt = until
	}
	g.held = append(g.held, client)
	return Hold
}

// need is a wait for the next question.
func (g *Gate[C]) need(until time.Duration) wait {
	g.wanted = wait{question: g.asked + 1, until: max(g.wanted.until, until)}
	return wait{question: g.wanted.question, until: until}
}

// Step says what is due. The shell calls it after any other method, or a batch of them, and at Effects.Wake.
func (g *Gate[C]) Step(now time.Duration) (e Effects[C]) {
	if now >= g.releaseAt {
		e.Release, g.held = g.held, nil
	} else if len(g.held) > 0 {
		e.Wake = g.releaseAt
	}
	switch {
	case g.wanted.question == g.asked || now >= g.wanted.until:
	case now >= g.askAt:
		g.asked++
		e.Ask = g.asked
	case e.Wake == 0 || g.askAt < e.Wake:
		e.Wake = g.askAt
	}
	return e
}

// Answered takes the group's answer to a question. One that failed is put again while anybody waits.
func (g *Gate[C]) Answered(now time.Duration, question uint64, confirmed bool) {
	switch {
	case confirmed:
		g.confirmed, g.releaseAt = max(g.confirmed, question), now
	case question == g.asked:
		g.wanted.question, g.askAt = g.asked+1, now+retryEvery
	}
}

// Started notes the start of the process, which may have missed entries of the group that it belongs to.
func (g *Gate[C]) Started(now time.Duration, formed bool) {
	g.formed = formed
	g.fallBehind(now)
}

// Running notes that the process runs. A long gap means that it was stopped, starved, or paused with its machine.
func (g *Gate[C]) Running(now time.Duration) {
	if g.ranAt != 0 && now-g.ranAt > StallMin {
		g.fallBehind(now)
	}
	g.ranAt = now
}

// fallBehind holds addresses back until this sentinel has caught up. Without a group there is nothing to miss.
func (g *Gate[C]) fallBehind(now time.Duration) {
	if g.formed {
		g.catchUp = g.need(now + CatchUpMax)
		g.groupDue = max(g.groupDue, g.catchUp.until)
	}
}

// Stands takes this sentinel's place in its group. One that was removed for its silence still has a group whose entries
// it misses, so formed stays set.
func (g *Gate[C]) Stands(now time.Duration, s monitor.Standing) {
	if g.inContact && !s.InContact {
		g.groupDue = max(g.groupDue, now+ElectionMax)
	}
	g.formed, g.inContact = g.formed || s.Formed, s.InContact
}

// Emitted takes an event of the monitor: after a new sentinel or primary, a group may be about to form or to learn.
func (g *Gate[C]) Emitted(now time.Duration, e monitor.Emit) {
	if e.Name == "+sentinel" || e.Name == "+monitor" {
		g.groupDue = max(g.groupDue, now+FormingMax)
	}
}

// Pause is CLIENT PAUSE. Of two pauses the later end and the wider scope count.
func (g *Gate[C]) Pause(now, until time.Duration, all bool) {
	g.pauseAll = all || g.pauseAll && now < g.pauseEnd
	g.pauseEnd = max(g.pauseEnd, until)
}

// Unpause is CLIENT UNPAUSE.
func (g *Gate[C]) Unpause(now time.Duration) { g.pauseEnd, g.releaseAt = 0, now }

// Forget drops a client that has gone.
func (g *Gate[C]) Forget(client C) {
	delete(g.waits, client)
	g.held = slices.DeleteFunc(g.held, func(c C) bool { return c == client })
}

// Held counts the clients that wait.
func (g *Gate[C]) Held() int { return len(g.held) }

// LacksOnlyGroup reports whether enough sentinels answer for a failover, so that Valkey would accept CKQUORUM and
// FAILOVER, and their group cannot decide yet. A lone sentinel waits for seconds before it forms one, which no command
// should.
func LacksOnlyGroup(q monitor.Quorum, formed bool) bool {
	alone := q.Usable == 1 && !formed
	return q.Quorum && q.Majority && !q.Group && !q.Paused && !alone
}
