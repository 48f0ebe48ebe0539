package monitor

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/sentinel/ledger"
)

// stepState is how far the driver has got within the failover's state. It is forgotten when the state changes: whatever
// is done is done again by the next driver, and may be.
type stepState struct {
	claimed    bool          // this process asked to drive; false after a restart
	confirming bool          // the group is asked whether the fence still holds
	sentAt     time.Duration // the order was sent
	handed     bool          // the hand-over was sent, and is not to be retried
	giveUp     string        // why it is to be given up
	undone     bool          // the hand-over was called off
	cut        bool          // clients were cut from the old primary
}

// drive does the driver's part, or watches whether there is one.
func (w *watched) drive() {
	p := w.agreed()
	switch {
	case p == nil, p.Failover == nil, w.pending:
		return
	case !w.m.standing.InContact: // a change of that brings us back
		w.driverlessSince = 0
		return
	case w.retryAt > w.m.now:
		w.at(w.retryAt)
		return
	}
	f := p.Failover
	if until := w.stateSince + driverSilence; w.m.now < until && !w.step.claimed && w.canWait(p, f) {
		w.at(until)
		return
	}
	if f.Driver != w.m.id {
		w.replaceDriver(p, f)
		return
	}
	switch f.State {
	case ledger.Choosing:
		w.chooseCandidate(p, f)
	case ledger.Promoting:
		w.promote(p, f)
	case ledger.Following:
		w.followUp(p, f)
	}
}

// canWait tells whether a failover is a planned one that has not touched a server yet, so that no client waits for it.
// If its driver crashes or stops watching, an operator may be about to rearrange the servers: they are left alone for
// a moment.
func (w *watched) canWait(p *ledger.Primary, f *ledger.Failover) bool {
	return f.State == ledger.Choosing && f.Kind.TriesSwitchover() && p.Down == nil && !w.primary.down()
}

// replaceDriver takes over from a driver that is not to be heard, or that does not get on: one whose disk hangs answers
// for ever.
func (w *watched) replaceDriver(p *ledger.Primary, f *ledger.Failover) {
	why := ""
	s, late := w.sentinel(f.Driver), w.driverDeadline(f)
	switch {
	case !p.Watches(f.Driver):
		why = "it watches no more"
	case w.m.now >= late:
		why = "it does not get on"
	case s == nil && w.m.now-w.stateSince >= driverSilence:
		why = "it is not known here"
	case s == nil:
		w.at(w.stateSince + driverSilence)
	case s.link.goneAt() == 0:
		w.at(w.m.now + w.m.timings.PingPeriod)
	case s.link.goneAt() <= w.m.now:
		why = "no contact"
	default:
		w.at(s.link.goneAt())
	}
	if why == "" {
		w.driverlessSince = 0
		w.at(late)
		return
	}
	if w.turn(p, &w.driverlessSince) {
		w.offer(&ledger.Takeover{Ref: p.Ref, Fence: f.Fence, Why: why})
	}
}

// driverDeadline is when a driver should have left the failover's state by itself.
func (w *watched) driverDeadline(f *ledger.Failover) time.Duration {
	switch f.State {
	case ledger.Choosing:
		return w.stateSince + connectWait + chooseWait + driverSilence
	case ledger.Following:
		return w.stateSince + cutDeadline + w.failoverTimeout + driverSilence
	default:
		return w.stateSince + max(w.failoverTimeout, handOverDeadline) + driverSilence
	}
}

// goneAt is when a sentinel that owes an answer is taken to be gone, much sooner when its connection broke; 0 is never.
func (l *link) goneAt() time.Duration {
	switch {
	case !l.conns[Commands].up && l.lostAt != 0:
		return l.lostAt + driverBroken
	case l.pingSince != 0:
		return l.pingSince + driverSilence
	}
	return 0
}

