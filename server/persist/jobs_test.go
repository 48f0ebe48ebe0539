package persist

import (
	"testing"
	"time"
)

// TestSlicesLeaveTimeToClients simulates a snapshot that asks for time slices throughout one second, while a client
// sends commands during the first half.
func TestSlicesLeaveTimeToClients(t *testing.T) {
	var j Jobs
	start := time.Unix(1, 0)
	commands := uint64(0)
	var walked [2]time.Duration // the snapshot's total time in the busy half, and in the idle half
	const half = 500 * time.Millisecond
	for now := start; now.Sub(start) < 2*half; now = now.Add(50 * time.Microsecond) {
		at := 0
		if now.Sub(start) >= half {
			at = 1
		} else if now.Sub(start)%(10*time.Millisecond) == 0 {
			commands++
		}
		d, _ := j.slice(now, commands)
		if d > jobSlice {
			t.Fatalf("a slice of %v", d)
		}
		walked[at] += d
		now = now.Add(d)
		if d > 0 {
			j.sliceEnd = now
		}
	}
	if share := float64(walked[0]) / float64(half); share < .15 || share > 1./clientShare {
		t.Errorf("slices take %.2f of the time while a client is busy", share)
	}
	if share := float64(walked[1]) / float64(half); share < .8 {
		t.Errorf("slices take %.2f of the time while no client is", share)
	}
}
