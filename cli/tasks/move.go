package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"valkey/cli/keycompare"
	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
)

// move has what cut-over and go-back share. Both pass the primary's role between an old server and the fleet, through
// a coordinated failover that the sentinels finish even if the task dies.
type move struct {
	*runner
	plan *plan
	// fleet is the state before the task.
	fleet *fleet
	old   oldServer
	// own are the fleet's servers.
	own []*remote.Node
	// hasFailedOver is set once the task has changed the primary. An earlier change outdates its plan.
	hasFailedOver bool
}

// handOverCosts ends the text of a hand-over's step.
const handOverCosts = "writers wait for about a second, and clients reconnect unless a front port keeps their sessions"

// moveRules accept a fleet whose failovers do not work yet, or no longer.
var moveRules = policy{needsNoFailover: true}

// newMove finds both sides. An urgent move goes on without the machines that are down.
func newMove(ctx context.Context, r *runner, isUrgent bool) (*move, error) {
	name, err := r.dir.only()
	if err != nil {
		return nil, err
	}
	if err := r.lock(ctx, settleMax, name); err != nil {
		return nil, err
	}
	m := &move{runner: r}
	m.plan = &plan{healthy: func() error {
		f, err := survey(r.dir, name, moveRules)
		if err == nil && f.primary != m.fleet.primary && !m.hasFailedOver {
			return retry.Finalf("%s has become the primary meanwhile", f.primary)
		}
		return err
	}}
	if m.fleet, err = r.dir.locate(name); err != nil {
		return nil, err
	}
	if m.fleet.record["move-from"] == "" {
		return nil, fmt.Errorf("%s has no old server. The role's valkey_move_from names one, and so does SENTINEL SET "+
			"%s move-from HOST PORT on each sentinel", name, name)
	}
	if isUrgent {
		if err := r.dir.leaveOutSilent(name); err != nil {
			return nil, err
		}
		r.dir.noteAbsent(m.plan, "run this again when it has returned")
	}
	if !r.opts.dead {
		if sentinels.FollowsOld(m.fleet.record) && m.fleet.primary.IsSilent() {
			return nil, fmt.Errorf("the old %s does not answer: bring it back, or run cut-over --dead", m.fleet.primary)
		}
		replicas := m.fleet.replicas
		if m.fleet, err = settled(ctx, r, name, moveRules); err != nil {
			return nil, errors.Join(err, remote.Each(replicas, preflight.CheckRunsStream))
		}
	}
	m.old.Node, err = r.dir.serverAt(m.fleet.record["move-from"])
	m.own = those(m.fleet.servers(), func(n *remote.Node) bool {
		return n != m.old.Node && !slices.Contains(r.dir.absent, n)
	})
	return m, err
}

// addComparison adds the step that compares the data.
func (m *move) addComparison(primary, replica *remote.Node) {
	m.plan.add(func(ctx context.Context) error { return m.compare(ctx, primary, replica) },
		"compare the keys of %s and %s", primary.Target.Address(), replica.Target.Address())
}

func (m *move) compare(ctx context.Context, primary, replica *remote.Node) error {
	databases := preflight.DatabasesWithKeys(primary)
	maps.Copy(databases, preflight.DatabasesWithKeys(replica))
	limited, cancel := context.WithTimeout(ctx, m.wait.timeout)
	defer cancel()
	found, err := keycompare.Run(limited, primary, replica, slices.Sorted(maps.Keys(databases)),
		func(r keycompare.Result) { m.ui.Progress("compared %s", report.Count(r.Keys, "key")) })
	switch {
	case len(found.Differences) > 0:
		return fmt.Errorf("the data of %s differs:\n  %s\nIts log may name a command that it could not run. Write those "+
			"keys again on the primary, or have it take a full sync", replica, strings.Join(found.Differences, "\n  "))
	case errors.Is(err, context.DeadlineExceeded), remote.Refusal(err) != "":
		why := "--timeout is over"
		if remote.Refusal(err) != "" {
			why = err.Error()
		}
		m.ui.Say("Note: only %s could be compared, with no difference: %s", report.Count(found.Keys, "key"), why)
		return m.ui.Confirm(ctx, continueQuestion)
	case err != nil:
		return err
	}
	m.ui.Say("Checked: no difference in %s; %d were compared without their content, and %d changed too fast",
		report.Count(found.Keys, "key"), found.Shallow, found.Busy)
	return nil
}

// addUsers names the users that will not carry over, and adds the step that copies the others.
func (m *move) addUsers(from *remote.Node, to []*remote.Node) {
	commands, findings := preflight.UsersToCarry(from, to[0])
	m.plan.include(findings)
	names := "none so far"
	if len(commands) > 0 {
		var all []string
		for _, command := range commands {
			all = append(all, command[2])
		}
		names = strings.Join(all, ", ")
		for _, n := range to {
			m.plan.require(preflight.Refuses(n, commands[0]...))
		}
	}
	m.plan.add(func(context.Context) error {
		return remote.Each(to, func(n *remote.Node) error { return m.copyUsers(from, n) })
	}, "copy the users (%s)", names)
}

