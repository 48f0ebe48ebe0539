package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"valkey/cli/client"
	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/sentinels"
)

const (
	// recoveryTimeMs is the recovery time of configs/exactly-once.
	recoveryTimeMs = "1500"
	// usualPriority is the default of replica-priority.
	usualPriority = "100"
	// byStopping is the way for an old server that cannot hand over.
	byStopping = "shut it down, and run cut-over --dead"
)

// cutOver is the state of the task cut-over.
type cutOver struct {
	*move
	// successor is nil with --dead, where the sentinels choose the server with the most data.
	successor *remote.Node
	// hasRaisedPriority is set once the task has made the fleet's servers candidates.
	hasRaisedPriority bool
	// replicas are those of the old server before the hand-over, which may end their links.
	replicas oldReplicas
}

func planCutOver(ctx context.Context, r *runner, _ []string) (*plan, error) {
	m, err := newMove(ctx, r, r.opts.dead)
	if err != nil {
		return nil, err
	}
	t, p := &cutOver{move: m}, m.plan
	p.title = fmt.Sprintf("Cut %s over from %s", m.fleet.name, m.old.Target.Address())
	p.abort, p.result = t.abort, t.result
	if err := remote.Each(m.own, (*remote.Node).Refresh); err != nil {
		return nil, err
	}
	switch {
	case len(m.own) < 2:
		return nil, fmt.Errorf("exactly once needs a primary and a replica, and the sentinels know %s of the fleet",
			report.Count(len(m.own), "server"))
	case sentinels.HasMoved(m.fleet.record):
		t.planRest()
	case r.opts.dead:
		t.planWithoutOld()
	default:
		t.planHandOver(ctx)
	}
	if m.fleet.record["paused-by"] != "" && !r.opts.dead { // The sentinels would give the primary no set to lead.
		p.require(m.fleet.errPaused())
	}
	if slices.ContainsFunc(t.own, func(n *remote.Node) bool { return !isAnnounced(n) }) {
		p.addRecovery(func(context.Context) error { return t.setOnEach("replica-announced", "yes") },
			"let the sentinels name the fleet's replicas to clients")
	}
	if !r.opts.dead {
		p.addRecovery(t.retireOld, "make sure that the old server takes no more writes")
	}
	p.add(t.switchOn, "switch exactly once on")
	return p, nil
}

// isAnnounced reports whether n is known to have replica-announced yes. A primary's INFO does not say.
func isAnnounced(n *remote.Node) bool {
	value, _, _ := n.Directive("replica-announced") // If that is refused, setting it names the cause.
	return value == "yes"
}

func (t *cutOver) planHandOver(ctx context.Context) {
	p, old := t.plan, t.old.Node
	t.successor = slices.MinFunc(t.own, func(a, b *remote.Node) int {
		rank := func(n *remote.Node) uint64 { return uint64(n.Info.Int("slave_priority") - 1) } // 0 comes last.
		return cmp.Compare(rank(a), rank(b))
	})
	t.addComparison(old, t.successor)
	t.addUsers(old, t.own)
	p.add(t.prepareOld, "let the old server log in to the fleet")
	p.add(t.handOver, "hand over to %s; %s", t.successor.Target.Address(), handOverCosts)

	p.include(preflight.CarryOver(old, t.own, "in valkey_config, and run the playbook"))
	p.require(checkStaySpared(old, t.own, "set the same list in valkey_config, and run the playbook"))
	p.include(preflight.ScriptsLeft(old, t.successor))
	p.include(preflight.Evictions(t.own...))
	t.examineOldClients(t.successor)
	t.examineLimits(t.successor, total(t.relayed()))
	if other := t.fleet.record["move-other-primary"]; other != "" {
		p.doubt("the old side has a second primary, %s, whose writes the fleet will not have: stop it", other)
	}
	if old.Info["config_file"] == "" {
		p.doubt("the old server has no configuration file, so it takes writes again if it restarts")
	}
	if !preflight.ReadsOurDumps(old) {
		p.doubt("%s cannot read the fleet's data, so there is no way back. It keeps the data that it has at the hand-over",
			preflight.Product(old))
		t.planFrozen()
	}
	t.includeRehearsal(t.rehearse(), t.successor) // Any earlier, its connections would count as clients.
	untried, err := t.old.checkCouldFollow(t.successor)
	if untried != nil {
		p.doubt("not tried: whether the old server can follow the fleet. If not, writers wait 5 s in vain: %v", untried)
	} else if err == nil {
		t.ui.Checked("the old server connects to %s, which admits the replicas' login", t.successor.Target.Address())
	}
	if !t.opts.skips(old.Target.Host) {
		p.require(err)
	} else if err != nil {
		p.note("%v. --skip accepts that", err)
	}
	p.require(t.checkUnwatched())
	p.require(remote.Each(t.own, preflight.CheckTakesData))
	p.require(t.checkDisks(ctx))
	if knows, err := old.Knows("failover"); !knows && err == nil {
		p.require(fmt.Errorf("%s lacks the command FAILOVER, which came with Redis 6.2: %s", old, byStopping))
	}
}