// chooseCandidate names the best replica as soon as all have answered, or enough time was given to those who have not.
func (w *watched) chooseCandidate(p *ledger.Primary, f *ledger.Failover) {
	c := w.choose(max(w.askSince, 1), f.Kind == ledger.Forced)
	over := w.stateSince + chooseWait
	switch {
	case c.best == nil:
		over = w.stateSince + connectWait
	case c.unsure:
		over = w.stateSince + lostWait
	}
	if c.waiting && w.m.now < over {
		w.at(over)
		return
	}
	if c.best == nil {
		w.offer(&ledger.Abort{Ref: p.Ref, Fence: f.Fence, Why: "no-good-slave", Considered: c.evidence()})
		return
	}
	way := ledger.Promote
	if f.Kind.TriesSwitchover() {
		switch why, over := w.primary.whyNoHandOver(), w.stateSince+connectWait; {
		case why == "":
			way = ledger.Switchover
		case why == notConnected && w.m.now < over:
			w.at(over)
			return
		case f.Kind == ledger.Coordinated:
			w.offer(&ledger.Abort{Ref: p.Ref, Fence: f.Fence, Why: "master-timeout: the primary cannot hand over: " + why})
			return
		default:
			w.m.do(Note{Warning, "the primary cannot hand over, its replica is promoted as it is: " + why})
		}
	}
	next := &ledger.Candidate{
		Ref: p.Ref, Fence: f.Fence, Addr: c.best.addr, RunID: c.best.runID, Way: way, Considered: c.evidence(),
	}
	if id := c.best.copied(); id != "" && len(p.Lineages) == 0 {
		w.offer(&ledger.Lineage{Ref: p.Ref, Addr: p.Addr, ID: id}, next)
		return
	}
	w.offer(next)
}

// copied is the history that a replica has from a primary, "" for none. Where the group has agreed on no history yet,
// the candidate's becomes the first: what is told to follow it afterwards names the right primary, and proves nothing
// by that.
func (i *instance) copied() string {
	if i.role != roleReplica || i.unlinked || len(i.replID) > ledger.LineageBytesMax {
		return ""
	}
	return i.replID
}

const notConnected = "there is no connection to it"

// whyNoHandOver is why a primary cannot hand over, "" when it can.
func (i *instance) whyNoHandOver() string {
	switch {
	case i.down():
		return "it is down"
	case !i.link.conns[Commands].up:
		return notConnected
	case !i.hasFailover:
		return "it does not know FAILOVER"
	case i.role != rolePrimary:
		return "it says that it is a replica"
	}
	return ""
}

// candidate is the instance that is to be promoted.
func (w *watched) candidate(f *ledger.Failover) *instance {
	if i := w.replica(f.Candidate); i != nil {
		return i
	}
	return w.addReplica(f.Candidate)
}

// promote makes the candidate a primary, and says so once it is seen to be one.
func (w *watched) promote(p *ledger.Primary, f *ledger.Failover) {
	i := w.candidate(f)
	obeyed := func() bool {
		late := f.Way == ledger.Promote && i.epochAware && i.roleEpoch < f.Epoch // it was made a primary by somebody else
		return i.role == rolePrimary && i.infoAsked >= w.stateSince && !late
	}
	if obeyed() {
		w.offer(&ledger.Promoted{Ref: p.Ref, Fence: f.Fence})
		return
	}
	if f.Way == ledger.Switchover {
		w.handOver(p, f, i)
		return
	}
	limit := w.stateSince + w.failoverTimeout
	if i.down() || w.m.now >= limit || w.step.giveUp != "" {
		w.offer(&ledger.Abort{Ref: p.Ref, Fence: f.Fence, Why: "slave-timeout: " + i.whyNotPromoted()})
		return
	}
	w.at(limit)
	if again := w.step.sentAt + promoteAgain; w.step.sentAt != 0 && again > w.m.now {
		w.at(again)
		return
	}
	w.fenced(f, func() bool { return i.link.conns[Commands].up && !obeyed() }, func() {
		refused := func(r Reply) {
			if d, why := w.driving(), refusal(r); d != nil && d.Fence == f.Fence && d.State == ledger.Promoting && forbids(why) {
				w.step.giveUp = why
			}
		}
		if !i.order(nil, f.Epoch, refused) {
			return
		}
		if w.step.sentAt == 0 {
			w.m.event(Notice, "+failover-state-wait-promotion", i, "")
		}
		w.step.sentAt = w.m.now
		w.touch()
	})
}

