package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"time"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
)

// checkAgainAfter is the pause before check looks again at a gap that may be passing.
const checkAgainAfter = 300 * time.Millisecond

var errGaps = errors.New("the rehearsal has found gaps")

// rehearsed holds the result of the sentinels' failover rehearsal for one primary.
type rehearsed struct {
	name    string
	primary string
	// findings is the REHEARSE reply of the sentinel with the latest view. From the other sentinels' replies, only the
	// rows about their own connections are used.
	findings []sentinels.Row
	// gaps lists the connections and commands that failed in the rehearsal.
	gaps []*gap
	// outages lists the machines whose loss would stop writes.
	outages []*gap
	unfit   []string
	untried []string
	// warnings are about front ports and the way back of a move, and do not fail the task.
	warnings []string
	// follows is set while the primary is the old server of a move.
	follows bool

	// cluster is the id of the strict cluster of which the primary is a shard, if any.
	cluster string
}

// gap is one failure that a rehearsal has found, as the sentinel words it.
type gap struct {
	problem, remedy, code string
	// sentinels lists the sentinels that have this problem on their own connections, by address.
	sentinels []string
}

func gapOf(row sentinels.Row) *gap {
	return &gap{problem: row["problem"], remedy: row["remedy"], code: row["code"]}
}

func (x *rehearsed) hasGaps() bool { return len(x.gaps)+len(x.outages) > 0 }

// planCheck implements the check task: it tells every sentinel to rehearse a failover of each chosen primary.
func planCheck(_ context.Context, r *runner, _ []string) (*plan, error) {
	names, err := r.dir.chosen()
	if err != nil {
		return nil, err
	}
	return &plan{direct: func(ctx context.Context) error {
		var failed error
		clusters := map[string]string{} // the name of a shard of each strict cluster, by cluster id
		for i, name := range names {
			if ctx.Err() != nil {
				return report.ErrInterrupted
			}
			found, err := rehearse(r, name)
			if err != nil {
				return err
			}
			if err := found.addPair(ctx, r.dir); err != nil {
				return err
			}
			found.failBypasses()
			if i > 0 {
				r.ui.Say("")
			}
			found.print(r.ui.Out)
			if found.hasGaps() {
				failed = errGaps
			}
			if found.cluster != "" {
				clusters[found.cluster] = name
			}
		}
		for _, id := range slices.Sorted(maps.Keys(clusters)) {
			servers, misroutes := checkRoutes(ctx, r, id)
			if differ := checkShardsEvictAlike(r.ui, servers); differ || misroutes {
				failed = errGaps
			}
			if err := checkClusterWarnings(ctx, r.dir, clusters[id]); err != nil {
				r.ui.Say("\nGap: in the cluster %s, %v", id, err)
				failed = errGaps
			}
		}
		return failed
	}}, nil
}

// failBypasses makes gaps of the warnings that name servers too old for a cluster's front port. Unlike the other
// warnings about front ports, those are faults of servers, which the sentinels have seen for themselves.
func (x *rehearsed) failBypasses() {
	for _, text := range x.warnings {
		if client.FrontBypassed.In(text) {
			x.addGap(&gap{problem: text})
		}
	}
	x.warnings = slices.DeleteFunc(x.warnings, client.FrontBypassed.In)
}

// checkClusterWarnings fails with the sentinels' warnings about the cluster of a shard, unless they end within
// briefTrouble. The sentinels compare the shards only once a second, so they lag behind a repair.
func checkClusterWarnings(ctx context.Context, d *directory, shard string) error {
	for began := time.Now(); ; time.Sleep(checkAgainAfter) {
		v, err := d.latestView(shard)
		switch warnings := v.record["cluster-warnings"]; {
		case err != nil || warnings == "":
			return err
		case time.Since(began) > briefTrouble || ctx.Err() != nil:
			return errors.New(warnings)
		}
	}
}

// rehearse has all sentinels rehearse, and merges their findings.
func rehearse(r *runner, name string) (*rehearsed, error) {
	v, err := r.dir.latestView(name)
	if err != nil {
		return nil, err
	}
	all := slices.DeleteFunc(slices.Clone(r.dir.sentinels), func(s *remote.Node) bool { return s == v.asked })
	all = slices.Insert(all, 0, v.asked)
	askedAt := time.Now()
	replies, errs := askToRehearse(all, name)
	found := &rehearsed{
		name: name, primary: addressOf(v.record), cluster: v.record["shard-cluster"], follows: sentinels.FollowsOld(v.record),
	}
	if found.follows {
		tryOldServer(r.dir, found.primary, replies[0])
	}
	for i, s := range all {
		found.add(s, replies[i], errs[i])
	}
	found.addUntimed(those(all, func(s *remote.Node) bool { return errs[slices.Index(all, s)] == nil }))
	found.addUnlisted(v, all)
	v.dropRetired()
	found.addLinks(v)
	if v.record["move-from"] != "" {
		return found, found.addMove(r, name, askedAt)
	}
	found.warnings = frontWarnings(frontPortsAt(all, name))
	return found, nil
}

// addUntimed names the sentinels that lack the recovery time which another has. A failover that needs one of them
// waits for down-after-milliseconds.
func (x *rehearsed) addUntimed(answering []*remote.Node) {
	const option = "recover-within-milliseconds"
	var untimed []*remote.Node
	var ms int64
	for _, s := range answering {
		switch reply, err := local(s, "MASTER", x.name); {
		case err != nil:
			x.addUntried(fmt.Sprintf("%s: its %s (%v)", s, option, err))
		case sentinels.Fields(reply).Int(option) == 0:
			untimed = append(untimed, s)
		default:
			ms = sentinels.Fields(reply).Int(option)
		}
	}
	if ms == 0 {
		return
	}
	for _, s := range untimed {
		x.addGap(&gap{
			problem: fmt.Sprintf("%s lacks %s, which another sentinel has", s, option),
			remedy:  fmt.Sprintf("send it SENTINEL SET %s %s %d", x.name, option, ms),
		})
	}
}

