package sim

import (
	"time"

	"valkey/quorum/core"
	"valkey/sentinel/admission"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
)

// Faults of sentinels, and commands and messages that operators or attackers send them.

func (f *Fleet) killSentinel(t target) {
	if k := t.n.stock; k != nil {
		f.Logf("%s (stock) is killed", k.addr())
		state := k.state()
		k.kill()
		f.After(t.away, func() {
			if t.n.stock == k && !k.Up {
				k.start(k.id, state)
			}
		})
		return
	}
	f.Logf("%s is killed", t.n.addr())
	t.n.kill()
	f.After(t.away, func() { f.revive(t.n) })
}

func (f *Fleet) stopSentinel(t target) {
	f.Logf("%s is stopped", t.n.addr())
	if k := t.n.stock; k != nil {
		k.Stop()
		f.After(t.away, k.Resume)
		return
	}
	t.n.Stop()
	f.After(t.away, t.n.thaw)
}

func (f *Fleet) disconnectSentinel(t target) {
	f.Logf("the connections of %s break", t.n.addr())
	t.n.unlink()
}

func (f *Fleet) jumpClock(t target) {
	by := f.Between(-time.Hour, time.Hour)
	f.Logf("the clock of %s jumps by %v, and that of %s the other way", t.n.addr(), by, t.s.addr())
	t.n.skew += by
	t.s.skew -= by
}

func (f *Fleet) slowDisk(t target) {
	t.n.Slow = f.Between(diskTime, 2*time.Second)
	f.Logf("the disk of %s takes %v", t.n.addr(), t.n.Slow)
	f.After(t.away, func() {
		t.n.healed = f.Now + 2*t.n.Slow // A write that has begun may take until then.
		t.n.Slow = diskTime
	})
}

// revive starts a sentinel that is down, unless n.packed forbids it.
func (f *Fleet) revive(n *node) {
	if !n.Up && !n.packed {
		f.Logf("%s starts", n.addr())
		n.start()
	}
}

// orderFailover makes the operator send SENTINEL FAILOVER, coordinated or not.
func (f *Fleet) orderFailover(t target) {
	coordinated, primary := f.Chance(2), name(t.p)
	f.Logf("%s is asked to fail %s over, coordinated: %t", t.n.addr(), primary, coordinated)
	n := t.n
	n.send(&query{
		kind: func() admission.Kind {
			if q, _ := n.mon.Usable(primary); admission.LacksOnlyGroup(q, n.place.Formed) {
				return admission.Premature
			}
			return admission.Other
		},
		run: func() {
			n.ask(func(req uint64) monitor.Event {
				return monitor.StartFailover{Req: req, Name: primary, Coordinated: coordinated}
			})
		},
	})
}

// forgetAll sends SENTINEL RESET for the target primary to the target sentinel.
func (f *Fleet) forgetAll(t target) {
	f.Logf("%s forgets what it found out about %s", t.n.addr(), name(t.p))
	t.n.reset(name(t.p))
}

// reset is SENTINEL RESET of the primaries with these names.
func (n *node) reset(names ...string) {
	n.Do(func() { n.resetAt = n.World.Now })
	n.ask(func(req uint64) monitor.Event { return monitor.ResetPrimaries{Req: req, Names: names} })
	if n.Alive() {
		n.Ask(func(token any) core.Input { return core.Prune{Token: token, At: n.wall()} }, func(core.Answer) {})
	}
}

// removeForAWhile sends SENTINEL REMOVE, and SENTINEL MONITOR after a while.
func (f *Fleet) removeForAWhile(t target) {
	n, primary := t.n, name(t.p)
	if !n.Up {
		return
	}
	a, watched := n.address(t.p)
	if !watched {
		return
	}
	f.Logf("%s removes %s for a while", n.addr(), primary)
	n.left[primary] = true
	n.ask(func(req uint64) monitor.Event { return monitor.RemovePrimary{Req: req, Name: primary} })
	f.After(t.away, func() { f.watchAgain(n, t.p, a) })
}

// watchAgain makes n monitor primary p, retrying until it does. It uses the address that the other sentinels answer, or
// last if none answers.
func (f *Fleet) watchAgain(n *node, p int, last ledger.Addr) {
	f.After(time.Second, func() {
		if _, ok := n.address(p); !ok || !n.Alive() {
			f.watchAgain(n, p, last) // The sentinel was down, or died before it saved the change.
		}
	})
	if !n.Alive() {
		return
	}
	primary, a := name(p), f.told(p, last)
	n.ask(func(req uint64) monitor.Event {
		return monitor.WatchPrimary{Req: req, Name: primary, Addr: a, Quorum: f.Shape.Quorum}
	})
	n.ask(func(req uint64) monitor.Event {
		return monitor.SetPrimary{Req: req, Name: primary, Options: append([]monitor.Option{
			{Name: "down-after-milliseconds", Value: itoa(int(f.Shape.DownAfter.Milliseconds()))},
			{Name: "recover-within-milliseconds", Value: itoa(int(f.Shape.RecoverWithin.Milliseconds()))},
			{Name: "failover-timeout", Value: itoa(int(f.Shape.Timeout.Milliseconds()))},
		}, f.Shape.controlOptions()...)}
	})
}

// forgeHello gives a sentinel a malicious hello, which names the target server as the primary with the highest possible
// epochs.
func (f *Fleet) forgeHello(t target) {
	n, s := t.n, t.s
	f.Logf("a forged hello makes %s the primary of %s", s.addr(), name(t.p))
	id := hex(f.World)
	if f.Chance(2) {
		id = f.Nodes[f.Rand.IntN(len(f.Nodes))].id
	}
	text := "10.66.0.1,26379," + id + ",18446744073709551615," + name(t.p) + "," + s.host + ",6379,18446744073709551615"
	n.Do(func() { n.step(monitor.HelloHeard{Payload: text}) })
}
