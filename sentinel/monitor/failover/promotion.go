package failover

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// choose is the work of the state Choosing: it proposes the best replica as Candidate, or Abort if there is none. It
// first waits until all replicas have answered, or the wait for them has timed out.
func (d *Driver) choose(fo *ledger.Failover) {
	f, p := d.Judge.Fleet, d.Judge.Fleet.Agreed
	d.detachMembers(fo)
	c, wait := d.Judge.Chooser.Choose(max(f.FreshAfter, 1), fo.Kind == ledger.Forced).Only(fo.Target), chooseWait
	if c.Best == nil {
		wait = connectWait
	} else if c.Unsure || d.state.detached && d.Judge.Owner.NeedsEveryMember(c.Best.Server) {
		wait = unsureWait
	}
	if (c.Waiting || d.state.detaching > 0) && !f.Timer.Due(d.state.since+wait) {
		return
	}
	if c.Best == nil {
		why, seen := noCandidate, c.Evidence()
		if c.Unfit != "" {
			why += ": the target " + fo.Target.String() + " is unfit: " + c.Unfit
			seen = nil
		}
		d.Judge.Proposer.Offer(&ledger.Abort{Ref: p.Ref, Fence: fo.Fence, Why: why, Considered: seen})
		return
	}
	next := &ledger.Candidate{Ref: p.Ref, Fence: fo.Fence}
	switch why := WhyNoSwitchover(f.Primary); {
	case !fo.Kind.TriesSwitchover():
	case why == "":
		plan, ready := d.plan(fo, c)
		if !ready {
			return
		}
		c = plan.Choice
		if plan.NoSwitchover.Found() {
			f.Log(warning.NoSwitchover.With(plan.NoSwitchover.String()))
			break
		}
		next.Way = ledger.Switchover
		c = c.Fittest()
	case why == notConnected && !f.Timer.Due(d.state.since+connectWait):
		return
	case fo.Kind == ledger.Coordinated:
		d.abort(fo, "master-timeout: the primary cannot hand over: "+why)
		return
	default:
		f.Log(warning.NoSwitchover.With(why))
	}
	if next.Way == ledger.Promote && d.Judge.Owner.Situation.Promised() {
		c = d.furthest(fo, c)
	}
	// Use the failover target's address exactly as requested, as the ledger requires. This sentinel may know the server by
	// another name.
	next.Addr = cmp.Or(fo.Target, c.Best.Addr)
	next.RunID, next.Considered = c.Best.RunID, c.Evidence()
	// If the group has recorded no replication id yet, record the candidate's. Without one, the only sign that a server
	// has the primary's data is that it names that primary, which proves nothing once it has been told to follow it.
	id, copied := c.Best.ReplID, c.Best.Role == observe.RoleReplica && !c.Best.NeverLinked
	if len(p.Lineages) == 0 && copied && id != "" && len(id) <= ledger.LineageBytesMax {
		d.Judge.Proposer.Offer(&ledger.Lineage{Ref: p.Ref, Addr: p.Addr, ID: id}, next)
	} else {
		d.Judge.Proposer.Offer(next)
	}
}

const noCandidate, notConnected = "no-good-slave", "there is no connection to it"

// WhyNoSwitchover is why a primary cannot hand over, "" if it can.
func WhyNoSwitchover(s *observe.Server) string {
	switch {
	case s.Down():
		return "it is down"
	case !s.Up():
		return notConnected
	case !s.HasFailover:
		return "it does not know FAILOVER"
	case s.Role != observe.RolePrimary:
		return "it says that it is a replica"
	}
	return ""
}

func (d *Driver) abort(fo *ledger.Failover, why string) {
	d.Judge.Proposer.Offer(&ledger.Abort{Ref: d.Judge.Fleet.Agreed.Ref, Fence: fo.Fence, Why: why})
}

