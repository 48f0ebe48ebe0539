package core

import (
	"slices"
	"time"
)

const (
	// passingTime is for how long new files of others count as passing.
	passingTime = time.Hour
	// passingDumps limits their size: a dump of the past, what a restore saves of the present, and a running save.
	passingDumps = 3
)

// Neighbours follows how much of a disk is taken by other files than the server's lasting ones.
type Neighbours struct {
	// lows has those recent samples that no later one has undercut, so both fields ascend.
	lows []sample
}

type sample struct {
	at    time.Time
	bytes int64
}

// Passing records that the other files take bytes now, and returns how much of that is expected to go again soon.
// dumpBytes is the size of a dump of the data.
func (n *Neighbours) Passing(now time.Time, bytes, dumpBytes int64) int64 {
	n.lows = slices.DeleteFunc(n.lows, func(s sample) bool { return s.bytes >= bytes || now.Sub(s.at) > passingTime })
	n.lows = append(n.lows, sample{now, bytes})
	return min(bytes-n.lows[0].bytes, passingDumps*dumpBytes)
}
