package front

import (
	"cmp"
	"time"
)

// view is what one sentinel has last said about the primary.
type view struct {
	primary string // host:port; "" until it has named one
	epoch   uint64 // the config epoch that goes with it
	heardAt time.Time
	trouble string // why its last question was not answered; "" if it was
}

// choose returns the address to forward to, "" if no sentinel has named one. The highest epoch wins, so a sentinel that
// is cut off with an old address is outvoted by any other. Within an epoch most sentinels win, and then current.
//
// The last answer of a lost sentinel still counts, or the front would fall back to a deposed primary whenever it
// reached only sentinels that lag. It is dropped once a majority has answered without it for a while: epochs start
// again in a fleet that was rebuilt.
func choose(views []view, current string, now time.Time) string {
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
		forgotten := v.trouble != "" && 2*answering > len(views) && now.Sub(v.heardAt) > viewMemory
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