// planFrozen says what becomes of the readers of an old server that cannot follow the fleet.
func (t *cutOver) planFrozen() {
	t.replicas = t.findOldReplicas()
	all := append([]*remote.Node{t.old.Node}, t.replicas.usable...)
	failures := slices.Clone(t.replicas.failures)
	for _, n := range all {
		failures = append(failures, preflight.Refuses(n, "CONFIG", "SET", "replica-serve-stale-data", "no"))
	}
	t.plan.note("reads at %s will get MASTERDOWN in place of stale data, by replica-serve-stale-data no",
		remote.Addresses(all))
	if err := errors.Join(failures...); err != nil {
		t.plan.doubt("readers would get stale data from these servers, so stop them after the task: %v", err)
	}
}

// checkDisks wants room for the AOF's next base. Otherwise the lack would show only once the fleet has the clients.
func (t *cutOver) checkDisks(ctx context.Context) error {
	short, err := shortDisks(t.runner, t.own, spaceForAny, dumpSize(ctx, t.runner, t.fleet))
	if short != "" {
		return fmt.Errorf("a copy of the data does not fit on every disk of the fleet:%s", short)
	}
	return err
}

// planRest completes an interrupted run, or a hand-over that was made by hand.
func (t *cutOver) planRest() {
	p := t.plan
	p.note("the fleet has taken over already")
	for _, line := range preflight.MissingUsers(t.old.Node, t.own[:1])[t.own[0]] {
		p.note("the %s is only on the old server", strings.Join(strings.Fields(line)[:2], " "))
	}
	if t.fleet.primary.Info.Int("min_sync_replicas") == 0 {
		p.addRecovery(func(context.Context) error { return t.makeCandidates() }, "let the fleet's servers be promoted")
	}
}

func (t *cutOver) prepareOld(ctx context.Context) error {
	if !t.opts.skips(t.old.Target.Host) {
		if _, err := t.old.checkReaches(t.successor); err != nil { // The comparison may have taken minutes.
			return err
		}
	}
	err := t.old.prepareToFollow(t.successor)
	if remote.Refusal(err) == "" {
		return err
	}
	t.ui.Say("Note: %v. Unless its masterauth is the fleet's password already, %s", err, byStopping)
	return t.ui.Confirm(ctx, continueQuestion)
}

func (t *cutOver) handOver(ctx context.Context) error {
	if err := cmp.Or(t.checkUnwatched(), t.checkFrontPorts(t.successor)); err != nil {
		return err
	}
	if err := t.makeCandidates(); err != nil {
		return err
	}
	return t.failOver(ctx, coordinatedTo(t.successor)...)
}

// makeCandidates raises the servers' priorities, unless an operator has chosen them. It also brings a server into line
// that was down during an earlier task.
func (t *cutOver) makeCandidates() error {
	if err := t.setOnEach("min-sync-replicas", "0"); err != nil {
		return err
	}
	if !t.opts.dead {
		if err := remote.Each(t.fleet.replicas, t.followDirectly); err != nil {
			return err
		}
	}
	isChosen := func(n *remote.Node) bool {
		return !slices.Contains([]string{"", "0", usualPriority}, n.Info["slave_priority"])
	}
	shunned := those(t.own, func(n *remote.Node) bool { return n.Info["slave_priority"] == "0" })
	if !slices.ContainsFunc(t.own, isChosen) {
		t.hasRaisedPriority = true
		return t.setPriority(usualPriority)
	}
	if len(t.own)-len(shunned) > 1 {
		return nil
	}
	// The operator has only chosen the successor, and strict mode needs a replica that may be promoted too.
	t.hasRaisedPriority = true
	return setOn(shunned, "replica-priority", usualPriority)
}

