package core_test

import (
	"flag"
	"fmt"
	"runtime/debug"
	"slices"
	"testing"

	"valkey/internal/slot"
	"valkey/server/cluster/core"
	"valkey/server/cluster/topology"
)

var (
	seeds     = flag.Uint64("seeds", 10, "how many seeds TestSeeds tries")
	firstSeed = flag.Uint64("seed", 1, "the first of them")
	logLines  = flag.Int("lines", 80, "how much of the nodes' logs a failure shows")
)

// TestSeeds runs a cluster through random faults and operator commands, while the referee checks safety. The cluster
// must then heal, and still fail over, restart and forget nodes in time.
func TestSeeds(t *testing.T) {
	percent := debug.SetGCPercent(400) // The heap is small and many views pass through it, so collect less often.
	t.Cleanup(func() { debug.SetGCPercent(percent) })
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			l := layout{primaries: 3 + int(seed%3), slots: 60, timeoutMs: timeoutMs}
			l.replicas = l.primaries + int(seed%4)
			if seed%100 == 1 {
				l.slots = slot.Count
			}
			l.change = func(s *core.Settings) { s.BanMs, s.ValidityFactor = banTimeouts*timeoutMs, validityFactor }
			w := newWorld(t, seed, l)
			if seed%10 == 2 {
				w.form()
			} else {
				w.install()
			}
			w.storm(seed%5 == 0)
			w.heal()
			w.losePrimary()
			w.restartOnce()
			w.handOver()
			w.moveDuringIncident()
			if seed%3 == 0 {
				w.cutPower(absence(w.rand.IntN(int(absences))))
			}
			if seed%4 == 0 {
				w.forgetReplica()
			}
		})
	}
}

const (
	stormFaults  = 25
	healTimeouts = 15
	banTimeouts  = 4
	yearMs       = 365 * 24 * 3_600_000
)

func (w *world) pick(machines []*machine) *machine { return machines[w.rand.IntN(len(machines))] }

// storm injects random faults, often while the cluster is still reacting to the previous one. With unvoted, operators
// also run takeovers and move slots, which raise epochs without a vote.
func (w *world) storm(unvoted bool) {
	w.loss, w.referee.unvoted = 0.02, unvoted
	restart := func(end func(*machine)) func(*machine) {
		return func(m *machine) {
			end(m)
			m.start()
		}
	}
	order := func(verb topology.Verb) func(*machine) {
		return func(m *machine) {
			if !m.busy {
				_ = m.try(topology.Order{Verb: verb}) // A primary refuses the order, which is fine.
			}
		}
	}
	faults := []func(*machine){
		(*machine).crash, (*machine).exit, (*machine).stop, restart((*machine).crash), restart((*machine).exit),
		restart(func(m *machine) { m.crash(); m.readdress() }),
		func(m *machine) { m.setCut(true) },
		func(m *machine) { m.skewMs = w.rand.Int64N(2*w.timeoutMs) - w.timeoutMs },
		func(m *machine) { m.skewMs = w.rand.Int64N(2*yearMs) - yearMs },
		restart(func(m *machine) { m.crash(); m.data = data{} }),
		restart(func(m *machine) { m.exit(); m.data = m.loaded }),
		(*machine).fallBehind,
		func(m *machine) { m.fallBehind(); w.crashPrimaryOf(m) },
		func(m *machine) { m.hang(1000 + w.rand.Int64N(w.timeoutMs)) },
		func(m *machine) { m.runScript(w.rand.Int64N(2 * w.timeoutMs)) },
		order(topology.Failover), order(topology.Failover), order(topology.ForceFailover),
	}
	if unvoted {
		faults = append(faults, order(topology.Takeover), w.takeSlot, w.takeSlot)
	}
	for range stormFaults {
		if m := w.pick(w.machines); !m.mend() {
			faults[w.rand.IntN(len(faults))](m)
		}
		w.run(w.rand.Int64N(2 << w.rand.IntN(12)))
	}
}

func (w *world) crashPrimaryOf(m *machine) {
	if m.primary != nil && m.primary.node != nil {
		m.primary.crash()
	}
}

