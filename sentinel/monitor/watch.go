package monitor

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/sentinel/ledger"
)

func itoa(n int) string { return strconv.Itoa(n) }

// watch asks the instance what is due and judges its silence.
func (i *instance) watch() {
	w, now := i.watched, i.m.now
	if i.kind == Sentinel {
		w.at(i.inquire())
	} else {
		w.at(i.ask(i.infoPeriod()))
	}
	if w.deposed(i) {
		i.correct() // also when the leader has come back since it was asked what it is
	}
	i.hello()
	if i.m.tilted {
		w.at(i.m.tiltSince + i.m.timings.TiltPeriod)
		return
	}
	i.judge(now)
}

// infoPeriod is how often the instance is asked for INFO: the rarer the calmer.
func (i *instance) infoPeriod() time.Duration {
	w, period := i.watched, i.m.timings.InfoPeriod
	if i.kind != Replica && !w.deferred {
		// Its history gets a new name with the first replica, which must be known before it dies. If it is contested, an
		// operator may point it at the other server at any moment, and that must not be corrected.
		if i.alone || w.contested() {
			return min(period, time.Second)
		}
		return period
	}
	f := w.failover()
	odd := i.linkDown != 0 || i.role == rolePrimary || i.link.troubles[faultInfo] != ""
	if i.kind == Replica && (w.primary.down() || w.agreedDown() || f != nil || odd) {
		period = min(period, time.Second)
	}
	stale := i.infoAsked < w.movedAt && w.agreed() != nil && w.agreed().HasDeposed(i.addr)
	if w.askSince != 0 && i.infoSent < w.askSince || stale {
		return 0 // its word is wanted now
	}
	if f = w.driving(); f == nil {
		return period
	}
	switch f.State {
	case ledger.Choosing:
		if i.infoAsked < w.askSince {
			period = min(period, choosePeriod)
		}
	case ledger.Promoting:
		if i.m.same(i.addr, f.Candidate) {
			period = min(period, map[ledger.Way]time.Duration{
				ledger.Promote: promotePeriod, ledger.Switchover: handOverPeriod,
			}[f.Way])
		}
	case ledger.Following:
		if i.reconf != reconfDone && !i.promoted {
			period = min(period, followPeriod)
		}
	}
	return period
}

// contested reports whether a replica has turned primary, and no failover is the reason.
func (w *watched) contested() bool {
	return w.failover() == nil && slices.ContainsFunc(w.replicas, func(i *instance) bool {
		return i.role == rolePrimary && !i.hidden && !i.down() && i.infoAsked > w.movedAt && !w.deposed(i)
	})
}

// judge finds the instance down, or up again.
func (i *instance) judge(now time.Duration) {
	w, silence := i.watched, i.silence()
	reason := ""
	if silence >= w.downAfter {
		reason = "no reply"
	} else if silence > 0 {
		w.at(now + w.downAfter - silence)
	}
	if i.kind == Primary && i.role == roleReplica {
		limit := i.roleSince + w.downAfter
		if !w.swappedByHand() {
			limit += 2 * i.m.timings.InfoPeriod
		}
		if now >= limit {
			reason = "reports to be a replica"
		} else {
			w.at(limit)
		}
	}
	if i.kind == Primary && i.rebootSince != 0 {
		limit := i.rebootSince + w.rebootDownAfter
		if now >= limit {
			reason = "restarting"
		} else {
			w.at(limit)
		}
	}
	if i.kind == Primary && reason == "" && w.reborn() {
		reason = "came back without its data"
	}
	if i.kind == Primary && reason == "" && w.stranger(i) {
		reason = "another fleet's replica has its address"
	}
	switch {
	case reason != "" && !i.down():
		i.downSince, i.lastDown, i.reason = now, now, reason
		i.m.event(Warning, "+sdown", i, "")
		i.endScript()
		if i.kind == Primary {
			w.askSince = now
			for _, r := range w.replicas {
				w.at(r.ask(0))
			}
		}
	case reason == "" && i.down():
		i.downSince, i.scriptKilled = 0, false
		i.m.event(Warning, "-sdown", i, "")
	}
}

// endScript has a server that is down because a script runs end it. While that may help, the server is not reported:
// stock sentinels take longer to agree than the script to end.
func (i *instance) endScript() {
	l, now := i.link, i.m.now
	if !l.busy || !l.conns[Commands].up || !i.down() || i.scriptKilled || i.kind == Sentinel {
		return
	}
	i.scriptKilled, i.sparedTo = true, now+scriptEnd
	l.send(i, askedScript, func(r Reply) {
		if strings.HasPrefix(r.Text, "-") { // it has written, is a function, or may not be ended by this user
			i.sparedTo = 0
		} else {
			l.ping()
		}
	}, []string{"SCRIPT", "KILL"})
}

// contact tells whether a sentinel has been heard lately enough for its report to count.
func (w *watched) contact(id string) bool {
	if id == w.m.id {
		return true
	}
	s := w.sentinel(id)
	patience := 5 * w.m.timings.AskPeriod
	return s != nil && (w.m.now-s.link.lastPong < patience || s.reported != 0 && w.m.now-s.reported < patience)
}

