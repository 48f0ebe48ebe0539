package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
)

// goBack is the state of the task go-back.
type goBack struct {
	*move
	// formerMinSync is the min-sync-replicas that the task has switched off, or "".
	formerMinSync string
	// formerSettings has the old server's own values of the directives that the task has changed.
	formerSettings map[string]string
	// wasUntried is set if the way back could not be rehearsed for the plan, since the old server followed no server.
	wasUntried bool
}

func planGoBack(ctx context.Context, r *runner, _ []string) (*plan, error) {
	m, err := newMove(ctx, r, true)
	if err != nil {
		return nil, err
	}
	t, p := &goBack{move: m, formerSettings: map[string]string{}}, m.plan
	p.title = fmt.Sprintf("Take %s back to %s", m.fleet.name, m.old.Target.Address())
	p.abort = t.abort
	p.result = func() string {
		return fmt.Sprintf("The primary is %s again, and the fleet follows it. If it had sentinels, start them now.",
			m.old.Target.Address())
	}
	rehearsal := t.rehearse()
	if sentinels.FollowsOld(m.fleet.record) {
		p.note("the old server is the primary already")
	} else if err := t.planHandOver(ctx, rehearsal); err != nil {
		return nil, err
	}
	announced := "no"
	if rehearsal.hasOlderSentinel { // It would not list those servers, and so no cut-over would find them.
		announced = "yes"
		p.note("the old sentinels may send readers to the fleet's servers. Upgrade the fleet's sentinels, and run this again")
	}
	p.addRecovery(func(ctx context.Context) error {
		t.restoreSettings()
		if err := errors.Join(t.setPriority("0"), t.setOnEach("min-sync-replicas", "0"),
			t.setOnEach("replica-announced", announced)); err != nil {
			return err
		}
		return t.wait.settle(ctx, p.healthy)
	}, "keep the fleet's servers from being promoted, and from the clients of the old sentinels")
	return p, nil
}

// endSparing is the remedy for an old server that lacks evictable-databases. In this order, no spared key is evicted,
// and no full cache makes the primary refuse writes.
const endSparing = "if it lacks that directive, move the cache elsewhere and empty its databases, then run configure " +
	"maxmemory-policy noeviction, and last configure evictable-databases all"

func (t *goBack) planHandOver(ctx context.Context, rehearsal *moveRehearsal) error {
	p, primary, old := t.plan, t.fleet.primary, t.old.Node
	// This ends the plan, whose notes would tell the operator to give the old server the fleet's evicting policy.
	if err := checkStaySpared(primary, []*remote.Node{old}, endSparing); err != nil {
		return err
	}
	if err := t.checkOld(); err != nil {
		return fmt.Errorf("the old server cannot take the data: %w", err)
	}
	p.add(t.link, "have the old server follow %s", primary.Target.Address())
	t.addComparison(primary, old)
	t.addUsers(primary, []*remote.Node{old})
	t.addReplicasUsers()
	t.addScripts()
	p.add(t.switchOff, "switch strict mode off")
	p.add(t.handOver, "hand over to the old server; %s", handOverCosts)

	p.include(preflight.CarryOver(primary, []*remote.Node{old}, "there with CONFIG SET"))
	p.include(preflight.Evictions(old))
	if failed := old.Info.Int("unexpected_error_replies"); failed > 0 {
		p.doubt("the old server has failed to run %s of a primary, which its log names. The comparison does not see "+
			"every consequence", report.Count(failed, "command"))
	}
	if old.Info["role"] == "master" {
		p.require(fmt.Errorf("%s is a primary, and may have writes that the fleet lacks. Save what you need with --rdb, "+
			"and then send it REPLICAOF %s %d", old, primary.Target.Host, primary.Target.Port))
	}
	if old.Info["role"] != "master" && !isLinked(old) {
		p.doubt("the old server does not follow the fleet, whose data will replace its own. If it has taken writes " +
			"since the cut-over, save those first")
	}
	if len(primary.Info.Archives()) > 0 {
		p.note("the archive gets no writes until the next cut-over")
	}
	p.require(t.checkUnwatched())
	p.require(preflight.CheckPermitsSync(old, primary))
	t.planTarget()
	t.examineFleetClients()
	v, _ := t.visitors(primary) // If they cannot be listed, the front ports' own counts remain.
	t.examineLimits(old, max(total(v.Clients), total(t.relayed())))
	if !preflight.SharesLogin(primary) { // The replicas' user is among those that are copied.
		rehearsal.gaps = slices.DeleteFunc(rehearsal.gaps, func(g moveGap) bool { return g.isLogin })
	}
	for _, s := range rehearsal.blind[t.fleet.record["move-from"]] {
		t.stopFor(s.Target.Host, fmt.Sprintf("%s takes the old server for down", s), "open the firewall from the fleet to "+
			"it, give it the fleet's password, and see that it answers PING, which it does not while its snapshots fail")
	}
	t.wasUntried = rehearsal.untried != "" && !rehearsal.hasOlderSentinel
	t.includeRehearsal(rehearsal, old)
	t.planLink(ctx, rehearsal.askedAt)
	return nil
}

