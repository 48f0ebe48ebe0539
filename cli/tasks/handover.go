package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
)

// departure is the state of the hand-over task. Its server is going to stop in any case, so the task does not require a
// healthy fleet.
type departure struct {
	*automation
	// patientUntil is when the task stops waiting for a successor that could take writes without this server.
	patientUntil time.Time
	// moved is set once the task has seen the departing server as the primary, so that there is a role to hand over.
	moved bool
}

func (a *automation) handOver(ctx context.Context) (string, error) {
	n := a.subject
	if err := n.Refresh(); err != nil {
		return "", err
	}
	d := &departure{automation: a, patientUntil: time.Now().Add(a.wait.timeout * 3 / 4)}
	if a.opts.dryRun && n.Info["role"] == "master" {
		return fmt.Sprintf("Dry run: %s is the primary, and would hand over.", n), nil
	}
	if err := a.wait.until(ctx, d.advance); err != nil {
		return "", err
	}
	if !d.moved {
		return nothingToDo(n.String() + " is a replica"), nil
	}
	return fmt.Sprintf("The primary is %s:%s.", n.Info["master_host"], n.Info["master_port"]), nil
}

func (d *departure) patient() bool { return time.Now().Before(d.patientUntil) }

// advance takes the next step of the hand-over. It returns why the server should not stop yet, or nil once it may.
func (d *departure) advance() error {
	n := d.subject
	if err := n.Refresh(); err != nil {
		return err
	}
	leads := n.Info["role"] == "master"
	switch {
	case !leads && !d.moved:
		return nil
	case leads && len(n.Info.Replicas()) == 0:
		return retry.Finalf("%s has no replica that could take over", n)
	}
	d.moved = true
	all, err := askWitnesses(d.dir, d.name)
	if err != nil {
		return err
	}
	if !leads {
		return d.checkSucceeded(all)
	}
	if err := d.begin(all); err != nil {
		return err
	}
	return fmt.Errorf("%s is still the primary; see SENTINEL HISTORY %s", n, d.name)
}

// begin orders the failover, unless one is running.
func (d *departure) begin(all witnesses) error {
	v := all[0]
	switch {
	case slices.ContainsFunc(all, func(v view) bool { return v.record["failover-state"] != "" }):
		return nil
	case v.record["runid"] != d.subject.Info["run_id"]:
		return fmt.Errorf("%s does not have %s as the primary", v.asked, d.subject)
	}
	fit := d.candidates(all)
	needsReplica := func(row sentinels.Row) bool { return !servesAlone(d.dir.server(row)) }
	mayRunAlone := sentinels.MayServeAlone(v.record) && !slices.ContainsFunc(fit, needsReplica)
	needed, err := replicasForWrites(d.subject, mayRunAlone)
	if err != nil {
		return err
	}
	if int64(len(fit)) <= needed && d.patient() {
		return fmt.Errorf("the sentinels see %s in sync, and writes need a successor and %d more",
			report.Count(len(fit), "replica"), needed)
	}
	args := []string{"SENTINEL", "FAILOVER", d.name, "COORDINATED"}
	fit = slices.DeleteFunc(fit, func(row sentinels.Row) bool { return !sentinels.Promotable(row) })
	takesTarget, _ := v.asked.Knows("sentinel|pause") // FAILOVER TO and PAUSE came in the same release.
	if takesTarget && len(fit) > 0 && d.patient() {
		to := slices.MinFunc(fit, d.compareSuccessors)
		args = append(args, "TO", to["ip"], to["port"])
	}
	if _, err = v.asked.Do(args...); strings.HasPrefix(remote.Refusal(err), "INPROG") {
		return nil
	}
	return err
}

// candidates returns the possible successors: the replicas that answer, that all witnesses (the sentinels asked) see in
// sync, and that are in --servers, if that was given.
func (d *departure) candidates(all witnesses) []sentinels.Row {
	return slices.DeleteFunc(slices.Clone(all[0].replicaRows), func(row sentinels.Row) bool {
		n := d.dir.server(row)
		retired := len(d.declared) > 0 && !slices.Contains(d.declared, n)
		return retired || all.checkCandidate(row["runid"]) != nil || n.Refresh() != nil
	})
}

// compareSuccessors orders replicas by priority, and then by longest uptime. For a recently started server, DNS may
// still give clients and replicas its former address.
func (d *departure) compareSuccessors(a, b sentinels.Row) int {
	uptime := func(row sentinels.Row) int64 { return d.dir.server(row).Info.Int("uptime_in_seconds") }
	return cmp.Or(cmp.Compare(a.Int("slave-priority"), b.Int("slave-priority")), cmp.Compare(uptime(b), uptime(a)))
}

// checkSucceeded fails until the sentinels have finished the failover. By then they have made the former primary store
// its new role.
func (d *departure) checkSucceeded(all witnesses) error {
	n := d.subject
	for _, v := range all {
		if v.record["runid"] == n.Info["run_id"] || v.record["failover-state"] != "" && d.patient() {
			return errors.New("the failover has not ended")
		}
	}
	return nil
}

// replicasForWrites returns how many replicas n needs, as a primary, to accept writes. With mayRunAlone, strict
// mode needs none.
func replicasForWrites(n *remote.Node, mayRunAlone bool) (int64, error) {
	limits, err := n.Record("CONFIG", "GET", "min-*")
	if mayRunAlone {
		return limits.Int("min-slaves-to-write"), err
	}
	return max(limits.Int("min-sync-replicas"), limits.Int("min-slaves-to-write")), err
}
