package tasks

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"valkey/cli/sentinels"
)

// checkFrontPorts fails while a front port whose clients use source could not follow them to target. A front port opens
// the port of a new shard within a few seconds.
func (t *reshaping) checkFrontPorts(source, target *strictShard) error {
	for _, p := range t.unserving(source, target) {
		if !t.opts.skips(p.IP) {
			return fmt.Errorf("%s: its log has the cause. To go on all the same, add --skip %s",
				t.describeUnserving(p, target), p.IP)
		}
	}
	return nil
}

func (t *reshaping) unserving(source, target *strictShard) []sentinels.FrontPort {
	return slices.DeleteFunc(frontPortsAt(t.dir.presentSentinels(), source.name), func(p sentinels.FrontPort) bool {
		return !slices.Contains(p.UnservedShards, target.name)
	})
}

// describeUnserving adds what the front port has reported about the target, since only that has the port's number.
func (t *reshaping) describeUnserving(p sentinels.FrontPort, target *strictShard) string {
	if p.ID == "" {
		return fmt.Sprintf("the front port at %s reaches no sentinel, so it may not know %s", p.Address(), target.name)
	}
	for _, there := range frontPortsAt(t.dir.presentSentinels(), target.name) {
		// A former process has no port for a new shard, and leaves that to its successor.
		if there.ID == p.ID || p.IsFormer && there.IP == p.IP && slices.Contains(there.UnservedShards, target.name) {
			return fmt.Sprintf("the front port at %s does not serve %s (it %s)", there.Address(), target.name, there.Text)
		}
	}
	return fmt.Sprintf("the front port on %s does not serve %s", p.IP, target.name)
}

// awaitFrontPorts is checkFrontPorts for the plan.
func (t *reshaping) awaitFrontPorts(ctx context.Context, p *plan, source, target *strictShard) error {
	if err := t.wait.settle(ctx, func() error { return t.checkFrontPorts(source, target) }); err != nil {
		return err
	}
	var skipped []string
	for _, port := range t.unserving(source, target) {
		skipped = append(skipped, port.IP)
	}
	if len(skipped) > 0 {
		p.note("the clients of the front ports on %s will get errors for the keys that move to %s, which --skip accepts",
			strings.Join(slices.Compact(skipped), ", "), target.name)
	}
	return nil
}
