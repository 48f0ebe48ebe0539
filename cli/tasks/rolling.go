package tasks

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"valkey/cli/options"
	"valkey/cli/remote"
	"valkey/cli/report"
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
	// fleets holds every fleet with a server on one of the machines, as last seen.
	fleets []*fleet
	// left lists the machines that are not done yet.
	left machines
	// done lists the hosts that are finished or skipped. If the task fails, it suggests rerunning with --skip for them.
	done []string

	// unseen names the primaries whose servers refuse the task's login, and so are known only through the sentinels.
	unseen       []string
	commandEnded time.Time

	// handBacks undo the planned failovers made since the operator's command last ran, if the task aborts. Each does
	// nothing if the new primary accepts writes.
	handBacks []func() error
}

var errNoCommand = errors.New("--exec needs a command with {host} in it, such as " +
	"'ssh {host} systemctl restart valkey-server'")

func planRolling(ctx context.Context, r *runner, _ []string) (*plan, error) {
	if r.dir.seed != "" {
		return planClusterRolling(ctx, r)
	}
	if !strings.Contains(r.opts.command, hostMark) {
		return nil, errNoCommand
	}
	t := &rolling{runner: r}
	all, err := t.findMachines(ctx)
	if err != nil {
		return nil, err
	}
	if all, err = t.withoutSkipped(all); err != nil {
		return nil, err
	}
	if err := r.wait.settle(ctx, t.healthy); err != nil {
		return nil, err
	}
	if err := remote.Each(r.dir.sentinels, checkCoordinated); err != nil {
		return nil, err
	}
	slices.SortStableFunc(all, func(a, b *machine) int { return len(t.ledFrom(a)) - len(t.ledFrom(b)) })
	t.left = slices.Clone(all)
	p := &plan{
		title:   fmt.Sprintf("Run %q for %s, one at a time", r.opts.command, report.Count(len(all), "machine")),
		healthy: t.healthy, abort: t.abort,
		result: func() string { return "All machines are done, and the fleet is healthy." },
	}
	t.noteUnseen(p)
	var servers []*remote.Node
	for _, f := range t.fleets {
		servers = append(servers, f.servers()...)
	}
	noteUpgrade(p, servers)
	for _, m := range all {
		if err := t.checkMachine(p, m); err != nil {
			return nil, err
		}
		for _, f := range t.ledFrom(m) {
			noteWarnings(p, f)
			p.add(func(ctx context.Context) error { return t.handOver(ctx, f.name, m) },
				"hand %s over from %s, by a coordinated failover", f.name, f.primary.Target.Address())
		}
		p.add(func(ctx context.Context) error { return t.visit(ctx, m) },
			"run the command for %s, and wait until the fleet is healthy", m)
	}
	t.addHomecoming(p)
	if len(t.seen()) > 0 {
		t.wait.guardWrites("the fleet", func() error { return checkWritesOf(t.seen()) })
	}
	return p, t.checkDisks(ctx, p, t.seen())
}

// findMachines returns the machines of the chosen primaries. It puts those fleets into t.fleets, and also any other
// fleet with a server on one of the machines.
func (t *rolling) findMachines(ctx context.Context) (all machines, err error) {
	chosen, err := chosenWithShards(ctx, t.runner)
	if err != nil {
		return nil, err
	}
	watched, err := t.dir.watched()
	if err != nil {
		return nil, err
	}
	// Lock every primary, since all depend on the sentinels' machines.
	if err := t.lock(ctx, settleMax, watched...); err != nil {
		return nil, err
	}
	if err := t.findUnseen(watched, chosen); err != nil {
		return nil, err
	}
	for _, name := range chosen {
		f, err := settledBy(ctx, t.runner, name, t.look)
		if err != nil {
			return nil, err
		}
		if err := all.add(ctx, f, t.dir.sentinels); err != nil {
			return nil, err
		}
		t.fleets = append(t.fleets, f)
	}
	for _, name := range slices.DeleteFunc(watched, func(name string) bool { return slices.Contains(chosen, name) }) {
		f, err := t.dir.locate(name)
		if err != nil {
			return nil, err
		}
		wider := slices.Clone(all)
		if err := wider.add(ctx, f, t.dir.sentinels); err != nil {
			return nil, err
		}
		if slices.ContainsFunc(f.servers(), all.hold) {
			t.fleets = append(t.fleets, f)
		}
	}
	return all, nil
}