// promote makes the candidate a primary, and proposes Promoted once INFO shows that it is one.
func (d *Driver) promote(fo *ledger.Failover) {
	f, s := d.Judge.Fleet, d.Judge.Fleet.EnsureReplica(fo.Candidate)
	obeyed := func() bool {
		byAnother := fo.Way == ledger.Promote && s.KnowsEpochs && s.RoleEpoch < fo.Epoch
		return s.Role == observe.RolePrimary && s.InfoAsked >= d.state.since && !byAnother
	}
	giveUp := func(symptom string) {
		d.abort(fo, "slave-timeout: "+s.Addr.String()+" "+cmp.Or(s.Troubles.First().String(), symptom))
	}
	// In strict mode the order to lead an in-sync set also promotes the server, even if it refuses the usual transaction.
	leadsAnyway := d.state.refusal != "" && fo.Way == ledger.Promote && d.Judge.Owner.Situation.Leads()
	switch {
	case obeyed() && d.awaitsSubscribers(fo, s):
	case obeyed(), leadsAnyway:
		d.Judge.Proposer.Offer(&ledger.Promoted{Ref: f.Agreed.Ref, Fence: fo.Fence})
	case fo.Way == ledger.Switchover:
		d.switchOver(fo, s)
	case s.Down():
		giveUp("is down")
	case d.state.refusal != "" || f.Timer.Due(d.state.since+f.Config.FailoverTimeout):
		giveUp("did not become a primary in time")
	case d.state.sentAt == 0 || f.Timer.Due(d.state.sentAt+orderAgain):
		d.fenced(fo, func() bool { return s.Up() && !obeyed() }, func() {
			order(s, nil, fo.Epoch, func(refusal string) {
				if d.stillAt(fo) && observe.Forbidden(refusal) {
					d.state.refusal = refusal
				}
			})
			d.sent(s)
		})
	}
}

// sent records that the order to promote candidate has been sent, and emits the event the first time.
func (d *Driver) sent(candidate *observe.Server) {
	if d.state.sentAt == 0 {
		candidate.Event(env.Notice, "+failover-state-wait-promotion", "")
	}
	d.state.sentAt = d.Judge.Fleet.Now
}

// switchOver asks the old primary to swap roles with the candidate: it pauses its writers, waits for the candidate to
// catch up, and promotes it. No acknowledged write is lost.
func (d *Driver) switchOver(fo *ledger.Failover, s *observe.Server) {
	f := d.Judge.Fleet
	old := d.Judge.Fleet.Primary
	limit, hold := d.Judge.Fleet.Config.FailoverTimeout, time.Duration(0)
	if d.hasNotice() {
		hold = holdMax
	}
	// The link of an old server cannot be rehearsed, and writers wait for as long as it fails.
	if fo.Kind == ledger.Manual || old.IsOld() || s.IsOld() {
		limit = min(limit+hold, switchoverMax) // The writers of front ports wait during the hold too.
	}
	deadline, connectBy := d.state.since+limit, d.state.since+min(connectWait, limit/2)+hold
	worthStarting := func() bool { return deadline-f.Now >= time.Second }
	switch {
	case d.state.refusal != "":
		d.giveUpSwitchover(fo, d.state.refusal)
	case f.Timer.Due(deadline), !d.state.switching && !worthStarting():
		d.giveUpSwitchover(fo, "no answer in time")
	case f.AgreedDown(), fo.Kind == ledger.Manual && old.Down():
		d.giveUpSwitchover(fo, "the primary is down")
	case d.state.switching && hasGivenUp(old, d.state.sentAt):
		d.giveUpSwitchover(fo, "it has given up")
	case d.state.switching, d.awaitsHold():
	case !s.LinkUp && !s.KeepsData && !f.Timer.Due(connectBy):
		// Wait for the candidate to reconnect, since the primary would refuse to hand over to it until then.
	case d.state.sentAt == 0 || f.Timer.Due(d.state.sentAt+switchoverAgain):
		d.fenced(fo, func() bool { return old.Up() && worthStarting() }, func() {
			ms := strconv.FormatInt((deadline - f.Now).Milliseconds(), 10)
			to := s.AddressFor(old)
			d.sent(s)
			d.state.switching, s.InfoSent = true, f.Now // Setting InfoSent delays the candidate's next INFO by one period.
			old.Order(func(refusal string) {
				if retry := lacksReplica(refusal) && f.Now < connectBy; d.stillAt(fo) && retry {
					d.state.switching = false
				} else if d.stillAt(fo) {
					d.state.refusal = refusal
				}
			}, []string{"MULTI"}, []string{"CLIENT", "PAUSE", ms, "WRITE"},
				[]string{"FAILOVER", "TO", to.Host, strconv.Itoa(to.Port), "TIMEOUT", ms}, []string{"EXEC"})
		})
	}
}

