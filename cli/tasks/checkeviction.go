package tasks

import (
	"slices"

	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/cli/report"
)

// checkShardsEvictAlike prints the primaries among a cluster's servers that differ in evictable-databases, and reports
// whether there are any. The sentinels compare servers only within a shard.
func checkShardsEvictAlike(ui *report.Console, servers []*remote.Node) (hasGaps bool) {
	primaries := those(servers, func(n *remote.Node) bool { return n.Info["role"] == "master" })
	at := slices.IndexFunc(primaries, (*remote.Node).SparesDatabases)
	if at < 0 {
		return false
	}
	model := primaries[at]
	found := preflight.Compare(model.Target.Address(), model, primaries, preflight.EvictableDatabases)
	for _, f := range found {
		if f.Doubt {
			ui.Say("Gap: %s", f.Text)
		} else {
			ui.Say("Note: %s", f.Text)
		}
	}
	return found.HasDoubt()
}