// whyNotPromoted is why a candidate has not become a primary.
func (i *instance) whyNotPromoted() string {
	switch t := i.link.trouble(); {
	case t != "":
		return i.addr.String() + " " + t
	case i.down():
		return i.addr.String() + " is down"
	}
	return i.addr.String() + " did not become a primary in time"
}

// fenced does something in the group's name when it can be done, and the group has just confirmed that this driver's
// fence still holds.
func (w *watched) fenced(f *ledger.Failover, possible func() bool, do func()) {
	if w.step.confirming || !possible() {
		return // a change of the link or the answer brings us back
	}
	w.step.confirming = true
	state := f.State
	w.m.confirm(func(err error) {
		now := w.driving()
		if now == nil || now.Fence != f.Fence || now.State != state || now.Way != f.Way || w.m.primaries[w.name] != w {
			return
		}
		w.step.confirming = false
		w.touch()
		switch {
		case err != nil:
			w.retryAt = w.m.now + proposeRetry
		case possible():
			do()
		}
	})
}

// order tells an instance to be a primary, or to follow one, and cuts its clients. The next INFO tells whether it has
// obeyed; then, if not nil, takes the reply. An instance that knows epochs is told the one that the order belongs to,
// and refuses it when it has obeyed a newer one. It answers false when there is no connection.
func (i *instance) order(follow *ledger.Addr, epoch ledger.Epoch, then func(Reply)) bool {
	if !i.link.conns[Commands].up {
		return false
	}
	c := [][]string{{"MULTI"}}
	if i.failingOver {
		c = append(c, []string{"FAILOVER", "ABORT"})
	}
	c = append(c, i.roleCommand(follow, epoch))
	i.link.send(i, askedOrder, then, append(c, cutClients(false)...)...)
	i.infoSent = 0 // ask again at once
	return true
}

// roleCommand is the command that makes an instance a primary, or has it follow one.
func (i *instance) roleCommand(follow *ledger.Addr, epoch ledger.Epoch) []string {
	role := []string{"SLAVEOF", "NO", "ONE"}
	if follow != nil {
		a := i.m.shown(*follow)
		role = []string{"SLAVEOF", a.Host, itoa(a.Port)}
	}
	if i.epochAware && epoch != 0 {
		role[2] += "/" + strconv.FormatUint(uint64(epoch), 10)
	}
	return role
}

// cutClients is the rest of a transaction after which clients look for their primary anew.
func cutClients(unpause bool) [][]string {
	c := [][]string{{"CONFIG", "REWRITE"}, {"CLIENT", "KILL", "TYPE", "normal"}, {"CLIENT", "KILL", "TYPE", "pubsub"}}
	if unpause {
		c = append(c, []string{"CLIENT", "UNPAUSE"})
	}
	return append(c, []string{"EXEC"})
}

