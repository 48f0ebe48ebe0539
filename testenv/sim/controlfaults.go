package sim

import (
	"errors"
	"time"

	"valkey/sentinel/monitor"
)

// controlFaults names the faults that happen only to fleets that use the failover controls (see [Shape.controlled]).
var controlFaults = []string{"paused", "targeted-failover", "flapping", "firewall-rejects"}

// controlled reports whether the fleet uses the failover controls: the sentinels have crash-after-milliseconds and a
// failover budget, and the operator pauses failovers and names their targets.
func (s Shape) controlled() bool { return s.CrashAfter != 0 }

// controlOptions returns the crash-after and budget settings as options for SENTINEL SET.
func (s Shape) controlOptions() []monitor.Option {
	return []monitor.Option{
		{Name: "crash-after-milliseconds", Value: itoa(int(s.CrashAfter.Milliseconds()))},
		{Name: "failover-budget", Value: itoa(s.Budget.Failovers), Value2: itoa(int(s.Budget.Window / time.Second))},
	}
}

// request sends an operator's command to n. The callback gets the result, if one ever comes.
func (f *Fleet) request(n *node, command func(req uint64) monitor.Event, then func(err error)) {
	f.check.control.awaited[awaited{n, n.req + 1}] = then
	n.ask(command)
}

// isConclusive reports whether the result err leaves no doubt about whether the command's entry is in the log.
func isConclusive(err error) bool { return !errors.Is(err, monitor.ErrUnknownOutcome) }

// pauseFailover makes the operator pause a primary's failovers for maintenance. Often the primary is then killed, and
// sometimes a sentinel restarts too.
func (f *Fleet) pauseFailover(t target) {
	if !t.n.Alive() {
		return
	}
	h := f.check.control.hold(name(t.p))
	asked := f.Now
	span := time.Duration(0)
	if f.Chance(2) {
		span = t.away.Truncate(time.Second) + time.Second
	} else {
		f.After(2*t.away, func() { f.resumeEverywhere(t.p) })
	}
	f.Logf("%s is asked to pause %s for %v", t.n.addr(), name(t.p), span)
	h.begin()
	f.request(t.n, func(req uint64) monitor.Event {
		return monitor.PauseFailover{Req: req, Name: name(t.p), For: span, Reason: "maintenance"}
	}, func(err error) {
		if isConclusive(err) {
			h.open--
		}
		if err == nil {
			h.paused(t.n, name(t.p), asked, span)
		}
	})
	f.After(f.Between(0, time.Second), func() {
		if p := f.primaryOf(t); p != nil && p.up && !f.Chance(3) {
			f.killServer(p, f.Shape.DownAfter+10*time.Second+2*t.away, withAll)
		}
	})
	if f.Chance(3) {
		f.killSentinel(target{n: f.Nodes[f.Rand.IntN(len(f.Nodes))], away: f.Between(0, t.away)})
	}
}

// resume makes the operator send RESUME for primary p to n.
func (f *Fleet) resume(n *node, p int, then func(err error)) {
	h := f.check.control.hold(name(p))
	f.Logf("%s is asked to resume %s", n.addr(), name(p))
	h.begin()
	command := func(req uint64) monitor.Event { return monitor.ResumeFailover{Req: req, Name: name(p)} }
	f.request(n, command, func(err error) {
		h.spent = nil
		if isConclusive(err) {
			h.open--
		}
		then(err)
	})
}

// resumeEverywhere sends RESUME to a random sentinel every second, until one replies OK.
func (f *Fleet) resumeEverywhere(p int) {
	h := f.check.control.hold(name(p))
	n := f.Nodes[f.Rand.IntN(len(f.Nodes))]
	done := false
	pauses := h.pauses
	if n.Alive() {
		f.resume(n, p, func(err error) {
			if done = err == nil; done && pauses == h.pauses {
				h.mayLast = f.Now
			}
		})
	}
	f.After(time.Second, func() {
		if !done {
			f.resumeEverywhere(p)
		}
	})
}

// keepResumed runs every second in a mended fleet, and ends any pause that a sentinel shows.
func (f *Fleet) keepResumed() {
	for _, n := range f.Nodes {
		for p := range f.Shape.Primaries {
			if !n.Alive() {
				continue
			}
			if c, _ := n.mon.Control(name(p)); c.Paused {
				f.resume(n, p, func(error) {})
			}
		}
	}
	f.After(time.Second, f.keepResumed)
}

// orderTargeted makes the operator send FAILOVER TO with a random server, suitable or not.
func (f *Fleet) orderTargeted(t target) {
	n := t.n
	coordinated := f.Chance(2)
	all := f.of(t.p)
	to := hostPort(all[f.Rand.IntN(len(all))].addr())
	if !n.Alive() {
		return
	}
	f.Logf("%s is asked to fail %s over to %s, coordinated: %t", n.addr(), name(t.p), to, coordinated)
	f.request(n, func(req uint64) monitor.Event {
		return monitor.StartFailover{Req: req, Name: name(t.p), Coordinated: coordinated, Target: to}
	}, func(err error) {
		if err == nil {
			epoch := n.book.Primary(name(t.p)).Failover.Epoch
			note(f.check.control.targets, era{n.group(), name(t.p)}, epoch, to)
		}
	})
	if f.Chance(3) { // The driver or the target dies during the failover.
		f.After(f.Between(0, 10*time.Millisecond), func() {
			if s, _ := f.Net.endpoints[to.String()].(*server); s != nil && s.up && f.Chance(2) {
				f.killServer(s, t.away, withAll)
			} else {
				f.killSentinel(t)
			}
		})
	}
}

// flap kills whichever server is the primary, again and again.
func (f *Fleet) flap(t target) {
	every := f.Between(2*time.Second, 3*time.Second)
	for i := range 4 {
		f.After(time.Duration(i)*every, func() {
			if p := f.primaryOf(t); p != nil && p.up {
				f.killServer(p, every/2, withAll)
			}
		})
	}
}

// reject simulates a firewall in front of a live primary: to some sentinels or to all, its port looks closed.
func (f *Fleet) reject(t target) {
	p, all := f.primaryOf(t), f.Chance(2)
	if p == nil {
		return
	}
	for _, n := range f.Nodes {
		if !all && f.Chance(2) {
			continue
		}
		f.Logf("a firewall rejects %s at %s", n.addr(), p.addr())
		f.sever(n.addr(), p.addr(), false, t.away)
		f.Net.rejects[[2]string{n.addr(), p.addr()}] = f.Now + t.away
		for _, c := range p.conns {
			if c.from == n {
				c.end("reset")
			}
		}
	}
}
