package tasks

import (
	"slices"
	"time"

	"valkey/cli/client"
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
	if !x.follows {
		m := &move{runner: r, fleet: f, old: oldServer{old}, own: f.servers()}
		for _, err := range m.findOldReplicas().failures {
			x.addMoveGap("go-back could not copy the users to a replica of the old server: "+err.Error(),
				"create them there by hand")
		}
	}
	return nil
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
