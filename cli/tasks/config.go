package tasks

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
	"valkey/protocol/outlook"
)

// Reasons why configure refuses a directive, worded to follow the directive's name.
const (
	isPassword = "would lock out replicas and sentinels: use rotate-password"
	isRole     = "is the sentinels' to set: use SENTINEL FAILOVER"
	isAddress  = "says where one server is found: change it in that server's file"
	isLink     = "has to change together with the sentinels' files"
)

var perServer = map[string]string{
	"requirepass": isPassword, "primaryauth": isPassword, "masterauth": isPassword,
	"primaryuser": "has to change together with primaryauth", "masteruser": "has to change together with masterauth",
	"replicaof": isRole, "slaveof": isRole,
	"port": isAddress, "tls-port": isAddress, "bind": isAddress, "bind-source-addr": isAddress,
	"replica-announce-ip": isAddress, "slave-announce-ip": isAddress,
	"replica-announce-port": isAddress, "slave-announce-port": isAddress,
	"tls-replication": isLink,
}

// change is the state of the configure task for one fleet or shard.
type change struct {
	*runner
	fleet *fleet
	// order lists the servers in the order in which they get the value.
	order       []*remote.Node
	name, value string
	// trouble is why the fleet was unhealthy before the task began, or nil.
	trouble error

	rules policy
	// doubts lists the consequences of the new value that the operator must confirm.
	doubts []string

	before map[*remote.Node]string
	// touched lists the servers that may have the new value, in the order in which they got it.
	touched []*remote.Node
	// rewritten lists the servers whose configuration files may have the new value.
	rewritten []*remote.Node
}

// changes holds one change for each shard. They succeed or are undone together.
type changes []*change

// planConfigSet is planConfig under the name "config set". Without a terminal it asks no question, since scripts use
// those words as a plain command.
func planConfigSet(ctx context.Context, r *runner, args []string) (*plan, error) {
	r.ui.Yes = r.ui.Yes || !r.ui.Terminal || !r.shell.Screen
	return planConfig(ctx, r, args)
}

// planConfig plans the configure task. Its progress goes to standard error, and only OK to standard output, as with a
// plain CONFIG SET.
func planConfig(ctx context.Context, r *runner, args []string) (*plan, error) {
	out := r.ui.Out
	if !r.opts.dryRun {
		r.ui.Out = r.ui.Errs
	}
	within, all, err := prepareChanges(ctx, r, strings.ToLower(args[0]), args[1])
	if err != nil {
		return nil, fmt.Errorf("%w\nCONFIG SET in capitals reaches the primary alone, without these checks", err)
	}
	first := all[0]
	p := &plan{
		title: fmt.Sprintf("Set %s to %s on all servers of %s", first.name, first.show(first.value), within),
		abort: all.undo,
		result: func() string {
			for _, c := range all {
				c.warnOfNextFailure()
			}
			r.ui.Out = out
			return "OK"
		},
	}
	p.healthy = func() error { return every(all.inFocus(p), (*change).healthy) }
	all.addSteps(p)
	for _, c := range all {
		c.addNotes(p)
	}
	r.dir.noteAbsent(p, "run this again when it has returned")
	for _, c := range all {
		c.addDoubts(p)
	}
	if watched := those(all, (*change).takesWrites); len(watched) > 0 {
		r.wait.guardWrites(within.String(), func() error { return every(changes(watched).inFocus(p), (*change).checkWrites) })
	}
	return p, nil
}

// prepareChanges plans setting the directive name to value: one change for a primary with its replicas, or one for each
// shard of a cluster.
func prepareChanges(ctx context.Context, r *runner, name, value string) (within scope, all changes, err error) {
	if why := perServer[name]; why != "" {
		return within, nil, fmt.Errorf("%s %s", name, why)
	}
	if within, err = wholeScope(ctx, r); err != nil {
		return within, nil, err
	}
	if err := checkShardValue(name, value); err != nil && within.cluster != nil {
		return within, nil, err
	}
	// Wait up to --timeout for the lease: scripts run several of these tasks at once, and expect all to succeed.
	if within, err = lockScope(ctx, r, r.wait.timeout, within); err != nil {
		return within, nil, err
	}
	rules := policy{changesLinks: true}
	patientUntil := time.Now().Add(briefTrouble) // All shards share one deadline, as one dead machine affects many.
	for _, primary := range within.names {
		c := &change{runner: r, name: name, value: value, rules: rules, before: map[*remote.Node]string{}}
		if err := c.findServers(ctx, primary, time.Until(patientUntil)); err != nil {
			return within, nil, err
		}
		if err := c.fleet.checkOwnsPrimary(); err != nil {
			return within, nil, err
		}
		if within.cluster == nil && c.fleet.primary.Info["shard_id"] != "" {
			return within, nil, errLateShard(primary)
		}
		if err := c.prepare(ctx); err != nil {
			return within, nil, err
		}
		rules.majoritySuffices = rules.majoritySuffices || c.trouble != nil
		all = append(all, c)
	}
	return within, all, nil
}