// takeSlot makes the primary m import a random slot and assign it to itself, if another node owns that slot.
func (w *world) takeSlot(m *machine) {
	s := w.rand.IntN(w.slots)
	if source := m.view.Owner(s); m.primary == nil && !m.busy && source != nil && source != m.view.Myself {
		if m.try(topology.Order{Verb: topology.SlotImporting, Slot: s, ID: source.ID}) == nil {
			m.order(topology.Order{Verb: topology.SlotNode, Slot: s, ID: m.id()})
		}
	}
}

// mend repairs one of a machine's faults, and reports whether it had any.
func (m *machine) mend() bool {
	switch {
	case m.node == nil:
		m.start()
	case m.stopped:
		m.resume()
	case m.cut:
		m.setCut(false)
	case m.lagging:
		m.lagging = false
	default:
		return false
	}
	return true
}

// heal repairs all faults, and waits until the cluster has settled and everything in progress has ended.
func (w *world) heal() {
	w.t.Helper()
	w.loss = 0
	for _, m := range w.machines {
		for m.skewMs = 0; m.mend(); { // Reset the skew too: gossip from a fast clock delays suspicion by that much.
		}
	}
	unsettledMs := w.ms
	w.await("the cluster heals", healTimeouts*w.timeoutMs, func() bool {
		if !w.settled() || !w.all(func(m *machine) bool { return !m.busy && (m.primary == nil || m.following()) }) {
			unsettledMs = w.ms
		}
		return w.ms-unsettledMs > 2*w.timeoutMs
	})
}

func (w *world) replicasOf(primary *machine) []*machine {
	return slices.DeleteFunc(w.present(), func(m *machine) bool { return m.primary != primary })
}

// pickReplica returns a random replica whose primary has slots, and one of those slots.
func (w *world) pickReplica() (replica *machine, slot int) {
	replica = w.pick(slices.DeleteFunc(w.present(), func(m *machine) bool {
		return m.primary == nil || m.primary.view.Myself.Slots.Empty()
	}))
	return replica, replica.primary.view.Myself.Slots.Ranges()[0].First
}

// pickHeir is like pickReplica, but also makes the replica's siblings fall behind. It picks again if the replica
// meanwhile migrates to a primary that the random faults have left without replicas.
func (w *world) pickHeir() (heir *machine, slot int) {
	heir, slot = w.pickReplica()
	old := heir.primary
	for _, m := range w.machines {
		m.syncless = m.primary == old && m != heir
	}
	w.run(w.timeoutMs)
	if heir.primary != old && w.logged(heir, "Migrating to orphaned primary") {
		return w.pickHeir()
	}
	return heir, slot
}

// losePrimary checks that a primary that is lost in any way is replaced in time, and not by a replica that lags.
func (w *world) losePrimary() {
	w.t.Helper()
	heir, slot := w.pickHeir()
	old := heir.primary
	limitMs := 2 * w.timeoutMs
	switch w.rand.IntN(4) {
	case 0:
		old.crash()
		limitMs = 1000
	case 1:
		old.exit()
	case 2:
		old.stop()
	default:
		old.setCut(true)
	}
	w.await(heir.name+" replaces "+old.name, limitMs, func() bool { return w.routes(slot, heir) })
	for _, m := range w.machines {
		m.syncless = false
	}
	w.heal()
}

// handOver checks that a manual failover loses no write.
func (w *world) handOver() {
	w.t.Helper()
	heir, slot := w.pickReplica()
	old := heir.primary
	written := int64(0)
	got := int64(0)
	heir.order(topology.Order{Verb: topology.Failover})
	for end := w.ms + 1000; old.primary != heir; w.run(1) {
		written = old.offset
		if heir.primary != nil {
			got = heir.offset
		}
		if w.ms > end {
			w.fail("%s has not taken over from %s", heir.name, old.name)
		}
	}
	if got < written {
		w.fail("%s has taken over with %d of %d writes", heir.name, got, written)
	}
	w.await("all know of the handover", 500, func() bool { return w.routes(slot, heir) })
}

// forgetReplica tells one node to forget a dead replica. All nodes must then forget it for good, even over lossy links.
func (w *world) forgetReplica() {
	w.t.Helper()
	gone, _ := w.pickReplica()
	gone.crash()
	w.loss = 0.02
	w.pick(w.present()).order(topology.Order{Verb: topology.Forget, ID: gone.id()})
	w.run((banTimeouts + 2) * w.timeoutMs)
	if !w.all(func(m *machine) bool { return m.view.Node(gone.id()) == nil }) {
		w.fail("%s is still known", gone.name)
	}
}
