package sim

import (
	"slices"
	"time"
)

// target holds the randomly drawn parameters of a fault: a sentinel, a server, a primary, and the duration (away). Each
// fault uses only those that it needs.
type target struct {
	n *node
	s *server
	// p is the index of a primary.
	p    int
	away time.Duration
}

// fault is one kind of thing that goes wrong. The table in doc.go and the -faults flag refer to it by name.
type fault struct {
	name string
	// weight is the fault's relative frequency in the random draw.
	weight int
	// early means that the fault may also happen before the sentinels have met.
	early  bool
	happen func(f *Fleet, t target)
}

// faults lists every fault.
var faults = []fault{
	{"server-stopped", 4, false, (*Fleet).stopServer},
	{"server-disconnected", 4, false, (*Fleet).disconnectServer},
	{"server-refuses", 4, false, (*Fleet).refuse},
	{"server-killed", 13, false, func(f *Fleet, t target) { f.killServer(t.s, t.away, withAll) }},
	{"server-emptied", 3, false, func(f *Fleet, t target) { f.killServer(t.s, t.away, withNone) }},
	{"server-aged", 2, false, func(f *Fleet, t target) { f.killServer(t.s, t.away, withOld) }},
	{"reborn-empty", 2, false, func(f *Fleet, t target) { f.rebirth(t, withNone) }},
	{"reborn-older", 2, false, func(f *Fleet, t target) { f.rebirth(t, withOld) }},
	{"power-cut", 3, false, (*Fleet).cutPower},
	{"foreign-server", 3, false, (*Fleet).reuse},
	{"address-reused", 30, false, (*Fleet).lendAddress},
	{"promoted-while-down", 3, false, (*Fleet).promoteWhileDown},
	{"deposed-returns", 6, false, (*Fleet).awayAndBack},
	{"replica-hangs", 3, false, (*Fleet).hangReplica},
	{"no-candidate", 3, false, (*Fleet).excludeAll},
	{"blackout", 8, false, (*Fleet).blackout},
	{"stray-order", 8, false, (*Fleet).strayOrder},
	{"primary-unseen", 8, false, (*Fleet).hidePrimary},
	{"forced-failover", 6, false, (*Fleet).forceFailover},
	{"folder-copied", 6, false, (*Fleet).seedReplicas},
	{"disk-restored", 6, false, (*Fleet).restoreDisks},
	{"begun-anew", 3, false, (*Fleet).beginAnew},
	{"torn-file", 4, false, (*Fleet).tearFiles},
	{"command-fails", 6, false, (*Fleet).failCommand},
	{"load-fails", 3, false, (*Fleet).failLoad},
	{"damaged-file", 4, false, (*Fleet).damageFile},
	{"stray-writes", 4, false, (*Fleet).writeWithoutSet},
	{"primary-stranded", 6, false, func(f *Fleet, t target) { f.strand(f.primaryOf(t), t.away) }},
	{"machine-stays-off", 6, false, (*Fleet).loseMachine},
	{"slow-fsync", 4, false, (*Fleet).slowFsync},
	{"slow-link", 6, false, (*Fleet).slowLink},
	{"server-busy", 4, false, func(f *Fleet, t target) { f.occupy(t.s, t.away) }},
	{"disk-hangs", 2, false, func(f *Fleet, t target) { f.hangDisk(t.s, t.away) }},
	{"stream-dropped", 4, false, func(f *Fleet, t target) { f.dropStream(t.s, f.Chance(2)) }},

	{"machines-fail", 10, false, (*Fleet).failMachines},
	{"machine-started", 12, false, (*Fleet).startMachines},
	{"advice-followed", 16, false, (*Fleet).followAdvice},
	{"sync-lowered", 6, false, (*Fleet).lowerSync},
	{"sync-raised", 4, false, (*Fleet).raiseSync},
	{"forced", 4, false, (*Fleet).forceAny},
	{"all-reset", 2, false, (*Fleet).resetAll},
	{"backup-restored", 4, false, (*Fleet).restoreBackup},
	{"file-edited", 4, false, (*Fleet).editFile},
	{"file-truncated", 3, false, (*Fleet).truncateFile},
	{"disk-replaced", 4, false, (*Fleet).replaceDisk},
	{"disk-cramped", 2, false, (*Fleet).crampDisk},
	{"maintenance", 5, false, (*Fleet).stopForMaintenance},
	{"server-restarted", 6, false, (*Fleet).restartServer},
	{"fleet-stopped", 3, false, (*Fleet).stopFleet},

	{"sentinel-killed", 8, true, (*Fleet).killSentinel},
	{"sentinel-stopped", 4, true, (*Fleet).stopSentinel},
	{"sentinel-disconnected", 4, true, (*Fleet).disconnectSentinel},
	{"late-order", 8, true, func(_ *Fleet, t target) { t.n.hold = true }},
	{"clock-jump", 4, true, (*Fleet).jumpClock},
	{"slow-disk", 4, true, (*Fleet).slowDisk},
	{"script-hangs", 3, false, (*Fleet).hangScripts},
	{"partition", 8, true, func(f *Fleet, t target) { f.partition(t.away) }},
	{"cut-from-leader", 4, true, (*Fleet).cutFromLeader},
	{"star", 4, true, (*Fleet).star},
	{"one-way", 4, true, (*Fleet).oneWay},
	{"halves", 3, true, (*Fleet).halves},

	{"disk-lost", 4, true, func(f *Fleet, t target) { f.wipe(t.n, t.away) }},
	{"recreated", 3, false, (*Fleet).recreate},
	{"recreated-at-once", 2, false, (*Fleet).recreateMost},
	{"guest", 2, false, func(f *Fleet, t target) { f.guest(t, false) }},
	{"stranger", 2, false, func(f *Fleet, t target) { f.guest(t, true) }},
	{"ghost", 2, true, func(f *Fleet, t target) { f.haunt(t, "") }},
	{"wrong-password", 2, true, func(f *Fleet, t target) { f.haunt(t, "-WRONGPASS invalid username-password pair") }},
	{"member-removed", 4, false, func(f *Fleet, t target) { f.dismiss(t.n, t.away) }},
	{"majority-lost", 4, false, func(f *Fleet, _ target) { f.disaster() }},

	{"swapped", 8, true, func(f *Fleet, t target) { f.swap(t.n) }},

	{"operator-failover", 8, false, (*Fleet).orderFailover},
	{"reset", 4, false, (*Fleet).forgetAll},
	{"removed-and-watched", 4, false, (*Fleet).removeForAWhile},
	{"forged-hello", 4, false, (*Fleet).forgeHello},
	{"promoted-by-hand", 4, false, (*Fleet).promoteByHand},

	{"paused", 12, false, (*Fleet).pauseFailover},
	{"targeted-failover", 12, false, (*Fleet).orderTargeted},
	{"flapping", 6, false, (*Fleet).flap},
	{"firewall-rejects", 8, false, (*Fleet).reject},
}

