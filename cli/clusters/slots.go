package clusters

import (
	"fmt"
	"strings"
)

// slotCount is how many slots a cluster has.
const slotCount = 16384

// slotSet is a set of hash slots, indexed by slot.
type slotSet [slotCount]bool

func (s *slotSet) count() (n int) {
	for _, in := range s {
		if in {
			n++
		}
	}
	return n
}

// ranges returns the first and last slot of each contiguous range in the set.
func (s *slotSet) ranges() (all [][2]int) {
	for i, in := range s {
		switch {
		case !in:
		case i > 0 && s[i-1]:
			all[len(all)-1][1] = i
		default:
			all = append(all, [2]int{i, i})
		}
	}
	return all
}

func (s *slotSet) String() string {
	parts := []string{}
	for _, r := range s.ranges() {
		if r[0] == r[1] {
			parts = append(parts, fmt.Sprintf("[%d]", r[0]))
		} else {
			parts = append(parts, fmt.Sprintf("[%d-%d]", r[0], r[1]))
		}
	}
	return strings.Join(parts, ",")
}