// copyUsers reads the users again, since the comparison may have taken minutes.
func (m *move) copyUsers(from, to *remote.Node) error {
	commands, _ := preflight.UsersToCarry(from, to)
	if len(commands) == 0 {
		return nil
	}
	// With replicate-acl a replica takes users only from its primary, and an old server sends none.
	replicates, _, _ := to.Directive("replicate-acl")
	if replicates == "yes" {
		commands = slices.Insert(commands, 0, []string{"CONFIG", "SET", "replicate-acl", "no"})
		commands = append(commands, []string{"CONFIG", "SET", "replicate-acl", "yes"})
	}
	var failures []error
	for _, command := range commands {
		if err := to.Order(command...); err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", command[2], err))
		}
	}
	if err := saveUsers(to); err != nil {
		m.ui.Say("Note: %s loses these users when it restarts: %v", to.Target.Address(), err)
	}
	return errors.Join(failures...)
}

// failOver has the sentinels replace the primary, and waits for the outcome. It orders that only once, since each
// attempt holds the writers.
func (m *move) failOver(ctx context.Context, options ...string) error {
	before := m.fleet
	isUnderWay := func(f *fleet) bool { return f.record["failover-state"] != "" }
	if err := m.wait.settle(ctx, func() error {
		f, err := m.dir.locate(before.name)
		if err != nil || isUnderWay(f) {
			return cmp.Or(err, errFailingOver)
		}
		if f.primary != before.primary {
			return retry.Finalf("%s has become the primary meanwhile", f.primary)
		}
		before = f
		_, err = f.asked.Do(append([]string{"SENTINEL", "FAILOVER", f.name}, options...)...)
		return err
	}); err != nil {
		return err
	}
	// An interruption has to wait, because the cleanup depends on the outcome.
	return m.wait.settle(context.WithoutCancel(ctx), func() error {
		switch f, err := m.dir.locate(before.name); {
		case err != nil:
			return err
		case f.primary != before.primary:
			m.hasFailedOver = true
			return nil
		case isUnderWay(f):
			return errFailingOver
		default:
			return retry.Finalf("the sentinels have given the failover up: %s", lastDecision(f, "abort"))
		}
	})
}

var errFailingOver = errors.New("a failover is under way")

// lastDecision returns the sentence of the latest entry of a kind in HISTORY.
func lastDecision(f *fleet, kind string) string {
	history, _ := f.asked.Repeatable("SENTINEL", "HISTORY", f.name) // It only explains another error.
	for _, entry := range slices.Backward(sentinels.Rows(history)) {
		if entry["what"] == kind {
			return entry["text"]
		}
	}
	return "see history"
}

func coordinatedTo(n *remote.Node) []string {
	return []string{"COORDINATED", "TO", n.Target.Host, strconv.Itoa(n.Target.Port)}
}

// configure sets a directive on the fleet's servers, with the checks and in the order of the task configure.
func (m *move) configure(ctx context.Context, name, value string) error {
	c := &change{
		runner: m.runner, name: name, value: value, rules: moveRules, before: map[*remote.Node]string{},
	}
	if err := c.findServers(ctx, m.fleet.name, settleMax); err != nil {
		return err
	}
	if err := c.prepare(ctx); err != nil {
		return err
	}
	var inner plan
	changes{c}.addSteps(&inner)
	err := every(inner.steps, func(s step) error { return s.run(ctx) })
	if err == nil {
		err = m.wait.settle(ctx, c.checkWrites)
	}
	if err != nil {
		for _, failure := range c.undo() {
			m.ui.Say("%s", failure)
		}
	}
	return err
}

// followDirectly points a replica at the primary if it follows another server. The sentinels would wait for
// failover-timeout first.
func (m *move) followDirectly(replica *remote.Node) error {
	host, port := m.fleet.primary.Target.Host, strconv.Itoa(m.fleet.primary.Target.Port)
	if replica.Info["master_host"] == host && replica.Info["master_port"] == port {
		return nil
	}
	return replica.Order("REPLICAOF", host, port)
}

// setPriority sets replica-priority on the fleet's servers. It is 0 while they follow, because the old server's
// sentinels know them as its replicas, and would otherwise promote one.
func (m *move) setPriority(value string) error {
	return m.setOnEach("replica-priority", value)
}

// setOnEach sets and saves a directive on all of the fleet's servers that take it.
func (m *move) setOnEach(name, value string) error { return setOn(m.own, name, value) }

func setOn(servers []*remote.Node, name, value string) error {
	var failures []error
	for _, n := range servers {
		err := n.Order("CONFIG", "SET", name, value)
		if err == nil && n.Info["config_file"] != "" {
			err = n.Order("CONFIG", "REWRITE")
		}
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}

// outcome tells a failed task which side has the primary. It fails while that is undecided.
func (m *move) outcome() (followsOld bool, err error) {
	err = m.wait.settle(context.Background(), func() error {
		f, err := m.dir.locate(m.fleet.name)
		if err != nil {
			return err
		}
		followsOld = sentinels.FollowsOld(f.record)
		if f.record["failover-state"] != "" {
			return errFailingOver
		}
		return nil
	})
	return followsOld, err
}

const outcomeUnknown = "The sentinels do not say which server is the primary. See status, and run the task again"
