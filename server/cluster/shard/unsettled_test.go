package shard

import (
	"testing"

	"valkey/internal/clock"
	"valkey/internal/slot"
)

func TestEachSlotHasItsOwnDeadline(t *testing.T) {
	var u unsettled
	upTo := func(last int) *slot.Set { return slot.SetOf(slot.Range{Last: last}) }
	u.become(upTo(0), clock.Start)
	u.become(upTo(1), clock.Start+1000)
	if u.expire(clock.Start + settleMs - 1) {
		t.Fatal("a slot is overdue early")
	}
	if !u.expire(clock.Start+settleMs) || u.overdue != *upTo(0) {
		t.Fatalf("the overdue slots are %v", u.overdue.Ranges())
	}
	u.become(new(slot.Set), clock.Start+settleMs)
	if u.expire(clock.Start+9000) || !u.overdue.Empty() {
		t.Fatalf("settled slots are overdue: %v", u.overdue.Ranges())
	}
}
