package tasks

import (
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
)

const (
	rollingOptions = "--exec --skip --max-stall --yes"
	// restartMax is how long the task watches for a machine's servers to restart after the command has returned, since the
	// command may only have triggered the restart.
	restartMax = 3 * time.Second
)

// rolling is the state of the rolling task, which runs a command on one machine after the other.
type rolling struct {
	*runner
	plan *plan
	// top has every shard with a server on one of the machines.
	top topology
	// perNode is set if each node of a cluster counts as a machine.
	perNode bool
	// left lists the machines that are not done yet.
	left machines
	// done lists the hosts that are finished or skipped. If the task fails, it suggests rerunning with --skip for them.
	done []string
	// handedOver lists the failovers since the operator's command last ran, which can still be undone.
	handedOver []formerPrimary
}

type formerPrimary struct {
	shard  *shard
	server *remote.Node
}

// ledFrom returns the shards whose primary runs on m.
func (t *rolling) ledFrom(m *machine) []*shard {
	return those(t.top.shards(), func(s *shard) bool { return !s.idle && m.holds(s.primary) })
}

// dependents names the shards that have a server or a sentinel on m.
func (t *rolling) dependents(m *machine) (names []string) {
	for _, s := range t.top.shards() {
		if len(m.sentinels) > 0 || slices.ContainsFunc(s.servers(), m.holds) {
			names = append(names, s.name)
		}
	}
	return names
}

// successor returns the best replica that is on none of the machines in outside, or nil.
func (t *rolling) successor(s *shard, outside machines) *remote.Node {
	return cmp.Or(those(t.top.successors(s), func(n *remote.Node) bool { return !outside.hold(n) })...)
}

// healthy checks the shards in focus, and any other that a sentinel's list of primaries shows as changed or in trouble.
// So the task also stops for a server that fails well after its restart. On the cluster bus, every node knows of that.
func (t *rolling) healthy() error {
	records := map[string]sentinels.Row{}
	if err := t.dir.anySentinel(func(n *remote.Node) error {
		v, err := local(n, "MASTERS")
		for _, record := range sentinels.Rows(v) {
			records[record["name"]] = record
		}
		return err
	}); err != nil {
		return err
	}
	signs := []string{"ip", "port", "flags", "num-slaves", "paused-by", "failover-obstacle", "loss-obstacle", "warnings"}
	return every(t.top.shards(), func(s *shard) error {
		hasChanged := func(field string) bool { return records[s.name][field] != s.record[field] }
		if t.plan.covers(s.name) || slices.ContainsFunc(signs, hasChanged) {
			return t.top.check(s)
		}
		return nil
	})
}

// handOver fails s over to another machine, if its primary is still on m.
func (t *rolling) handOver(ctx context.Context, s *shard, m *machine) error {
	if err := t.checkSuccessor(s, m); err != nil || !m.holds(s.primary) {
		return err
	}
	t.plan.focus = []string{s.name}
	t.prepareUndo(s)
	var to *remote.Node
	if slices.ContainsFunc(s.replicas, t.left.hold) { // Prefer a finished machine, so that the primary moves only once.
		to = cmp.Or(t.successor(s, t.left), t.successor(s, machines{m}))
	}
	// Retry, since a sentinel refuses until it has seen a restarted replica resume replication.
	if err := t.wait.settle(ctx, func() error { return t.top.handOver(s, to) }); err != nil {
		return err
	}
	if err := t.wait.until(ctx, t.healthy); err != nil {
		return err
	}
	if m.holds(s.primary) {
		return fmt.Errorf("the failover was given up, and %s is still the primary: see SENTINEL HISTORY %s", s.primary,
			s.name)
	}
	t.ui.Say("      the primary is %s", s.primary.Target.Address())
	return nil
}

// vacate makes sure that m can stop. Primaries and replicas may have moved there since the plan was made.
func (t *rolling) vacate(ctx context.Context, m *machine) error {
	for _, s := range t.ledFrom(m) {
		t.ui.Say("      handing %s over first", s.name)
		if err := t.handOver(ctx, s, m); err != nil {
			return err
		}
	}
	if dependents := t.dependents(m); !slices.Equal(t.plan.focus, dependents) {
		t.plan.focus = dependents
		if err := t.wait.settle(ctx, t.healthy); err != nil {
			return err
		}
	}
	if led := t.ledFrom(m); len(led) > 0 {
		return fmt.Errorf("%s has become a primary meanwhile", led[0].primary)
	}
	if err := t.checkWithout(m); err != nil {
		return err
	}
	return t.wait.forWrites(ctx) // A hand-over can be undone only until the former primary is stopped.
}

