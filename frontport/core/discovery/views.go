package discovery

import (
	"cmp"
	"time"
)

// view is what one sentinel has last said about the primary.
type view struct {
	// primary is the primary's host:port, or "" until the sentinel has named one.
	primary string
	// epoch is the config epoch that the sentinel reported with primary.
	epoch uint64
	// shard is Answer.Shard.
	shard   string
	heardAt time.Duration
	// trouble is why the last poll of the sentinel failed, or "" if it succeeded.
	trouble string
}

// choose returns the address to forward to, or "" if no sentinel has named one. The highest epoch wins, so a sentinel
// that is cut off with an old address is outvoted by any other. Within an epoch the address that most sentinels name
// wins, and a tie goes to current.
//
// The last answer of a lost sentinel still counts, or the front port would fall back to a deposed primary whenever it
// reached only sentinels that lag. That answer is dropped after viewMemory if a majority is answering, because epochs
// start over in a fleet that was rebuilt.
func choose(views []view, current string, now time.Duration) string {
	answering := 0
	for _, v := range views {
		if v.primary != "" && v.trouble == "" {
			answering++
		}
	}
	type candidate struct {
		primary string
		epoch   uint64
	}
	best, votes := candidate{}, map[candidate]int{}
	for _, v := range views {
		forgotten := v.trouble != "" && 2*answering > len(views) && now-v.heardAt > viewMemory
		if v.primary == "" || forgotten {
			continue
		}
		c := candidate{v.primary, v.epoch}
		votes[c]++
		if order := cmp.Or(cmp.Compare(c.epoch, best.epoch), cmp.Compare(votes[c], votes[best])); order > 0 ||
			order == 0 && c.primary == current {
			best = c
		}
	}
	return best.primary
}