func (all changes) inFocus(p *plan) changes {
	return those(all, func(c *change) bool { return p.covers(c.fleet.name) })
}

// addSteps leaves the last server of each shard, normally its primary, until the others of all shards have the value.
func (all changes) addSteps(p *plan) {
	for _, c := range all {
		for _, n := range c.order[:len(c.order)-1] {
			c.addSet(p, n)
		}
	}
	for _, c := range all {
		c.addSet(p, c.order[len(c.order)-1])
		c.addAloneWait(p)
	}
	for _, c := range all {
		for _, n := range c.order {
			if n.Info["config_file"] != "" {
				p.addFor([]string{c.fleet.name}, func(ctx context.Context) error { return c.rewrite(ctx, n) },
					"rewrite the file of %s", n.Target.Address())
			}
		}
	}
}

func (c *change) addSet(p *plan, n *remote.Node) {
	if n == c.fleet.primary && c.name == "min-sync-replicas" && c.value != "0" && n.Info["shard_id"] == "" {
		p.add(c.awaitStrictSentinels, "wait until the sentinels are ready for strict mode")
	}
	p.addFor([]string{c.fleet.name}, func(ctx context.Context) error { return c.set(ctx, n) },
		"set it on %s, which has %s", n.Target.Address(), c.show(c.before[n]))
}

func (c *change) takesWrites() bool {
	return !c.lacksPrimary() && c.wait.canWatch(c.fleet.name, c.checkWrites)
}

func (c *change) addNotes(p *plan) {
	for _, n := range c.order {
		if n.Info["config_file"] == "" {
			p.note("%s has no configuration file, and loses the value when it restarts", n)
		}
	}
	if c.trouble != nil {
		p.note("the fleet is not healthy %v", c.trouble)
	}
}

func (c *change) addDoubts(p *plan) {
	if !c.fleet.confirmed {
		p.doubt(noMajority + ", so a newer one may miss the value, and another task may be running")
	}
	if c.lacksPrimary() {
		p.doubt("the primary is down, so only its replicas get the value")
	}
	for _, doubt := range c.doubts {
		p.doubt("%s", doubt)
	}
}

// checkWrites tests that the primary accepts writes. A refusal that the new value has likely caused is marked as
// final, so that the value is undone at once. Other refusals are retried: strict mode needs a moment to start, and
// a primary at its memory limit refuses some writes whatever is being set.
func (c *change) checkWrites() error {
	err := c.fleet.checkWrites(probeKey)
	codes := []client.Code{"MISCONF", "NOREPLICAS"}
	if strings.HasPrefix(c.name, "maxmemory") || c.name == outlook.EvictableDatabases {
		codes = append(codes, "OOM")
	}
	if slices.ContainsFunc(codes, func(code client.Code) bool { return code.In(remote.Refusal(err)) }) {
		return retry.Final(err)
	}
	return err
}

// warnOfNextFailure rehearses a failover, to warn of a configuration value that leaves the open connections working but
// breaks the new ones that a failover would need. The value is not undone, since the operator may be midway through
// several changes.
func (c *change) warnOfNextFailure() {
	if c.lacksPrimary() {
		return
	}
	if err := c.fleet.rehearseLoss(); err != nil {
		c.ui.Say("Warning: the value is set, but %v", err)
	}
}

// healthy is the plan's health check. It fails if the new configuration value has harmed a healthy fleet. If the fleet
// was already unhealthy, it checks only the primary, since the value may be the cure.
func (c *change) healthy() error {
	switch {
	case c.lacksPrimary():
		return nil
	case c.trouble != nil:
		return c.fleet.checkPrimary()
	}
	return checkUnchanged(c.dir, c.fleet, c.rules)
}

func (c *change) lacksPrimary() bool { return slices.Contains(c.dir.absent, c.fleet.primary) }

// findServers waits up to patience for the fleet to be healthy. Failing that, it records why in c.trouble, and proceeds
// with the servers that answer.
func (c *change) findServers(ctx context.Context, name string, patience time.Duration) error {
	c.trouble = c.wait.within(ctx, patience, func() (err error) {
		c.fleet, err = survey(c.dir, name, c.rules)
		return err
	})
	if c.trouble == nil {
		return nil
	}
	if err := c.dir.leaveOutSilent(name); err != nil {
		return err
	}
	return c.wait.settle(ctx, func() (err error) {
		if c.fleet, err = c.dir.locate(name); err != nil {
			return err
		}
		if c.fleet.isLeaderless() && remote.Each(c.fleet.replicas, (*remote.Node).Refresh) == nil {
			c.dir.leaveOut(c.fleet.primary, silent)
			return nil
		}
		if err := errors.Join(c.fleet.checkPrimary(), remote.Each(c.fleet.replicas, (*remote.Node).Refresh)); err != nil {
			return err
		}
		return addUnlisted(c.dir, c.fleet)
	})
}

