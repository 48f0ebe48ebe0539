package tasks

import (
	"context"
	"fmt"
	"slices"

	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
)

// checkReady implements check-ready. It passes a server that serves its data, and that the sentinels have as the
// primary or could promote. If the sentinels cannot tell, serving alone suffices; otherwise their outage would take
// every server out of a load balancer.
func (a *automation) checkReady(context.Context) (string, error) {
	n := a.subject
	if err := checkServing(n); err != nil {
		return "", err
	}
	all, err := askWitnesses(a.dir, a.name)
	if notWatched(err) {
		return "", err
	}
	if err != nil {
		return fmt.Sprintf("The server serves its data. The sentinels cannot confirm its role: %v", err), nil
	}
	if n.Info["role"] == "master" {
		if !slices.ContainsFunc(all, func(v view) bool { return reaches(v.record, n.Info["run_id"]) }) {
			return "", fmt.Errorf("no sentinel reaches %s as the primary", n)
		}
		return "The server is the primary.", nil
	}
	all = slices.DeleteFunc(all, func(v view) bool { return sentinels.Unreachable(v.record) })
	if len(all) == 0 {
		return "The server serves its data. No sentinel reaches the primary.", nil
	}
	if err := all.checkCandidate(n.Info["run_id"]); err != nil {
		return "", fmt.Errorf("%s could not be promoted: %w", n, err)
	}
	return "The server is a replica that the sentinels see in sync.", nil
}

// checkServing refreshes n.info, and fails if n cannot serve data to clients.
func checkServing(n *remote.Node) error {
	if err := n.Order("PING"); err != nil { // PING fails while a server loads, is busy, or cannot persist.
		return err
	}
	if err := n.Refresh(); err != nil {
		return err
	}
	if n.Info["master_link_down_since_seconds"] == "-1" {
		return fmt.Errorf("%s has not synchronized with its primary yet", n)
	}
	return nil
}

// waitHealthy waits until the fleet could lose any one machine and, in a cluster, until every slot has an owner.
func (a *automation) waitHealthy(ctx context.Context) (result string, err error) {
	err = a.wait.until(ctx, func() error {
		within, all, err := a.byFleet()
		if err != nil {
			return err
		}
		for _, one := range all {
			if err := one.checkWhole(); err != nil {
				return err
			}
		}
		if within.cluster == nil {
			result = a.name + " is healthy."
			return nil
		}
		result = "All shards of " + within.String() + " are healthy."
		return within.cluster.checkOwners()
	})
	if err != nil && !retry.IsFinal(err) && ctx.Err() == nil {
		err = a.withWarnings(err)
	}
	return result, err
}

// withWarnings appends the sentinels' warnings to err. A health check finds only the symptom, and they know the cause.
func (a *automation) withWarnings(err error) error {
	if f, failure := a.dir.locate(a.name); failure == nil && f.record["warnings"] != "" {
		return fmt.Errorf("%w. The sentinels warn: %s", err, f.record["warnings"])
	}
	return err
}

// checkWhole surveys the fleet. It also requires that a failover is possible, and that every sentinel knows all the
// servers and sentinels on the command line. A survey alone would pass a sentinel that has just started or been reset,
// and knows hardly any.
func (a *automation) checkWhole() error {
	f, err := survey(a.dir, a.name, policy{})
	switch {
	case err != nil:
		return err
	case f.record["paused-by"] != "":
		return f.errPaused()
	case sentinels.FollowsOld(f.record): // Clients need none of the fleet's servers yet.
		return remote.Each(a.dir.sentinels, a.checkKnowsAll)
	}
	switch err := f.checkMachines(); {
	case err != nil && f.isTooSmall():
		return a.errTooSmall(f)
	case err != nil:
		return err
	}
	return remote.Each(a.dir.sentinels, a.checkKnowsAll)
}

// errTooSmall returns the error for a working fleet that needs every one of its servers. Waiting cannot help if
// --servers lists just those. Otherwise another may be starting, of which the sentinels know nothing yet.
func (a *automation) errTooSmall(f *fleet) error {
	size := len(f.servers())
	err := fmt.Errorf("%s is up with %s, but has none to spare: %s", f.name, report.Count(size, "server"),
		f.record["failover-obstacle"])
	if len(a.declared) == size && remote.Each(a.dir.sentinels, a.checkKnowsAll) == nil {
		return retry.Final(err)
	}
	return err
}

// checkKnowsAll fails unless sentinel s reaches every server and sentinel listed on the command line.
func (a *automation) checkKnowsAll(s *remote.Node) error {
	v, err := viewOf(s, a.name)
	if err != nil {
		return err
	}
	for _, n := range a.declared {
		if err := n.Refresh(); err != nil {
			return err
		}
		if reaches(v.record, n.Info["run_id"]) {
			continue
		}
		if err := (witnesses{v}).checkCandidate(n.Info["run_id"]); err != nil {
			return withSyncFailure(fmt.Errorf("%s: %w", n, err), n)
		}
	}
	return remote.Each(a.dir.sentinels, func(peer *remote.Node) error {
		id, err := peer.Repeatable("SENTINEL", "MYID")
		known := slices.ContainsFunc(v.peerRows, func(row sentinels.Row) bool { return reaches(row, id.Str) })
		if err == nil && peer != s && !known {
			return fmt.Errorf("%s does not reach %s", s, peer)
		}
		return err
	})
}
