package tasks

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/sentinels"
	"valkey/internal/slot"
)

// measureSlots estimates each slot's size by dividing the shard's memory in proportion to the slots' key counts, as
// hash tags may crowd a few slots.
func (s *strictShard) measureSlots() (*slotSizes, error) {
	stats, err := s.primary.Repeatable("CLUSTER", "SLOT-STATS", "SLOTSRANGE", "0", strconv.Itoa(slot.Count-1))
	if err != nil {
		return nil, err
	}
	sizes, owned := new(slotSizes), s.owned()
	for _, row := range stats.Elems {
		if f := row.Elems; len(f) == 2 && f[0].Int >= 0 && f[0].Int < slot.Count {
			sizes[f[0].Int] = sentinels.Fields(f[1]).Int("key-count")
		}
	}
	keys, bytes := sizes.of(owned), s.primary.Info.Int("used_memory_dataset")
	for n := range owned.All() {
		switch {
		case keys > 0:
			sizes[n] = int64(float64(bytes) * float64(sizes[n]) / float64(keys))
		case len(preflight.DatabasesWithKeys(s.primary)) > 0:
			// SLOT-STATS misses the keys of other databases, so divide evenly.
			sizes[n] = bytes / int64(owned.Len())
		}
	}
	return sizes, nil
}

// checkRoom checks that target can take bytes more. It fails if target would exceed maxmemory and refuse writes, and
// asks the operator if target would evict keys or lacks disk space.
func (t *reshaping) checkRoom(p *plan, target *strictShard, bytes int64) error {
	info := target.primary.Info
	limit, free := info.Int("maxmemory"), max(info.Int("maxmemory")-target.primary.CountedMemory(), 0)
	room := fmt.Sprintf("%s has %s free below its maxmemory, and gets about %s", target.name, report.Size(free),
		report.Size(bytes))
	switch {
	case limit == 0:
	case bytes <= free:
		t.ui.Checked("%s", room)
	case info["maxmemory_policy"] == "noeviction":
		return fmt.Errorf("%s: raise maxmemory, or add a shard", room)
	default:
		p.doubt("%s, so it evicts keys or refuses the slots", room)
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
