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

// The stages that a server passes through, in order, as it is made to follow the new primary.
const (
	Untold  Stage = iota
	Sent          // The server has been told to follow the new primary.
	Syncing       // The server's INFO names the new primary, but its link is not up yet.
	Done          // The server's link is up, or it has not reacted in time.
)

// progress is a server's Stage, and the time at which it reached that stage.
type progress struct {
	stage Stage
	since time.Duration
}

// deferMax is how long the sentinel that runs a failover delays "+switch-master", so that it is the last event, as with
// stock Sentinel. The limit is short, since clients that wait for that event must not wait for a slow replica.
const deferMax = 250 * time.Millisecond

// Stage returns how far s has got in following the new primary, in the failover that this sentinel drives.
func (d *Driver) Stage(s *observe.Server) Stage { return d.state.progress[s].stage }

// reconfigure runs the last phase of a failover (state Following): it tells every other server to follow the new
// primary, parallel-syncs at a time, and then proposes the ledger.End record.
func (d *Driver) reconfigure(fo *ledger.Failover) {
	f, p := d.Judge.Fleet, d.Judge.Fleet.Agreed
	if !d.state.killed {
		// The clients that are about to be disconnected will ask any sentinel for the primary, so wait until the other
		// sentinels know the new one.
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
		f.Timer.Touch() // The primary has changed, so the servers have to be classified again.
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
		// A server that is gone does not count against parallel-syncs.
		if stage := d.track(s); (stage == Sent || stage == Syncing) && !s.Gone() {
			running++
		}
	}
	for _, s := range followers {
		unfinished = unfinished || d.Stage(s.Server) != Done && !s.Gone()
		hasTurn := running < f.Config.ParallelSyncs || f.Same(s.Addr, fo.From) || timedOut
		waiting := d.Stage(s.Server) == Untold && !s.Gone() && s.Identified() &&
			!d.Judge.Owner.MayBeChosenElsewhere(s.Server)
		// In strict mode the SetUpdater, which distributes in-sync sets, may already have told the server to follow.
		gathered := d.Judge.Owner.Situation.Taken() && s.OrderedAt >= d.Judge.Owner.ChangedAt && s.OrderedAt != 0
		if waiting && (gathered || hasTurn && order(s.Server, &p.Addr, fo.Epoch, nil)) {
			d.advance(s, Sent, map[bool]string{false: "+slave-reconf-sent", true: "+slave-reconf-sent-be"}[timedOut])
			running++
		}
	}
	if !unfinished || timedOut {
		d.Judge.Proposer.Offer(&ledger.End{Ref: p.Ref, Fence: fo.Fence, TimedOut: unfinished})
	}
}

// followers returns the servers that have to follow the new primary, sorted by address. The old primary is
// last while it is still Fleet.Primary.
func (d *Driver) followers() []*classify.Server {
	f, all := d.Judge.Fleet, slices.Collect(d.Judge.Survey.Servers)
	slices.SortFunc(all[1:], func(a, b *classify.Server) int { return cmp.Compare(a.Addr.String(), b.Addr.String()) })
	return slices.DeleteFunc(append(all[1:], all[0]), func(s *classify.Server) bool {
		return s.Hidden || s.IsOld() || s.Alias || s.Contested || f.Same(s.Addr, f.Agreed.Addr) ||
			d.Judge.Owner.IsChosenElsewhere(s.Server)
	})
}

// track advances the stage of s by its latest INFO, and returns that stage. A server may also follow without an order
// from this driver.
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

// advance records how far s has got in following the new primary, and emits event. The old primary gets no event while
// it is still Fleet.Primary, since these events are about replicas.
func (d *Driver) advance(s *classify.Server, stage Stage, event string) {
	d.state.progress[s.Server] = (progress{stage, s.Fleet.Now})
	if !s.IsPrimary() {
		s.Event(env.Notice, event, "")
	}
}

// endSwitchover disconnects the clients of the old and the new primary and ends the write pause, if the failover was a
// switchover. In a switchover the two servers swap roles between themselves, not on a sentinel's command. So each is
// now also told the epoch of its new role, if it supports epochs.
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
			switch {
			case !f.Same(s.Addr, a) || !s.Up():
			case follow == nil && keepsNoSessions(s):
				d.welcome(s)
			default:
				s.Order(nil, killClients(commands, []string{"CLIENT", "UNPAUSE"})...)
			}
		}
	}
	end(fo.From, &fo.Candidate)
	end(fo.Candidate, nil)
}
