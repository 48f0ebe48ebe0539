package core_test

import (
	"maps"
	"slices"
	"testing"

	"valkey/server/cluster/core"
	"valkey/server/cluster/topology"
)

// lags are the ways to make replicas miss writes before their primary crashes. Each function returns at the moment when
// the primary should crash.
var lags = map[string]func(replicas []*machine, w *world){
	"a closed link": func(replicas []*machine, w *world) {
		each(replicas, func(r *machine) { r.syncless = true })
		w.run(2*core.TickMs + w.rand.Int64N(w.timeoutMs))
	},
	"a burst": func(replicas []*machine, w *world) {
		each(replicas, (*machine).fallBehind)
		w.run(w.rand.Int64N(core.TickMs))
	},
	"a slow link": func(replicas []*machine, w *world) {
		each(replicas, func(r *machine) { r.lagging = true })
		w.run(7*core.TickMs + w.rand.Int64N(w.timeoutMs))
	},
	"a link that hangs": func(replicas []*machine, w *world) {
		each(replicas, func(r *machine) { r.hang(6 * core.TickMs) })
		w.run(core.TickMs + w.rand.Int64N(core.TickMs))
	},
	"a stalled process": func(replicas []*machine, w *world) {
		each(replicas, func(r *machine) { r.lagging = true; r.stop() })
		w.run(core.TickMs + w.rand.Int64N(core.TickMs))
		w.at(w.ms+5*core.TickMs, func() { each(replicas, (*machine).resume) })
	},
}

func each(machines []*machine, do func(*machine)) {
	for _, m := range machines {
		do(m)
	}
}

// restartInTime crashes machines and restarts them well within the node timeout. Valkey changes no role then, loses no
// write, and keeps serving at the other nodes.
func (w *world) restartInTime(crashed ...*machine) {
	w.t.Helper()
	each(crashed, (*machine).crash)
	primary, acknowledged := crashed[0], crashed[0].last
	others := slices.DeleteFunc(slices.Clone(w.machines), func(m *machine) bool { return m.node == nil })
	watch := func(forMs int64) {
		for end := w.ms + forMs; w.ms < end; w.run(10) {
			if i := slices.IndexFunc(others, func(m *machine) bool { return !m.view.OK || m.seesFailure() }); i >= 0 {
				w.fail("%s has stopped serving a shard, and Valkey would not have", others[i].name)
			}
		}
	}
	watch(w.timeoutMs / 2)
	each(crashed, (*machine).start)
	each(w.machines, func(m *machine) { m.syncless, m.lagging = false, false })
	watch(startMs + 2*core.TickMs)
	if head := w.headOf(primary); !head.has(acknowledged) || !head.serves() {
		w.fail("%s lacks writes that %s acknowledged, or does not serve", head.name, primary.name)
	}
}

const (
	startMs   = 2000 // how long a primary waits after starting before it serves
	compareMs = 5000 // the longest that a starting primary waits if a replica is ahead of it
)

func (m *machine) seesFailure() bool {
	return slices.ContainsFunc(m.view.Nodes, func(n *topology.Node) bool { return n.Failed && !n.Slots.Empty() })
}

func (w *world) headOf(m *machine) *machine {
	if m.primary != nil {
		return m.primary
	}
	return m
}

func (w *world) crashAheadOfReplicas(primary *machine, lag string) {
	w.t.Helper()
	lags[lag](w.replicasOf(primary), w)
	w.restartInTime(primary)
}

func (w *world) crashWithReplicas(primary *machine) {
	w.t.Helper()
	w.restartInTime(append([]*machine{primary}, w.replicasOf(primary)...)...)
}

// crashMajority leaves too few voters for an election.
func (w *world) crashMajority() {
	w.t.Helper()
	voters := slices.DeleteFunc(w.present(), func(m *machine) bool { return m.view.Myself.Slots.Empty() })
	w.restartInTime(voters[:(len(voters)+1)/2]...)
}

