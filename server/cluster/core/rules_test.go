package core_test

import (
	"cmp"
	"slices"
	"testing"

	"valkey/internal/slot"
	"valkey/server/cluster/core"
	"valkey/server/cluster/nodesfile"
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

func TestStepsOfTheWallClockChangeNothing(t *testing.T) {
	w := newCluster(t, 3, func(s *core.Settings) { s.DetectCrashes = false })
	for _, stepMs := range []int64{yearMs, -yearMs} {
		for i, m := range w.machines {
			m.skewMs = stepMs * int64(i%3-1)
		}
		for range 3 * timeoutMs / core.TickMs {
			w.run(core.TickMs)
			if !w.settled() || !w.routes(0, w.machines[0]) {
				w.fail("a step of %d ms has disturbed the cluster", stepMs)
			}
		}
	}
	for _, m := range w.machines {
		file, err := nodesfile.Parse(m.node.Snapshot().Text, false)
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range file.Nodes {
			if ageMs := w.ms + m.skewMs - n.PongReceivedMs.Ms(); n.ID != m.id() && max(ageMs, -ageMs) > timeoutMs {
				w.fail("%s dates a pong %d ms before its wall clock", m.name, ageMs)
			}
		}
	}
	w.machines[0].crash()
	w.awaitOwner(3*timeoutMs, w.machines[3])
}

// TestAReplicaTellsAtOnceThatItHasData crashes a primary long before the next ping of its replica is due.
func TestAReplicaTellsAtOnceThatItHasData(t *testing.T) {
	w := newCluster(t, 3, func(s *core.Settings) { s.NodeTimeoutMs, s.NoRandomPing = 60_000, true })
	replica := w.machines[3]
	replica.empty()
	w.await("all know that it is empty", 60_000, func() bool {
		return w.all(func(m *machine) bool { return m.view.Node(replica.id()).Offset == 0 })
	})
	replica.syncless = false
	w.run(3 * core.TickMs)
	w.machines[0].crash()
	w.awaitOwner(600, replica)
}

// TestACrashIsHurriedThoughTheListenerClosesLast lets the first dials reach a dying process, whose listening socket is
// still open.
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
	w.run(timeoutMs - 100)
	if w.machines[3].primary != old {
		w.fail("replaced before the timeout")
	}
	w.awaitOwner(timeoutMs, w.machines[3])
	w.await("the minority stops serving", timeoutMs, func() bool { return !old.view.OK })
}

func TestAPrimaryWithoutReplicasMayRestart(t *testing.T) {
	w := newCluster(t, 0)
	w.machines[0].crash()
	w.run(timeoutMs / 2)
	if !w.all(func(m *machine) bool { return !m.view.Owner(0).Failed }) {
		w.fail("failed although nobody can take over")
	}
}

func TestAMinorityElectsNobody(t *testing.T) {
	w := newCluster(t, 3)
	w.machines[0].crash()
	w.machines[1].crash()
	w.machines[3].order(topology.Order{Verb: topology.ForceFailover})
	w.run(5 * timeoutMs)
	if w.machines[3].primary == nil || w.machines[4].primary == nil {
		w.fail("a replica was promoted by one vote of three")
	}
}

func TestAManualFailoverWaitsForTheStream(t *testing.T) {
	w := newCluster(t, 3)
	old, heir := w.machines[0], w.machines[3]
	// In the second iteration old is the replica, and heir the primary.
	for _, behind := range []*bool{&heir.syncless, &old.lagging} {
		*behind = true
		w.run(500)
		heir.order(topology.Order{Verb: topology.Failover})
		w.run(1000)
		if old.holds || heir.primary != old {
			w.fail("the primary must serve, and the replica wait")
		}
		written := old.offset
		*behind = false
		w.awaitOwner(500, heir)
		if heir.offset < written || old.holds || old.primary != heir {
			w.fail("offset %d of %d, holding %v", heir.offset, written, old.holds)
		}
		w.run(500)
		old, heir = heir, old
	}
}

func TestAManualFailoverWaitsForTheLastWrite(t *testing.T) {
	w := newCluster(t, 3)
	old, heir := w.machines[0], w.machines[3]
	heir.fallBehind()
	heir.order(topology.Order{Verb: topology.Failover})
	w.run(core.TickMs)
	heir.stream.arrived = old.data // The replica gets all that was written before its request.
	old.take(1)
	w.run(1000)
	if !old.holds || heir.primary != old {
		w.fail("the primary must hold writers, and the replica wait")
	}
	heir.lagging = false
	w.awaitOwner(500, heir)
}

