package tasks

import (
	"fmt"
	"slices"
	"time"

	"valkey/cli/client"
	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// While a fleet follows an old server, no failover is meant to work, so check judges the cut-over in its place.
// Afterwards the way back is only warned of, since the fleet's own health does not depend on it.

// asCutOver rewrites one sentinel's findings about a fleet that follows: it drops those about a failover.
func asCutOver(rows []sentinels.Row) []sentinels.Row {
	return slices.DeleteFunc(rows, func(row sentinels.Row) bool {
		return row["check"] == "lead" || row["check"] == "loss"
	})
}

// tryOldServer replaces the findings that a stock server leaves untried, about its links to the fleet's servers. It
// stops at the first failure, since each one holds the old server up.
func tryOldServer(d *directory, address string, rows []sentinels.Row) {
	old, err := d.serverAt(address)
	if err != nil {
		return
	}
	for _, row := range rows {
		if row["check"] != "follow" || row["server"] != address || row["result"] != "untried" {
			continue
		}
		target, err := d.serverAt(row["target"])
		if err != nil {
			continue
		}
		switch untried, err := (oldServer{old}).checkCouldFollow(target); {
		case err != nil:
			row["result"], row["problem"] = "failed", "cut-over would fail: "+err.Error()
			return
		case untried != nil:
			row["untried"] = "the connection to the fleet: " + untried.Error()
			return
		}
		row["result"] = "ok"
	}
}

// addMove adds what the front ports and the old server's replicas mean for the next task of a move.
func (x *rehearsed) addMove(r *runner, name string, askedAt time.Time) error {
	f, err := r.dir.locate(name)
	if err != nil {
		return err
	}
	old, err := r.dir.serverAt(f.record["move-from"])
	if err != nil {
		return err
	}
	if other := f.record["move-other-primary"]; other != "" {
		x.addMoveGap("the old side has a second primary, "+other, "stop it")
	}
	if x.follows && f.record["paused-by"] != "" {
		x.addMoveGap("cut-over would fail, since failovers are paused", "run SENTINEL RESUME "+name)
	}
	if x.follows {
		x.warnOfConfirmations(old, len(f.replicas))
	}
	isRehearsed := func(row sentinels.Row) bool { return row["check"] == "move" && row["result"] != "untried" }
	if !slices.ContainsFunc(x.findings, isRehearsed) {
		x.warnings = append(x.warnings, frontWarnings(frontPortsAt(r.dir.sentinels, name))...)
		if x.follows {
			x.addGap(&gap{problem: "the sentinels cannot rehearse the cut-over", remedy: "see status, or upgrade them"})
		}
		return nil
	}
	destinations := []*remote.Node{old}
	if x.follows {
		destinations = x.targets(r.dir)
	}
	ports := triedFrontPorts(r.dir.sentinels, name, askedAt)
	x.warnings = append(x.warnings, frontWarnings(slices.DeleteFunc(slices.Clone(ports), func(p sentinels.FrontPort) bool {
		return client.MoveRehearsal.In(p.Warning)
	}))...)
	for _, p := range ports {
		switch problem := frontPortGap(p, destinations...); {
		case problem == "":
		case x.follows:
			x.addMoveGap("cut-over would strand an application: "+problem, frontPortRemedy)
		default:
			x.addMoveGap("go-back would strand an application: "+problem, frontPortRemedy)
		}
	}
	x.addAdmission(f, old, destinations, ports)
	if !x.follows {
		m := &move{runner: r, fleet: f, old: oldServer{old}, own: f.servers()}
		for _, err := range m.findOldReplicas().failures {
			x.addMoveGap("go-back could not copy the users to a replica of the old server: "+err.Error(),
				"create them there by hand")
		}
	}
	return nil
}

// addAdmission adds what would make the next primary turn the front ports' clients away.
func (x *rehearsed) addAdmission(f *fleet, old *remote.Node, destinations []*remote.Node, ports []sentinels.FrontPort) {
	task, fleetServers, arriving := "go-back", len(f.replicas)+1, int64(0)
	if x.follows {
		task, fleetServers = "cut-over", len(f.replicas)
	}
	for _, p := range ports {
		arriving += p.Clients
	}
	for _, n := range destinations {
		if n.Refresh() != nil {
			continue // The sentinels' findings name it.
		}
		gaps, _ := limitGaps(n, fleetServers, arriving)
		if _, locksAnonymousOut := preflight.LockedOut(old, n); locksAnonymousOut && x.follows {
			gaps = append(gaps, anonymousGaps(ports)...)
		}
		for _, g := range gaps {
			x.addMoveGap(task+" would strand an application: "+g.problem, g.remedy)
		}
	}
}

// warnOfConfirmations names an old server whose own replicas no longer have to confirm a write, since the fleet's do.
func (x *rehearsed) warnOfConfirmations(old *remote.Node, fleetServers int) {
	stats, err := old.Repeatable("INFO", "commandstats")
	if err != nil || old.Refresh() != nil || len(old.Info.Replicas()) <= fleetServers {
		return // The sentinels' findings name an old server that does not answer.
	}
	const loss = "so a failover of the old side can lose confirmed writes"
	used := sentinels.Info(stats)
	if used["cmdstat_wait"]+used["cmdstat_waitaof"] != "" {
		x.warnings = append(x.warnings, fmt.Sprintf("the fleet's servers answer the old server's WAIT too, %s; have "+
			"the applications wait for %d replicas more until the cut-over", loss, fleetServers))
	}
	limits, _ := old.Record("CONFIG", "GET", "min-slaves-to-write") // CONFIG may be switched off.
	if old.Info["min_slaves_good_slaves"] != "" && limits.Int("min-slaves-to-write") <= int64(fleetServers) {
		x.warnings = append(x.warnings, fmt.Sprintf("the fleet's servers alone meet the old server's "+
			"min-replicas-to-write, %s; raise that by %d until the cut-over", loss, fleetServers))
	}
}

// targets returns the servers that the primary would have to follow.
func (x *rehearsed) targets(d *directory) (all []*remote.Node) {
	for _, row := range x.findings {
		if row["check"] != "follow" || row["server"] != x.primary {
			continue
		}
		if n, err := d.serverAt(row["target"]); err == nil {
			all = append(all, n)
		}
	}
	return all
}

func (x *rehearsed) addMoveGap(problem, remedy string) {
	if x.follows {
		x.addGap(&gap{problem: problem, remedy: remedy, code: string(client.MoveRehearsal)})
		return
	}
	if text := problem + "; " + remedy + " [" + string(client.MoveRehearsal) + "]"; !slices.Contains(x.warnings, text) {
		x.warnings = append(x.warnings, text)
	}
}