// planLink requires that an old server gets the fleet's stream if it is set to, since the task would set nothing else.
func (t *goBack) planLink(ctx context.Context, since time.Time) {
	old, primary := t.old, t.fleet.primary
	if old.Info["role"] == "master" {
		return
	}
	hasLogin, _ := old.hasLoginOf(primary) // If that is refused, so is setting it.
	if !isLinked(old.Node) && (!hasLogin || upstreamOf(old.Node) != primary.Target.Address()) {
		t.plan.note("not tried: whether the old server can connect to %s. If not, the first step fails, and the fleet "+
			"goes on as it is", primary.Target.Address())
		return
	}
	err := t.wait.within(ctx, briefTrouble, func() error {
		if err := primary.Refresh(); err != nil {
			return err
		}
		switch err := t.fleet.checkReplica(old.Node); {
		case errors.Is(err, errUnlinked):
			return err
		case isLinked(old.Node) && !t.hearsOld(since):
			return errUnlinked
		}
		return nil // The first step waits for one that is in a full sync, or behind.
	})
	if errors.Is(err, errUnlinked) {
		t.plan.require(fmt.Errorf("%s is set to follow %s, and their link does not work: see its log, and open the "+
			"firewall or correct the certificates", old.Node, primary))
	}
}

// hearsOld reports whether the primary has had an acknowledgement since then from a replica that is not the fleet's. A
// firewall may drop those and still let the stream through.
func (t *goBack) hearsOld(since time.Time) bool {
	lagSecondsMax := min(int64(time.Since(since)/time.Second)-1, 2) // A lag is rounded down by up to a second.
	return slices.ContainsFunc(t.dir.withoutAbsent(t.fleet.primary.Followers()), func(row sentinels.Row) bool {
		return !slices.Contains(t.own, t.dir.server(row)) && row.Int("lag") <= lagSecondsMax
	})
}

// addReplicasUsers adds the step that copies the users to the old server's replicas, which its sentinels may promote.
// One that does not take them stops nothing, since no client needs it yet.
func (t *goBack) addReplicasUsers() {
	const remedy = "create them there by hand before you start the old sentinels"
	replicas := t.findOldReplicas()
	for _, err := range replicas.failures {
		t.plan.doubt("a replica of the old server will not get the users, so %s: %v", remedy, err)
	}
	t.plan.add(func(context.Context) error {
		replicas := t.findOldReplicas()
		for _, n := range replicas.usable {
			if err := t.copyUsers(t.fleet.primary, n); err != nil {
				replicas.failures = append(replicas.failures, fmt.Errorf("%s: %w", n, err))
			}
		}
		for _, err := range replicas.failures {
			t.ui.Say("Warning: a replica of the old server may lack users, so %s: %v", remedy, err)
		}
		return nil
	}, "copy them to the replicas that are linked to the old server (%s)",
		cmp.Or(remote.Addresses(replicas.usable), "none so far"))
}

func (t *goBack) handOver(ctx context.Context) error {
	if err := t.checkFrontPorts(t.old.Node); err != nil {
		return err
	}
	return t.failOver(ctx, coordinatedTo(t.old.Node)...)
}

func (t *goBack) checkOld() error {
	old := t.old.Node
	switch err := old.Refresh(); {
	case err != nil:
		return err
	case t.fleet.primary.HasSlots():
		return fmt.Errorf("%s has become a cluster", t.fleet.name)
	case !preflight.ReadsOurDumps(old):
		return fmt.Errorf("%s reads no dump of the fleet: upgrade it to Redis 7.2 or later, or to Valkey",
			preflight.Product(old))
	case !isLinked(old):
		return preflight.CheckFullSync(t.fleet.primary, old)
	}
	return preflight.CheckTakesData(old)
}

// link makes the old server a direct replica of the primary. It usually is one already.
func (t *goBack) link(ctx context.Context) error {
	primary := t.fleet.primary
	if !isLinked(t.old.Node) {
		if err := t.old.prepareToFollow(primary); err != nil {
			return err
		}
	}
	if err := t.followDirectly(t.old.Node); err != nil {
		return err
	}
	if err := t.wait.settle(ctx, func() error {
		if err := primary.Refresh(); err != nil {
			return err
		}
		return t.fleet.checkReplica(t.old.Node)
	}); err != nil {
		return err
	}
	if err := t.makeTarget(ctx); err != nil {
		return err
	}
	if t.wasUntried {
		if err := t.wait.settle(ctx, t.rehearseLate); err != nil {
			return err
		}
	}
	return preflight.CheckTakesData(t.old.Node)
}

// rehearseLate makes up for the plan's rehearsal once the old server follows the fleet. The applications have noticed
// nothing so far.
func (t *goBack) rehearseLate() error {
	x := t.rehearse()
	if x.untried != "" {
		return fmt.Errorf("the sentinels have not tried %s", x.untried)
	}
	var failures []error
	for _, g := range x.gaps {
		if !g.isLogin || preflight.SharesLogin(t.fleet.primary) {
			failures = append(failures, t.unlessSkipped(g.host, g.problem, g.remedy))
		}
	}
	triedFrontPorts(t.dir.presentSentinels(), t.fleet.name, x.askedAt)
	if err := errors.Join(append(failures, t.checkFrontPorts(t.old.Node))...); err != nil {
		return retry.Finalf("%v", err)
	}
	return nil
}

func (t *goBack) switchOff(ctx context.Context) error {
	if n := t.fleet.primary.Info.Int("min_sync_replicas"); n > 0 {
		t.formerMinSync = strconv.FormatInt(n, 10)
	}
	return t.configure(ctx, "min-sync-replicas", "0")
}

func (t *goBack) abort() string {
	followsOld, err := t.outcome()
	t.restoreSettings()
	switch {
	case err != nil:
		return outcomeUnknown
	case followsOld:
		return "The old server is the primary. Run go-back again to complete it"
	case t.formerMinSync != "":
		if err := t.configure(context.Background(), "min-sync-replicas", t.formerMinSync); err != nil {
			return fmt.Sprintf("The fleet keeps the primary, but strict mode is OFF, so run cut-over: %v", err)
		}
	}
	return "The fleet keeps the primary, and its settings are as before"
}
