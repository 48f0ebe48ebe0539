package monitor

import (
	"fmt"
	"strings"

	"valkey/sentinel/ledger"
)

// applied follows one change of what is agreed about the primary: it emits its events and begins the next step.
func (w *watched) applied(ch ledger.Change, before *ledger.Primary) {
	p, me := ch.Primary, w.m.id
	w.changes++
	if w.refused > 0 { // what was refused may be right by now
		w.refused, w.retryAt = 0, 0
	}
	if w.agreed() == nil {
		w.follow("")
		w.forgetFailover()
		return
	}
	now := w.m.now
	switch r := ch.Record.(type) {
	case *ledger.Lineage:
		w.heard = "" // what INFO says from now on is newer
	case *ledger.Report:
		if s := w.sentinel(ch.By); s != nil {
			s.reported = now
		}
	case *ledger.Down:
		w.downAgreed = now
		w.m.event(Warning, "+odown", w.asPrimary(), " #quorum %d/%d", len(r.Counted), r.Quorum)
	case *ledger.Up:
		w.downAgreed = 0
		w.m.event(Warning, "-odown", w.asPrimary(), "")
	case *ledger.Intent:
		w.begun(p.Failover, me)
	case *ledger.Takeover:
		w.newState()
		if p.Failover.Driver == me {
			w.askSince, w.step.claimed = now, true
			w.m.do(Note{Warning, "this sentinel takes over the failover of " + w.primary.label() + ": " + r.Why})
		}
	case *ledger.Candidate:
		w.newState()
		i := w.candidate(p.Failover)
		i.reveal()
		i.promoted = true
		if p.Failover.Driver == me {
			w.m.event(Warning, "+selected-slave", i, "")
			w.m.event(Notice, "+failover-state-send-slaveof-noone", i, "")
		}
	case *ledger.Fallback:
		w.newState()
		if p.Failover.Driver == me {
			w.m.do(Note{Warning, "the primary does not hand over, its replica is promoted as it is: " + r.Why})
		}
	case *ledger.Promoted:
		w.promotedTo(p, ch.Was)
	case *ledger.Abort:
		if before != nil && before.Failover != nil && before.Failover.Driver == me {
			word, cause, _ := strings.Cut(r.Why, ": ")
			w.m.event(Warning, "-failover-abort-"+word, w.primary, "")
			if cause != "" {
				w.m.do(Note{Warning, "the failover of " + w.primary.label() + " is given up: " + cause})
			}
		}
		if before != nil && before.Failover != nil {
			w.shareRefusal(before.Failover.Candidate, r.Why)
		}
		w.forgetFailover()
		w.rest()
	case *ledger.End:
		if w.deferred {
			if r.TimedOut {
				w.m.event(Warning, "+failover-end-for-timeout", w.primary, "")
			}
			w.m.event(Warning, "+failover-end", w.primary, "")
			w.deferred = false
			w.switchTo(p.Addr)
		}
		w.forgetFailover()
	}
	w.follow(ch.By)
}

// shareRefusal notes that a candidate has refused its promotion, whoever drove.
func (w *watched) shareRefusal(candidate ledger.Addr, why string) {
	if i, n := w.replica(candidate), strings.Index(why, "refused an order"); i != nil && n >= 0 {
		i.link.troubles[faultOrder], i.link.refusedAt, i.unpromotable = oneLine(why[n:]), w.m.now, true
	}
}

// asPrimary is the instance that answers for the name under a primary's label, also where it is a replica to a driver.
func (w *watched) asPrimary() *instance {
	i := *w.current()
	i.kind = Primary
	return &i
}

// begun tells of a failover that began.
func (w *watched) begun(f *ledger.Failover, me string) {
	w.failoverAt = w.m.now
	w.newState()
	if f.Kind == ledger.Automatic && w.fruitless == 0 {
		w.namePassed()
	}
	if f.Driver == me {
		w.m.event(Warning, "+try-failover", w.primary, "")
	}
	w.vote(f.Driver, f.Epoch)
	if f.Driver != me {
		return
	}
	w.step.claimed = w.asking
	if !w.primary.down() || w.askSince == 0 {
		w.askSince = w.m.now
	}
	w.m.event(Warning, "+elected-leader", w.primary, "")
	if w.m.crashAfter.election {
		w.m.do(Crash{})
	}
	w.m.event(Warning, "+failover-state-select-slave", w.primary, "")
}

// vote remembers who acts in an epoch, as stock Sentinel remembers its vote.
func (w *watched) vote(id string, e ledger.Epoch) {
	w.leader, w.leaderEpoch = id, e
	w.m.tell(Warning, "+vote-for-leader", w, fmt.Sprintf("%s %d", id, e))
	w.m.do(Save{})
}

// promotedTo takes the candidate as the primary: an observer at once, the driver in what it answers and announces, and
// in its own view when the replicas follow.
func (w *watched) promotedTo(p *ledger.Primary, was ledger.Addr) {
	w.newState()
	w.movedAt = w.m.now
	w.followStart, w.fruitless, w.startAfter, w.downAgreed = w.m.now, 0, 0, 0
	f := p.Failover
	if f.Driver == w.m.id && !w.m.same(w.primary.addr, p.Addr) {
		w.deferred = true
		w.configEpoch = p.ConfigEpoch
		w.m.do(Save{})
		i := w.candidate(f)
		i.promoted = true
		w.m.event(Warning, "+promoted-slave", i, "")
		if w.m.crashAfter.promotion {
			w.m.do(Crash{})
		}
		w.m.event(Warning, "+failover-state-reconf-slaves", w.primary, "")
		w.runReconfig("leader", was, p.Addr)
	}
	w.helloNow()
}

// newState begins a state of the failover: nothing has been done in it yet.
func (w *watched) newState() {
	w.stateSince, w.step, w.verdictSince, w.driverlessSince = w.m.now, stepState{}, 0, 0
}

// forgetFailover clears what is only there while one goes on.
func (w *watched) forgetFailover() {
	w.newState()
	w.failoverAt, w.askSince = 0, 0
	for _, i := range append([]*instance{w.primary}, w.replicas...) {
		i.promoted, i.reconf = false, reconfNone
	}
}

// rest sets when the next attempt may begin, after one that promoted nobody: the later the more there were. Where there
// is nobody to promote, one in twice failover-timeout is enough, as news ends the pause.
func (w *watched) rest() {
	best := w.choose(0, false).best
	limit := retryDelayMax
	if best == nil {
		limit = max(limit, 2*w.failoverTimeout)
	}
	pause := min(retryDelay<<min(w.fruitless, 16), limit)
	w.fruitless++
	w.triedAt, w.tried, w.startAfter = w.m.now, choiceLabel(best), w.m.now+pause
}

// choiceLabel names whom a choice would fall on, "" for nobody.
func choiceLabel(best *instance) string {
	if best == nil {
		return ""
	}
	return best.addr.String() + " " + best.runID
}