// returnWithLess restarts a primary within the node timeout, from an emptied or a rolled-back data folder. A replica
// must take over, and no write may be lost, be it from before the restart or from after it.
func (w *world) returnWithLess(primary *machine, emptied bool, meanwhile func(*machine)) {
	w.t.Helper()
	var backup data
	if !emptied {
		backup = primary.data
	}
	w.run(3 * core.TickMs)
	primary.exit()
	acknowledged := primary.last
	w.run(w.rand.Int64N(w.timeoutMs / 2))
	meanwhile(primary)
	primary.data = backup
	primary.start()
	w.await("a replica takes over from "+primary.name, keepMs, func() bool { return primary.following() })
	if primary.written || !primary.has(acknowledged) {
		w.fail("the shard of %s has lost acknowledged writes", primary.name)
	}
}

// restartOnce runs one of the restart scenarios above, chosen at random.
func (w *world) restartOnce() {
	w.t.Helper()
	replica, _ := w.pickReplica()
	switch primary := replica.primary; w.rand.IntN(6) {
	case 0, 1:
		w.crashAheadOfReplicas(primary, slices.Sorted(maps.Keys(lags))[w.rand.IntN(len(lags))])
	case 2:
		w.crashWithReplicas(primary)
	case 3:
		w.crashMajority()
	case 4:
		w.returnWithLess(primary, w.rand.IntN(2) == 0, func(*machine) {})
	default:
		w.returnWithLess(primary, w.rand.IntN(2) == 0, (*machine).readdress)
	}
	w.heal()
}

// seldomPings makes pings rare, so that nodes cannot learn by chance what they should be told explicitly.
func seldomPings(s *core.Settings) { s.NoRandomPing, s.NodeTimeoutMs = true, 60_000 }

func TestACrashAheadOfItsReplicasIsWaitedFor(t *testing.T) {
	for lag := range lags {
		t.Run(lag, func(t *testing.T) {
			w := newCluster(t, 4)
			each(w.machines, func(m *machine) { m.configure(seldomPings) })
			w.run(core.TickMs)
			w.crashAheadOfReplicas(w.machines[0], lag)
		})
	}
}

func TestACrashWithoutASuccessorStopsNoOtherShard(t *testing.T) {
	t.Run("with its replica", func(t *testing.T) {
		w := newCluster(t, 3)
		w.crashWithReplicas(w.machines[0])
	})
	t.Run("of a majority", func(t *testing.T) { newCluster(t, 3).crashMajority() })
}

func TestAReplicaTakesOverFromAPrimaryWithLessData(t *testing.T) {
	for name, emptied := range map[string]bool{"emptied": true, "rolled back": false} {
		t.Run(name, func(t *testing.T) {
			w := newCluster(t, 4)
			w.returnWithLess(w.machines[0], emptied, func(*machine) {})
		})
		t.Run(name+" at a new address", func(t *testing.T) {
			w := newCluster(t, 4)
			w.returnWithLess(w.machines[0], emptied, (*machine).readdress)
		})
		t.Run(name+" with a slow replica", func(t *testing.T) {
			w := newCluster(t, 3)
			w.returnWithLess(w.machines[0], emptied, func(*machine) { w.machines[3].hang(startMs + retryMs/2) })
		})
	}
}

func TestAllPrimariesReturnEmpty(t *testing.T) {
	w := newCluster(t, 3)
	primaries := w.machines[:3]
	each(primaries, func(m *machine) { m.exit(); m.data = data{} })
	each(primaries, (*machine).start)
	w.await("the replicas take over", 3*startMs, func() bool {
		return w.settled() && !slices.ContainsFunc(primaries, func(m *machine) bool { return m.primary == nil })
	})
	if slices.ContainsFunc(primaries, func(m *machine) bool { return m.written }) {
		w.fail("an empty primary has acknowledged a write")
	}
}

// TestAnEmptyPrimaryTakesNoWriteWhileVotesAreMissing makes the election outlast cluster-manual-failover-timeout.
func TestAnEmptyPrimaryTakesNoWriteWhileVotesAreMissing(t *testing.T) {
	w := newCluster(t, 3, seldomPings, func(s *core.Settings) { s.ManualTimeoutMs = 1000 })
	voters := w.machines[1:3]
	w.returnWithLess(w.machines[0], true, func(*machine) {
		each(voters, (*machine).stop)
		w.at(w.ms+compareMs+core.TickMs+retryMs, func() { each(voters, (*machine).resume) })
	})
}