// faultNamed returns the fault with the given name, or nil.
func faultNamed(name string) *fault {
	if i := slices.IndexFunc(faults, func(x fault) bool { return x.name == name }); i >= 0 {
		return &faults[i]
	}
	return nil
}

// draw picks a random fault by weight, or returns nil if none applies. If early is set, the sentinels have not met yet,
// and only early faults qualify. If Shape.Faults is set, three draws in four come from it. In an operated fleet, four
// in five are operator steps.
func (f *Fleet) draw(early bool) *fault {
	operates := f.Shape.Operated && !early && !f.Chance(5)
	ofThatKind := func(name string) bool { return isStep(name) == operates }
	asked := slices.ContainsFunc(f.Shape.Faults, ofThatKind) && !f.Chance(4)
	weight := func(x *fault) int {
		switch {
		case !ofThatKind(x.name), !asked && slices.Contains(f.Shape.Spared, x.name):
			return 0
		case early && !x.early, x.name == "swapped" && !f.Shape.Mixed, x.name == "address-reused" && !f.Shape.Neighbour:
			return 0
		case f.Shape.MinSync == 0 && slices.Contains(strictFaults, x.name):
			return 0
		case !f.Shape.controlled() && slices.Contains(controlFaults, x.name):
			return 0
		case asked && slices.Contains(f.Shape.Faults, x.name):
			return 1
		case asked:
			return 0
		}
		return x.weight
	}
	sum := 0
	for i := range faults {
		sum += weight(&faults[i])
	}
	if sum == 0 {
		return nil
	}
	k := f.Rand.IntN(sum)
	for i := range faults {
		k -= weight(&faults[i])
		if k < 0 {
			return &faults[i]
		}
	}
	return nil
}

// Break injects one random fault. Some faults mend themselves after a while.
func (f *Fleet) Break(early bool) {
	if f.check.failed != "" {
		return // Inject nothing more, so that the run's log ends with the failure.
	}
	t := target{
		s: f.Servers[f.Rand.IntN(len(f.Servers))], n: f.Nodes[f.Rand.IntN(len(f.Nodes))],
		p: f.Rand.IntN(f.Shape.Primaries), away: f.Between(100*time.Millisecond, 15*time.Second),
	}
	if f.Chance(3) { // Favour the primary, where faults matter most.
		if s, ok := f.Net.endpoints[f.answer(t.n, t.p)].(*server); ok {
			t.s = s
		}
	}
	if x := f.draw(early); x != nil {
		f.check.faults[x.name]++
		x.happen(f, t)
	}
}
