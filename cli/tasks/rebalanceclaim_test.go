package tasks

import (
	"errors"
	"strings"
	"testing"

	"valkey/cli/remote"
	"valkey/cli/sentinels"
	"valkey/internal/slot"
)

// clusterWithGap returns a cluster of two shards, in which no shard owns the slots from 200 on. The second shard still
// holds keys in 200-299, hidden from clients.
func clusterWithGap(knownShards string) *strictCluster {
	shard := func(name string, runs ...slotRun) *strictShard {
		speaker := &remote.Node{Info: sentinels.Row{"shard_known_shards": knownShards}}
		return &strictShard{fleet: &fleet{name: name}, speaker: speaker, slotMap: runs}
	}
	return &strictCluster{shards: []*strictShard{
		shard("one", slotRun{Range: slot.Range{Last: 99}, state: slotOwned}),
		shard("two", slotRun{Range: slot.Range{First: 100, Last: 199}, state: slotOwned},
			slotRun{Range: slot.Range{First: 200, Last: 299}, state: slotSuperseded}),
	}}
}

func TestSlotsAreNotClaimedWhileAShardMayOwnThem(t *testing.T) {
	silent := clusterWithGap("2")
	silent.unread = []error{errors.New("three is silent")}
	for want, c := range map[string]*strictCluster{"three is silent": silent, "knows 3 shards": clusterWithGap("3")} {
		task, p := &reshaping{cluster: c}, new(plan)
		if err := task.addClaims(p, task.shares()); err == nil || !strings.Contains(err.Error(), want) || len(p.steps) > 0 {
			t.Errorf("with %d steps: %v", len(p.steps), err)
		}
	}
}

func TestUnownedSlotsGoToTheShardThatHidesTheirKeys(t *testing.T) {
	task, p := &reshaping{cluster: clusterWithGap("2")}, new(plan)
	shares := task.shares()
	must(t, task.addClaims(p, shares))
	one, two := &shares[0].slots, &shares[1].slots
	if !two.Has(200) || !two.Has(299) || one.Meets(two) || one.Len() != slot.Count/2 || two.Len() != slot.Count/2 {
		t.Errorf("the shares are %v and %v", one.Ranges(), two.Ranges())
	}
	if p.question == "" {
		t.Error("the operator is not asked")
	}
}
