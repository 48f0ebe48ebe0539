package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"valkey/testenv/ha"
)

// This file has the subjects that -alike adds, so that a reader can compare like with like. Their results are shown,
// and never judged.

const (
	// direct is our fleet, with all clients asking the sentinels as stock's do.
	direct = "direct"
	// quickStock is stock with timeouts that are as short as ours.
	quickStock = "quick"
)

// quickRetry is the failover-timeout of quickStock. A split vote costs twice that.
const quickRetry = 3 * time.Second

// quickTimeouts lets stock's sentinels detect a silent server as soon as ours do at the latest.
func quickTimeouts(recoveryTime time.Duration) string {
	return fmt.Sprintf("sentinel down-after-milliseconds %s %d\nsentinel failover-timeout %[1]s %[3]d\n",
		ha.Name, recoveryTime.Milliseconds()/2, quickRetry.Milliseconds())
}

var oneFleetMachine = []place{primary, replica, leader}

// isShownAlike reports whether the cell also runs on those subjects. They have no front ports for roamers or a crowd.
func (c cell) isShownAlike() bool {
	return slices.Contains(oneFleetMachine, c.place) && !c.usesFleetFronts()
}

// showAlike adds one trial of each such subject to v.
func (e examiner) showAlike(ctx context.Context, v *verdict) {
	for _, name := range slices.Sorted(maps.Keys(e.alike)) {
		if v.err != nil || !v.cell.isShownAlike() {
			return
		}
		var r result
		if r, v.err = e.alike[name](ctx, v.cell, 1); v.err == nil {
			v.results[name] = []result{r}
		}
	}
}
