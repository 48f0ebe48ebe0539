package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"valkey/cli/client"
	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/internal/slot"
)

// meetEvery is the interval between repetitions of CLUSTER MEET, which gives the handshake time to finish.
const meetEvery = time.Second

// addition is the state of shard add.
type addition struct {
	*runner
	name string
	// listed holds the servers named on the command line.
	listed []*remote.Node
	// primary is the listed server that is, or is to be, the shard's primary.
	primary *remote.Node
	// mapped is the likeliest primary among the listed servers that have a slot map, or nil.
	mapped *remote.Node

	// cluster is the cluster to join, or nil if the shard starts a new one.
	cluster *strictCluster
	// model is an existing shard whose settings the new one copies, or nil.
	model *strictShard
	// watched is the fleet that the sentinels already watch under name, or nil.
	watched *fleet
	// metAt is when CLUSTER MEET was last sent.
	metAt time.Time
}

func planShardAdd(ctx context.Context, r *runner, args []string) (*plan, error) {
	t := &addition{runner: r, name: args[0]}
	isOdd := func(c rune) bool { return c == ':' || c == ' ' || !unicode.IsGraphic(c) }
	if t.name == "" || strings.ContainsFunc(t.name, isOdd) {
		return nil, errors.New("the first argument is the shard's name, which has no colon and no blank")
	}
	for _, address := range args[1:] {
		n, err := r.dir.serverAt(address)
		if err != nil {
			return nil, err
		}
		t.listed = append(t.listed, n)
	}
	p := &plan{
		title:   fmt.Sprintf("Add the shard %s on %s", t.name, remote.Addresses(t.listed)),
		healthy: func() error { return nil }, // Each step waits for its own preconditions.
		abort:   func() string { return "No other shard has changed: run the task again to finish" },
	}
	if err := t.findMapped(); err != nil {
		return nil, err
	}
	if err := t.findCluster(ctx, p); err != nil {
		return nil, err
	}
	if err := t.checkServers(p); err != nil {
		return nil, err
	}
	if err := t.checkTellShardPorts(); err != nil {
		return nil, err
	}
	watch, err := t.newWatch(p)
	if err != nil {
		return nil, err
	}
	switch {
	case t.isForgotten():
		t.addWatchingAgain(p, watch)
		return p, nil
	case len(watch.missing) == 0 && t.isComplete():
		return unchangedPlan(r, p, t.name+" is a shard already"), nil
	}
	return p, t.addSteps(p, watch)
}

// isFresh reports whether the shard has no slots yet, and so takes its users and functions from t.model.
func (t *addition) isFresh() bool {
	return t.model != nil && (!t.isShard() || t.cluster.named(t.name).owned().Empty())
}

// isComplete reports whether the servers need nothing more.
func (t *addition) isComplete() bool {
	if !t.isShard() || len(t.strays()) > 0 || checkFounded(t.dir, t.name) != nil || t.checkMet(false) != nil {
		return false
	}
	return !t.isFresh() || !preflight.Functions.IsMissing(t.model.speaker, t.listed) &&
		len(preflight.MissingUsers(t.model.speaker, t.listed)) == 0
}

func (t *addition) addSteps(p *plan, watch *watch) error {
	checkBusPorts(t.runner, p, t.listed)
	fresh := t.isFresh()
	p.add(t.link, "make the other servers replicas of %s, and rewrite their files", t.primary.Target.Address())
	p.add(watch.begin, "have the sentinels watch %s, and wait until it could fail over", t.name)
	if t.cluster == nil {
		p.add(t.beginCluster, "record a slot map with all slots")
		p.result = func() string { return t.name + " is the first shard of a strict cluster, and has all slots." }
		return nil
	}
	if fresh {
		if err := t.compareWithModel(p); err != nil {
			return err
		}
		doubtAdopted(t.runner, p, t.model, "Once rebalance moves slots")
		p.add(t.copyFunctions, "copy the functions of %s", t.model.name)
	}
	p.add(t.join, "join the cluster, and wait until all its servers know each other")
	t.dir.answering(t.cluster.shards)
	t.dir.noteAbsent(p, "it hears of the shard when it returns")
	p.result = func() string {
		if fresh {
			return t.name + " is a shard without slots. Run rebalance to give it its share."
		}
		return t.name + " is a shard."
	}
	return nil
}

