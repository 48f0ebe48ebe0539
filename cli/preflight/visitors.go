package preflight

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"valkey/cli/client"
	"valkey/cli/sentinels"
)

// Visitors are the connections of an old server that do not belong to the fleet, counted by host.
type Visitors struct {
	Sentinels, Clients map[string]int64
	// rows has the lines of Clients, each with its host.
	rows []sentinels.Row
}

// Those counts the clients for which a line of CLIENT LIST matches, by host.
func (v Visitors) Those(matches func(sentinels.Row) bool) map[string]int64 {
	counts := map[string]int64{}
	for _, c := range v.rows {
		if matches(c) {
			counts[c["host"]]++
		}
	}
	return counts
}

var sentinelName = regexp.MustCompile(`^sentinel-(\w{8})-(cmd|pubsub)$`)

// sentinelIdleMax is the idle time, in seconds, beyond which a connection is taken for that of a dead sentinel.
const sentinelIdleMax = 10

// SortVisitors sorts the lines of CLIENT LIST. sentinelIDs are the fleet's sentinels.
func SortVisitors(clients []sentinels.Row, sentinelIDs []string) Visitors {
	v := Visitors{Sentinels: map[string]int64{}, Clients: map[string]int64{}}
	for _, c := range clients {
		host, _ := client.SplitAddress(c["addr"])
		if strings.Contains(c["flags"], "U") {
			host = "its Unix socket"
		}
		switch name := sentinelName.FindStringSubmatch(c["name"]); {
		case strings.ContainsAny(c["flags"], "SM"), host == "": // Without an address, it is already closed.
		case name == nil:
			v.Clients[host]++
			c["host"] = host
			v.rows = append(v.rows, c)
		case slices.ContainsFunc(sentinelIDs, func(id string) bool { return strings.HasPrefix(id, name[1]) }):
		case name[2] == "cmd" && c.Int("idle") <= sentinelIdleMax:
			v.Sentinels[host]++
		}
	}
	return v
}

// Sample has, by host, the clients of a server and those of the front ports at about the same moment.
type Sample struct{ Clients, Relayed map[string]int64 }

// Direct counts the clients that use no front port, by host. A server cannot tell them from the others, and the front
// ports' counts lag. So on a host with a front port, only the surplus that lasts through all samples counts.
func Direct(samples []Sample) map[string]int64 {
	direct := map[string]int64{}
	for _, s := range samples {
		for host, n := range s.Clients {
			direct[host] = max(direct[host], n)
		}
	}
	for _, s := range samples {
		for host, n := range s.Relayed {
			direct[host] = min(direct[host], s.Clients[host]-n)
		}
	}
	maps.DeleteFunc(direct, func(_ string, n int64) bool { return n <= 0 })
	return direct
}

// Restless returns the hosts on which a front port's clients come and go so much that Direct may have missed others.
func Restless(samples []Sample) []string {
	mismatches := map[string]int{}
	for _, s := range samples {
		for host, n := range s.Relayed {
			if s.Clients[host] != n {
				mismatches[host]++
			}
		}
	}
	const probesMax = 2 // The fleet's own probes are brief, and show in few samples.
	direct := Direct(samples)
	maps.DeleteFunc(mismatches, func(host string, n int) bool { return n <= probesMax || direct[host] > 0 })
	return slices.Sorted(maps.Keys(mismatches))
}

// ListHosts words counts by host, as in "2 from 10.0.0.7".
func ListHosts(counts map[string]int64) string {
	const hostsShown = 20
	var parts []string
	for _, host := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%d from %s", counts[host], host))
	}
	if len(parts) > hostsShown {
		parts = append(parts[:hostsShown], fmt.Sprintf("and others from %d more", len(parts)-hostsShown))
	}
	return strings.Join(parts, ", ")
}
