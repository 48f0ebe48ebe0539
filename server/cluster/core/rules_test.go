package core_test

import (
	"cmp"
	"slices"
	"testing"

	"valkey/internal/slot"
	"valkey/server/cluster/core"
	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

const timeoutMs = 2000

// newCluster forms three primaries and some replicas.
func newCluster(t *testing.T, replicas int, changes ...func(*core.Settings)) *world {
	t.Helper()
	w := newWorld(t, 1, layout{primaries: 3, replicas: replicas, slots: 60, timeoutMs: timeoutMs})
	w.change = func(s *core.Settings) {
		for _, change := range changes {
			change(s)
		}
	}
	w.form()
	return w
}

func (w *world) awaitOwner(limitMs int64, m *machine) {
	w.t.Helper()
	w.await("all route slot 0 to "+m.name, limitMs, func() bool { return w.routes(0, m) })
}

func (m *machine) configure(change func(*core.Settings)) {
	m.change = change
	m.step(core.Configured{Settings: m.settings()})
}

func TestACrashIsFailedOverBeforeTheTimeout(t *testing.T) {
	w := newCluster(t, 3)
	w.machines[0].crash()
	w.awaitOwner(600, w.machines[3])
	w.machines[0].start()
	w.await("the old primary follows", timeoutMs, func() bool { return w.machines[0].primary == w.machines[3] })
}

// TestAReplicaTellsAtOnceThatItHasData crashes a primary long before the next ping of its replica is due.
func TestAReplicaTellsAtOnceThatItHasData(t *testing.T) {
	w := newCluster(t, 3, func(s *core.Settings) { s.NodeTimeoutMs, s.NoRandomPing = 60_000, true })
	replica := w.machines[3]
	replica.syncless, replica.offset = true, 0
	w.await("all know that it is empty", 60_000, func() bool {
		return w.all(func(m *machine) bool { return m.view.Node(replica.id()).Offset == 0 })
	})
	replica.syncless = false
	w.run(2 * core.TickMs)
	w.machines[0].crash()
	w.awaitOwner(600, replica)
}

// TestACrashIsHurriedThoughTheListenerClosesLast has the first dials reach a process that the kernel is taking apart.
func TestACrashIsHurriedThoughTheListenerClosesLast(t *testing.T) {
	w := newCluster(t, 3, func(s *core.Settings) { s.NodeTimeoutMs = 60_000 })
	dying := w.machines[0]
	dying.stop()
	dying.closeAll()
	w.run(30)
	dying.crash()
	w.awaitOwner(600, w.machines[3])
}

func TestABystanderOfAReshardingSavesSeldomAndAll(t *testing.T) {
	w := newCluster(t, 0)
	bystander, to := w.machines[0], w.machines[2]
	w.run(1000)
	before, moved := bystander.saves, w.slotsOf(1)
	for s := range moved.All() {
		bystander.order(topology.Order{Verb: topology.SlotNode, Slot: s, ID: to.id()})
		w.run(25)
	}
	w.run(4 * core.TickMs)
	if saves := bystander.saves - before; saves > 5 {
		t.Errorf("%d saves for 20 slots in half a second", saves)
	}
	for _, line := range bystander.stored().Nodes {
		if line.Slots != bystander.view.Node(line.ID).Slots {
			t.Errorf("the file has other slots for %s than the node routes by", line.ID)
		}
	}
}

func TestOffsetsAreShownWithoutANewView(t *testing.T) {
	w := newCluster(t, 0)
	w.run(timeoutMs)
	watcher, other := w.machines[0], w.machines[1]
	view := watcher.view
	other.offset += 1000
	grown := other.offset
	w.await("the offset is shown", timeoutMs, func() bool { return view.Node(other.id()).Offset >= grown })
	if watcher.view != view {
		t.Error("the view was replaced")
	}
}

func TestChangesDuringASaveShareTheNextOne(t *testing.T) {
	w := newCluster(t, 0)
	m := w.machines[0]
	before := m.saves
	for s := w.slots; s < w.slots+100; s++ {
		m.order(topology.Order{Verb: topology.AddSlots, Slots: slot.SetOf(slot.Range{First: s, Last: s})})
	}
	w.run(core.TickMs)
	stored := 0
	for _, n := range m.stored().Nodes {
		stored += n.Slots.Len()
	}
	if m.saves-before != 2 || stored != w.slots+100 {
		w.fail("%d saves have stored %d slots", m.saves-before, stored)
	}
}

func TestAPartitionIsFailedOverAfterTheTimeout(t *testing.T) {
	w := newCluster(t, 3)
	old := w.machines[0]
	old.cut = true
	if w.run(timeoutMs - 100); w.machines[3].primary != old {
		w.fail("replaced before the timeout")
	}
	w.awaitOwner(timeoutMs, w.machines[3])
	w.await("the minority stops serving", timeoutMs, func() bool { return !old.view.OK })
}

func TestAPrimaryWithoutReplicasMayRestart(t *testing.T) {
	w := newCluster(t, 0)
	w.machines[0].crash()
	if w.run(timeoutMs / 2); !w.all(func(m *machine) bool { return !m.view.Owners[0].Failed }) {
		w.fail("failed although nobody can take over")
	}
}

func TestAMinorityElectsNobody(t *testing.T) {
	w := newCluster(t, 3)
	w.machines[0].crash()
	w.machines[1].crash()
	w.machines[3].order(topology.Order{Verb: topology.ForceFailover})
	if w.run(5 * timeoutMs); w.machines[3].primary == nil || w.machines[4].primary == nil {
		w.fail("a replica was promoted by one vote of three")
	}
}

func TestAManualFailoverWaitsForTheStream(t *testing.T) {
	w := newCluster(t, 3)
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
	w := newCluster(t, 4)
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
	w := newCluster(t, 4)
	w.machines[4].crash()
	w.run(8 * timeoutMs)
	if moved := w.machines[1]; (w.machines[3].primary == moved) == (w.machines[6].primary == moved) {
		w.fail("exactly one replica must move")
	}
}

func TestASlotMoves(t *testing.T) {
	w := newCluster(t, 3)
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

// TestOnlyACrashIsHurried has primaries that leave in order, or never said that they would, restart within the timeout.
func TestOnlyACrashIsHurried(t *testing.T) {
	for name, end := range map[string]func(*machine){
		"an orderly exit": (*machine).exit,
		"a node like Valkey's": func(m *machine) {
			m.configure(func(s *core.Settings) { s.DetectCrashes = false })
			m.w.run(timeoutMs)
			m.crash()
		},
	} {
		w := newCluster(t, 3)
		primary := w.machines[0]
		end(primary)
		w.run(timeoutMs * 3 / 4)
		primary.start()
		if w.run(2 * timeoutMs); !w.routes(0, primary) {
			w.fail("%s was failed over", name)
		}
	}
}

func TestABidDoesNotWinBecauseAVoterDropsOut(t *testing.T) {
	w := newWorld(t, 1, layout{primaries: 4, replicas: 4, slots: 60, timeoutMs: timeoutMs})
	w.form()
	heir := w.replicasOf(w.machines[0])[0]
	w.machines[0].stop()
	w.machines[1].stop()
	heir.order(topology.Order{Verb: topology.ForceFailover})
	w.run(2 * core.TickMs)
	heir.order(topology.Order{Verb: topology.Forget, ID: w.machines[1].id()})
	if w.run(2 * core.TickMs); heir.primary == nil || !w.logged(w.machines[3], "Failover auth granted") {
		w.fail("two votes of four have won, or were not given")
	}
}

func TestASplitVoteIsRepeatedAtOnce(t *testing.T) {
	w := newCluster(t, 3)
	for _, m := range w.machines[3:] {
		m.order(topology.Order{Verb: topology.ForceFailover})
	}
	w.await("all three win", timeoutMs/2, func() bool {
		return !slices.ContainsFunc(w.machines[3:], func(m *machine) bool { return m.primary != nil })
	})
	if !slices.ContainsFunc(w.machines, func(m *machine) bool { return w.logged(m, "cannot reach quorum") }) {
		w.fail("no vote was denied")
	}
}

// TestADeniedStaleClaimIsRepeatedAtOnce has a replica stand that has missed its primary's latest epoch.
func TestADeniedStaleClaimIsRepeatedAtOnce(t *testing.T) {
	w := newCluster(t, 3)
	old := slices.MinFunc(w.machines[:3], func(a, b *machine) int {
		return cmp.Compare(a.node.Report().ConfigEpoch(), b.node.Report().ConfigEpoch())
	})
	heir, first := w.replicasOf(old)[0], old.view.Myself.Slots.Ranges()[0].First
	heir.crash()
	old.order(topology.Order{Verb: topology.BumpEpoch})
	w.run(timeoutMs)
	old.stop()
	heir.start()
	w.await("it stands", 3*timeoutMs, func() bool { return w.logged(heir, "Starting a failover election") })
	w.await("it wins before its bid would expire", timeoutMs/2, func() bool { return w.routes(first, heir) })
	if !slices.ContainsFunc(w.machines, func(m *machine) bool { return w.logged(m, "> reqConfigEpoch") }) {
		w.fail("no vote was denied")
	}
}

func TestPriorityDecidesBetweenEqualReplicas(t *testing.T) {
	for _, pair := range [][2]int{{3, 6}, {6, 3}} {
		w := newCluster(t, 4)
		w.machines[pair[1]].configure(func(s *core.Settings) { s.Priority = 10 })
		w.machines[0].holds = true // so that the offsets become equal
		w.run(timeoutMs)
		w.machines[0].crash()
		w.awaitOwner(1000, w.machines[pair[0]])
	}
}

func TestALoneEmptyReplicaStandsUnlessToldNotTo(t *testing.T) {
	for _, refuses := range []bool{false, true} {
		w := newCluster(t, 3, func(s *core.Settings) { s.NoEmptyFailover = refuses })
		empty := w.machines[3]
		empty.syncless, empty.offset = true, 0
		w.machines[0].crash()
		if w.run(3 * timeoutMs); (empty.primary != nil) != refuses {
			w.fail("with if-empty %v", refuses)
		}
	}
}

// TestVotersRefuseAnEmptyReplica has the empty one stand, as Valkey's does, because it does not see its sibling.
func TestVotersRefuseAnEmptyReplica(t *testing.T) {
	w := newCluster(t, 4)
	full, empty := w.machines[3], w.machines[6]
	empty.syncless, empty.offset = true, 0
	w.run(timeoutMs)
	full.stop()
	w.machines[0].crash()
	empty.configure(func(s *core.Settings) { s.BanMs = 999 }) // too short to be passed on
	empty.order(topology.Order{Verb: topology.Forget, ID: full.id()})
	if w.run(990); empty.primary == nil || !w.logged(w.machines[1], "it has no data") {
		w.fail("the empty replica was not refused")
	}
}

func TestNodesFindEachOtherByNameWhenAllAddressesChange(t *testing.T) {
	for name, move := range map[string]func(w *world){
		"to new ones": func(w *world) {
			for _, m := range w.machines {
				m.readdress()
			}
		},
		"to each other's": func(w *world) {
			for i, m := range w.machines[1:] {
				m.ip, w.machines[i].ip = w.machines[i].ip, m.ip
			}
			for _, m := range w.machines {
				w.hosts[m.ip] = m
			}
		},
	} {
		w := newCluster(t, 3)
		for _, m := range w.machines {
			m.exit()
		}
		move(w)
		for _, m := range w.machines {
			m.start()
		}
		w.await("the cluster serves after a move "+name, 4*timeoutMs, w.settled)
	}
}

func TestTwoClustersDoNotJoin(t *testing.T) {
	for _, pair := range [][2]int{{0, 0}, {1, 4}, {3, 3}, {6, 0}, {0, 6}, {6, 6}} { // 6 is a primary without slots
		w := newWorld(t, 1, layout{primaries: 3, replicas: 3, slots: 60, timeoutMs: timeoutMs})
		w.referee.unvoted = true // both count their epochs from 0
		var clusters [2][]*machine
		for i := range clusters {
			clusters[i] = append(w.form(), w.addMachine())
			clusters[i][6].start()
			clusters[i][6].meet(clusters[i][0])
		}
		w.run(2 * timeoutMs)
		met := clusters[1][pair[1]]
		clusters[0][pair[0]].meet(met)
		w.run(3 * timeoutMs)
		for _, m := range w.machines {
			if len(m.view.Nodes) != 7 || m.dropped > 0 {
				w.fail("after %v have met, %s knows %d nodes", pair, m.name, len(m.view.Nodes))
			}
		}
		if !w.agree(clusters[0]) || !w.agree(clusters[1]) || !w.logged(met, "belongs to another cluster") {
			w.fail("after %v have met, a cluster is down or nothing says why", pair)
		}
	}
}

func TestACloneIsTurnedAway(t *testing.T) {
	w := newCluster(t, 3)
	members, original := w.present(), w.machines[0]
	clone := w.addMachine()
	clone.write(original.disk)
	clone.start()
	for end := w.ms + 3*timeoutMs; w.ms < end; w.run(10) {
		if !w.agree(members) {
			w.fail("the clone has upset the cluster")
		}
	}
	if clone.view.OK || !w.logged(w.machines[1], "was started from a copy") {
		w.fail("the clone serves, or nothing names it")
	}
}

func TestANodeReturnsAtAnotherAddressWhileItsOldLinksHang(t *testing.T) {
	w := newCluster(t, 3)
	moved := w.machines[3]
	moved.cut = true
	moved.crash()
	w.run(50)
	moved.readdress()
	moved.cut = false
	moved.start()
	if w.await("the others follow it", timeoutMs, w.settled); w.logged(w.machines[0], "was started from a copy") {
		w.fail("it was taken for a clone")
	}
}

// TestAnOldPingDoesNotPinAReplicaAsAPrimary has a ping from before CLUSTER REPLICATE come late, over the other link.
func TestAnOldPingDoesNotPinAReplicaAsAPrimary(t *testing.T) {
	w := newCluster(t, 3)
	late, listener := w.machines[3], w.machines[1]
	ping := &wire.Message{Type: wire.Ping, Header: wire.Header{
		Sender: late.id(), Flags: wire.Primary, ConfigEpoch: 99, Address: wire.Address{Port: clientPort, BusPort: busPort},
	}}
	for id, e := range listener.ends {
		if id < 0 && e.other.m == late {
			listener.step(core.Received{Link: id, Message: ping})
		}
	}
	if listener.view.Node(late.id()).Replica {
		w.fail("the ping has had no effect")
	}
	w.await("the next ping mends it", timeoutMs, w.settled)
}
