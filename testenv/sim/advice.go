package sim

import (
	"slices"
	"strings"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
)

// The simulated operator reads CKQUORUM and follows its advice. The step is chosen by the reply's wording, not by its
// warning code, so that misleading advice makes a check fail.

// checkQuorum returns the text of the sentinel's CKQUORUM reply, and whether the reply is OK.
func (n *node) checkQuorum() (text string, ok bool) {
	u, watched := n.mon.Usable(name(0))
	return u.Why + " " + u.Warnings, watched && isOK(u)
}

func isOK(u monitor.Quorum) bool { return u.Quorum && u.Majority && u.Group }

// followAdvice asks a random sentinel for CKQUORUM, and takes one of the steps that the reply suggests.
func (f *Fleet) followAdvice(t target) {
	n := f.consulted()
	if n == nil {
		f.startMachines(t)
		return
	}
	text, _ := n.checkQuorum()
	named := f.named(text)
	var steps []func()
	offer := func(step func(), words ...string) {
		if slices.ContainsFunc(words, func(w string) bool { return strings.Contains(text, w) }) {
			steps = append(steps, step)
		}
	}
	offer(func() { f.startMachines(t) }, "start ")
	offer(func() { f.resetAll(t) }, "SENTINEL RESET")
	offer(func() { f.lowerSync(t) }, "set it to 0", "lower min-sync-replicas")
	offer(func() { f.raiseSync(t) }, "min-sync-replicas set", "set its min-sync-replicas")
	offer(func() { n.force(ledger.Addr{}) }, "FORCE")
	for _, s := range named {
		offer(func() { f.boot(slices.Index(f.Servers, s)) }, "start ")
		offer(func() { n.force(hostPort(s.addr())) }, "FORCE TO")
	}
	if len(steps) > 0 {
		f.Logf("%s advises: %s", n.addr(), text)
		steps[f.Rand.IntN(len(steps))]()
	}
}

const (
	// adviceEvery is how long the operator lets a mended fleet try to recover by itself before taking the next step.
	adviceEvery = 25 * time.Second
	// wayBackMax limits how long leadBack may take to get all servers in sync.
	wayBackMax = 8 * adviceEvery
)

// leadBack runs the check way-back: once all faults are mended, the manual's steps must bring all servers in sync.
// Every machine is started, strict mode is switched on as durability.md says, and FORCE is used only when CKQUORUM
// suggests it.
func (f *Fleet) leadBack() {
	for limit := f.Now + wayBackMax; f.check.failed == "" && f.Now < limit; {
		f.reattach()
		for _, primary := range []bool{false, true} {
			f.Run(adviceEvery / 5)
			for _, s := range f.Servers {
				if (s.primary == "") == primary && (s.minSync != f.Shape.MinSync || s.disk.minSync != s.minSync) {
					f.setMinSync(s, f.Shape.MinSync, true)
				}
			}
		}
		if f.Until(adviceEvery, f.allInSync) {
			return
		}
		f.forceIfAdvised()
	}
	text := "no sentinel answers"
	if n := f.consulted(); n != nil {
		text, _ = n.checkQuorum()
	}
	f.check.failUnless(wayBack, splitAtBoot.when(f.check.tied()),
		"not all servers are in sync, and CKQUORUM says: %s", text)
}

// forceIfAdvised sends FAILOVER FORCE if the Raft leader's CKQUORUM reply suggests it.
func (f *Fleet) forceIfAdvised() {
	n := f.leader()
	if n == nil {
		return
	}
	text, _ := n.checkQuorum()
	f.Logf("%s advises: %s", n.addr(), text)
	switch named := f.named(text); {
	case strings.Contains(text, "FORCE TO") && len(named) > 0 && f.Chance(2):
		n.force(hostPort(named[f.Rand.IntN(len(named))].addr()))
	case strings.Contains(text, "FORCE"):
		n.force(ledger.Addr{})
	}
}

// allInSync reports whether writes are being acknowledged under an in-sync set that includes every server.
func (f *Fleet) allInSync() bool {
	p := f.check.promises.writer
	if p == nil || f.Now-f.check.promises.writtenAt > lookEvery {
		return false
	}
	set := p.last.place().Last
	return !slices.ContainsFunc(f.Servers, func(s *server) bool { return !s.up || set.Index(s.run()) < 0 })
}

// outageNoticed is how long, beyond down-after, CKQUORUM may stay OK while nothing is served. It allows for a failover,
// a full sync, and the ten seconds that the sentinels wait for absent servers when they claim the right to issue
// in-sync sets.
const outageNoticed = 25 * time.Second

// outages checks that no sentinel's CKQUORUM stays OK while an operated strict fleet acknowledges no writes.
func (c *checker) outages() {
	f := c.f
	if !f.Shape.Operated || f.Now%time.Second >= lookEvery {
		return
	}
	limit := f.Shape.DownAfter + outageNoticed
	for _, n := range f.Nodes {
		if !n.Alive() || f.Now-c.promises.servedAt < time.Second {
			n.alarmedAt = f.Now
			continue
		}
		text, ok := n.checkQuorum()
		if !ok {
			n.alarmedAt = f.Now
		}
		if f.Now-n.alarmedAt > limit {
			c.fail(outageTold, "nothing is served since %.3f, and %s answers CKQUORUM with OK: %s",
				c.promises.servedAt.Seconds(), n.addr(), text)
		}
	}
}