// handOver asks the old primary to swap roles with the candidate: it pauses its writers, waits for the candidate to
// have everything, and promotes it. Nothing that was acknowledged is lost.
func (w *watched) handOver(p *ledger.Primary, f *ledger.Failover, i *instance) {
	limit, old := w.failoverTimeout, w.primary
	if f.Kind == ledger.Manual {
		limit = min(limit, handOverDeadline)
	}
	left := w.stateSince + limit - w.m.now
	why := w.step.giveUp
	switch {
	case why != "":
	case left <= 0, !w.step.handed && left < time.Second:
		why = "no answer in time"
	case f.Kind == ledger.Manual && old.down(), p.Down != nil:
		why = "the primary is down"
	}
	if why != "" {
		w.giveUpHandOver(p, f, why)
		return
	}
	w.at(w.stateSince + limit)
	if w.step.handed {
		return
	}
	over := w.stateSince + min(connectWait, limit/2)
	if !i.linkUp && !i.keepsData && w.m.now < over {
		w.at(over) // the primary would refuse a replica that has yet to reconnect
		return
	}
	if again := w.step.sentAt + handOverAgain; w.step.sentAt != 0 && w.m.now < again {
		w.at(again)
		return
	}
	w.fenced(f, func() bool { return old.link.conns[Commands].up }, func() {
		left := w.stateSince + limit - w.m.now
		if left < time.Second {
			return
		}
		ms := strconv.FormatInt(left.Milliseconds(), 10)
		to := w.m.shown(i.addr)
		if w.step.sentAt == 0 {
			w.m.event(Notice, "+failover-state-wait-promotion", i, "")
		}
		w.step.handed, w.step.sentAt = true, w.m.now
		i.infoSent = w.m.now // the next INFO is asked for in a period from now
		old.link.send(old, askedHand, func(r Reply) {
			switch d, why := w.driving(), refusal(r); {
			case d == nil || d.Fence != f.Fence || d.State != ledger.Promoting:
			case lacksReplica(why) && w.m.now < over:
				w.step.handed = false
			default:
				w.step.giveUp = why
			}
		}, []string{"MULTI"}, []string{"CLIENT", "PAUSE", ms, "WRITE"},
			[]string{"FAILOVER", "TO", to.Host, itoa(to.Port), "TIMEOUT", ms}, []string{"EXEC"})
	})
}

// refusal is why an order was refused, "" when it was not, or is carried out for an earlier driver already. What was
// refused in a transaction says more than that the transaction was.
func refusal(r Reply) string {
	for _, text := range append(slices.Clone(r.Items), r.Text) {
		refused := len(text) > 1 && text[0] == '-'
		begun := strings.Contains(text, "already in progress") || strings.Contains(text, "when server is a replica")
		if refused && !begun {
			return text[1:]
		}
	}
	return ""
}

// lacksReplica tells whether a primary refused to hand over because the candidate is not connected to it. That can
// pass: a replica reports its link as up until it notices that the primary has closed it, and then reconnects.
func lacksReplica(why string) bool {
	return strings.Contains(why, "requires connected replicas") || strings.Contains(why, "is not a replica") ||
		strings.Contains(why, "is not online")
}

// giveUpHandOver goes on without the old primary, where that is allowed, and has it resume its writers where not.
func (w *watched) giveUpHandOver(p *ledger.Primary, f *ledger.Failover, why string) {
	old, reason := w.primary, "slave-timeout"
	begun := w.step.sentAt != 0 || old.failingOver
	if !begun {
		reason = "master-timeout"
	}
	up := func() bool { return old.link.conns[Commands].up }
	goesOn := w.step.giveUp == "" || f.Kind == ledger.Coordinated // or its writers wait
	if begun && goesOn && up() && !w.step.undone {
		w.fenced(f, up, func() { // the next driver may be at a hand-over of its own
			w.step.undone = true
			if w.step.giveUp == "" {
				old.link.send(old, askedOrder, nil, []string{"FAILOVER", "ABORT"})
			}
			if f.Kind == ledger.Coordinated {
				old.link.send(old, askedOrder, nil, []string{"CLIENT", "UNPAUSE"})
			}
		})
		return
	}
	if f.Kind == ledger.Manual {
		w.offer(&ledger.Fallback{Ref: p.Ref, Fence: f.Fence, Why: why})
		return
	}
	reason += ": the primary does not hand over: " + plain(why) + remedy(why)
	w.offer(&ledger.Abort{Ref: p.Ref, Fence: f.Fence, Why: reason})
}

// knowledge tells whether every sentinel in reach has shown that it knows the new address.
func (w *watched) knowledge(p *ledger.Primary) bool {
	for _, s := range w.sentinels {
		if p.Watches(s.runID) && !s.down() && s.link.ready() && s.helloEpoch < p.ConfigEpoch {
			return false
		}
	}
	return true
}