// TestATakeoverEndsWithThePrimarysFirstWrite checks that a primary that has restarted empty is not replaced once it has
// accepted a write. The test advances the primary's clock, so that its write pause ends during the replica's election.
func TestATakeoverEndsWithThePrimarysFirstWrite(t *testing.T) {
	w := newCluster(t, 3, seldomPings)
	primary := w.machines[0]
	replica := w.machines[3]
	voters := w.machines[1:3]
	each(voters, (*machine).stop)
	primary.exit()
	primary.data = data{}
	primary.start()
	w.await("the replica stands", 2*retryMs, func() bool { return w.logged(replica, "Asking for votes") })
	w.run(core.TickMs)
	primary.gainedMs = 2 * compareMs
	w.run(3 * core.TickMs)
	each(voters, (*machine).resume)
	w.run(3 * startMs)
	if !primary.written || replica.primary != primary {
		w.fail("the primary has taken no write, or was replaced")
	}
}

// missRestart restarts a primary empty without its replica noticing, so that each has writes that the other lacks.
func missRestart(t *testing.T) (w *world, primary, replica *machine) {
	t.Helper()
	w = newCluster(t, 3)
	primary, replica = w.machines[0], w.machines[3]
	w.run(10 * timeoutMs)
	replica.crash()
	primary.exit()
	primary.data = data{}
	primary.start()
	w.run(2 * startMs)
	replica.start()
	return w, primary, replica
}

func TestALateReplicaNeedsAnOperator(t *testing.T) {
	w, primary, replica := missRestart(t)
	old := replica.last
	w.run(keepMs / 2)
	if !replica.refuses() || primary.holds || replica.primary != primary {
		w.fail("the replica must keep its data, and leave the primary alone")
	}
	replica.order(topology.Order{Verb: topology.Failover})
	w.awaitOwner(500, replica)
	if !replica.has(old) {
		w.fail("the replica has lost its data")
	}
}

// TestAWriteStopsATakeoverFromARestartedPrimary checks that a replica does not take over from a primary that has
// restarted empty and since accepted a write, even if the replica has not heard of that write.
func TestAWriteStopsATakeoverFromARestartedPrimary(t *testing.T) {
	w := newCluster(t, 3, seldomPings)
	primary, replica := w.machines[0], w.machines[3]
	replica.syncless = true
	primary.exit()
	primary.data = data{}
	primary.start()
	w.run(retryMs)
	replica.deafTo = primary
	w.await("the primary serves", 4*startMs, func() bool { return primary.written })
	w.run(2 * core.TickMs)
	replica.syncless, replica.deafTo = false, nil
	w.await("the replica tries", 2*retryMs, func() bool { return w.logged(replica, "Taking over from it") })
	w.run(5 * core.TickMs)
	if replica.primary != primary || primary.holds {
		w.fail("the replica has taken over, or the primary still holds its writers")
	}
}

// TestARefusalConcernsOneLifeOfThePrimary checks that a replica that has refused to sync from an emptied primary
// follows it once it has restarted a second time, with writes that the replica lacks.
func TestARefusalConcernsOneLifeOfThePrimary(t *testing.T) {
	w, primary, replica := missRestart(t)
	w.await("the replica has just refused", 2*retryMs, func() bool {
		return replica.instant()-replica.againMs < 2*core.TickMs
	})
	written := primary.last
	primary.exit()
	primary.start()
	w.await("the replica follows", 3*retryMs, func() bool { return replica.following() && replica.has(written) })
}

// TestVotersKnowWhatACutOffReplicaLacks checks that the other primaries refuse to vote for a lagging replica, even if
// it has not heard that it is no longer in sync.
func TestVotersKnowWhatACutOffReplicaLacks(t *testing.T) {
	w := newCluster(t, 3, seldomPings)
	primary, replica := w.machines[0], w.machines[3]
	replica.deafTo, replica.lagging = primary, true
	w.run(10 * core.TickMs)
	primary.crash()
	w.run(10 * core.TickMs)
	if replica.primary != primary || !w.logged(w.machines[1], "it lacks writes") {
		w.fail("the replica was not refused")
	}
}

// TestAReplicaAloneCannotDeclareACrash checks that a replica is not promoted when a firewall resets and refuses its
// connections to a healthy primary, which to that replica looks like a crash.
func TestAReplicaAloneCannotDeclareACrash(t *testing.T) {
	w := newCluster(t, 3)
	primary, replica := w.machines[0], w.machines[3]
	primary.holds = true // Pause writes, so that the replica lacks none.
	w.run(5 * core.TickMs)
	replica.rejectedBy, replica.deafTo = primary, primary
	replica.closeLinksWith(primary)
	replica.syncless = true
	w.run(timeoutMs / 2)
	if replica.primary != primary || !w.logged(w.machines[1], "has not seen its primary crash") {
		w.fail("the replica was not refused")
	}
}

