package tasks

import (
	"fmt"
	"strconv"

	"valkey/cli/report"
	"valkey/internal/slot"
)

func commonSlots(a, b *slot.Set) *slot.Set { return a.Without(a.Without(b)) }

// slotBounds returns the first and last slot of each range, as command arguments.
func slotBounds(slots *slot.Set) (words []string) {
	for _, r := range slots.Ranges() {
		words = append(words, strconv.Itoa(r.First), strconv.Itoa(r.Last))
	}
	return words
}

// describeSlots counts slots, and lists their first ranges.
func describeSlots(slots *slot.Set) string {
	const rangesShown = 6
	ranges, more := slots.Ranges(), ""
	if len(ranges) > rangesShown {
		ranges, more = ranges[:rangesShown], " ..."
	}
	return fmt.Sprintf("%s (%s%s)", report.Count(slots.Len(), "slot"), slot.RangesText(ranges), more)
}