func (t *rolling) withoutSkipped(all machines) (machines, error) {
	left := slices.Clone(all)
	for host := range strings.FieldsFuncSeq(t.opts.skip, func(c rune) bool { return c == ',' || c == ' ' }) {
		is := func(m *machine) bool { return slices.Contains(m.aliases, host) }
		if !slices.ContainsFunc(all, is) {
			return nil, fmt.Errorf("--skip names %s, which is no machine of the fleet", host)
		}
		left, t.done = slices.DeleteFunc(left, is), append(t.done, host)
	}
	return left, nil
}

// ledFrom returns the fleets (each a primary with its replicas) whose primary runs on machine m.
func (t *rolling) ledFrom(m *machine) []*fleet {
	return slices.DeleteFunc(slices.Clone(t.fleets), func(f *fleet) bool { return !m.holds(f.primary) })
}

// checkMachine fails if a fleet could not keep accepting writes while m is down.
func (t *rolling) checkMachine(p *plan, m *machine) error {
	for _, f := range t.fleets {
		here := len(slices.DeleteFunc(f.servers(), func(n *remote.Node) bool { return !m.holds(n) }))
		if m.holds(f.primary) && successor(f, machines{m}) == nil {
			return fmt.Errorf("no replica on another machine than %s could take over %s", m.host, f.name)
		}
		if slices.Contains(t.unseen, f.name) {
			continue
		}
		if m.holds(f.primary) {
			if err := checkReturn(f); err != nil {
				return err
			}
		}
		limits, err := f.primary.Record("CONFIG", "GET", "min-*")
		if err != nil {
			return err
		}
		needed := max(limits.Int("min-sync-replicas"), limits.Int("min-slaves-to-write"))
		if left := int64(len(f.replicas) - here); here > 0 && left < needed {
			return fmt.Errorf("%s needs %s to take writes, and has %d without %s", f.name, report.Count(needed, "replica"), left,
				m.host)
		}
	}
	if n := len(t.fleets[0].peerRows) + 1; len(m.sentinels) > (n-1)/2 {
		p.note("no failover is possible while %s is away, as it has %d of the %d sentinels", m.host, len(m.sentinels), n)
	}
	return nil
}

// noteWarnings adds the sentinels' warnings about f to the plan. If a failover would lose ACL users, the plan asks for
// confirmation.
func noteWarnings(p *plan, f *fleet) {
	warnings := f.record["warnings"]
	if warnings != "" {
		p.note("%s: %s", f.name, warnings)
	}
	if strings.Contains(warnings, sentinels.OtherUsers) {
		p.question = "Fail over, although users may then be unable to log in?"
	}
}

// checkReturn fails if the primary lacks the primaryauth that its replicas need, as it may if it has never been a
// replica. It could then not log in to its successor.
func checkReturn(f *fleet) error {
	own, _, err := f.primary.Directive("masterauth")
	if err != nil || own != "" {
		return err
	}
	return remote.Each(f.replicas, func(n *remote.Node) error {
		password, _, err := n.Directive("masterauth")
		if password != "" && n.LoggedIn {
			return fmt.Errorf("%s has no primaryauth, and could not follow its successor: set it there", f.primary)
		}
		return err
	})
}

func checkCoordinated(s *remote.Node) error {
	v, err := s.Repeatable("INFO", "server")
	if err == nil && options.Atoi(sentinels.Info(v)["valkey_version"]) < 9 {
		return fmt.Errorf("%s has no coordinated failover, and any other may lose writes: replace the sentinels first", s)
	}
	return err
}

// successor returns the promotable replica with the best priority that is on none of the machines in outside, or nil.
func successor(f *fleet, outside machines) (best sentinels.Row) {
	for i, row := range f.replicaRows {
		better := best == nil || row.Int("slave-priority") < best.Int("slave-priority")
		if sentinels.Promotable(row) && !outside.hold(f.replicas[i]) && better {
			best = row
		}
	}
	return best
}

// healthy is the plan's health check. Beyond the usual checks, it requires that a failover is possible, and that as
// many replicas and sentinels are back as before, since a restarted sentinel may have forgotten some.
func (t *rolling) healthy() error {
	for i, before := range t.fleets {
		f, err := t.look(before.name)
		switch {
		case err != nil:
			return err
		case f.record["paused-by"] != "":
			return f.errPaused()
		case len(f.replicas) < len(before.replicas):
			return fmt.Errorf("%d of the %d replicas of %s are back", len(f.replicas), len(before.replicas), f.name)
		case len(f.peerRows) < len(before.peerRows):
			return fmt.Errorf("%s knows %d of the %d other sentinels", f.asked, len(f.peerRows), len(before.peerRows))
		}
		if err := f.checkSpare(); err != nil {
			return err
		}
		t.fleets[i] = f
	}
	return nil
}

