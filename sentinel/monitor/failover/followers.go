package failover

import (
	"cmp"
	"slices"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
)

// Stage is how far a server has got in following the new primary.
type Stage uint8

// The stages, in their order.
const (
	Untold  Stage = iota
	Sent          // it has the order
	Syncing       // it names the new primary
	Done          // its link is up, or it has not reacted in time
)

// progress is a server's stage, and since when it has had it.
type progress struct {
	stage Stage
	since time.Duration
}

// deferMax is how long a driver keeps "+switch-master" back, so that it comes last as from stock Sentinel. Clients that
// wait for that event must not wait for a slow replica.
const deferMax = 250 * time.Millisecond

// Stage is how far this driver has got with a server.
func (d *Driver) Stage(s *observe.Server) Stage { return d.state.progress[s].stage }

// reconfigure has every other server follow the new primary, parallel-syncs at a time, and ends the failover.
func (d *Driver) reconfigure(fo *ledger.Failover) {
	f, p := d.Judge.Fleet, d.Judge.Fleet.Agreed
	if !d.state.killed {
		// Clients that are disconnected ask any sentinel for the primary, so the others have to know it first.
		uninformed := slices.ContainsFunc(f.Peers, func(peer *observe.Peer) bool {
			return p.Watches(peer.ID) && !peer.Down() && peer.Ready() && peer.Hello.ConfigEpoch < p.ConfigEpoch
		})
		if !uninformed || f.Timer.Due(d.state.since+announceMax) {
			d.fenced(fo, func() bool { return true }, func() { d.endSwitchover(fo) })
		}
		return
	}
	if f.Deferred && f.Timer.Due(f.MovedAt+deferMax) {
		f.SwitchTo(p.Addr)
		f.Timer.Touch() // The servers have to be classified again.
		return
	}
	followers := d.followers()
	if d.Judge.Disown(followers...) {
		return
	}
	running := 0
	unfinished := false
	timedOut := p.Down != nil || f.Timer.Due(f.MovedAt+f.Config.FailoverTimeout)
	for _, s := range followers {
		if stage := d.track(s); (stage == Sent || stage == Syncing) && !s.Gone() { // one that hangs takes no place
			running++
		}
	}
	for _, s := range followers {
		unfinished = unfinished || d.Stage(s.Server) != Done && !s.Gone()
		hasTurn := running < f.Config.ParallelSyncs || f.Same(s.Addr, fo.From) || timedOut
		waiting := d.Stage(s.Server) == Untold && !s.Gone() && s.Identified()
		gathered := d.Judge.Owner.Taken() && s.OrderedAt >= d.Judge.Owner.ChangedAt && s.OrderedAt != 0 // by the SetUpdater
		if waiting && (gathered || hasTurn && order(s.Server, &p.Addr, fo.Epoch, nil)) {
			d.advance(s, Sent, map[bool]string{false: "+slave-reconf-sent", true: "+slave-reconf-sent-be"}[timedOut])
			running++
		}
	}
	if !unfinished || timedOut {
		d.Judge.Proposer.Offer(&ledger.End{Ref: p.Ref, Fence: fo.Fence, TimedOut: unfinished})
	}
}

// followers are the servers that are to follow the new primary, with the old one last.
func (d *Driver) followers() []*classify.Server {
	f, all := d.Judge.Fleet, slices.Collect(d.Judge.Survey.Servers)
	slices.SortFunc(all[1:], func(a, b *classify.Server) int { return cmp.Compare(a.Addr.String(), b.Addr.String()) })
	return slices.DeleteFunc(append(all[1:], all[0]), func(s *classify.Server) bool {
		return s.Hidden || s.Alias || s.Contested || f.Same(s.Addr, f.Agreed.Addr)
	})
}

// track notices how far a server has got, by itself or after its order.
func (d *Driver) track(s *classify.Server) Stage {
	f := d.Judge.Fleet
	if p := d.state.progress[s.Server]; p.stage == Sent && f.Timer.Due(p.since+f.Timings.ReplicaReconfTimeout) {
		d.advance(s, Done, "-slave-reconf-sent-timeout")
	}
	follows := s.Follows && s.InfoAsked >= d.state.since
	if follows && d.Stage(s.Server) < Syncing {
		d.advance(s, Syncing, "+slave-reconf-inprog")
	}
	if follows && s.LinkUp && d.Stage(s.Server) == Syncing {
		d.advance(s, Done, "+slave-reconf-done")
	}
	return d.Stage(s.Server)
}

// advance sets a server's stage. Events are about replicas only, and the old primary becomes one with the switch.
func (d *Driver) advance(s *classify.Server, stage Stage, event string) {
	d.state.progress[s.Server] = (progress{stage, s.Fleet.Now})
	if !s.IsPrimary() {
		s.Event(env.Notice, event, "")
	}
}

// endSwitchover disconnects the clients of both sides and ends the pause. The servers have swapped roles by
// themselves, so one that knows epochs is now told the epoch of its role.
func (d *Driver) endSwitchover(fo *ledger.Failover) {
	f := d.Judge.Fleet
	d.state.killed = true
	if fo.Way != ledger.Switchover {
		return
	}
	end := func(a ledger.Addr, follow *ledger.Addr) {
		for s := range f.Servers {
			commands := [][]string{{"MULTI"}}
			if s.KnowsEpochs {
				commands = append(commands, roleCommand(s, follow, fo.Epoch))
			}
			if f.Same(s.Addr, a) && s.Up() {
				s.Order(nil, killClients(commands, []string{"CLIENT", "UNPAUSE"})...)
			}
		}
	}
	end(fo.From, &fo.Candidate)
	end(fo.Candidate, nil)
}
