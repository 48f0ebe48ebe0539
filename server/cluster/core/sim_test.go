package core_test

import (
	"flag"
	"fmt"
	"testing"

	"valkey/server/cluster/topology"
)

var seeds = flag.Uint64("seeds", 12, "how many seeds TestRandomFaults tries")

func TestRandomFaults(t *testing.T) {
	for seed := range *seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := newWorld(t, seed, 3+int(seed%4))
			w.loss = 0.02
			for range 25 {
				switch m, kind := w.machines[w.rand.IntN(len(w.machines))], w.rand.IntN(6); {
				case m.node == nil:
					m.start()
				case m.cut:
					m.cut = false
				case kind == 0:
					m.cut = true
				case kind == 1:
					m.crash()
				case kind == 2:
					m.crash()
					m.start()
				case kind == 3:
					_ = m.try(topology.Order{Verb: topology.ForceFailover}) // a primary refuses
				default:
					_ = m.try(topology.Order{Verb: topology.Failover})
				}
				w.run(w.rand.Int64N(2 << w.rand.IntN(12))) // often in the middle of what the fault has set off
			}
			w.loss = 0
			for _, m := range w.machines {
				if m.cut = false; m.node == nil {
					m.start()
				}
			}
			w.await("the cluster heals", 15*timeoutMs, w.settled)
		})
	}
}

func (w *world) awaitOwner(limitMs int64, m *machine) {
	w.t.Helper()
	w.await("all route slot 0 to its new owner", limitMs, func() bool {
		return w.all(func(o *machine) bool { return o.view.OK && o.view.Owners[0].ID == m.id() })
	})
}

func TestACrashIsFailedOverBeforeTheTimeout(t *testing.T) {
	w := newWorld(t, 1, 3)
	w.machines[0].crash()
	w.awaitOwner(600, w.machines[3])
	w.machines[0].start()
	w.await("the old primary follows", timeoutMs, func() bool { return w.machines[0].primary == w.machines[3] })
}

func TestAPartitionIsFailedOverAfterTheTimeout(t *testing.T) {
	w := newWorld(t, 1, 3)
	old := w.machines[0]
	old.cut = true
	if w.run(timeoutMs - 100); w.machines[3].primary != old {
		w.fail("replaced before the timeout")
	}
	w.awaitOwner(timeoutMs, w.machines[3])
	w.await("the minority stops serving", timeoutMs, func() bool { return !old.view.OK })
}

func TestAPrimaryWithoutReplicasMayRestart(t *testing.T) {
	w := newWorld(t, 1, 0)
	w.machines[0].crash()
	if w.run(timeoutMs / 2); !w.settled() {
		w.fail("failed although nobody can take over")
	}
}

func TestAMinorityElectsNobody(t *testing.T) {
	w := newWorld(t, 1, 3)
	w.machines[0].crash()
	w.machines[1].crash()
	w.machines[3].order(topology.Order{Verb: topology.ForceFailover})
	if w.run(5 * timeoutMs); w.machines[3].primary == nil || w.machines[4].primary == nil {
		w.fail("a replica was promoted by one vote of three")
	}
}

func TestAManualFailoverWaitsForTheStream(t *testing.T) {
	w := newWorld(t, 1, 3)
	old, heir := w.machines[0], w.machines[3]
	heir.syncless = true
	w.run(500)
	heir.order(topology.Order{Verb: topology.Failover})
	if w.run(1000); !old.holds || heir.primary != old {
		w.fail("the primary must hold writers, and the replica wait")
	}
	written := old.offset
	heir.syncless = false
	w.awaitOwner(500, heir)
	if heir.offset < written || old.holds || old.primary != heir {
		w.fail("offset %d of %d, holding %v", heir.offset, written, old.holds)
	}
}

func TestAnEmptyReplicaLeavesTheElectionToOneWithData(t *testing.T) {
	w := newWorld(t, 1, 4)
	full, empty := w.machines[3], w.machines[6]
	empty.syncless, empty.offset = true, 0
	w.run(timeoutMs)
	w.machines[0].crash()
	full.cut = true
	if w.run(timeoutMs - 100); empty.primary == nil {
		w.fail("the empty replica has won")
	}
	full.cut = false
	w.awaitOwner(5*timeoutMs, full)
}

func TestASpareReplicaMigratesToAnOrphan(t *testing.T) {
	w := newWorld(t, 1, 4)
	w.machines[4].crash()
	w.run(8 * timeoutMs)
	if moved := w.machines[1]; (w.machines[3].primary == moved) == (w.machines[6].primary == moved) {
		w.fail("exactly one replica must move")
	}
}

func TestForgettingSpreadsAndLasts(t *testing.T) {
	w := newWorld(t, 1, 3)
	gone := w.machines[5]
	gone.crash()
	w.machines[0].order(topology.Order{Verb: topology.Forget, ID: gone.id()})
	if w.run(70_000); !w.all(func(m *machine) bool { return m.view.Node(gone.id()) == nil }) {
		w.fail("the node is still known")
	}
}

func TestASlotMoves(t *testing.T) {
	w := newWorld(t, 1, 3)
	source, target := w.machines[0], w.machines[1]
	target.order(topology.Order{Verb: topology.SlotImporting, ID: source.id()})
	source.order(topology.Order{Verb: topology.SlotMigrating, ID: target.id()})
	if source.try(topology.Order{Verb: topology.SlotNode, ID: target.id(), HasKeys: true}) == nil {
		w.fail("a slot was given away with its keys")
	}
	target.order(topology.Order{Verb: topology.SlotNode, ID: target.id()})
	if w.awaitOwner(500, target); len(source.view.Migrating)+len(target.view.Importing) > 0 {
		w.fail("the slot is still open")
	}
}
