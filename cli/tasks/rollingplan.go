package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"valkey/cli/options"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/sentinels"
)

var errNoCommand = errors.New("--exec needs a command with {host} in it, such as " +
	"'ssh {host} systemctl restart valkey-server'")

func planRolling(ctx context.Context, r *runner, _ []string) (*plan, error) {
	p := &plan{}
	t := &rolling{runner: r, plan: p, perNode: r.dir.onBus() && strings.Contains(r.opts.command, portMark)}
	if !t.perNode && !strings.Contains(r.opts.command, hostMark) {
		return nil, errNoCommand
	}
	find, subject := t.findWatchedMachines, "the fleet"
	if r.dir.onBus() {
		find, subject = t.findMachinesOnBus, "the cluster"
	}
	all, err := find(ctx)
	if err != nil {
		return nil, err
	}
	if t.left, err = t.withoutSkipped(all); err != nil {
		return nil, err
	}
	tieBreakersFirst(t.left, t.top.shards())
	slices.SortStableFunc(t.left, func(a, b *machine) int { return len(t.ledFrom(a)) - len(t.ledFrom(b)) })
	p.title = fmt.Sprintf("Run %q for %s, one at a time", r.opts.command, report.Count(len(t.left), "machine"))
	p.healthy, p.abort = t.healthy, t.abort
	p.result = func() string { return "All machines are done, and " + subject + " is healthy." }
	noteUpgrade(p, serversOf(t.top.shards()))
	for _, m := range t.left {
		if err := t.checkWithout(m); err != nil {
			return nil, err
		}
		if n := len(t.top.shards()[0].peerRows) + 1; len(m.sentinels) > (n-1)/2 {
			p.note("no failover is possible while %s is away, as it has %d of the %d sentinels", m.host, len(m.sentinels), n)
		}
		for _, s := range t.ledFrom(m) {
			noteWarnings(p, s.fleet)
			noteSpellsAlone(p, s.fleet)
			p.addFor([]string{s.name}, func(ctx context.Context) error { return t.handOver(ctx, s, m) },
				"hand %s over from %s, by a coordinated failover", s.name, s.primary.Target.Address())
		}
		p.addFor(t.dependents(m), func(ctx context.Context) error { return t.visit(ctx, m) },
			"run the command for %s, and wait until %s is healthy", m, subject)
	}
	t.addHomecoming()
	r.wait.guardWrites(subject, func() error { return p.checkWrites(t.top.shards()) })
	return p, every(t.top.shards(), func(s *shard) error { return t.checkDisks(ctx, s) })
}

// findWatchedMachines returns the machines of the chosen primaries. The topology also gets any other fleet with a
// server on one of them.
func (t *rolling) findWatchedMachines(ctx context.Context) (all machines, err error) {
	chosen, others, err := t.lockWatched(ctx)
	if err != nil {
		return nil, err
	}
	led := &sentinelLed{dir: t.dir, rules: policy{needsSpare: true}, list: chosen}
	t.top = led
	for _, s := range chosen {
		if err := t.wait.forHealth(ctx, s.name, func() (err error) {
			f, err := led.survey(s)
			s.fleet = cmp.Or(f, s.fleet)
			return err
		}); err != nil {
			return nil, err
		}
		if err := all.add(ctx, s.fleet, t.dir.sentinels); err != nil {
			return nil, err
		}
	}
	for _, s := range others {
		wider := slices.Clone(all)
		if err := wider.add(ctx, s.fleet, t.dir.sentinels); err != nil {
			return nil, err
		}
		if slices.ContainsFunc(s.servers(), all.hold) {
			led.list = append(led.list, s)
		}
	}
	if err := t.wait.settle(ctx, t.healthy); err != nil {
		return nil, err
	}
	return all, remote.Each(t.dir.sentinels, checkCoordinated)
}

