package tasks

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// This file has the rules of configure for sync-serve-alone.

// levelAlone is the ledger-level from which a sentinel can lead a fleet whose in-sync set may have one server.
const levelAlone = 4

func (c *change) allowsAlone() bool {
	return c.name == sentinels.ServeAlone && strings.EqualFold(c.value, "yes")
}

// errUnknown is the error for a server that lacks the directive.
func (c *change) errUnknown(n *remote.Node) error {
	if c.name == sentinels.ServeAlone {
		return fmt.Errorf("%s has no directive %q: upgrade all servers and sentinels first", n, c.name)
	}
	return fmt.Errorf("%s has no directive %q", n, c.name)
}

// checkServeAlone refuses to switch the directive on in a fleet that is not wholly upgraded, and off under a server
// that depends on it.
func (c *change) checkServeAlone() error {
	if strings.EqualFold(c.value, "no") {
		if err := c.fleet.checkNotAlone(); err != nil {
			return fmt.Errorf("%w, so it would stop serving: wait until another is in sync", err)
		}
	}
	if !c.allowsAlone() {
		return nil
	}
	if len(c.dir.absent) > 0 {
		return fmt.Errorf("%s %s, and may be too old for %s: start it, or run forget-retired if it is gone for good",
			c.dir.absent[0], silent, c.name)
	}
	if err := c.checkSentinelsKnowAlone(); err != nil {
		return err
	}
	c.ui.Checked("all servers and sentinels know %s", c.name)
	for _, n := range c.order {
		if limit, _, _ := n.Directive("min-slaves-to-write"); limit != "" && limit != "0" {
			c.doubts = append(c.doubts, fmt.Sprintf("%s has min-replicas-to-write %s, so it takes no writes alone", n, limit))
		}
	}
	return nil
}

func (c *change) checkSentinelsKnowAlone() error {
	unasked := slices.Clone(c.fleet.peerRows)
	for _, s := range c.dir.sentinels {
		status, err := s.Record("SENTINEL", "QUORUM", "STATUS")
		if err != nil && remote.Refusal(err) == "" { // Valkey's sentinels refuse it.
			return err
		}
		if status.Int("ledger-level") < levelAlone {
			return fmt.Errorf("%s does not know %s: upgrade all servers and sentinels first", s, c.name)
		}
		id, err := s.Repeatable("SENTINEL", "MYID")
		if err != nil {
			return err
		}
		unasked = slices.DeleteFunc(unasked, func(peer sentinels.Row) bool { return peer["runid"] == id.Str })
	}
	if len(unasked) > 0 {
		return fmt.Errorf("sentinel %s may be too old for %s: add it to --sentinel, or run forget-retired if it is gone "+
			"for good", unasked[0].Addr(), c.name)
	}
	return nil
}

// doubtReplicasInPair asks before a min-replicas-to-write that would stop a lone server.
func (c *change) doubtReplicasInPair(needed int64) {
	if needed > 0 && c.fleet.mayRunAlone() && len(c.fleet.replicas) == 1 {
		c.doubts = append(c.doubts, fmt.Sprintf("with %s %d, a server takes no writes without the other", c.name, needed))
	}
}

// addAloneWait ends the task only when the directive is in force, since the operator may stop a server next.
func (c *change) addAloneWait(p *plan) {
	if !c.allowsAlone() || c.fleet.primary.Info.Int("min_sync_replicas") == 0 {
		return
	}
	agrees := func(s *remote.Node) error {
		record, err := local(s, "MASTER", c.fleet.name)
		switch {
		case notWatched(err):
			return nil
		case err == nil && !sentinels.MayServeAlone(sentinels.Fields(record)):
			return fmt.Errorf("%s would not let the primary serve alone yet; see SENTINEL CKQUORUM %s", s, c.fleet.name)
		}
		return err
	}
	p.add(func(ctx context.Context) error {
		return c.wait.settle(ctx, func() error { return remote.Each(c.dir.sentinels, agrees) })
	}, "wait until the sentinels would let a server go on alone")
}
