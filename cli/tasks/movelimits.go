package tasks

import (
	"fmt"

	"valkey/cli/remote"
)

// Some limits of a server do not show while it is a replica, and turn the applications away once it is the primary.

// examineLimits stops the plan if successor would do so. arriving is the number of clients that would move there.
func (m *move) examineLimits(successor *remote.Node, arriving int64) {
	host, info := successor.Target.Host, successor.Info
	replicas := info.Int("connected_slaves") + int64(len(m.own)) // The former primary takes the successor's place.
	limit, needed := info.Int("maxclients"), info.Int("connected_clients")+replicas+arriving
	if limit > 0 && needed > limit {
		m.stopFor(host, fmt.Sprintf("%s has maxclients %d, and would need %d for the clients that are connected now",
			successor, limit, needed), "raise that")
	}
	limits, _ := successor.Record("CONFIG", "GET", "min-slaves-to-write") // The plan says if settings cannot be read.
	switch least := limits.Int("min-slaves-to-write"); {
	case least > replicas:
		m.stopFor(host, fmt.Sprintf("%s has min-replicas-to-write %d, and would refuse writes with its %d replicas",
			successor, least, replicas), "lower that")
	case least > 1: // Only the former primary follows it from the first moment.
		m.plan.doubt("%s has min-replicas-to-write %d, so writes get NOREPLICAS for a moment after the hand-over, on which "+
			"workers may exit. To avoid that, set it to 1 there until the task has ended", successor, least)
	}
}

func total(counts map[string]int64) (sum int64) {
	for _, n := range counts {
		sum += n
	}
	return sum
}
