package ha

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/internal/slot"
)

const (
	busOffset   = 10000 // from a node's port to that of its bus
	clusterPoll = 50 * time.Millisecond
)

// Cluster is the nodes of a cluster, wherever they run. Their buses are on the default ports.
type Cluster []*Node

// CreateCluster writes the configurations of nodes that know no other yet, on ports from Options.Port on. The fleet has
// them as its servers, and no sentinels.
func CreateCluster(dir string, o Options, nodes int) (f *Fleet, err error) {
	f = &Fleet{Options: o}
	if f.Dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	if f.Options.Servers, err = filepath.Abs(o.Servers); err != nil {
		return nil, err
	}
	for port := o.Port; len(f.Servers) < nodes; port++ {
		if err := tryPorts(port, port+busOffset); err != nil && port < o.Port+1000 {
			continue
		} else if err != nil {
			return nil, err
		}
		n := f.node("node", len(f.Servers), port)
		f.Servers = append(f.Servers, n)
		if err := f.configure(n, port, "cluster-enabled yes\nrepl-diskless-sync-delay 0\n"+o.Lines); err != nil {
			return nil, err
		}
	}
	return f, f.save()
}

// Addrs is where a client finds the nodes.
func (c Cluster) Addrs() (addrs []string) {
	for _, n := range c {
		addrs = append(addrs, n.Addr)
	}
	return addrs
}

// Form makes a cluster of new nodes. The first half get equal ranges of slots, and each a replica of the second half.
func (c Cluster) Form(ctx context.Context) error {
	shards := len(c) / 2
	for i, n := range c {
		steps := [][]any{{"SET-CONFIG-EPOCH", i + 1}}
		if i < shards {
			steps = append(steps, []any{"ADDSLOTSRANGE", i * slot.Count / shards, (i+1)*slot.Count/shards - 1})
		}
		for _, earlier := range c[:i] {
			host, port, _ := net.SplitHostPort(earlier.Addr)
			steps = append(steps, []any{"MEET", host, port})
		}
		for _, step := range steps {
			if err := insist(ctx, n, step...); err != nil {
				return err
			}
		}
	}
	for i, n := range c[shards:] {
		id, err := Ask(c[i%shards], askMax, "CLUSTER", "MYID")
		if err == nil {
			err = insist(ctx, n, "REPLICATE", id)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// insist repeats a subcommand of CLUSTER until the node accepts it.
func insist(ctx context.Context, n *Node, args ...any) error {
	return poll(ctx, func() error {
		if _, err := Ask(n, stopMax, append([]any{"CLUSTER"}, args...)...); err != nil {
			return fmt.Errorf("CLUSTER %v on %s: %w", args, n.Name, err)
		}
		return nil
	})
}

func poll(ctx context.Context, obstacle func() error) error {
	for {
		err := obstacle()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return errors.Join(err, ctx.Err())
		case <-time.After(clusterPoll):
		}
	}
}

// Shard is a primary with its slots and replicas.
type Shard struct {
	Primary  *Node
	ID       string // of the primary
	Slots    string // ranges, as CLUSTER NODES has them
	Replicas []*Node
}

// Owns reports whether the shard has a slot.
func (s Shard) Owns(number int) bool {
	for span := range strings.FieldsSeq(s.Slots) {
		from, to, isRange := strings.Cut(span, "-")
		if !isRange {
			to = from
		}
		first, err := strconv.Atoi(from)
		if last, _ := strconv.Atoi(to); err == nil && first <= number && number <= last {
			return true
		}
	}
	return false
}

// Layout is the shards of a cluster, in the order of their primaries.
type Layout []Shard

// Of returns the shard that has a key, and another one.
func (l Layout) Of(key string) (owner, other Shard) {
	i := max(0, slices.IndexFunc(l, func(s Shard) bool { return s.Owns(slot.Of([]byte(key))) }))
	return l[i], l[(i+1)%len(l)]
}

// Whole returns the layout that all nodes agree on, or why the cluster is not whole yet.
func (c Cluster) Whole() (agreed Layout, err error) {
	same := func(a, b Shard) bool {
		return a.Primary == b.Primary && a.Slots == b.Slots && slices.Equal(a.Replicas, b.Replicas)
	}
	for i, n := range c {
		seen, err := c.layout(n)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", n.Name, err)
		}
		if i > 0 && !slices.EqualFunc(seen, agreed, same) {
			return nil, fmt.Errorf("%s and %s see different shards", c[0].Name, n.Name)
		}
		agreed = seen
	}
	return agreed, nil
}

// AwaitWhole repeats Whole until it succeeds.
func (c Cluster) AwaitWhole(ctx context.Context) (l Layout, err error) {
	err = poll(ctx, func() error {
		l, err = c.Whole()
		return err
	})
	return l, err
}

// layout is what a node sees, if it serves, has its link up and suspects no other node.
func (c Cluster) layout(of *Node) (l Layout, err error) {
	state, err1 := Ask(of, askMax, "CLUSTER", "INFO")
	nodes, err2 := Ask(of, askMax, "CLUSTER", "NODES")
	info, err3 := Info(of, "replication")
	switch err := errors.Join(err1, err2, err3); {
	case err != nil:
		return nil, err
	case !strings.Contains(fmt.Sprint(state), "cluster_state:ok"):
		return nil, errors.New("it does not serve")
	case info["master_link_status"] == "down":
		return nil, errors.New("its link to the primary is down")
	}
	const flags, primary, slots = 2, 3, 8 // columns
	lines := map[string][]string{}
	for line := range strings.Lines(fmt.Sprint(nodes)) {
		if f := strings.Fields(line); len(f) >= slots {
			addr, _, _ := strings.Cut(f[1], "@")
			lines[addr] = f
		}
	}
	for _, n := range c {
		f := lines[n.Addr]
		if f == nil || strings.Contains(f[flags], "fail") || strings.Contains(f[flags], "handshake") {
			return nil, fmt.Errorf("it does not know or suspects %s", n.Name)
		}
		if f[primary] != "-" {
			continue
		}
		s := Shard{Primary: n, ID: f[0], Slots: strings.Join(f[slots:], " ")}
		for _, r := range c {
			if line := lines[r.Addr]; line != nil && line[primary] == s.ID {
				s.Replicas = append(s.Replicas, r)
			}
		}
		if len(s.Replicas) == 0 {
			return nil, fmt.Errorf("it sees no replica of %s", n.Name)
		}
		l = append(l, s)
	}
	return l, nil
}
