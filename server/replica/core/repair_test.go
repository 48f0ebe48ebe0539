package core_test

import (
	"slices"
	"testing"
	"time"

	"valkey/server/replica/core"
)

func TestRepairsGetRarer(t *testing.T) {
	var r core.Repairs
	var minutes []int
	for minute := range 200 {
		if r.Begin(time.Duration(minute)*time.Minute, false) {
			minutes = append(minutes, minute)
		}
	}
	if want := []int{0, 1, 3, 7, 15, 31, 63, 123, 183}; !slices.Equal(minutes, want) {
		t.Errorf("repairs at minutes %v, want %v", minutes, want)
	}
	if !r.Begin(183*time.Minute+4*time.Second, true) {
		t.Error("strict mode waits for more than its longest pause")
	}
	if !r.Begin(24*time.Hour, false) || !r.Begin(24*time.Hour+time.Minute, false) {
		t.Error("a day without a failure does not reset the pause")
	}
}