// TestWritersAreHeldForAReplicaThatWouldCatchUp gives the replica a backlog that takes either less or more than the
// manual failover timeout. Writes must pause only in the first case.
func TestWritersAreHeldForAReplicaThatWouldCatchUp(t *testing.T) {
	for backlogMs, wanted := range map[int64]bool{3000: true, 8000: false} {
		w := newCluster(t, 3)
		old, heir := w.machines[0], w.machines[3]
		heir.fallBehind()
		heir.order(topology.Order{Verb: topology.Failover})
		for range 10 {
			heir.stream.arrived.offset += burstBytes * core.TickMs / backlogMs
			w.run(core.TickMs)
		}
		if old.holds != wanted {
			w.fail("with a backlog of %d ms, holding is %v", backlogMs, old.holds)
		}
	}
}

func TestAnEmptyReplicaLeavesTheElectionToOneWithData(t *testing.T) {
	w := newCluster(t, 4)
	full, empty := w.machines[3], w.machines[6]
	empty.empty()
	w.run(timeoutMs)
	w.machines[0].crash()
	full.cut = true
	w.run(timeoutMs - 100)
	if empty.primary == nil {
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
	w.awaitOwner(500, target)
	if len(source.view.Migrating)+len(target.view.Importing) > 0 {
		w.fail("the slot is still open")
	}
}

func TestWritersWaitUntilImportedSlotsAreSaved(t *testing.T) {
	w := newCluster(t, 3)
	target := w.machines[1]
	var slots topology.Slots
	slots.Add(0)
	target.order(topology.Order{Verb: topology.TakeSlots, Slots: &slots})
	if !target.holds {
		w.fail("the target takes writes that a restart would delete")
	}
	w.awaitOwner(500, target)
	if target.holds {
		w.fail("the target still holds its writers back")
	}
}

func TestWritersWaitUntilAPromotionIsSaved(t *testing.T) {
	for _, verb := range []topology.Verb{topology.Takeover, topology.ForceFailover} {
		w := newCluster(t, 3)
		heir := w.machines[3]
		heir.order(topology.Order{Verb: verb})
		for limitMs := w.ms + 500; heir.view.Myself.Replica && w.ms < limitMs; {
			w.run(1)
		}
		if !heir.holds {
			w.fail("the heir takes writes that a restart would give up")
		}
		w.awaitOwner(500, heir)
		if heir.holds {
			w.fail("the heir still holds its writers back")
		}
	}
}

// TestOnlyACrashIsHurried restarts a primary within the node timeout, after a clean exit or after a crash with crash
// detection switched off. In neither case may an early election replace it.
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
		w.run(2 * timeoutMs)
		if !w.routes(0, primary) {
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
	w.run(2 * core.TickMs)
	if heir.primary == nil || !w.logged(w.machines[3], "Voting for") {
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
	if !slices.ContainsFunc(w.machines, func(m *machine) bool { return w.logged(m, "Too many votes were denied") }) {
		w.fail("no vote was denied")
	}
}

// TestADeniedStaleClaimIsRepeatedAtOnce uses a candidate that has missed its primary's latest epoch, and so is denied
// votes. It must ask again and win without waiting for its first election to time out.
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
	w.await("it stands", 3*timeoutMs, func() bool { return w.logged(heir, "Asking for votes") })
	w.await("it wins before its bid would expire", timeoutMs/2, func() bool { return w.routes(first, heir) })
	if !slices.ContainsFunc(w.machines, func(m *machine) bool { return w.logged(m, "> reqConfigEpoch") }) {
		w.fail("no vote was denied")
	}
}

func TestPriorityDecidesBetweenEqualReplicas(t *testing.T) {
	for _, pair := range [][2]int{{3, 6}, {6, 3}} {
		w := newCluster(t, 4)
		w.machines[pair[1]].configure(func(s *core.Settings) { s.Priority = 10 })
		w.machines[0].holds = true // Pause writes, so that the offsets become equal.
		w.run(timeoutMs)
		w.machines[0].crash()
		w.awaitOwner(1000, w.machines[pair[0]])
	}
}

func TestALoneEmptyReplicaStandsUnlessToldNotTo(t *testing.T) {
	for _, refuses := range []bool{false, true} {
		w := newCluster(t, 3, func(s *core.Settings) { s.NoEmptyFailover = refuses })
		empty := w.machines[3]
		empty.empty()
		w.machines[0].crash()
		w.run(3 * timeoutMs)
		if (empty.primary != nil) != refuses {
			w.fail("with if-empty %v", refuses)
		}
	}
}

// TestVotersRefuseAnEmptyReplica hides a sibling with data from an empty replica, so that the empty one stands for
// election, as it would in Valkey.
func TestVotersRefuseAnEmptyReplica(t *testing.T) {
	w := newCluster(t, 4)
	full, empty := w.machines[3], w.machines[6]
	empty.empty()
	empty.deafTo = full
	w.run(2 * timeoutMs)
	full.runScript(5 * timeoutMs) // This keeps the replica with data from running for election.
	w.machines[0].crash()
	w.run(3 * timeoutMs)
	if empty.primary == nil || !w.logged(w.machines[1], "it has no data") {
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
		w.await("the cluster serves after a move "+name, startMs+timeoutMs/2, w.settled)
		for i, m := range w.machines[3:] {
			w.await(m.name+" follows its primary", timeoutMs, func() bool { return m.primary == w.machines[i] && m.following() })
		}
	}
}

func TestTwoClustersDoNotJoin(t *testing.T) {
	// Machine 6 is a primary without slots.
	for _, pair := range [][2]int{{0, 0}, {1, 4}, {3, 3}, {6, 0}, {0, 6}, {6, 6}} {
		w := newWorld(t, 1, layout{primaries: 3, replicas: 3, slots: 60, timeoutMs: timeoutMs})
		// Both clusters count their epochs from 0, so the checks that assume unique epochs must be off.
		w.referee.unvoted = true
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

func TestACloneOfAStalledNodeIsTurnedAway(t *testing.T) {
	w := newCluster(t, 3)
	original, clone := w.machines[0], w.addMachine()
	original.stop()
	clone.write(original.disk)
	clone.start()
	w.run(timeoutMs * 3 / 4)
	if w.machines[1].view.Node(original.id()).IP != original.ip {
		w.fail("the clone was taken for the node")
	}
}

func TestAForgottenNodeStaysAwayDuringItsBan(t *testing.T) {
	w := newCluster(t, 3)
	forgotten := w.machines[3]
	knows := func(m *machine) bool { return m != forgotten && m.view.Node(forgotten.id()) != nil }
	for _, m := range w.machines {
		if knows(m) {
			m.order(topology.Order{Verb: topology.Forget, ID: forgotten.id()})
		}
	}
	for end := w.ms + 5*timeoutMs; w.ms < end; w.run(10) {
		if slices.ContainsFunc(w.machines, knows) {
			w.fail("the forgotten node is back")
		}
	}
}

// TestAReplicaCopiesNoOtherShard restarts another shard's primary at the address of a replica's own primary. The
// replica must not replicate from it.
func TestAReplicaCopiesNoOtherShard(t *testing.T) {
	w := newCluster(t, 3, func(s *core.Settings) { s.NodeTimeoutMs = 15_000 })
	gone := w.machines[0]
	mover := w.machines[1]
	replica := w.machines[3]
	gone.exit()
	mover.exit()
	mover.ip, gone.ip = gone.ip, mover.ip
	w.hosts[mover.ip], w.hosts[gone.ip] = mover, gone
	mover.start()
	w.run(2 * retryMs)
	if replica.following() || replica.dialsPort == clientPort || replica.seesFailure() {
		w.fail("the replica dials the old address, or has flagged its primary before the timeout")
	}
	gone.start()
	w.await("it follows again", timeoutMs, func() bool { return replica.primary == gone && replica.following() })
}

func TestANodeReturnsAtAnotherAddressWhileItsOldLinksHang(t *testing.T) {
	w := newCluster(t, 3, func(s *core.Settings) { s.NodeTimeoutMs = 15_000 })
	moved := w.machines[3]
	moved.cut = true
	moved.crash()
	w.run(50)
	moved.readdress()
	moved.cut = false
	moved.start()
	w.await("the others follow it", 6*core.TickMs, w.settled)
	if w.logged(w.machines[0], "was started from a copy") {
		w.fail("it was taken for a clone")
	}
}

func TestAnUnknownSuccessorCountsTowardTheMajority(t *testing.T) {
	w := newWorld(t, 1, layout{primaries: 4, replicas: 5, slots: 60, timeoutMs: timeoutMs})
	w.install()
	old, candidate, successor := w.machines[1], w.machines[6], w.machines[8]
	candidate.deafTo = successor
	successor.order(topology.Order{Verb: topology.Replicate, ID: old.id()})
	w.run(500)
	successor.order(topology.Order{Verb: topology.Failover})
	w.await("the old primary steps down", 1000, func() bool { return candidate.view.Node(old.id()).Replica })
	each([]*machine{w.machines[3], successor}, (*machine).stop)
	candidate.order(topology.Order{Verb: topology.Failover})
	w.run(1000)
	if candidate.primary == nil {
		w.fail("two of four votes have won")
	}
}

// TestAnOldPingDoesNotPinAReplicaAsAPrimary delivers a ping that a node sent before its CLUSTER REPLICATE, late and
// over the second link between two nodes. The next ping must restore the node's role as a replica.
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
