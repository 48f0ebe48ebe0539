package tasks

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"valkey/cli/client"
	"valkey/cli/clusternodes"
	"valkey/cli/remote"
	"valkey/internal/slot"
)

// removal is the state of shard remove.
type removal struct {
	*reshaping
	// nodeIDs holds the cluster node ids of the shard's servers.
	nodeIDs []string
}

func planShardRemove(ctx context.Context, r *runner, args []string) (*plan, error) {
	name := args[0]
	reshaping, err := newReshaping(ctx, r, name, name)
	if err != nil {
		return nil, err
	}
	t, c := &removal{reshaping: reshaping}, reshaping.cluster
	if err := t.checkRemovable(); err != nil {
		return nil, err
	}
	leaver := c.named(name)
	if t.nodeIDs, err = leaver.nodeIDs(); err != nil {
		return nil, err
	}
	p := t.newPlan("Remove the shard " + name)
	if err := r.dir.leaveOutSilentSentinels(p, t.staying()[0].fleet, "run SENTINEL REMOVE "+name+" on it"); err != nil {
		return nil, err
	}
	if err := t.addMoves(p, planTransfers(t.shares(), false)); err != nil {
		return nil, err
	}
	p.add(t.awaitEmptied, "wait until no other shard depends on %s", name)
	p.add(t.forget, "have the other shards forget its servers")
	p.add(t.unwatch, "have the sentinels stop watching it")
	r.dir.answering(t.staying())
	r.dir.noteAbsent(p, "when it has returned, run CLUSTER FORGET on it for "+strings.Join(t.nodeIDs, ", "))
	p.result = func() string {
		return fmt.Sprintf("%s is removed, and its servers can be stopped: %s. Now %s.", name,
			remote.Addresses(leaver.servers()), t.describeShares())
	}
	return p, nil
}

func (t *removal) staying() []*strictShard {
	return slices.DeleteFunc(slices.Clone(t.cluster.shards), func(s *strictShard) bool { return s.name == t.leaving })
}

func (t *removal) checkRemovable() error {
	c := t.cluster
	switch unowned := slot.Every().Without(c.ownedSlots()); {
	case c.named(t.leaving) == nil:
		return fmt.Errorf("%s is no longer among the shards that answer", t.leaving)
	case len(c.unread) > 0 && c.checkKnownTo(c.named(t.leaving)) != nil:
		// The unreadable shard may be waiting to learn from this one how a move has ended.
		return c.checkKnownTo(c.named(t.leaving))
	case len(c.shards) == 1:
		return fmt.Errorf("%s is the last shard of its cluster, so its keys have nowhere to go", t.leaving)
	case !unowned.Empty():
		return fmt.Errorf("no shard owns %s: run rebalance first", describeSlots(unowned))
	}
	return nil
}

// nodeIDs returns the cluster node ids of the shard's servers, including any that are down, as s.speaker knows them.
// The primary's comes last.
func (s *strictShard) nodeIDs() (ids []string, err error) {
	own, err := s.speaker.Repeatable("CLUSTER", "MYID")
	if err != nil {
		return nil, err
	}
	members, err := membersOf(s.speaker)
	head := own.Str
	for _, m := range members {
		if m.ID == own.Str && m.Primary != "" {
			head = m.Primary
		}
	}
	for _, m := range members {
		if m.Primary == head {
			ids = append(ids, m.ID)
		}
	}
	return append(ids, head), err
}

// awaitEmptied waits until the other shards durably own all slots. Until then, one of them may have to ask this shard
// how a move has ended.
func (t *removal) awaitEmptied(ctx context.Context) error {
	if err := t.awaitRest(ctx); err != nil {
		return err
	}
	if err := t.checkRemovable(); err != nil {
		return err
	}
	if others := (&strictCluster{shards: t.staying()}).ownedSlots(); others.Len() < slot.Count {
		return fmt.Errorf("%s has got %s meanwhile", t.leaving, describeSlots(slot.Every().Without(others)))
	}
	awaitNoticed(ctx, t.runner, t.staying()...)
	return nil
}

// forget sends CLUSTER FORGET for the leaving shard to all other nodes. It first waits until every node knows where the
// slots went: FORGET spreads over the bus, and would leave an uninformed node with no owner for them.
func (t *removal) forget(ctx context.Context) error {
	for _, visit := range []func(*remote.Node) error{t.checkInformed, t.forgetAt} {
		if err := t.wait.settle(ctx, func() error { return remote.Each(t.dir.answering(t.staying()), visit) }); err != nil {
			return err
		}
	}
	return nil
}

// leaversAt returns the leaving shard's entries in n's CLUSTER NODES.
func (t *removal) leaversAt(n *remote.Node) ([]clusternodes.Node, error) {
	members, err := membersOf(n)
	return slices.DeleteFunc(members, func(m clusternodes.Node) bool {
		return !slices.Contains(t.nodeIDs, m.ID) && !slices.Contains(t.nodeIDs, m.Primary)
	}), err
}

func (t *removal) checkInformed(n *remote.Node) error {
	leavers, err := t.leaversAt(n)
	if slices.ContainsFunc(leavers, func(m clusternodes.Node) bool { return !m.Slots.Empty() }) {
		return fmt.Errorf("%s has yet to hear that %s has no slots", n, t.leaving)
	}
	return err
}

func (t *removal) forgetAt(n *remote.Node) error {
	leavers, err := t.leaversAt(n)
	for _, m := range leavers {
		if err := n.Order("CLUSTER", "FORGET", m.ID); err != nil && !client.UnknownNode.In(remote.Refusal(err)) {
			return err
		}
	}
	return err
}

func (t *removal) unwatch(ctx context.Context) error {
	return t.wait.settle(ctx, func() error {
		return remote.Each(t.dir.presentSentinels(), func(s *remote.Node) error {
			if err := s.Order("SENTINEL", "REMOVE", t.leaving); !notWatched(err) {
				return err
			}
			return nil
		})
	})
}
