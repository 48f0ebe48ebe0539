package tasks

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
	"valkey/frontend/rejoin"
)

// catchUpMax is how long a healthy replica may take to catch up with its primary.
const catchUpMax = time.Second

var errUnlinked = errors.New(unlinked)

// policy adapts the health check to a task.
type policy struct {
	// majoritySuffices accepts a majority of the sentinels, for a task that stops none of them.
	majoritySuffices bool
	// needsNoFailover requires neither a majority nor a replica, for a task that keeps the primary.
	needsNoFailover bool
	// changesLinks ignores the connection failures that failover rehearsals find, since the task itself may cause or cure
	// them.
	changesLinks bool
	// needsSpare also requires that any one server could stop, for a task that restarts them.
	needsSpare bool
}

// survey returns the fleet name with fresh INFO from its servers, or why it is not healthy. In a healthy fleet, every
// sentinel and server answers, the sentinels agree on the primary and have their quorum, and every replica is up to
// date. Paused failovers do not count as unhealthy; each task decides about those.
func survey(d *directory, name string, rules policy) (*fleet, error) {
	f, err := d.locate(name)
	if err != nil {
		return nil, err
	}
	if err := f.checkPrimary(); err != nil {
		return nil, err
	}
	if err := remote.Each(f.replicas, f.checkReplica); err != nil {
		return nil, err
	}
	if err := addUnlisted(d, f); err != nil {
		return nil, err
	}
	if err := f.checkStrict(); err != nil {
		return nil, err
	}
	return f, remote.Each(d.presentSentinels(), func(s *remote.Node) error { return checkSentinel(d, f, s, rules) })
}

func (f *fleet) checkPrimary() error {
	p := f.primary
	switch err := p.Refresh(); {
	case err != nil:
		return err
	case p.Info["loading"] == "1":
		return errLoading(p)
	case p.Info["role"] != "master":
		return fmt.Errorf("%s is a replica, and %s takes it for the primary", p, f.asked)
	}
	return nil
}

// errLoading says how far n has come, which loads its data or is in a full sync.
func errLoading(n *remote.Node) error {
	return retry.Busy(fmt.Errorf("%s %s", n, rejoin.Of(rejoin.Info(n.Info), rejoin.Standing{}).Text))
}

// checkReplica fails unless replica n reaches, within catchUpMax, the offset in the primary's last INFO.
func (f *fleet) checkReplica(n *remote.Node) error {
	p := f.primary.Info
	for end := time.Now().Add(catchUpMax); ; time.Sleep(catchUpMax / 100) {
		if err := n.Refresh(); err != nil {
			return f.withRemedy(err, n)
		}
		behind := p.Int("master_repl_offset") - n.Info.Int("slave_repl_offset")
		switch {
		case n.Info["loading"] == "1", n.Info["master_sync_in_progress"] == "1":
			return withSyncFailure(errLoading(n), n) // A former primary learns its new role only afterwards.
		case n.Info["role"] == "master":
			return fmt.Errorf("%s is a primary beside %s", n, f.primary.Target.Address())
		case n.Info["master_link_status"] != "up" && len(f.primary.Followers()) < len(p.Replicas()):
			return withSyncFailure(retry.Busy(fmt.Errorf("%s waits for a full sync", n)), n)
		case n.Info["master_link_status"] != "up", n.Info["master_replid"] != p["master_replid"]:
			return withSyncFailure(fmt.Errorf("%s %w", n, errUnlinked), n)
		case behind <= 0:
			return nil
		case time.Now().After(end) && isCutOff(n):
			return fmt.Errorf("%s %w", n, errUnlinked)
		case time.Now().After(end):
			return fmt.Errorf("%s is %d bytes behind the primary", n, behind)
		}
	}
}

// withSyncFailure appends to err why the earlier full syncs of replica n have failed, if any have.
func withSyncFailure(err error, n *remote.Node) error {
	switch needs, failed := n.Info["replica_copy_needs"], n.Info.Int("replica_failed_copies"); {
	case needs != "":
		return fmt.Errorf("%w. It has refused a full sync because of its %s; its log has the details", err, needs)
	case failed > 0:
		return fmt.Errorf("%w. Its last %d full syncs were in vain; the usual cause is the primary's "+
			"client-output-buffer-limit for replicas, and the logs of both have the error", err, failed)
	}
	return err
}

// isCutOff reports whether a lagging replica receives nothing from its primary. The link status alone does not tell: if
// packets are dropped, the link counts as up until repl-timeout.
func isCutOff(replica *remote.Node) bool {
	const silentSecondsMin = 2
	return !isLinked(replica) || replica.Info.Int("master_last_io_seconds_ago") >= silentSecondsMin
}

// withRemedy appends advice to err if the sentinels also find the replica n unreachable.
func (f *fleet) withRemedy(err error, n *remote.Node) error {
	if i := slices.Index(f.replicas, n); i >= 0 && i < len(f.replicaRows) && sentinels.Unreachable(f.replicaRows[i]) {
		return fmt.Errorf("%w; if it is gone for good, run SENTINEL RESET %s on each sentinel", err, f.name)
	}
	return err
}