// lockWatched takes the lease of every primary, since all depend on the sentinels' machines. If all the chosen ones
// refuse the task's login, the password is wrong, and it fails.
func (t *rolling) lockWatched(ctx context.Context) (chosen, others []*shard, err error) {
	names, err := chosenWithShards(ctx, t.runner)
	if err != nil {
		return nil, nil, err
	}
	watched, err := t.dir.watched()
	if err != nil {
		return nil, nil, err
	}
	watched = slices.Compact(slices.Sorted(slices.Values(slices.Concat(watched, names))))
	if err := t.lock(ctx, settleMax, watched...); err != nil {
		return nil, nil, err
	}
	for _, name := range watched {
		s := &shard{}
		if s.fleet, err = t.dir.locate(name); err != nil {
			return nil, nil, err
		}
		_, s.unseen = errors.AsType[remote.LoginError](s.primary.Order("PING"))
		if slices.Contains(names, name) {
			chosen = append(chosen, s)
		} else {
			others = append(others, s)
		}
	}
	if !slices.ContainsFunc(chosen, func(s *shard) bool { return !s.unseen }) {
		err = chosen[0].primary.Order("PING")
	}
	return chosen, others, err
}

func (t *rolling) findMachinesOnBus(ctx context.Context) (all machines, err error) {
	if t.top, err = findOnBus(ctx, t.runner, policy{}); err != nil {
		return nil, err
	}
	if err := every(t.top.shards(), func(s *shard) error { return all.add(ctx, s.fleet, nil) }); err != nil {
		return nil, err
	}
	if t.perNode {
		all = nil
		for _, n := range serversOf(t.top.shards()) {
			address := n.Target.Address()
			all = append(all, &machine{host: address, aliases: []string{address}, servers: []*remote.Node{n}})
		}
	}
	slices.SortFunc(all, func(a, b *machine) int { return cmp.Compare(a.host, b.host) })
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

// checkWithout fails if a shard could not keep accepting writes while m is down.
func (t *rolling) checkWithout(m *machine) error {
	return every(t.top.shards(), func(s *shard) error {
		if s.idle || !slices.ContainsFunc(s.servers(), m.holds) {
			return nil
		}
		if err := t.checkSuccessor(s, m); err != nil || s.unseen {
			return err
		}
		needed, err := replicasForWrites(s.primary, s.mayRunAlone())
		if left := len(s.replicas) - len(those(s.servers(), m.holds)); int64(left) < needed {
			return fmt.Errorf("%s needs %s to take writes, and has %d without %s", s.name, report.Count(needed, "replica"), left,
				m.host)
		}
		if err == nil && m.holds(s.primary) {
			err = checkReturn(s.fleet)
		}
		if t.dir.onBus() && remote.Refusal(err) != "" { // CONFIG may be switched off.
			return nil
		}
		return err
	})
}

func (t *rolling) checkSuccessor(s *shard, m *machine) error {
	switch {
	case !m.holds(s.primary) || t.successor(s, machines{m}) != nil:
		return nil
	case t.dir.onBus():
		return fmt.Errorf("no replica outside %s could take over from %s: add one, or put %s into the command if the "+
			"nodes restart one by one", m.host, s.primary, portMark)
	}
	return fmt.Errorf("no replica on another machine than %s could take over %s", m.host, s.name)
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

// checkDisks adds a note for servers without the space for a dump, which they may need to write on shutdown or in a
// full sync. It neither fails nor asks, since most restarts need no dump, and the command may be what frees the space.
func (t *rolling) checkDisks(ctx context.Context, s *shard) error {
	if s.unseen {
		t.plan.note("%s refuses the login, so the sentinels judge its health, and its lag and settings are not checked",
			s.name)
		return nil
	}
	short, err := shortDisks(t.runner, s.servers(), spaceForData, dumpSize(ctx, t.runner, s.fleet))
	if short != "" {
		t.plan.note("a server without room for a copy of its data may not stop, or not return:%s", short)
	}
	return err
}
