package tasks

import (
	"fmt"

	"valkey/cli/remote"
)

// Some limits of a server do not show while it is a replica, and turn the applications away once it is the primary.

// limitGaps returns those of successor. arriving is the number of clients that would move there, and fleetServers the
// number of replicas that it would gain. minReplicas is its min-replicas-to-write.
func limitGaps(successor *remote.Node, fleetServers int, arriving int64) (gaps []moveGap, minReplicas int64) {
	add := func(remedy, problem string) {
		gaps = append(gaps, moveGap{host: successor.Target.Host, problem: problem, remedy: remedy})
	}
	info := successor.Info
	replicas := info.Int("connected_slaves") + int64(fleetServers)
	limit, needed := info.Int("maxclients"), info.Int("connected_clients")+replicas+arriving
	if limit > 0 && needed > limit {
		add("raise that", fmt.Sprintf("%s has maxclients %d, and would need %d for the clients that are connected now",
			successor, limit, needed))
	}
	limits, _ := successor.Record("CONFIG", "GET", "min-slaves-to-write") // The plan says if settings cannot be read.
	minReplicas = limits.Int("min-slaves-to-write")
	if minReplicas > replicas {
		add("lower that", fmt.Sprintf("%s has min-replicas-to-write %d, and would refuse writes with its %d replicas",
			successor, minReplicas, replicas))
	}
	return gaps, minReplicas
}

// examineLimits stops the plan at the limitGaps of successor.
func (m *move) examineLimits(successor *remote.Node, arriving int64) {
	gaps, minReplicas := limitGaps(successor, len(m.own), arriving)
	for _, g := range gaps {
		m.stopFor(g.host, g.problem, g.remedy)
	}
	if minReplicas > 1 { // Only the former primary follows it from the first moment.
		m.plan.doubt("%s has min-replicas-to-write %d, so writes get NOREPLICAS for a moment after the hand-over, on which "+
			"workers may exit. To avoid that, set it to 1 there until the task has ended", successor, minReplicas)
	}
}

func total(counts map[string]int64) (sum int64) {
	for _, n := range counts {
		sum += n
	}
	return sum
}
