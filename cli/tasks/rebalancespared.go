package tasks

import (
	"fmt"

	"valkey/cli/remote"
	"valkey/cli/report"
)

// This file plans for the keys outside evictable-databases. A target can evict to make room for them, but only until
// its cache is gone, and then it refuses writes. So they must fit even where the operator accepts evictions.

// sparedRoomAt returns the room that n would have after all possible evictions, if it spares any database.
func sparedRoomAt(n *remote.Node) memoryRoom {
	if !n.SparesDatabases() {
		return memoryRoom{n, unlimitedBytes}
	}
	return roomBeside(n, n.Unevictable())
}

// measureSpared fills m.spared. If s does not tell, all its keys count, since any of them may be spared.
func (t *reshaping) measureSpared(s *strictShard, m *measurement) error {
	if !s.primary.SparesDatabases() {
		return nil
	}
	spared, err := askSlotBytes(s.primary, "SPARED")
	m.spared = *spared
	if remote.Refusal(err) == "" {
		return err
	}
	t.ui.Caveat("all keys of %s are taken to be spared from eviction: %v", s.name, err)
	m.spared = m.slotSizes
	return nil
}

// fitSpared chooses other slots if the spared keys of the planned ones overfill a target. A plan by all bytes cannot
// see that: next to a full cache, nothing fits.
func (t *reshaping) fitSpared(shares []share, planned []transfer) (transfers []transfer, isChanged bool) {
	f := &fitting{shares: shares, sizes: new(slotSizes)}
	for _, s := range t.cluster.shards {
		f.room = append(f.room, sparedRoomAt(s.primary).bytes)
		if m := t.sizes[s.name]; m != nil && s.primary.SparesDatabases() {
			for n := range s.owned().All() {
				f.sizes[n] = m.spared[n] + 1 // Slots without any weight would all go to one shard.
			}
		}
	}
	return f.fit(planned)
}

// checkSparedRoom fails if the transfers bring target more than it can make room for: all spared keys, and while a
// chunk arrives also its other keys, which cannot be evicted until it has.
func (t *reshaping) checkSparedRoom(target *strictShard, transfers []transfer) error {
	room := sparedRoomAt(target.primary)
	if room.bytes == unlimitedBytes {
		return nil
	}
	var spared, peak int64
	for _, tr := range those(transfers, func(tr transfer) bool { return tr.to == target.name }) {
		sizes := t.sizes[tr.from]
		for _, chunk := range sizes.chunks(tr.slots) {
			peak = max(peak, spared+sizes.of(chunk))
			spared += sizes.spared.of(chunk)
		}
	}
	text := fmt.Sprintf("%s can free %s below its maxmemory, and needs about %s, of which %s are outside "+
		"evictable-databases", target.name, report.Size(room.bytes), report.Size(peak), report.Size(spared))
	if peak > room.bytes {
		return fmt.Errorf("%s: raise maxmemory, or add a shard", text)
	}
	t.ui.Checked("%s", text)
	return nil
}