// addUnlisted names the running sentinels that --sentinel lacks.
func (x *rehearsed) addUnlisted(v view, listed []*remote.Node) {
	if len(listed) > len(v.peerRows) {
		return
	}
	for _, peer := range v.peersBeside(listed) {
		x.addUntried("sentinel " + peer.Addr() + ": its connections and its front ports, since the task has not reached it")
	}
}

// add merges one sentinel's findings, or its error, into x.
func (x *rehearsed) add(s *remote.Node, findings []sentinels.Row, err error) {
	switch {
	case notWatched(err):
		return
	case client.UnknownSubcommand.In(remote.Refusal(err)):
		x.addUnrehearsed(s)
		return
	case err != nil:
		x.addUnasked(err)
		return
	}
	if x.follows {
		findings = asCutOver(findings)
	}
	first := x.findings == nil
	if first {
		x.findings = findings
	}
	for _, row := range findings {
		own := row["check"] == "sentinel" || row["check"] == "hand-over"
		switch {
		case client.Code(row["code"]) == client.MoveRehearsal && !x.follows && row["check"] == "move":
			x.addMoveGap(s.String()+": "+row["problem"], row["remedy"])
		case client.Code(row["code"]) == client.MoveRehearsal && !x.follows:
			x.addMoveGap(row["problem"], row["remedy"])
		case !first && !own, row["result"] == "ok":
		case row["result"] == "untried":
			x.addUntried(row["server"] + ": " + row["untried"])
		case own:
			g := x.addGap(gapOf(row))
			g.sentinels = append(g.sentinels, s.Target.Address())
		case row["check"] == "lead":
			x.addLead(row)
		case row["check"] == "loss":
			x.addOutage(row)
		default:
			x.addGap(gapOf(row))
		}
	}
}

// addLinks records a failure for each broken link in v that the sentinels' failover rehearsal does not test: the links
// to the other sentinels and, if no sentinel can rehearse, those to the replicas.
func (x *rehearsed) addLinks(v view) {
	rows := v.peerRows
	if x.findings == nil {
		rows = slices.Concat(v.replicaRows, rows)
	}
	for _, row := range rows {
		if trouble := row["link-trouble"]; trouble != "" || sentinels.Unreachable(row) {
			why := cmp.Or(trouble, row["flags"])
			x.addGap(&gap{problem: fmt.Sprintf("%s cannot use %s: %s", v.asked, addressOf(row), why)})
		}
	}
	if x.findings == nil && !slices.ContainsFunc(v.replicaRows, sentinels.Promotable) {
		x.addGap(&gap{problem: v.asked.String() + " lists no replica that answers and has a replica-priority above 0"})
	}
}

func addressOf(row sentinels.Row) string { return net.JoinHostPort(row["ip"], row["port"]) }

// addLead records a finding that a replica could not replace the primary. It ignores the causes that another finding
// already reports.
func (x *rehearsed) addLead(row sentinels.Row) {
	isOutage := func(other sentinels.Row) bool { return other["check"] == "loss" && other["problem"] == row["problem"] }
	switch client.Code(row["code"]) {
	case client.UnfitTarget: // This does not count as a failure, since some replicas may not be meant to become primary.
		x.unfit = append(x.unfit, row["problem"])
	case client.WouldRefuseWrites, client.FewReplicas:
		if !slices.ContainsFunc(x.findings, isOutage) {
			x.addGap(gapOf(row))
		}
	default:
	}
}

func (x *rehearsed) addOutage(row sentinels.Row) {
	g := gapOf(row)
	g.problem = "without the machine of " + row["server"] + ", " + g.problem
	if client.Code(g.code) == client.NoNewLinks { // The sentinel's own remedy would be to run this very task.
		g.remedy = "close the gaps above"
	}
	x.outages = append(x.outages, g)
}

// addUnasked records a failure for a sentinel that answered the failover rehearsal with err instead of findings.
func (x *rehearsed) addUnasked(err error) {
	g := &gap{problem: err.Error()}
	if !retry.IsFinal(err) && remote.Refusal(err) == "" {
		g.remedy = "start it, or repair the network to it"
	}
	x.addGap(g)
}

// addUnrehearsed falls back to CKQUORUM for a sentinel that does not support REHEARSE.
func (x *rehearsed) addUnrehearsed(s *remote.Node) {
	x.addUntried(fmt.Sprintf("%s: all but CKQUORUM, since it is Valkey's, Redis's or of an older release", s))
	if _, err := s.Repeatable("SENTINEL", "CKQUORUM", x.name); err != nil {
		x.addUnasked(err)
	}
}

// addGap adds g unless its problem is already listed, and returns the listed gap. It inserts g after the last gap with
// the same remedy, so that the remedy is printed once for both.
func (x *rehearsed) addGap(g *gap) *gap {
	at := len(x.gaps)
	for i, listed := range x.gaps {
		if listed.problem == g.problem {
			return listed
		}
		if listed.remedy == g.remedy {
			at = i + 1
		}
	}
	x.gaps = slices.Insert(x.gaps, at, g)
	return g
}

func (x *rehearsed) addUntried(text string) {
	if !slices.Contains(x.untried, text) {
		x.untried = append(x.untried, text)
	}
}
