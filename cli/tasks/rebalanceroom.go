package tasks

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
	"valkey/internal/slot"
)

// unlimitedBytes is the room of a server without maxmemory. Sums of it do not overflow.
const unlimitedBytes = 1 << 50

// memoryRoom is the bytes of keys that a server can take before it reaches its maxmemory.
type memoryRoom struct {
	server *remote.Node
	bytes  int64
}

// roomAt judges by n's last INFO.
func roomAt(n *remote.Node) memoryRoom { return roomBeside(n, n.CountedMemory()) }

// roomBeside returns the room that n has while used bytes stay. What arrives also fills the replication backlog, which
// counts against maxmemory.
func roomBeside(n *remote.Node, used int64) memoryRoom {
	limit := n.Info.Int("maxmemory")
	if limit == 0 {
		return memoryRoom{n, unlimitedBytes}
	}
	free := max(limit-used, 0)
	backlog := max(n.Info.Int("repl_backlog_size")-n.Info.Int("mem_replication_backlog"), 0)
	return memoryRoom{n, max(free-backlog, free/2)}
}

// roomOf returns the least room among all the shard's servers, since a failover may promote any of them, and among
// those that enforce their limit now.
func (t *reshaping) roomOf(s *strictShard) (least, enforced memoryRoom) {
	least = roomAt(s.primary)
	enforced = least
	for _, n := range t.serversOf(s)[1:] {
		// With the primary's limit, a replica differs only for a moment, as during a full sync.
		if n.Refresh() != nil || n.Info["maxmemory"] == s.primary.Info["maxmemory"] {
			continue
		}
		room := roomAt(n)
		if room.bytes < least.bytes {
			least = room
		}
		if room.bytes < enforced.bytes && evictsAsReplica(n) {
			enforced = room
		}
	}
	return least, enforced
}

func evicts(n *remote.Node) bool { return n.Info["maxmemory_policy"] != "noeviction" }

// evictsAsReplica assumes the default, which is no, if n does not tell.
func evictsAsReplica(n *remote.Node) bool {
	const directive = "replica-ignore-maxmemory"
	v, err := n.Repeatable("CONFIG", "GET", directive)
	return err == nil && evicts(n) && sentinels.Fields(v)[directive] == "no"
}

func (r memoryRoom) describe(s *strictShard, incoming int64) string {
	who := s.name
	if r.server != s.primary {
		who = fmt.Sprintf("the replica %s of %s", r.server.Target.Address(), s.name)
	}
	return fmt.Sprintf("%s has %s free below its maxmemory, and gets about %s", who, report.Size(r.bytes),
		report.Size(incoming))
}

// fitToMemory measures the sources of the planned transfers, and chooses other slots if a target lacks the memory.
func (t *reshaping) fitToMemory(ctx context.Context, p *plan, shares []share, planned []transfer) ([]transfer, error) {
	f := &fitting{shares: shares, sizes: new(slotSizes)}
	var sources []*strictShard
	leastRoom := int64(unlimitedBytes)
	for i, s := range t.cluster.shards {
		least, _ := t.roomOf(s)
		f.room = append(f.room, least.bytes)
		if slices.ContainsFunc(planned, func(tr transfer) bool { return tr.to == s.name }) {
			leastRoom = min(leastRoom, f.room[i])
		}
		if slices.ContainsFunc(planned, func(tr transfer) bool { return tr.from == s.name }) {
			sources = append(sources, s)
		}
	}
	for _, s := range sources {
		if err := t.measure(ctx, s, leastRoom/int64(len(sources))); err != nil {
			return nil, err
		}
		for n := range s.owned().All() {
			f.sizes[n] = t.sizes[s.name].slotSizes[n]
		}
	}
	transfers, isChanged := f.fit(planned)
	transfers, isChangedAgain := t.fitSpared(shares, transfers)
	if isChanged || isChangedAgain {
		p.note("the slots are chosen by their bytes, so that every shard stays below its maxmemory")
	}
	return transfers, nil
}

// checkChunk fails for good if slots no longer fit, unless the operator has accepted that target overflows. --yes
// also accepts evictions that the plan has not foreseen, since clients fill a cache while its slots move. Even then
// the slots must fit whole beside what the target spares, as it cannot evict their keys while they arrive.
func (t *reshaping) checkChunk(ctx context.Context, source, target *strictShard, slots *slot.Set) error {
	mayEvict := slices.Contains(t.overfilled, target.name) || t.ui.Yes && evicts(target.primary)
	room := sparedRoomAt(target.primary)
	if !mayEvict {
		_, room = t.roomOf(target)
	}
	if room.bytes == unlimitedBytes {
		return nil
	}
	if err := t.measure(ctx, source, room.bytes-t.sizes[source.name].of(slots)); err != nil {
		return err
	}
	bytes := t.sizes[source.name].of(slots)
	if bytes <= room.bytes {
		t.shortSince = time.Time{}
		return nil
	}
	err := fmt.Errorf("the next slots no longer fit: %s", room.describe(target, bytes))
	t.shortSince = cmp.Or(t.shortSince, time.Now())
	if time.Since(t.shortSince) < briefTrouble { // Buffers, and the keys of a failed attempt, take a moment to be freed.
		return retry.Busy(err)
	}
	return retry.Final(err)
}

// checkRoom checks that target can take bytes more. It fails if target would exceed maxmemory and refuse writes, and
// asks the operator if target would evict keys or lacks disk space.
func (t *reshaping) checkRoom(p *plan, target *strictShard, bytes int64) error {
	least, enforced := t.roomOf(target)
	own := roomAt(target.primary)
	switch {
	case least.bytes == unlimitedBytes:
	case bytes <= least.bytes:
		t.ui.Checked("%s", least.describe(target, bytes))
	case bytes <= enforced.bytes:
		p.note("%s: raise that limit, or it evicts keys or refuses writes once promoted", least.describe(target, bytes))
	case bytes > own.bytes && !evicts(target.primary):
		return fmt.Errorf("%s: raise maxmemory, or add a shard", own.describe(target, bytes))
	default:
		p.doubt("%s, so it evicts keys or refuses the slots", enforced.describe(target, bytes))
		t.overfilled = append(t.overfilled, target.name)
	}
	for _, n := range t.dir.answering([]*strictShard{target}) {
		disk, err := n.Repeatable("LOADRDB", spaceForData)
		if err == nil && disk.Int != noLimit && disk.Int < bytes {
			p.doubt("%s. A shard whose disks are full takes no writes", describeRoom(n.String(), disk.Int, bytes))
		}
	}
	return nil
}

// checkModules fails if a target lacks a module that source has, and so could not hold its values. A replica stops at
// the first such value, and its shard serves nothing once too few replicas are left.
func checkModules(source *remote.Node, targets []*remote.Node) error {
	needed, err := source.Repeatable("INFO", "modules")
	if err != nil {
		return err
	}
	return remote.Each(targets, func(n *remote.Node) error {
		loaded, err := n.Repeatable("INFO", "modules")
		if err != nil {
			return err
		}
		for name := range strings.FieldsSeq(sentinels.Modules(needed)) {
			if !slices.Contains(strings.Fields(sentinels.Modules(loaded)), name) {
				return fmt.Errorf("%s lacks the module %s, which %s has: give all servers the same modules", n, name, source)
			}
		}
		return nil
	})
}
