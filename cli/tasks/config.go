package tasks

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Why a directive is not set alike on all servers.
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

// change is the state of `config set`.
type change struct {
	*runner
	fleet       *fleet
	name, value string

	before    map[*node]string
	touched   []*node // that may have the new value, in order
	rewritten []*node // whose files may have it
}

// planConfig writes to standard error, and only OK to standard output: scripts know these words as a plain command.
func (r *runner) planConfig(ctx context.Context, args []string) (_ *plan, err error) {
	c := &change{runner: r, name: strings.ToLower(args[0]), value: args[1], before: map[*node]string{}}
	out := r.Out
	if !r.dryRun {
		r.Out = r.Errs
	}
	if err := c.prepare(ctx); err != nil {
		return nil, fmt.Errorf("%w\nCONFIG SET in capitals reaches the primary alone, without these checks", err)
	}
	p := &plan{
		title: fmt.Sprintf("Set %s to %s on all servers of %s", c.name, c.show(c.value), c.fleet.name),
		abort: c.undo,
		healthy: func() error {
			_, err := r.unchanged(c.fleet)
			return err
		},
		result: func() string {
			r.Out = out
			return "OK"
		},
	}
	// Replicas come first: a value that is refused or does harm then never reaches the primary.
	order := append(slices.Clone(c.fleet.replicas), c.fleet.primary)
	if c.name == "min-sync-replicas" && c.value == "0" {
		order = c.fleet.servers()
	}
	for _, n := range order {
		if n == c.fleet.primary && c.name == "min-sync-replicas" && c.value != "0" {
			p.add(c.awaitStrictSentinels, "wait until the sentinels are ready for strict mode")
		}
		p.add(func(context.Context) error { return c.set(n) }, "set it on %s, which has %s", n.target.Address(),
			c.show(c.before[n]))
	}
	for _, n := range order {
		if n.info["config_file"] == "" {
			p.note("%s has no configuration file, and loses the value when it restarts", n)
			continue
		}
		p.add(func(ctx context.Context) error { return c.rewrite(ctx, n) }, "rewrite the file of %s", n.target.Address())
	}
	return p, nil
}

func (c *change) prepare(ctx context.Context) error {
	if why := perServer[c.name]; why != "" {
		return fmt.Errorf("%s %s", c.name, why)
	}
	name, err := c.only()
	if err != nil {
		return err
	}
	if c.fleet, err = c.settled(ctx, name); err != nil {
		return err
	}
	if err := c.checkValue(); err != nil {
		return err
	}
	return each(c.fleet.servers(), func(n *node) error {
		value, known, err := n.directive(c.name)
		if err == nil && !known {
			return fmt.Errorf("%s has no directive %q", n, c.name)
		}
		c.before[n] = value
		return err
	})
}

// checkValue refuses values that each server takes, and that stop the fleet or its failovers when all have them.
func (c *change) checkValue() error {
	n, err := strconv.Atoi(c.value)
	switch replicas := len(c.fleet.replicas); c.name {
	case "replica-priority", "slave-priority":
		if err == nil && n == 0 {
			return fmt.Errorf("with %s 0 on all servers, none could be promoted", c.name)
		}
	case "replica-announced":
		if strings.EqualFold(c.value, "no") {
			return fmt.Errorf("with %s no on all servers, clients would find no replica", c.name)
		}
	case "min-replicas-to-write", "min-slaves-to-write", "min-sync-replicas":
		if n > replicas {
			return fmt.Errorf("%s %d would stop all writes: %s has %s", c.name, n, c.fleet.name, counted(replicas, "replica"))
		}
	}
	return nil
}

func (c *change) show(value string) string {
	if strings.HasSuffix(c.name, "-pass") {
		return "(hidden)"
	}
	return strconv.Quote(value)
}

func (c *change) set(n *node) error {
	err := n.order("CONFIG", "SET", c.name, c.value)
	if refusal(err) == "" { // without an answer it may have been set
		c.touched = append(c.touched, n)
	}
	if err != nil {
		return err
	}
	newcomer := n.another() // the old connection can still undo a value that keeps new ones out
	defer newcomer.close()
	if err := newcomer.refresh(); err != nil {
		return fmt.Errorf("with this value a new connection fails: %w", err)
	}
	return nil
}

// awaitStrictSentinels keeps the primary from entering strict mode before it can be given a set.
func (c *change) awaitStrictSentinels(ctx context.Context) error {
	return c.settle(ctx, func() error {
		f, err := c.locate(c.fleet.name)
		if err != nil {
			return err
		}
		if f.record["sync-lease"] == "" {
			return fmt.Errorf("%s has not seen a strict server, or does not know the mode", f.asked)
		}
		verdict, err := f.asked.repeatable("SENTINEL", "CKQUORUM", f.name)
		if err == nil && strings.Contains(verdict.Str, "[sync-older-sentinel]") {
			return fmt.Errorf("%s: %s", f.asked, verdict.Str)
		}
		return err
	})
}

func (c *change) rewrite(ctx context.Context, n *node) error {
	if c.name == "appendonly" { // a server that restarted with the line and without the file would be empty
		if err := c.awaitLog(ctx, n); err != nil {
			return err
		}
	}
	err := n.order("CONFIG", "REWRITE")
	if refusal(err) == "" {
		c.rewritten = append(c.rewritten, n)
	}
	return err
}

// undo gives each server its own old value back.
func (c *change) undo() string {
	var failures []string
	for _, n := range slices.Backward(c.touched) {
		err := n.order("CONFIG", "SET", c.name, c.before[n])
		if err == nil && slices.Contains(c.rewritten, n) {
			err = n.order("CONFIG", "REWRITE")
		}
		if err != nil {
			failures = append(failures, fmt.Sprintf("NOT undone: %v. Its value was %s", err, c.show(c.before[n])))
		}
	}
	if len(failures) > 0 {
		return strings.Join(failures, "\n")
	}
	return "Every server has its old value. CONFIG SET in capitals reaches the primary alone"
}
