package sentinels

import "strings"

// ServeAlone is the directive with which the in-sync set may shrink to one server, as a fleet of two servers needs.
const ServeAlone = "sync-serve-alone"

// MayServeAlone reports whether the sentinels would let a primary go on without a replica.
func MayServeAlone(primary Row) bool { return primary[ServeAlone] == "yes" }

// IsAlone reports whether a strict primary's in-sync set has one server, which then has the only copy of new writes.
func IsAlone(primary Row) bool {
	members := primary["sync-members"]
	return primary.Int("min-sync-replicas") > 0 && members != "" && !strings.Contains(members, ",")
}