// followUp cuts clients from the old primary once the others know the new one, has every replica follow it, and ends
// the failover.
func (w *watched) followUp(p *ledger.Primary, f *ledger.Failover) {
	if over := w.stateSince + cutDeadline; !w.step.cut && !w.knowledge(p) && w.m.now < over {
		w.at(over)
		return
	}
	if !w.step.cut {
		w.fenced(f, func() bool { return true }, func() { w.cut(f) })
		return
	}
	timedOut := w.m.now >= w.followStart+w.failoverTimeout || p.Down != nil
	w.at(w.followStart + w.failoverTimeout)
	running, unfinished := 0, false
	followers := w.followers(p)
	if w.disown(p, followers) {
		return
	}
	for _, i := range followers {
		w.settle(i, p)
		if (i.reconf == reconfSent || i.reconf == reconfInProgress) && !i.gone() { // one that hangs holds nobody up
			running++
		}
	}
	for _, i := range followers {
		if i.reconf == reconfDone || i.gone() {
			continue
		}
		unfinished = true
		late := timedOut && i.reconf == reconfNone
		free := running < w.parallelSyncs || w.m.same(i.addr, f.From)
		if i.reconf == reconfNone && (free || late) && i.identified() && i.order(&p.Addr, f.Epoch, nil) {
			i.gotTo(reconfSent, map[bool]string{false: "+slave-reconf-sent", true: "+slave-reconf-sent-be"}[late])
			running++
		}
	}
	if !unfinished || timedOut {
		w.offer(&ledger.End{Ref: p.Ref, Fence: f.Fence, TimedOut: unfinished})
	}
}

// followers are all that are to follow the new primary: the old one too.
func (w *watched) followers(p *ledger.Primary) (out []*instance) {
	for _, i := range append(byName(w.replicas), w.primary) {
		if !i.hidden && !w.m.same(i.addr, p.Addr) && !w.isAlias(i) && !w.mayBeClaimed(i) {
			out = append(out, i)
		}
	}
	return out
}

// settle notices how far a replica has got by itself or after it was told.
func (w *watched) settle(i *instance, p *ledger.Primary) {
	if limit := i.reconfSince + w.m.timings.ReplicaReconfTimeout; i.reconf == reconfSent {
		if w.m.now >= limit {
			i.gotTo(reconfDone, "-slave-reconf-sent-timeout")
		} else {
			w.at(limit)
		}
	}
	if i.infoAsked < w.stateSince || i.infoAt == 0 {
		return
	}
	right := i.role == roleReplica && w.m.same(i.upstream(), p.Addr)
	if right && (i.reconf == reconfNone || i.reconf == reconfSent) {
		i.gotTo(reconfInProgress, "+slave-reconf-inprog")
	}
	if right && i.linkUp && i.reconf == reconfInProgress {
		i.gotTo(reconfDone, "+slave-reconf-done")
	}
}

// gotTo notes how far an instance has got. Events tell of replicas: the old primary becomes one when the view does.
func (i *instance) gotTo(r reconf, event string) {
	i.reconf, i.reconfSince = r, i.m.now
	if i.kind == Replica {
		i.m.event(Notice, event, i, "")
	}
}

// cut lets clients of both sides of a hand-over look for their primary anew.
func (w *watched) cut(f *ledger.Failover) {
	w.step.cut = true
	if f.Way != ledger.Switchover {
		return
	}
	for _, a := range []ledger.Addr{f.From, f.Candidate} {
		for i := range w.everyone {
			if i.kind != Sentinel && w.m.same(i.addr, a) && i.link.conns[Commands].up {
				i.link.send(i, askedOrder, nil, append(i.swapped(f), cutClients(true)...)...)
			}
		}
	}
}

// swapped begins the transaction that ends a hand-over. The servers have swapped roles by themselves, and know nothing
// of the epoch: one that understands epochs is told the role that it has with its epoch.
func (i *instance) swapped(f *ledger.Failover) [][]string {
	follow := &f.Candidate
	if i.m.same(i.addr, f.Candidate) {
		follow = nil
	}
	if !i.epochAware {
		return [][]string{{"MULTI"}}
	}
	return [][]string{{"MULTI"}, i.roleCommand(follow, f.Epoch)}
}
