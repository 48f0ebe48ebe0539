package follow

import (
	"strings"
	"testing"

	"valkey/archive/replay"
)

// newShard returns a world that is a shard of the one cluster. Nothing of it is encrypted.
func newShard(t *testing.T, seed uint64, p *memory, name string) *world {
	t.Helper()
	w := newWorld(t, seed, p, name)
	w.Recipients, w.cluster = nil, "cluster"
	w.chain.progress.cluster.Store(&w.cluster)
	return w
}

func TestEarlierShardOfANameIsPassedOverOnlyIfItHasEndedEmpty(t *testing.T) {
	t.Parallel()
	for end, isPassedOver := range map[string]bool{wire("FLUSHALL"): true, "": false} {
		earlier := newShard(t, 1, newMemory(), "two").run(0, 2, map[int]string{2: end})
		w := newShard(t, 2, earlier.place, "two").run(baseSteps, baseSteps+1, nil)
		got, err := w.restore(replay.Request{Shard: "two"})
		isListed := err != nil && strings.Contains(err.Error(), "--chain "+earlier.chain.name)
		if isPassedOver && (err != nil || got.step != baseSteps+1) || !isPassedOver && !isListed {
			t.Errorf("after %q it gives %+v: %v", end, got, err)
		}
	}
}