// handOver fails the primary name over to another machine, if it is still on m.
func (t *rolling) handOver(ctx context.Context, name string, m *machine) error {
	current := func() *fleet {
		return t.fleets[slices.IndexFunc(t.fleets, func(f *fleet) bool { return f.name == name })]
	}
	f := current()
	if !m.holds(f.primary) {
		return nil
	}
	t.prepareHandBack(f)
	// Retry, since a sentinel refuses until it has seen a restarted replica resume replication.
	if err := t.wait.settle(ctx, func() error {
		if now, err := t.dir.locate(name); err != nil || now.primary != f.primary {
			return err
		}
		return t.orderFailover(f, m)
	}); err != nil {
		return err
	}
	if err := t.wait.until(ctx, t.healthy); err != nil {
		return err
	}
	if m.holds(current().primary) {
		return fmt.Errorf("the failover was given up, and %s is still the primary: see SENTINEL HISTORY %s",
			current().primary, name)
	}
	t.ui.Say("      the primary is %s", current().primary.Target.Address())
	return nil
}

// orderFailover requests a coordinated failover of f. It prefers a sentinel that is a member of a group, because
// members do not vote in the elections of Valkey's sentinels, and only members accept a target.
func (t *rolling) orderFailover(f *fleet, from *machine) error {
	args := []string{"SENTINEL", "FAILOVER", f.name, "COORDINATED"}
	order := func(s *remote.Node) error {
		_, err := s.Do(args...)
		if strings.HasPrefix(remote.Refusal(err), "INPROG") {
			return nil
		}
		return err
	}
	for _, s := range t.dir.sentinels {
		status, _ := s.Record("SENTINEL", "QUORUM", "STATUS") // Valkey's sentinels refuse this.
		if _, err := local(s, "MASTER", f.name); err != nil || status["in-contact"] != "yes" {
			continue
		}
		to := successor(f, t.left) // Prefer a finished machine, so that the primary moves only once.
		if to == nil {
			to = successor(f, machines{from})
		}
		takesTarget, _ := s.Knows("sentinel|pause") // FAILOVER TO and PAUSE came in the same release.
		if takesTarget && to != nil && slices.ContainsFunc(f.replicas, t.left.hold) {
			args = append(args, "TO", to["ip"], to["port"])
		}
		return order(s)
	}
	return t.dir.anySentinel(order)
}

func (t *rolling) visit(ctx context.Context, m *machine) error {
	for _, f := range t.ledFrom(m) { // A primary may have moved here since the plan was made.
		t.ui.Say("      handing %s over first", f.name)
		if err := t.handOver(ctx, f.name, m); err != nil {
			return err
		}
	}
	if err := t.restart(ctx, m, t.opts.command, m.host); err != nil {
		return err
	}
	return t.wait.until(ctx, t.healthy)
}

// restart runs the command for a machine, and gives its servers a moment to go down.
func (t *rolling) restart(ctx context.Context, m *machine, command, host string) error {
	// Check first that writes succeed: a hand-over can be undone only until the former primary is stopped.
	if err := t.wait.forWrites(ctx); err != nil {
		return err
	}
	t.handBacks = nil
	before := runIDs(m)
	if err := t.runCommand(ctx, command, host); err != nil {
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
	t.commandEnded = time.Now()
	return nil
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

// runCommand runs the operator's command for host in a shell. Ctrl-C does not kill it, as that might leave a machine
// down; only --timeout does.
func (t *rolling) runCommand(interrupted context.Context, command, host string) error {
	if interrupted.Err() != nil {
		return report.ErrInterrupted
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

func (t *rolling) abort() string {
	for _, handBack := range t.handBacks {
		if err := handBack(); err != nil {
			t.ui.Say("Note: the former primary has not taken over again: %v", err)
		}
	}
	if len(t.done) == 0 {
		return "No machine is done. Once the fleet is healthy, run the task again"
	}
	return "Once the fleet is healthy, run the task again with --skip " + strings.Join(t.done, ",")
}