// hasGivenUp reports whether the primary old, sent FAILOVER at toldAt, has aborted it by itself, as it does when the
// candidate refuses to take over. Its writers stay paused until the sentinel running the failover unpauses them.
func hasGivenUp(old *observe.Server, toldAt time.Duration) bool {
	return old.InfoAsked > toldAt && old.Role == observe.RolePrimary && !old.InFailover
}

// lacksReplica reports whether why is a primary's refusal to hand over because the candidate is not connected to it.
// That can be temporary: a replica reports its link as up until it notices that the primary has closed it, and then
// reconnects.
func lacksReplica(why string) bool {
	return strings.Contains(why, "requires connected replicas") || strings.Contains(why, "is not a replica") ||
		strings.Contains(why, "is not online")
}

// giveUpSwitchover first tells the old primary to undo what it has begun. Then a manual failover falls back to a
// promotion, and a coordinated one is aborted.
func (d *Driver) giveUpSwitchover(fo *ledger.Failover, why string) {
	f, old := d.Judge.Fleet, d.Judge.Fleet.Primary
	begun := d.state.sentAt != 0 || old.InFailover
	running, staysPrimary := d.state.refusal == "", fo.Kind == ledger.Coordinated
	switch {
	case begun && (running || staysPrimary) && old.Up() && !d.state.calledOff:
		// Confirm with the group first that this sentinel still runs the failover, since another may have taken over and be
		// in the middle of its own switchover.
		d.fenced(fo, old.Up, func() {
			d.state.calledOff = true
			if d.state.refusal == "" {
				old.Order(nil, []string{"FAILOVER", "ABORT"})
			}
			if staysPrimary {
				old.Order(nil, []string{"CLIENT", "UNPAUSE"})
			}
		})
	case !staysPrimary:
		d.Judge.Proposer.Offer(&ledger.Fallback{Ref: f.Agreed.Ref, Fence: fo.Fence, Why: why})
	case begun:
		d.abort(fo, "slave-timeout: "+old.Diagnose("the primary does not hand over", why).String())
	default:
		d.abort(fo, "master-timeout: "+old.Diagnose("the primary does not hand over", why).String())
	}
}

// order tells s to replicate from follow or, if follow is nil, to become a primary, and disconnects its clients. It
// reports false if s is not connected. then is as for [observe.Server.Order].
func order(s *observe.Server, follow *ledger.Addr, epoch ledger.Epoch, then func(refusal string)) bool {
	if !s.Up() {
		return false
	}
	commands := [][]string{{"MULTI"}}
	if s.InFailover {
		commands = append(commands, []string{"FAILOVER", "ABORT"})
	}
	s.Order(then, killClients(append(commands, roleCommand(s, follow, epoch)))...)
	s.InfoSent = 0 // Request INFO at once, to see whether the server has obeyed.
	return true
}

// roleCommand returns the command that makes s a replica of follow, or a primary if follow is nil. For a server that
// knows epochs it includes epoch, so that the server refuses it if it has obeyed a newer one.
func roleCommand(s *observe.Server, follow *ledger.Addr, epoch ledger.Epoch) []string {
	command := []string{"SLAVEOF", "NO", "ONE"}
	if follow != nil {
		a := s.Fleet.Shown(*follow)
		command = []string{"SLAVEOF", a.Host, strconv.Itoa(a.Port)}
	}
	if s.KnowsEpochs && epoch != 0 {
		command[2] += "/" + strconv.FormatUint(uint64(epoch), 10)
	}
	return command
}

// killClients completes begun, the first commands of a MULTI transaction. It appends commands that save the server's
// configuration and disconnect its clients, so that they look up the primary again. The commands in last come just
// before EXEC.
func killClients(begun [][]string, last ...[]string) [][]string {
	begun = append(begun, []string{"CONFIG", "REWRITE"},
		[]string{"CLIENT", "KILL", "TYPE", "normal"}, []string{"CLIENT", "KILL", "TYPE", "pubsub"})
	return append(append(begun, last...), []string{"EXEC"})
}
