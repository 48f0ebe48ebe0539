package tasks

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

func (t *cutOver) planWithoutOld() {
	p := t.plan
	x := t.rehearse()
	isReplaced := t.lookAtOldSide(x)
	isFollowed := slices.ContainsFunc(t.own, func(n *remote.Node) bool { return !isCutOff(n) })
	if !t.old.IsSilent() || isFollowed && !isReplaced {
		p.require(fmt.Errorf("%s is running: stop it, or leave --dead out", t.old.Node))
	}
	p.note("%s", t.ageOfCopy())
	p.doubt("nothing can be compared, and the old server's users are not copied. Unless it was shut down cleanly, its " +
		"last writes may be lost. Make sure that it and its sentinels stay stopped")
	// The applications have no primary now, so none is worse off for these.
	for _, g := range x.gaps {
		p.doubt("%s: %s", g.problem, g.remedy)
	}
	for _, port := range frontPortsAt(t.dir.presentSentinels(), t.fleet.name) {
		if problem := frontPortGap(port, t.own...); problem != "" {
			p.doubt("%s: %s", problem, frontPortRemedy)
		}
	}
	p.addRecovery(func(ctx context.Context) error {
		if err := t.makeCandidates(); err != nil {
			return err
		}
		return t.failOver(ctx)
	}, "promote the server that has the most data")
}

// lookAtOldSide asks the old server's replicas what they are now, and the servers that they or the fleet's follow. It
// reports whether one of them is a primary.
func (t *cutOver) lookAtOldSide(x *moveRehearsal) (isReplaced bool) {
	if x.untried != "" {
		t.plan.note("not tried: whether a replica of the old server has been promoted, unless the fleet follows that")
	}
	roles := map[string]string{} // by address, as a sentinel sees them
	for _, row := range x.oldServers {
		if roles[row["target"]] != "master" {
			roles[row["target"]] = row["role"]
		}
	}
	queue := slices.Sorted(maps.Keys(roles))
	for _, n := range t.own {
		queue = append(queue, upstreamOf(n))
	}
	seen := slices.Concat(t.own, t.dir.absent, []*remote.Node{t.old.Node})
	for ; len(queue) > 0 && len(seen) < oldReplicasMax; queue = queue[1:] {
		n, err := t.dir.serverAt(queue[0])
		if err != nil || slices.Contains(seen, n) {
			continue
		}
		seen = append(seen, n)
		n.Patience = remote.SuspectMax // The applications are waiting.
		err = n.Refresh()
		switch role := cmp.Or(n.Info["role"], roles[queue[0]]); {
		case role == "master" && err == nil && t.isStaleCopy(n):
			t.doubtStaleCopy(n)
		case role == "master":
			isReplaced = true
			t.stopForPrimary(n)
		case err != nil:
			t.plan.note("not tried: whether this replica of the old server has been promoted: %v", err)
		default:
			t.noteSurvivor(n)
			queue = append(queue, upstreamOf(n))
		}
	}
	return isReplaced
}

// isStaleCopy reports whether the primary n shows no sign of having succeeded the old server: it is behind the fleet,
// has no writes of its own as far as it remembers, and no application or old sentinel is there.
func (t *cutOver) isStaleCopy(n *remote.Node) bool {
	offset, promotedAt := n.Info.Int("master_repl_offset"), n.Info.Int("second_repl_offset")
	isFollowed := slices.ContainsFunc(t.own, func(o *remote.Node) bool { return upstreamOf(o) == n.Target.Address() })
	if isFollowed || offset >= t.furthest().Info.Int("slave_repl_offset") || promotedAt > 0 && offset >= promotedAt {
		return false
	}
	v, err := t.visitors(n)
	return err == nil && len(v.Sentinels)+len(v.Those(usesData)) == 0
}

// usesData reports whether a line of CLIENT LIST may be an application's. Monitoring agents are on every server, and a
// sentinel's new connection has no name until it has logged in.
func usesData(c sentinels.Row) bool {
	command, _, _ := strings.Cut(c["cmd"], "|")
	return !slices.Contains([]string{"NULL", "auth", "ping", "info", "role", "config", "slowlog", "latency"}, command)
}

// doubtStaleCopy says what is known of n. A server that has loaded its AOF counts its offset from 0, whatever it holds.
func (t *cutOver) doubtStaleCopy(n *remote.Node) {
	if t.bytesLacking(n) > 0 {
		t.plan.doubt("%s of the old side is a primary, but has less than the fleet and no clients: stop it", n)
		return
	}
	t.plan.doubt("%s of the old side is a primary without clients, whose data cannot be compared with the fleet's. If "+
		"it has succeeded the old server and then restarted, it has newer writes. Otherwise stop it", n)
}

// stopForPrimary stops the plan at a primary that may have succeeded the old server.
func (t *cutOver) stopForPrimary(n *remote.Node) {
	problem := n.String() + " of the old side is a primary, and may have newer writes than the fleet"
	if lacking := t.bytesLacking(n); lacking > 0 {
		problem += fmt.Sprintf(". It lacks %d bytes of the stream that the fleet has", lacking)
	}
	t.stopFor(n.Target.Host, problem, fmt.Sprintf("stop it, unless the applications have gone on there. Only in that "+
		"case send the fleet's servers REPLICAOF %s %d, which replaces the fleet's copy, and run cut-over without --dead",
		n.Target.Host, n.Target.Port))
}

// bytesLacking returns how far before the end of the fleet's copy the primary n has left the old server's history.
func (t *cutOver) bytesLacking(n *remote.Node) int64 {
	best := t.furthest()
	if n.Info["master_replid2"] != best.Info["master_replid"] {
		return 0
	}
	return best.Info.Int("slave_repl_offset") - (n.Info.Int("second_repl_offset") - 1)
}

func upstreamOf(n *remote.Node) string {
	return net.JoinHostPort(n.Info["master_host"], n.Info["master_port"])
}

// noteSurvivor names a replica of the stopped old server that still runs.
func (t *cutOver) noteSurvivor(n *remote.Node) {
	best := t.furthest()
	if ahead := n.Info.Int("slave_repl_offset") - best.Info.Int("slave_repl_offset"); ahead > 0 {
		t.plan.doubt("%s of the old side has %d bytes of the stream that the fleet lacks. To keep them, promote it, have "+
			"the fleet's servers follow it, and run cut-over without --dead", n, ahead)
	}
	t.plan.note("%s of the old side still runs, so its readers get frozen data: stop it", n)
}

func (t *cutOver) furthest() *remote.Node {
	return slices.MaxFunc(t.own, func(a, b *remote.Node) int {
		return cmp.Compare(a.Info.Int("slave_repl_offset"), b.Info.Int("slave_repl_offset"))
	})
}

// ageOfCopy says when the server with the most data last heard from its primary, and when the sentinels did.
func (t *cutOver) ageOfCopy() string {
	best := t.furthest()
	field := "master_link_down_since_seconds"
	if isLinked(best) {
		field = "master_last_io_seconds_ago"
	}
	lastSeen := (time.Duration(t.fleet.record.Int("last-ok-ping-reply")) * time.Millisecond).Round(time.Second)
	if best.Info[field] == "" || best.Info.Int(field) < 0 {
		return fmt.Sprintf("the age of the fleet's copy is unknown, since %s has not been linked since it started. The old "+
			"server last answered %s ago", best, lastSeen)
	}
	age := time.Duration(best.Info.Int(field)) * time.Second
	return fmt.Sprintf("the fleet's copy is at least %s old, and lacks any write since then. The old server last "+
		"answered %s ago", age, lastSeen)
}
