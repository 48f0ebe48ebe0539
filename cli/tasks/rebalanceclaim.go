package tasks

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"valkey/cli/keyrestore"
	"valkey/internal/slot"
)

// claimLead is added to the highest known slot version when a shard claims slots that have no owner. The result is
// above any version that a lost shard's slot map may have reached, as each move adds only one.
const claimLead = 1_000_000

// addClaims adds steps that assign the slots which no shard owns, and updates shares to match.
func (t *reshaping) addClaims(p *plan, shares []share) error {
	unowned := slot.Every().Without(t.cluster.ownedSlots())
	if unowned.Empty() {
		return nil
	}
	if err := t.cluster.checkNoneMissing(); err != nil {
		return fmt.Errorf("no shard that answers owns %s: %w", describeSlots(unowned), err)
	}
	p.doubt("no shard owns %s, as after the loss of a shard or of its disks. They are claimed, and serve again "+
		"without the keys that are lost. A former owner that returns hides its keys", describeSlots(unowned))
	t.distribute(p, shares, unowned)
	return nil
}

// distribute is addClaims without its checks. A shard that holds hidden keys of an unowned slot gets it, as those may
// be the last copy.
func (t *reshaping) distribute(p *plan, shares []share, unowned *slot.Set) {
	for i, s := range t.cluster.shards {
		hidden := commonSlots(unowned, s.slotMap.slots(slotSuperseded, slotPrepared))
		shares[i].slots.Join(hidden)
		unowned = unowned.Without(hidden)
	}
	if !unowned.Empty() {
		p.note("to bring the lost keys back from a backup, run restore FILE --slots %s", keyrestore.SlotsValue(unowned))
	}
	nobody := share{slots: *unowned, leaving: true}
	for _, tr := range planTransfers(append(slices.Clone(shares), nobody), false) {
		shares[slices.Index(t.cluster.names(), tr.to)].slots.Join(tr.slots)
	}
	version := t.cluster.highestVersion() + claimLead
	for i, s := range t.cluster.shards {
		if claimed := shares[i].slots.Without(s.owned()); !claimed.Empty() {
			p.add(func(ctx context.Context) error { return claimSlots(ctx, t.runner, s.name, claimed, version) },
				"claim %s for %s", describeSlots(claimed), s.name)
		}
	}
}

// checkNoneMissing fails if any shard may be missing from c. It is stricter than checkWhole, for steps that would harm
// a shard that is merely unreachable.
func (c *strictCluster) checkNoneMissing() error {
	if len(c.unread) > 0 {
		return fmt.Errorf("%w; if that primary is gone for good, run shard remove --dead for a shard, and otherwise "+
			"SENTINEL REMOVE on each sentinel", c.unread[0])
	}
	for _, s := range c.shards {
		if err := c.checkKnownTo(s); err != nil {
			return err
		}
	}
	return nil
}

func (c *strictCluster) highestVersion() (highest int64) {
	for _, s := range c.shards {
		for _, run := range s.slotMap {
			highest = max(highest, run.version)
		}
	}
	return highest
}

// claimSlots assigns slots to the named shard with SLOTMAP CLAIM, and waits until that ownership would survive a
// failover.
func claimSlots(ctx context.Context, r *runner, name string, slots *slot.Set, version int64) error {
	return r.wait.settle(ctx, func() error {
		s, err := servingShard(r.dir, name)
		if err != nil {
			return err
		}
		isClaimed := func(run slotRun) bool {
			return run.state == slotOwned && run.version >= version && slots.Meets(slot.SetOf(run.Range))
		}
		if slices.ContainsFunc(s.slotMap, isClaimed) {
			return s.checkAtRest()
		}
		command := append([]string{"SLOTMAP", "CLAIM", strconv.FormatInt(version, 10)}, slotBounds(slots)...)
		if _, err := s.primary.Do(command...); err != nil {
			return err
		}
		return fmt.Errorf("the claim of %s has yet to reach the disks of all its members", name)
	})
}
