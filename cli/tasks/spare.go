package tasks

import (
	"cmp"
	"fmt"
	"strings"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// checkRecovered is checkSpare after a restart. It also requires as many replicas and sentinels as before, since a
// restarted sentinel may have forgotten some.
func (f *fleet) checkRecovered(before *fleet) error {
	switch {
	case f.record["paused-by"] != "":
		return f.errPaused()
	case len(f.replicas) < len(before.replicas):
		return fmt.Errorf("%d of the %d replicas of %s are back", len(f.replicas), len(before.replicas), f.name)
	case len(f.peerRows) < len(before.peerRows):
		return fmt.Errorf("%s knows %d of the %d other sentinels", f.asked, len(f.peerRows), len(before.peerRows))
	}
	return f.checkSpare()
}

// checkSpare fails if a healthy fleet could not keep accepting writes after the loss of any one server. The sentinels
// judge that, and their approval counts only after a fresh failover rehearsal.
func (f *fleet) checkSpare() error {
	if err := cmp.Or(f.checkNotAlone(), f.checkSetIsWhole(), f.checkShard()); err != nil {
		return err
	}
	if err := f.lossObstacle(); err != nil {
		return err
	}
	return f.rehearseLoss()
}

// rehearseLoss makes a sentinel do a dry run of a failover. It then rereads the primary's status, and fails if the
// fleet could not survive the loss of a server (see lossObstacle).
func (f *fleet) rehearseLoss() error {
	if _, err := f.asked.Repeatable("SENTINEL", "REHEARSE", f.name); remote.Refusal(err) != "" {
		return nil // Valkey's sentinels and our older ones cannot rehearse.
	} else if err != nil {
		return err
	}
	record, err := local(f.asked, "MASTER", f.name)
	if err != nil {
		return err
	}
	f.record = sentinels.Fields(record)
	return f.lossObstacle()
}

// checkMachines is like checkSpare, but fails if the fleet could not survive the sudden loss of a whole machine,
// including the sentinels on it.
func (f *fleet) checkMachines() error {
	if err := f.checkSpare(); err != nil {
		return err
	}
	if why := f.record["loss-obstacle"]; why != "" {
		return fmt.Errorf("%s could not lose a machine: %s", f.name, why)
	}
	return nil
}

// isTooSmall reports whether a successor of the primary would lack replicas, however well all servers work.
func (f *fleet) isTooSmall() bool {
	why := f.record["failover-obstacle"]
	needed := max(1, f.primary.Info.Int("min_sync_replicas"))
	lacksMember := client.SyncNoSpare.In(why) && !allServeAlone(f.servers()) // A pair only waits for its sentinels.
	return (lacksMember || client.FewReplicas.In(why)) && int64(len(f.replicas)) == needed
}

// checkSetIsWhole fails while a replica that is eligible for strict mode's in-sync set has not joined it yet.
func (f *fleet) checkSetIsWhole() error {
	fit := 0
	for _, n := range f.replicas {
		if n.Info.Int("min_sync_replicas") > 0 && n.Info.Int("slave_priority") > 0 {
			fit++
		}
	}
	p := f.primary.Info
	if inSet := strings.Count(p["sync_members"], ","); p.Int("min_sync_replicas") > 0 && inSet < fit {
		return fmt.Errorf("%d of %d replicas are in strict mode's set", inSet, fit)
	}
	return nil
}

// lossObstacle fails if the sentinel's status for the primary shows that the fleet could not survive the loss of a
// server. It ignores the risk of losing sentinels on the same machine, since a planned stop hands the primary over
// first.
func (f *fleet) lossObstacle() error {
	switch why := f.record["loss-obstacle"]; {
	case sentinels.Obstacle(f.record) != "":
		return fmt.Errorf("%s could not fail over: %s", f.name, f.record["failover-obstacle"])
	case why != "" && !client.MachineRisk.In(why):
		return fmt.Errorf("%s could not lose a machine: %s", f.name, why)
	}
	return nil
}

// checkShard fails if cluster clients would be delayed by failing this shard over now. It passes for a fleet that is
// not a shard.
func (f *fleet) checkShard() error {
	switch p := f.primary; {
	case p.Info["shard_id"] == "":
		return nil
	case p.Info.Int("shard_unmet_replicas") > 0:
		return fmt.Errorf("%s does not reach all its replicas on the cluster bus", p)
	case p.Info.Int("shard_unsettled_slots") > 0:
		return fmt.Errorf("%s has slots that wait for another shard's answer", p)
	}
	return nil
}