func TestAPrimaryThatHasEndedIsFlaggedOnceItIsReplaced(t *testing.T) {
	for _, end := range []func(*machine){(*machine).crash, (*machine).shutDown} {
		w := newCluster(t, 3, func(s *core.Settings) { s.NodeTimeoutMs = 60_000 })
		old := w.machines[0]
		end(old)
		w.await("all flag it", 1000, func() bool {
			return w.all(func(m *machine) bool { return m.view.Node(old.id()).Failed })
		})
	}
}

func TestASaveDoesNotHideThatAReplicaLags(t *testing.T) {
	w := newCluster(t, 3)
	primary, replica := w.machines[0], w.machines[3]
	// This forces a save of the nodes file, during which the primary holds back its bus packets.
	primary.order(topology.Order{Verb: topology.AddSlots, Slots: new(topology.Slots)})
	replica.fallBehind()
	w.restartInTime(primary)
}

func TestARestartedPrimaryKeepsItsBestHeir(t *testing.T) {
	w := newCluster(t, 4)
	primary, best, other := w.machines[0], w.machines[3], w.machines[6]
	other.syncless = true
	w.run(500)
	primary.exit()
	acknowledged := primary.last
	primary.data = data{}
	other.crash()
	voters := w.machines[1:3]
	each(voters, (*machine).stop)
	primary.start()
	w.await("the primary waits for its heir", 2*retryMs, func() bool { return primary.holds })
	other.syncless, other.deafTo = false, best
	other.start()
	w.run(retryMs)
	if !w.logged(other, "Taking over from it") || w.logged(other, "The primary holds its writers back") {
		w.fail("the second replica must ask, and get no answer")
	}
	other.deafTo = nil
	each(voters, (*machine).resume)
	w.awaitOwner(5*timeoutMs, best)
	if !best.has(acknowledged) {
		w.fail("writes are lost")
	}
}

func TestTheWarmUpBeginsAfterTheLoad(t *testing.T) {
	w := newCluster(t, 0)
	m := w.machines[0]
	m.exit()
	m.loading = true
	m.start()
	w.run(2 * timeoutMs)
	if !w.all(func(o *machine) bool { return !o.seesFailure() }) {
		w.fail("a node that loads was taken for failed")
	}
	m.loading = false
	if tookMs := w.await("it serves", 2*startMs, m.serves); tookMs < startMs {
		w.fail("it serves %d ms after its load", tookMs)
	}
}

func TestAScriptOutlastsTheTimeoutAndAManualFailover(t *testing.T) {
	w := newCluster(t, 3)
	primary, replica := w.machines[0], w.machines[3]
	primary.runScript(2 * timeoutMs)
	before := primary.last
	w.run(core.TickMs)
	replica.order(topology.Order{Verb: topology.Failover})
	w.awaitOwner(2*timeoutMs+500, replica)
	if primary.busy || !replica.has(before) || replica.last == before {
		w.fail("the script's write is lost")
	}
}

func TestAScriptEndsBeforeTheServerChangesItsRole(t *testing.T) {
	w := newCluster(t, 3)
	primary, replica := w.machines[0], w.machines[3]
	primary.runScript(timeoutMs)
	replica.order(topology.Order{Verb: topology.ForceFailover})
	w.awaitOwner(500, replica) // The simulated machine fails the test if it gets a Follow action too early.
	w.await("the old primary follows", timeoutMs, primary.following)
}

func TestAReplicaFinishesItsLoadBeforeItLeads(t *testing.T) {
	w := newCluster(t, 3)
	primary, replica := w.machines[0], w.machines[3]
	replica.copying = true
	primary.crash()
	w.run(2 * timeoutMs)
	refused := replica.try(topology.Order{Verb: topology.Takeover})
	replica.order(topology.Order{Verb: topology.ForceFailover})
	w.run(timeoutMs)
	if refused == nil || !replica.view.Myself.Replica {
		w.fail("it leads with a part of a copy")
	}
	replica.copying = false
	w.awaitOwner(timeoutMs, replica)
}
