package tasks

import (
	"fmt"
	"slices"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// This file tells the tasks whether a fleet may run on one server, and whether it does.

// servesAlone reports whether n's last INFO shows sync-serve-alone.
func servesAlone(n *remote.Node) bool { return n.Info.Int("sync_serve_alone") == 1 }

func allServeAlone(servers []*remote.Node) bool {
	return !slices.ContainsFunc(servers, func(n *remote.Node) bool { return !servesAlone(n) })
}

// mayRunAlone reports whether each of the servers would take writes without the others.
func (f *fleet) mayRunAlone() bool {
	return sentinels.MayServeAlone(f.record) && allServeAlone(f.servers())
}

// checkNotAlone fails while the in-sync set has one server. It believes the primary as well as the sentinel, since
// either may learn of a new set first.
func (f *fleet) checkNotAlone() error {
	info := f.primary.Info
	leadsAlone := servesAlone(f.primary) && info["sync_members"] != "" && !strings.Contains(info["sync_members"], ",")
	if leadsAlone || sentinels.IsAlone(f.record) {
		return fmt.Errorf("%s serves alone, and no other server has its last writes", f.primary)
	}
	return nil
}

// noteSpellsAlone warns that restarting the machines of a pair leaves one copy at times.
func noteSpellsAlone(p *plan, f *fleet) {
	if f.mayRunAlone() && len(f.replicas) == 1 {
		p.note("while one server of %s is away, the other serves alone, and new writes are on one disk", f.name)
	}
}

// tieBreakersFirst orders the machines of a pair. A command that fails then does so before any data has one copy.
func tieBreakersFirst(all machines, shards []*shard) {
	if slices.ContainsFunc(shards, func(s *shard) bool { return s.mayRunAlone() }) {
		slices.SortStableFunc(all, func(a, b *machine) int { return min(len(a.servers), 1) - min(len(b.servers), 1) })
	}
}
