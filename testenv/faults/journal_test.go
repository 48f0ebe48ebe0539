package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"valkey/testenv/traffic"
)

func TestOnlyCommittedStatesPass(t *testing.T) {
	end := time.Unix(100, 0)
	before, after := end.Add(-time.Millisecond), end.Add(time.Millisecond)
	// The fleet has dropped write 2, and write 3 was on its way at the end.
	known := testimony{
		sent:  []time.Time{before, before, before, after},
		acked: []traffic.Write{{N: 1, At: before}, {N: 3, At: after}, {N: 4, At: after}},
		final: "1,3,4,",
	}
	for _, c := range []struct{ value, twin, want string }{
		{"1,", "1,", "<nil>"},
		{"1,3,", "1,3,", "<nil>"},
		{"1,3,", "1,", "torn"},
		{"", "", "write 1 is missing"},
		{"1,1,", "1,1,", "twice"},
		{"1,3,4,", "1,3,4,", "write 4 was sent"},
		{"1,5,", "1,5,", "never sent"},
		{"1,2,", "1,2,", "another state"},
		{"3,1,", "3,1,", "another state"},
	} {
		if got := fmt.Sprint(known.check(c.value, c.twin, end)); !strings.Contains(got, c.want) {
			t.Errorf("%q and %q: got %s, want %s", c.value, c.twin, got, c.want)
		}
	}
}