// addUnlisted adds to f the replicas that the primary lists but the sentinels do not: new ones, and those with
// replica-announced no. It does not add the old servers of a move, which the sentinels leave out on purpose.
func addUnlisted(d *directory, f *fleet) error {
	rows := d.withoutAbsent(f.primary.Followers())
	if len(rows) <= len(f.replicas) || sentinels.FollowsOld(f.record) {
		return nil
	}
	for _, row := range rows {
		n := d.server(row)
		if f.mayBeOld(d, n) {
			continue
		}
		if err := f.checkReplica(n); err != nil {
			return err
		}
		if !slices.ContainsFunc(f.replicas, func(o *remote.Node) bool { return o.Info["run_id"] == n.Info["run_id"] }) {
			f.replicas = append(f.replicas, n)
		}
	}
	return nil
}

// mayBeOld reports whether the primary's replica n may be an old server, after a cut-over or the end of the move.
func (f *fleet) mayBeOld(d *directory, n *remote.Node) bool {
	isStrict := f.primary.Info.Int("min_sync_replicas") > 0
	address := f.record["move-from"]
	if isStrict {
		address = cmp.Or(address, f.record["moved-from"])
	}
	old, err := d.serverAt(address)
	switch {
	case err != nil:
		return false
	case n == old, n.Refresh() != nil:
		return true
	case n.Info.Int("min_sync_replicas") > 0:
		return false
	case sentinels.HasMoved(f.record) && n.Info["fencing_epoch"] == "":
		return true
	}
	return old.Refresh() == nil && old.Info["run_id"] == n.Info["run_id"] // It may announce another address.
}

// checkStrict fails if a strict primary has no lease, or does not commit within catchUpMax the offset in its last INFO.
// It does not require every replica in the in-sync set: a slow one may stay out as long as writes continue, which stops
// no client.
func (f *fleet) checkStrict() error {
	p := f.primary
	if p.Info.Int("min_sync_replicas") == 0 {
		return nil
	}
	written := p.Info.Int("master_repl_offset")
	for end := time.Now().Add(catchUpMax); ; time.Sleep(catchUpMax / 100) {
		switch {
		case p.Info.Int("sync_lease_ms") == 0:
			return fmt.Errorf("%s has no lease of strict mode: %s", p, p.Info["sync_obstacle"])
		case p.Info.Int("sync_committed_offset") >= written:
			return nil
		case time.Now().After(end):
			return fmt.Errorf("%s waits for a member of its set", p)
		}
		if err := p.Refresh(); err != nil {
			return err
		}
	}
}

func checkSentinel(d *directory, f *fleet, s *remote.Node, rules policy) error {
	v, err := viewOf(s, f.name)
	v.replicaRows = d.withoutAbsent(v.replicaRows)
	v.dropRetired()
	if rules.majoritySuffices {
		v.peerRows = nil
	}
	switch {
	case notWatched(err) && s != f.asked:
		return nil
	case err != nil:
		return err
	case v.record.Addr() != f.record.Addr():
		return fmt.Errorf("%s names %s as the primary, and %s names %s", s, v.record.Addr(), f.asked, f.record.Addr())
	case rules.needsNoFailover && !strings.Contains(v.record["flags"], "o_down") && v.record["failover-state"] == "":
		return nil // One sentinel's broken links do not matter, as the task checks the servers itself.
	case v.record["flags"] != "master":
		return fmt.Errorf("%s sees the primary as %s %s", s, v.record["flags"], v.record["link-trouble"])
	case len(v.replicaRows) != len(f.replicaRows):
		return fmt.Errorf("%s knows %s, and %s knows %d", s, report.Count(len(v.replicaRows), "replica"), f.asked,
			len(f.replicaRows))
	}
	for _, row := range slices.Concat(v.replicaRows, v.peerRows) {
		if sentinels.Unreachable(row) {
			return fmt.Errorf("%s does not reach %s: %s", s, row.Addr(), cmp.Or(row["link-trouble"], row["flags"]))
		}
	}
	verdict, err := s.Repeatable("SENTINEL", "CKQUORUM", f.name)
	switch {
	case v.record["paused-by"] != "" && remote.Refusal(err) != "":
		return nil
	case rules.changesLinks && isRehearsalGap(remote.Refusal(err)):
		return nil
	case strings.Contains(verdict.Str, sentinels.AmongStock):
		// This sentinel leaves failovers to stock sentinels and has no Raft votes. Ignore release 0.3.0's warning about
		// votes.
		return err
	case err == nil && !rules.majoritySuffices && client.VotesChanging.In(verdict.Str):
		return fmt.Errorf("%s says that a vote is moving, or a voter is silent", s)
	}
	return err
}

// isRehearsalGap reports whether CKQUORUM's verdict is about a problem that only a future failover would hit, rather
// than about the fleet's current state.
func isRehearsalGap(verdict string) bool {
	codes := []client.Code{client.NoNewLinks, client.PromotionDenied, client.PromotionRenamed, client.WouldRefuseWrites}
	return slices.ContainsFunc(codes, func(code client.Code) bool { return code.In(verdict) })
}

// errPaused returns the error for a task that must not override an operator's pause of failovers, or run during one.
// The error is marked as not worth a retry.
func (f *fleet) errPaused() error {
	return retry.Finalf("failovers of %s are paused by the %s (%s): run SENTINEL RESUME %s first", f.name,
		f.record["paused-by"], f.record["pause-reason"], f.name)
}