// retireOld never fails, because the fleet has the clients by now, and needs the next step.
func (t *cutOver) retireOld(context.Context) error {
	old := t.old
	err := old.Refresh()
	isFrozen := err == nil && (old.Info["role"] == "master" || old.Info["master_port"] == "0" ||
		!preflight.ReadsOurDumps(old.Node))
	if isFrozen && len(t.replicas.usable)+len(t.replicas.failures) == 0 {
		t.replicas = t.findOldReplicas()
	}
	switch {
	case err != nil:
	case old.Info["role"] == "master":
		t.ui.Say("Note: the old server had become a primary again. It keeps the writes that it has taken since")
		err = old.detach()
	case !preflight.ReadsOurDumps(old.Node):
		err = t.wait.within(context.Background(), briefTrouble, old.detach) // It refuses until its FAILOVER has ended.
	}
	if err == nil {
		err = old.Order("CONFIG", "REWRITE")
		if client.UnknownCommand.In(remote.Refusal(err)) {
			err = errors.Join(err, old.release())
		}
	}
	if err != nil {
		t.ui.Say("Warning: the old server may take writes again after a restart, so stop it once you need no way back: %v",
			err)
	}
	if !isFrozen {
		return nil
	}
	if err := old.refuseReads(t.replicas); err != nil {
		t.ui.Say("Warning: readers may get stale data from these servers, so stop them: %v", err)
	} else {
		t.ui.Say("Note: the old server does not follow the fleet, so it and %s refuse reads. Stop any other replica of it, "+
			"whose readers get stale data", report.Count(len(t.replicas.usable), "replica"))
	}
	return nil
}

func (t *cutOver) switchOn(ctx context.Context) error {
	if len(t.dir.absent) > 0 {
		return fmt.Errorf("that needs all machines, and lacks %s", remote.Addresses(t.dir.absent))
	}
	if err := remote.Each(t.dir.sentinels, t.setRecoveryTime); err != nil {
		return err
	}
	lacks := func(field string) bool {
		return slices.ContainsFunc(t.own, func(n *remote.Node) bool { return n.Info.Int(field) == 0 })
	}
	if lacks("aof_enabled") {
		if err := t.configure(ctx, "appendonly", "yes"); err != nil {
			return err
		}
	}
	if lacks("min_sync_replicas") {
		if err := t.configure(ctx, "min-sync-replicas", "1"); err != nil {
			return err
		}
	}
	return t.wait.settle(ctx, func() error {
		f, err := survey(t.dir, t.fleet.name, policy{})
		if err != nil {
			return err
		}
		t.successor = f.primary
		return f.checkSetIsWhole()
	})
}

func (t *cutOver) setRecoveryTime(s *remote.Node) error {
	const option = "recover-within-milliseconds"
	record, err := local(s, "MASTER", t.fleet.name)
	if err != nil || sentinels.Fields(record)[option] != "" {
		return err
	}
	return s.Order("SENTINEL", "SET", t.fleet.name, option, recoveryTimeMs)
}

func (t *cutOver) abort() string {
	followsOld, err := t.outcome()
	switch {
	case err != nil:
		return outcomeUnknown
	case !followsOld:
		return "The fleet has taken over, but exactly once may be off. Run cut-over again to complete it"
	case t.hasRaisedPriority:
		if err := t.setPriority("0"); err != nil {
			return fmt.Sprintf("The old server is still the primary. Run go-back before you start its sentinels: %v", err)
		}
	}
	return "The old server is still the primary, and the fleet follows it"
}

func (t *cutOver) result() string {
	return fmt.Sprintf("The primary is %s, and exactly once is on.", t.successor.Target.Address())
}
