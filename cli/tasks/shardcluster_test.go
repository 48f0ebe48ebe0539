package tasks

import (
	"sync/atomic"
	"testing"

	"valkey/cli/remote"
	"valkey/internal/slot"
)

func TestTaskEndsOnceTheSentinelsHaveReadTheSlots(t *testing.T) {
	views := []string{"0-49", "0-99"}
	var asked atomic.Int64
	r := quietRunner(t)
	r.wait.timeout = timeoutDefault
	r.dir.sentinels = []*remote.Node{fakeNode(t, "sentinel", func(command string) string {
		if command != "SENTINEL LOCAL MASTER one" {
			return "+OK\r\n"
		}
		ranges := views[min(int(asked.Add(1)), len(views))-1]
		return "*4\r\n" + bulk("shard-id") + bulk("id") + bulk("shard-slot-ranges") + bulk(ranges)
	})}
	owned := slotMap{{Range: slot.Range{Last: 99}, state: slotOwned}}
	awaitNoticed(t.Context(), r, &strictShard{fleet: &fleet{name: "one"}, id: "id", slotMap: owned})
	if got := int(asked.Load()); got != len(views) {
		t.Errorf("the sentinel was asked %d times", got)
	}
}