func (t *addition) isShard() bool { return t.cluster != nil && t.cluster.named(t.name) != nil }

// findCluster finds and locks the cluster that the shard joins, or has joined in an earlier run.
func (t *addition) findCluster(ctx context.Context, p *plan) error {
	clusters, unread, err := strictClusters(t.dir)
	if err != nil {
		return err
	}
	c, err := t.choose(clusters)
	if err != nil {
		return err
	}
	if c == nil && t.mapped != nil {
		if len(clusters) > 0 {
			p.doubt("these servers belong to another cluster than %s, and stay there", clusters[0].shards[0].name)
		}
		return nil
	}
	if c == nil {
		return t.checkFirst(p, unread)
	}
	if t.cluster, err = lockCluster(ctx, t.runner, c); err != nil {
		return err
	}
	for _, s := range t.cluster.shards {
		if s.name != t.name && (t.model == nil || t.model.owned().Empty() || t.model.checkServes() != nil) {
			t.model = s
		}
	}
	return nil
}

// choose returns the cluster that the shard is to join, or nil if there is none yet.
func (t *addition) choose(clusters []*strictCluster) (*strictCluster, error) {
	if t.mapped != nil {
		return t.clusterOfMapped(clusters)
	}
	for _, name := range []string{t.name, t.dir.group.Name()} {
		if i := slices.IndexFunc(clusters, func(c *strictCluster) bool { return c.named(name) != nil }); i >= 0 {
			return clusters[i], nil
		}
	}
	switch chosen := t.dir.group.Name(); {
	case chosen != "" && chosen != t.name:
		return nil, fmt.Errorf("--primary-name %s names no shard that answers; shard adopt makes a fleet one", chosen)
	case len(clusters) > 1:
		return nil, errSeveralClusters(clusters)
	case len(clusters) == 1:
		return clusters[0], nil
	}
	return nil, nil
}

// checkFirst asks for confirmation before starting a new cluster, if the sentinels watch other primaries or some could
// not be read.
func (t *addition) checkFirst(p *plan, unread []error) error {
	for _, err := range unread {
		p.doubt("this begins a new cluster, although a primary does not tell whether it is a shard: %v", err)
	}
	names, err := t.dir.watchedIfAny()
	if names = slices.DeleteFunc(names, func(name string) bool { return name == t.name }); len(names) > 0 {
		p.doubt("this begins a new, empty cluster beside %s. To grow a fleet that has data, run shard adopt first",
			strings.Join(names, ", "))
	}
	return err
}

// link makes the other listed servers replicas of t.primary. It runs before the sentinels watch the shard, so that they
// discover the replicas at once.
func (t *addition) link(ctx context.Context) error {
	if err := remote.Each(t.listed, t.reserve); err != nil {
		return err
	}
	primary := t.primary.Target
	for _, n := range t.strays() {
		if err := n.Order("REPLICAOF", primary.Host, strconv.Itoa(primary.Port)); err != nil {
			return err
		}
	}
	for _, n := range t.listed {
		if n.Info["config_file"] == "" {
			continue
		}
		if err := n.Order("CONFIG", "REWRITE"); err != nil {
			return err
		}
	}
	if t.watched != nil || t.mapped != nil { // The primary may change, and the next step waits for the replicas.
		return nil
	}
	f := &fleet{name: t.name, primary: t.primary}
	return t.wait.settle(ctx, func() error {
		if err := f.primary.Refresh(); err != nil {
			return err
		}
		return remote.Each(t.replicas(), f.checkReplica)
	})
}

