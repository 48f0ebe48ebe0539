package tasks

import (
	"fmt"
	"strconv"

	"valkey/internal/slot"
)

func allSlots() *slot.Set { return slot.SetOf(slot.Range{Last: slot.Count - 1}) }

// slotsWithout returns the slots of a that b lacks.
func slotsWithout(a, b *slot.Set) *slot.Set {
	rest := *a
	for i := range rest {
		rest[i] &^= b[i]
	}
	return &rest
}

func commonSlots(a, b *slot.Set) *slot.Set { return slotsWithout(a, slotsWithout(a, b)) }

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
	return fmt.Sprintf("%s (%s%s)", counted(slots.Len(), "slot"), slot.RangesText(ranges), more)
}
