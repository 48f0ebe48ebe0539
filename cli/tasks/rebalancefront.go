package tasks

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"valkey/cli/sentinels"
	"valkey/protocol/shardlist"
)

// checkFrontPorts fails while a front port whose clients use source could not follow them to target. A front port opens
// the port of a new shard within a few seconds.
func (t *reshaping) checkFrontPorts(source, target *strictShard) error {
	for _, p := range t.unserving(source, target) {
		if !t.opts.skips(p.IP) {
			return fmt.Errorf("%s: see status and its log. To go on all the same, add --skip %s",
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
			text := there.Text
			if there.Warning == "" { // The sentinels warn only after several failed probes.
				text = "has not reported that it reaches that shard's primary, and " + text
			}
			return fmt.Sprintf("the front port at %s does not serve %s (it %s)", there.Address(), target.name, text)
		}
	}
	return fmt.Sprintf("the front port on %s does not serve %s", p.IP, target.name)
}

// checkSentinelsHeard fails unless the task can ask every running sentinel about the front ports, since each knows only
// those that reach it. A cluster that has never had a front port with --cluster needs only one sentinel.
func (t *reshaping) checkSentinelsHeard() error {
	name := t.cluster.shards[0].name
	v, err := t.dir.latestView(name)
	if err != nil || !hasAgreedPorts(&v) {
		return err
	}
	for _, peer := range v.peersBeside(t.dir.presentSentinels()) {
		if !t.opts.skips(peer["ip"]) {
			return fmt.Errorf("the task does not reach the sentinel %s, which may know a front port that is not ready: list "+
				"all sentinels in --sentinel. To go on all the same, add --skip %s", peer.Addr(), peer["ip"])
		}
	}
	return nil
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
		p.note("the clients of the front ports on %s will get errors, or lose exactly once, for the keys that move to "+
			"%s, which --skip accepts", strings.Join(slices.Compact(skipped), ", "), target.name)
	}
	for _, port := range frontPortsAt(t.dir.presentSentinels(), target.name) {
		if port.ServesCluster && len(port.Unreached) > 0 {
			p.note("the front port at %s cannot reach %s, so it may not follow a failover of %s", port.Address(),
				strings.Join(port.Unreached, ", "), target.name)
		}
	}
	return nil
}

// noteFrontPorts names the front ports that checkFrontPorts does not wait for, although their clients may suffer.
func (t *reshaping) noteFrontPorts(p *plan, source *strictShard) {
	var plain []string
	for _, port := range frontPortsAt(t.dir.presentSentinels(), source.name) {
		switch {
		case port.ID == "" && len(port.UnservedShards) == 0: // No front port has asked the sentinels for a cluster's ports.
			p.note("the front port at %s reaches no sentinel, so its clients may get errors for the keys that leave %s",
				port.Address(), source.name)
		case port.KeepsSessions && !port.ServesCluster:
			plain = append(plain, port.IP)
		}
	}
	if len(plain) > 0 {
		p.note("the front ports on %s lack --cluster, so their clients will get errors, or lose exactly once, for the keys "+
			"that leave %s", strings.Join(slices.Compact(plain), ", "), source.name)
	}
}

// hasAgreedPorts reports whether the cluster of a shard has ever had a front port with --cluster.
func hasAgreedPorts(v *view) bool { return v.record["shard-ports-agreed"] == "yes" }

// hasFirstPort reports whether the leaving shard has the first port of the front ports.
func (t *removal) hasFirstPort() (bool, error) {
	name := t.staying()[0].name
	v, err := t.dir.latestView(name)
	if err != nil || !hasAgreedPorts(&v) { // Asking for the ports would make the sentinels assign some.
		return false, err
	}
	reply, err := v.asked.Repeatable("SENTINEL", "FRONT-SHARDS", name)
	if err != nil {
		return false, fmt.Errorf("cannot tell which shard has the front ports' first port: %w", err)
	}
	list, err := shardlist.ParsePorts(reply.Str)
	if err != nil {
		return false, err
	}
	return list.Version > 0 && (list.Shards[0].Name == t.leaving || list.Shards[0].ID == t.leaving), nil
}

// checkFirstPort fails if the removal would leave a front port's first port without a shard. New clients may know no
// other.
func (t *removal) checkFirstPort() error {
	ports := slices.DeleteFunc(frontPortsAt(t.dir.presentSentinels(), t.staying()[0].name),
		func(p sentinels.FrontPort) bool { return !p.ServesCluster })
	if len(ports) == 0 {
		return nil
	}
	if hasIt, err := t.hasFirstPort(); !hasIt {
		return err
	}
	for _, p := range ports {
		if !t.opts.skips(p.IP) {
			return fmt.Errorf("%s has the first port of the front port on %s, which new clients need to start. Remove "+
				"another shard instead, or replace the servers of this one. If the clients there know another port too, "+
				"add --skip %[2]s", t.leaving, p.IP)
		}
	}
	return nil
}

// noteFirstPort is for a removal that checkFirstPort does not stop: no front port reports at the moment, all are
// skipped, or the shard is dead.
func (t *removal) noteFirstPort(p *plan) {
	if hasIt, _ := t.hasFirstPort(); hasIt { // An error must not delay a repair.
		p.note("%s has the first port of the front ports. Clients that know no other port cannot start until you have "+
			"run shard add, since the next new shard takes that port", t.leaving)
	}
}