// reserve keeps a new shard's server from taking keys as a standalone one, from the moment when the sentinels let it
// serve. Servers of 0.6.0 cannot do that.
func (t *addition) reserve(n *remote.Node) error {
	if t.mapped != nil || t.watched != nil || n.Info["shard_node_id"] == "" {
		return nil
	}
	command := []string{"SLOTMAP", "JOIN"}
	if t.cluster != nil {
		command = append(command, t.cluster.id)
	}
	err := n.Order(command...)
	if client.Code("NOPERM").In(remote.Refusal(err)) {
		t.ui.Say("      Keep clients away until the task has ended: %v", err)
		return nil
	}
	return err
}

// beginCluster makes the shard the first of a new cluster. SLOTMAP ADOPT takes all slots in one atomic step, so that no
// interruption leaves a cluster without them. SLOTMAP CLAIM then ends the state "adopted", which exists only to serve
// the non-cluster clients of a converted fleet.
func (t *addition) beginCluster(ctx context.Context) error {
	if err := foundShard(ctx, t.runner, t.name, "ADOPT"); err != nil {
		return err
	}
	if err := claimSlots(ctx, t.runner, t.name, slot.Every(), 1); err != nil {
		return err
	}
	if err := t.wait.settle(ctx, func() error { return checkFounded(t.dir, t.name) }); err != nil {
		return err
	}
	return t.finish(ctx)
}

func (t *addition) join(ctx context.Context) error {
	if err := foundShard(ctx, t.runner, t.name, "CREATE", t.cluster.id); err != nil {
		return err
	}
	// Nodes ignore a shard for a minute after its removal. So may its own, if they have been told of that.
	patience := min(settleMax, t.wait.timeout)
	if t.isForgotten() {
		patience += time.Minute
	}
	if err := t.wait.within(ctx, patience, func() error { return checkFounded(t.dir, t.name) }); err != nil {
		return err
	}
	if err := t.wait.within(ctx, settleMax+time.Minute, func() error { return t.checkMet(true) }); err != nil {
		return err
	}
	return t.finish(ctx)
}

func (t *addition) finish(ctx context.Context) error {
	return t.wait.settle(ctx, func() error {
		s, err := servingShard(t.dir, t.name)
		if err == nil {
			awaitNoticed(ctx, t.runner, s)
		}
		return err
	})
}

// checkMet fails if a server of this shard and a server of another shard do not know each other. If introduce is set,
// it also sends them CLUSTER MEET, which is faster than gossip.
func (t *addition) checkMet(introduce bool) error {
	isOwn := func(s *strictShard) bool { return s.name == t.name }
	others := t.dir.answering(slices.DeleteFunc(slices.Clone(t.cluster.shards), isOwn))
	if len(others) == 0 && t.model != nil {
		return errors.New("no server of another shard answers")
	}
	ids, err := busIDs(slices.Concat(others, t.listed))
	if err != nil {
		return err
	}
	if introduce = introduce && time.Since(t.metAt) >= meetEvery; introduce {
		t.metAt = time.Now()
	}
	var obstacle error
	for _, n := range t.listed {
		strangers, err := strangersTo(n, others, ids)
		if err == nil && introduce {
			err = meet(n, strangers)
		}
		if err != nil {
			return err
		}
		if len(strangers) > 0 {
			obstacle = errStrangers(n, strangers)
		}
	}
	if obstacle != nil {
		return obstacle
	}
	return remote.Each(others, func(n *remote.Node) error {
		strangers, err := strangersTo(n, t.listed, ids)
		if len(strangers) == 0 {
			return err
		}
		if introduce {
			err = meet(n, strangers)
		}
		return cmp.Or(err, errStrangers(n, strangers))
	})
}

// meet sends n a CLUSTER MEET for each of others. The cluster bus takes no host names, so it uses the IP address at
// which the task reaches them.
func meet(n *remote.Node, others []*remote.Node) error {
	return remote.Each(others, func(other *remote.Node) error {
		if err := other.Refresh(); err != nil {
			return err
		}
		ip, port, err := net.SplitHostPort(other.Conn.RemoteAddr().String())
		if err != nil {
			return err
		}
		return n.Order("CLUSTER", "MEET", ip, port, other.Info["shard_bus_port"])
	})
}
