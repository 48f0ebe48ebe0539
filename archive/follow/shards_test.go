package follow

import (
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/archive/replay"
	"valkey/cli/sentinels"
	"valkey/protocol/archival"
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
		earlier := newShard(t, 1, newMemory(), "two").run(0, baseSteps-1, map[int]string{baseSteps - 1: end})
		earlier.follow(stamp(secondOf(baseSteps)) + stamp(secondOf(baseSteps)+1)) // Both end in the same second.
		earlier.upload()
		w := newShard(t, 2, earlier.place, "two").run(baseSteps, baseSteps, nil)
		got, err := w.restore(replay.Request{Shard: "two"})
		isListed := err != nil && strings.Contains(err.Error(), "--chain "+earlier.chain.name)
		if isPassedOver && (err != nil || got.step != baseSteps) || !isPassedOver && !isListed {
			t.Errorf("after %q it gives %+v: %v", end, got, err)
		}
	}
}

func TestNewShardInheritsFromItsClusterAndListsNoOtherFleet(t *testing.T) {
	t.Parallel()
	one := newShard(t, 1, newMemory(), "one").run(0, 1, nil)
	newWorld(t, 2, one.place, "other").run(0, 1, nil)
	one.place.forbids = "other-"
	two := newShard(t, 3, one.place, "two")
	two.Keep = time.Hour
	two.setLiving([]string{"one", "two"})
	must(t, two.takeOver(t.Context(), sentinels.Row{"shard_cluster": two.cluster}, nil))
	if two.follower.keepSeconds != seconds(one.Keep) {
		t.Errorf("it keeps %d s", two.follower.keepSeconds)
	}
}

func TestCopyOfAShardIsLeftToItsOwnArchiver(t *testing.T) {
	t.Parallel()
	w := newShard(t, 1, newMemory(), "one").run(0, 2, nil)
	other := newShard(t, 2, w.place, "one").run(0, 2, nil)
	harms[3](w, slices.Max(w.place.names(other.chain.name+"/log/")))
	if got := w.verdict(); got != archival.None {
		t.Errorf("the archiver says %s", got)
	}
}

func TestRemovedShardIsReadBackWhileItIsWithinTheRetention(t *testing.T) {
	t.Parallel()
	for what, c := range map[string]struct {
		name, cluster string
		living        []string
		keepSteps     int64
		want          archival.Fault
	}{
		"a removed shard":              {"two", "cluster", []string{"one"}, lastStep, archival.PastDamaged},
		"an earlier shard of the name": {"one", "cluster", []string{"a", "one"}, lastStep, archival.PastDamaged},
		"one that has expired":         {"two", "cluster", []string{"one"}, 2, archival.None},
		"a living shard":               {"two", "cluster", []string{"one", "two"}, lastStep, archival.None},
		"another cluster's shard":      {"two", "other", []string{"one"}, lastStep, archival.None},
	} {
		former := newShard(t, 1, newMemory(), c.name)
		former.cluster = c.cluster
		former.run(0, 2, nil)
		w := newShard(t, 2, former.place, "one").run(baseSteps, baseSteps+1, nil)
		w.setLiving(c.living)
		w.keeper.keepSeconds = c.keepSteps * stepSeconds
		if got := w.verdict(); got != archival.None {
			t.Errorf("beside %s that is sound, the archiver says %s", what, got)
		}
		harms[3](w, slices.Max(w.place.names(former.chain.name+"/log/")))
		w.chain.health.proofs = map[stretchID]proof{}
		if got := w.verdict(); got != c.want {
			t.Errorf("after damage to %s, the archiver says %s", what, got)
		}
	}
}
