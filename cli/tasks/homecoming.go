package tasks

import (
	"context"
	"fmt"
	"slices"

	"valkey/cli/retry"
)

// addHomecoming adds a last step to a rolling task, which returns each shard of a strict cluster to its former primary.
// The hand-overs would otherwise leave all primaries, and so all writes, on the machines that were visited first.
func (t *rolling) addHomecoming(p *plan) {
	shards := slices.DeleteFunc(t.seen(), func(f *fleet) bool { return f.primary.Info.Int("shard_known_shards") < 2 })
	if len(shards) == 0 {
		return
	}
	p.add(func(ctx context.Context) error {
		for _, before := range shards {
			if err := t.bringHome(ctx, before); err != nil {
				return err
			}
		}
		return t.wait.until(ctx, t.healthy)
	}, "return each shard to its present primary, by a coordinated failover")
}

// bringHome fails a shard back to the primary of before. If the sentinels refuse, it only prints a note, since the
// shard still serves.
func (t *rolling) bringHome(ctx context.Context, before *fleet) error {
	now, err := settled(ctx, t.runner, before.name, policy{})
	if err != nil || now.primary == before.primary {
		return err
	}
	t.prepareHandBack(now)
	err = t.wait.within(ctx, briefTrouble, func() error {
		if f, err := t.dir.locate(before.name); err != nil || f.primary == before.primary {
			return err
		}
		return t.orderReturn(before)
	})
	if ctx.Err() != nil || retry.IsFinal(err) {
		return err
	}
	if err != nil {
		t.ui.Say("Note: %s stays with %s: %v", before.name, now.primary.Target.Address(), err)
		return nil
	}
	if now, err = settled(ctx, t.runner, before.name, policy{}); err != nil {
		return fmt.Errorf("after the failover: %w", err)
	}
	t.ui.Say("      the primary of %s is %s", before.name, now.primary.Target.Address())
	return nil
}
