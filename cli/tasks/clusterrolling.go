package tasks

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/cli/remote"
	"valkey/cli/report"
)

const (
	portMark = "{port}"
	// takeOverAgain is how long to wait before repeating CLUSTER FAILOVER. By default the nodes abandon a manual failover
	// after 5 s.
	takeOverAgain = 7 * time.Second
)

// clusterRolling is the state of the rolling task for --cluster. With {port} in the command, each node counts as a
// machine.
type clusterRolling struct {
	rolling
	cluster *cluster
}

func planClusterRolling(ctx context.Context, r *runner) (_ *plan, err error) {
	if !strings.Contains(r.opts.command, hostMark) && !strings.Contains(r.opts.command, portMark) {
		return nil, errNoCommand
	}
	t := &clusterRolling{rolling: rolling{runner: r}}
	if t.cluster, err = findCluster(ctx, r, r.dir.seed, false); err != nil {
		return nil, err
	}
	all, err := t.machines(ctx)
	if err != nil {
		return nil, err
	}
	t.left = slices.Clone(all)
	p := &plan{
		title:   fmt.Sprintf("Run %q for %s, one at a time", r.opts.command, report.Count(len(all), "machine")),
		healthy: t.cluster.healthy, abort: t.abort,
		result: func() string { return "All machines are done, and the cluster is healthy." },
	}
	var servers, primaries []*remote.Node
	for _, m := range all {
		servers = append(servers, m.servers...)
	}
	noteUpgrade(p, servers)
	for _, m := range all {
		if err := t.checkWithout(m); err != nil {
			return nil, err
		}
		for _, s := range t.shardsLedFrom(m) {
			primaries = append(primaries, s.primary)
		}
		p.add(func(ctx context.Context) error { return t.visitNodes(ctx, m) },
			"move any primary off %s, run the command, and wait until the cluster is healthy", m)
	}
	p.add(func(ctx context.Context) error {
		return remote.Each(primaries, func(n *remote.Node) error { return t.promote(ctx, n) })
	}, "hand the shards back to their former primaries")
	t.wait.guardWrites("the cluster", t.cluster.checkWrites)
	var fleets []*fleet
	for _, s := range t.cluster.shards {
		fleets = append(fleets, &s.fleet)
	}
	return p, t.checkDisks(ctx, p, fleets)
}

// machines returns the machines to visit, without those in --skip, in ascending order of their numbers of primaries.
func (t *clusterRolling) machines(ctx context.Context) (all machines, err error) {
	var hosts machines
	for _, n := range t.cluster.nodes() {
		m, err := hosts.at(ctx, n.Target.Host)
		if err != nil {
			return nil, err
		}
		m.servers = append(m.servers, n)
		all = append(all, &machine{host: n.Target.Address(), aliases: []string{n.Target.Address()},
			servers: []*remote.Node{n}})
	}
	if !strings.Contains(t.opts.command, portMark) {
		all = hosts
	}
	slices.SortFunc(all, func(a, b *machine) int {
		return cmp.Or(len(t.shardsLedFrom(a))-len(t.shardsLedFrom(b)), cmp.Compare(a.host, b.host))
	})
	return t.withoutSkipped(all)
}

func (t *clusterRolling) shardsLedFrom(m *machine) []*shard {
	return slices.DeleteFunc(slices.Clone(t.cluster.shards), func(s *shard) bool {
		return s.slots.Empty() || !slices.Contains(m.servers, s.primary)
	})
}

// elsewhere returns the shard's nodes that are not on m.
func (s *shard) elsewhere(m *machine) []*remote.Node {
	return slices.DeleteFunc(s.servers(), func(n *remote.Node) bool { return slices.Contains(m.servers, n) })
}

// checkWithout fails if the cluster could not accept all writes while m is down.
func (t *clusterRolling) checkWithout(m *machine) error {
	for _, s := range t.cluster.shards {
		left := len(s.elsewhere(m))
		if s.slots.Empty() || left == len(s.servers()) {
			continue
		}
		if left == 0 {
			return fmt.Errorf("no replica outside %s could take over from %s: add one, or put %s into the command if the "+
				"nodes restart one by one", m.host, s.primary, portMark)
		}
		limits, _ := s.primary.Record("CONFIG", "GET", "min-slaves-to-write") // CONFIG may be switched off.
		if needed := limits.Int("min-slaves-to-write"); int64(left-1) < needed {
			return fmt.Errorf("%s needs %s to take writes, and has %d without %s", s.primary, report.Count(needed, "replica"),
				left-1, m.host)
		}
		if err := checkReturn(&s.fleet); err != nil && remote.Refusal(err) == "" {
			return err
		}
	}
	return nil
}

func (t *clusterRolling) visitNodes(ctx context.Context, m *machine) error {
	if err := t.checkWithout(m); err != nil { // A replica may have migrated to another shard.
		return err
	}
	isDone := func(n *remote.Node) bool {
		return !slices.ContainsFunc(t.left, func(o *machine) bool { return slices.Contains(o.servers, n) })
	}
	for _, s := range t.shardsLedFrom(m) {
		t.addHandBack(&s.fleet, s.probeKey(), func() error { return s.primary.Order("CLUSTER", "FAILOVER") })
		candidates := s.elsewhere(m)
		if err := t.promote(ctx, candidates[max(slices.IndexFunc(candidates, isDone), 0)]); err != nil {
			return err
		}
	}
	at := m.servers[0].Target
	if err := t.restart(ctx, m, strings.ReplaceAll(t.opts.command, portMark, strconv.Itoa(at.Port)), at.Host); err != nil {
		return err
	}
	return t.wait.until(ctx, t.cluster.healthy)
}

// promote makes n the primary of its shard with CLUSTER FAILOVER, which loses no acknowledged write.
func (t *clusterRolling) promote(ctx context.Context, n *remote.Node) error {
	var orderedAt time.Time
	return t.wait.settle(ctx, func() error {
		if err := t.cluster.healthy(); err != nil || n.Info["role"] == "master" {
			return err
		}
		if time.Since(orderedAt) > takeOverAgain {
			t.ui.Say("      handing over to %s", n.Target.Address())
			orderedAt = time.Now()
			if err := n.Order("CLUSTER", "FAILOVER"); err != nil {
				return err
			}
		}
		return fmt.Errorf("%s has not taken over; see its log", n)
	})
}
