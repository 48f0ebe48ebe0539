package core_test

import (
	"slices"
	"testing"

	"valkey/server/cluster/core"
)

const validityFactor = 10

// absence says whether, and how, a shard's replicas were out of touch with their primary before a power cut.
type absence int

const (
	inStep absence = iota
	longDown
	longUnlinked
	absences
)

// cutPower crashes all machines, and restarts them all except one primary. A replica of that primary must take over,
// unless none was in sync with it: then the shard has to wait for the primary's data.
func (w *world) cutPower(before absence) {
	w.t.Helper()
	replica, slot := w.pickReplica()
	primary := replica.primary
	replicas := w.replicasOf(primary)
	each(w.machines, func(m *machine) { m.configure(func(s *core.Settings) { s.AllowMigration = false }) })
	switch before {
	case longDown:
		each(replicas, (*machine).crash)
		w.run(3 * w.timeoutMs)
	case longUnlinked:
		each(replicas, func(r *machine) { r.syncless = true })
		w.run((validityFactor + 2) * w.timeoutMs)
	default:
	}
	for _, m := range w.machines {
		m.syncless = false
		if m.node != nil {
			m.crash()
		}
	}
	w.run(w.rand.Int64N(100 * w.timeoutMs))
	for _, m := range w.machines {
		if m != primary {
			m.start()
			w.run(w.rand.Int64N(2 << w.rand.IntN(10)))
		}
	}
	replaced := func() bool {
		return slices.ContainsFunc(replicas, func(r *machine) bool { return r.view.Owner(slot) == r.view.Myself })
	}
	if before == inStep {
		w.await("a replica takes over after the power cut", validityFactor*w.timeoutMs, replaced)
	}
	w.run(4 * w.timeoutMs)
	if before != inStep && replaced() {
		w.fail("a replica with old data has replaced %s", primary.name)
	}
	w.heal()
}

func TestOnlyACurrentReplicaTakesOverAfterAPowerCut(t *testing.T) {
	for before := range absences {
		newCluster(t, 3, func(s *core.Settings) { s.ValidityFactor = validityFactor }).cutPower(before)
	}
}