func (t *rolling) visit(ctx context.Context, m *machine) error {
	if err := t.vacate(ctx, m); err != nil {
		return err
	}
	t.handedOver = nil
	before := runIDs(m)
	if err := t.runCommand(ctx, m); err != nil {
		return err
	}
	t.done = append(t.done, m.host)
	t.left = slices.DeleteFunc(t.left, func(o *machine) bool { return o == m })
	for end := time.Now().Add(restartMax); runIDs(m) == before && ctx.Err() == nil; time.Sleep(pollEvery) {
		if time.Now().After(end) {
			t.ui.Say("      no server on %s was seen to restart", m.host)
			break
		}
	}
	for _, s := range t.top.shards() {
		if t.plan.covers(s.name) {
			s.restartedAt = time.Now()
		}
	}
	if len(t.left) == 0 {
		t.plan.focus = nil
	}
	return t.wait.until(ctx, t.healthy)
}

// runIDs returns the concatenated run ids of m's servers that answer. The result changes when one stops or restarts.
func runIDs(m *machine) (ids string) {
	for _, n := range m.servers {
		if n.Refresh() == nil {
			ids += n.Info["run_id"]
		}
	}
	return ids
}

// runCommand runs the operator's command for m in a shell. Ctrl-C does not kill it, as that might leave a machine
// down; only --timeout does.
func (t *rolling) runCommand(interrupted context.Context, m *machine) error {
	if interrupted.Err() != nil {
		return report.ErrInterrupted
	}
	command, host := t.opts.command, m.host
	if t.perNode {
		at := m.servers[0].Target
		command, host = strings.ReplaceAll(command, portMark, strconv.Itoa(at.Port)), at.Host
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(interrupted), t.wait.timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", withHostAsArgument(command), "sh", host)
	cmd.Stdin = t.ui.In
	cmd.Stdout = t.ui.Out
	cmd.Stderr = t.ui.Errs
	cmd.Env = append(cmd.Environ(), holderVariable+"="+t.holder)
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, remote.AnswerMax
	switch err := cmd.Run(); {
	case ctx.Err() != nil:
		return fmt.Errorf("the command has not ended within %s; what it has started may still run", t.wait.timeout)
	case err != nil:
		return fmt.Errorf("the command has failed: %w", err)
	}
	return nil
}

// addHomecoming adds a last step, which returns each shard of a cluster to its former primary. The hand-overs would
// otherwise leave all primaries, and so all writes, on the machines that were visited first.
func (t *rolling) addHomecoming() {
	var homes []formerPrimary
	for _, s := range t.top.shards() {
		if t.dir.onBus() && !s.idle || s.primary.Info.Int("shard_known_shards") > 1 {
			homes = append(homes, formerPrimary{s, s.primary})
		}
	}
	if len(homes) == 0 {
		return
	}
	t.plan.add(func(ctx context.Context) error {
		if err := every(homes, func(home formerPrimary) error { return t.bringHome(ctx, home) }); err != nil {
			return err
		}
		t.plan.focus = nil
		return t.wait.until(ctx, t.healthy)
	}, "return each shard to its present primary, by a coordinated failover")
}

// bringHome only prints a note if the sentinels refuse the failover, since the shard still serves.
func (t *rolling) bringHome(ctx context.Context, home formerPrimary) error {
	s := home.shard
	t.plan.focus = []string{s.name}
	if err := t.wait.settle(ctx, t.healthy); err != nil || s.primary == home.server {
		return err
	}
	t.prepareUndo(s)
	switch err := t.handBack(ctx, home); {
	case ctx.Err() != nil || retry.IsFinal(err):
		return err
	case err != nil:
		t.ui.Say("Note: %s stays with %s: %v", s.name, s.primary.Target.Address(), err)
		return nil
	}
	if err := t.wait.until(ctx, t.healthy); err != nil {
		return fmt.Errorf("after the failover: %w", err)
	}
	t.ui.Say("      the primary of %s is %s", s.name, s.primary.Target.Address())
	return t.wait.forWrites(ctx)
}

func (t *rolling) handBack(ctx context.Context, to formerPrimary) error {
	return t.wait.within(ctx, briefTrouble, func() error { return t.top.handBack(to.shard, to.server) })
}

// undo reverses a hand-over if the new primary accepts no writes.
func (t *rolling) undo(former formerPrimary) {
	s := former.shard
	if leads, _ := tryWrite(former.server, s.probeKey()); leads || s.checkWrites(s.probeKey()) == nil {
		return
	}
	t.ui.Say("      handing back to %s", former.server.Target.Address())
	if err := t.handBack(context.Background(), former); err != nil {
		t.ui.Say("Note: the former primary has not taken over again: %v", err)
	}
}

// prepareUndo records the present primary of s before a failover, if the task watches the writes of s.
func (t *rolling) prepareUndo(s *shard) {
	if t.wait.service != nil && !s.unseen {
		t.handedOver = append(t.handedOver, formerPrimary{s, s.primary})
	}
}

func (t *rolling) abort() string {
	for _, former := range t.handedOver {
		t.undo(former)
	}
	if len(t.done) == 0 {
		return "No machine is done. Once the fleet is healthy, run the task again"
	}
	return "Once the fleet is healthy, run the task again with --skip " + strings.Join(t.done, ",")
}