// report tells the group what this sentinel finds, and says so when the reports reach a quorum. One that must not judge
// takes back what it has said.
func (w *watched) report() {
	p, s := w.agreed(), w.m.standing
	if p == nil || w.pending || !s.InContact {
		return
	}
	if w.retryAt > w.m.now {
		w.at(w.retryAt)
		return
	}
	i := w.current()
	if !w.m.same(i.addr, p.Addr) {
		return
	}
	mine := p.Reported(w.m.id)
	switch {
	case w.m.tilted && mine:
		w.offer(&ledger.Withdraw{Ref: p.Ref})
		return
	case w.m.tilted:
		return
	case i.down() && !mine && w.m.now < i.sparedTo && i.link.conns[Commands].up:
		w.at(i.sparedTo)
		return
	case i.down() && !mine:
		silence := max(i.silence(), w.m.now-i.link.lastGood)
		w.offer(&ledger.Report{Ref: p.Ref, Addr: p.Addr, Reason: i.reason, Silence: silence})
		return
	case !i.down() && mine:
		w.offer(&ledger.Withdraw{Ref: p.Ref})
		return
	}
	if records := w.verdict(p, i); len(records) == 0 {
		w.verdictSince = 0
	} else if w.turn(p, &w.verdictSince) {
		w.offer(records...)
		return
	}
	if id := w.news(p); id == "" || i.down() || p.Down != nil || p.Failover != nil {
		w.newsSince = 0
	} else if w.turn(p, &w.newsSince) {
		w.offer(&ledger.Lineage{Ref: p.Ref, Addr: p.Addr, ID: id})
		return
	}
	w.remember(p)
}

// verdict is what the reports that stand amount to, for this sentinel to propose.
func (w *watched) verdict(p *ledger.Primary, i *instance) (records []ledger.Record) {
	var counted []string
	for _, id := range p.Reports {
		if w.contact(id) {
			counted = append(counted, id)
		}
	}
	_, others := w.witnesses()
	enough := len(counted)+others >= w.quorum && i.down() && slices.Contains(counted, w.m.id)
	switch {
	case p.Down == nil && enough:
		records = append(records, &ledger.Down{Ref: p.Ref, Quorum: max(1, w.quorum-others), Counted: counted})
	case p.Down == nil:
		return nil
	case p.Failover == nil && len(counted) < p.Down.Quorum:
		return []ledger.Record{&ledger.Up{Ref: p.Ref}}
	case !enough:
		return nil
	}
	if p.Failover == nil && w.mayStart(p) {
		records = append(records, &ledger.Intent{Ref: p.Ref, Kind: ledger.Automatic, EpochSeen: w.epochSeen()})
	}
	return records
}

// epochSeen is the highest epoch that this sentinel knows of, also from servers that obeyed a group that is no more: an
// order of a lower one would be refused. Beside stock sentinels it leaves room for theirs: where both act after all,
// they follow the higher one.
func (w *watched) epochSeen() ledger.Epoch {
	e := w.m.epoch
	for i := range w.everyone {
		if i.roleEpoch < epochMax { // one above was not given by any group, and none can follow it
			e = max(e, i.roleEpoch)
		}
	}
	// A sentinel that is still in the group before this one may be using up epochs, too.
	left := w.m.standing.Successor && slices.ContainsFunc(w.sentinels, func(s *instance) bool { return !s.member() })
	if stock, _, _ := w.outsiders(); len(stock) > 0 || left {
		e += epochRoom
	}
	return e
}

// mayStart tells whether an automatic failover may begin now, and says so when something forbids it. A sentinel that
// knows nobody to promote, as an operator had it forget the replicas, lets all the others try first.
func (w *watched) mayStart(p *ledger.Primary) bool {
	m, from := w.m, w.startAfter
	switch best := w.choose(0, false).best; {
	case best == nil:
		from = max(from, w.primary.downSince) + time.Duration(len(p.Watchers))*standbyDelay
	case choiceLabel(best) != w.tried: // there is somebody else to promote than there was
		from = min(from, w.triedAt+retryDelay)
	}
	if from > m.now {
		w.at(from)
		return false
	}
	return !w.yields()
}

// turn tells whether it is this sentinel's turn to propose what all can see, and could since a time that it sets where
// it is 0. The leader is first; each of the others waits a little longer than the one before it, so that one that
// cannot act holds nobody up for long.
func (w *watched) turn(p *ledger.Primary, since *time.Duration) bool {
	if *since == 0 {
		*since = w.m.now
	}
	leader, rank := w.m.standing.Leader, 0
	if leader != w.m.id {
		if p.Watches(leader) {
			rank++
		}
		for _, id := range p.Watchers {
			if id == w.m.id {
				break
			}
			if id != leader && (len(p.Reports) == 0 || p.Reported(id)) {
				rank++
			}
		}
	}
	when := *since + time.Duration(rank)*standbyDelay
	if w.m.now >= when {
		return true
	}
	w.at(when)
	return false
}