// isLeaderless reports whether the primary is down, and none of its replicas is going to replace it.
func (f *fleet) isLeaderless() bool {
	stuck := sentinels.Obstacle(f.record) != "" || !f.confirmed
	return stuck && len(f.replicas) > 0 && sentinels.Unreachable(f.record) && f.primary.IsSilent()
}

func (c *change) prepare(ctx context.Context) error {
	// Replicas come first: a value that is refused or does harm then never reaches the primary.
	switch {
	case c.lacksPrimary():
		c.order = c.fleet.replicas
	case c.name == "min-sync-replicas" && c.value == "0":
		c.order = c.fleet.servers()
	default:
		c.order = append(slices.Clone(c.fleet.replicas), c.fleet.primary)
	}
	if err := remote.Each(c.order, func(n *remote.Node) error {
		value, known, err := n.Directive(c.name)
		if err == nil && !known {
			return c.errUnknown(n)
		}
		c.before[n] = value
		return err
	}); err != nil {
		return err
	}
	return c.checkValue(ctx)
}

func (c *change) show(value string) string {
	if strings.HasSuffix(c.name, "-pass") {
		return "(hidden)"
	}
	return strconv.Quote(value)
}

func (c *change) set(ctx context.Context, n *remote.Node) error {
	err := n.Order("CONFIG", "SET", c.name, c.value)
	if remote.Refusal(err) == "" { // Without a reply, the value may have been set.
		c.touched = append(c.touched, n)
	}
	if err != nil {
		return err
	}
	newcomer := n.Another() // Test a new connection, keeping the old one to undo a value that locks clients out.
	defer newcomer.Close()
	if err := newcomer.Refresh(); err != nil {
		return fmt.Errorf("with this value a new connection fails: %w", err)
	}
	// Wait for the AOF, so that a lack of disk space shows before the next server is changed. Also, a server that
	// restarted with appendonly yes but no AOF would come up empty.
	if c.name == "appendonly" {
		return awaitLog(ctx, c.wait, n)
	}
	return nil
}

// awaitStrictSentinels waits until the sentinels can give the primary an in-sync set, so that the primary does not
// enter strict mode too early.
func (c *change) awaitStrictSentinels(ctx context.Context) error {
	return c.wait.settle(ctx, func() error {
		f, err := c.dir.locate(c.fleet.name)
		if err != nil {
			return err
		}
		if f.record["sync-lease"] == "" {
			return fmt.Errorf("%s has not seen a strict server, or does not know the mode", f.asked)
		}
		verdict, err := f.asked.Repeatable("SENTINEL", "CKQUORUM", f.name)
		if err == nil && (client.SyncOlderSentinel.In(verdict.Str) || client.SyncWaits.In(verdict.Str)) {
			return fmt.Errorf("%s: %s", f.asked, verdict.Str)
		}
		return err
	})
}

func (c *change) rewrite(ctx context.Context, n *remote.Node) error {
	err := n.Order("CONFIG", "REWRITE")
	if remote.Refusal(err) == "" {
		c.rewritten = append(c.rewritten, n)
		return err
	}
	// The file may be read-only, or on the full disk that the new value is meant to relieve.
	c.ui.Say("Note: %s loses the value when it restarts: %v", n.Target.Address(), err)
	return c.ui.Confirm(ctx, "Keep the value all the same?")
}

// undo restores each server's previous value, and returns a description of the resulting state.
func (all changes) undo() string {
	var touched []*remote.Node
	for _, c := range all {
		touched = append(touched, c.touched...)
	}
	if all[0].lease.check() != nil && len(touched) > 0 {
		return "NOT undone, as another task has taken over: " + remote.Addresses(touched) + " may have the new value"
	}
	var failures []string
	for _, c := range slices.Backward(all) {
		failures = append(failures, c.undo()...)
	}
	if len(failures) > 0 {
		return strings.Join(failures, "\n")
	}
	return "Every server has its old value. CONFIG SET in capitals reaches the primary alone"
}

func (c *change) undo() (failures []string) {
	for _, n := range slices.Backward(c.touched) {
		err := n.Order("CONFIG", "SET", c.name, c.before[n])
		if err == nil && slices.Contains(c.rewritten, n) {
			err = n.Order("CONFIG", "REWRITE")
		}
		if err != nil {
			failures = append(failures, fmt.Sprintf("NOT undone: %v. Its value was %s", err, c.show(c.before[n])))
		}
	}
	return failures
}
