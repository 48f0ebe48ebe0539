package tasks

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/sentinels"
)

// sentinelsForPair is the fewest sentinels of which a majority is left after the loss of any machine.
const sentinelsForPair = 3

// addPair names what keeps a server with sync-serve-alone from going on alone. The rehearsal shows mostly the outcome,
// with remedies that suit three servers. The servers are asked only if the sentinels have seen the directive.
func (x *rehearsed) addPair(ctx context.Context, d *directory) error {
	f, err := d.locate(x.name)
	if err != nil {
		return err
	}
	isAlone := sentinels.IsAlone(f.record)
	if !isAlone && !sentinels.MayServeAlone(f.record) && !strings.Contains(f.record["warnings"], sentinels.ServeAlone) {
		return nil
	}
	answering := those(f.servers(), func(n *remote.Node) bool {
		err := n.Refresh()
		if err != nil {
			x.addUntried(fmt.Sprintf("%s: whether it may serve alone (%v)", n.Target.Address(), err))
		}
		return err == nil
	})
	if isAlone {
		x.addGap(&gap{
			problem: f.record["sync-members"] + " serves alone, so new writes are on one disk",
			remedy:  "start the other server, or replace its machine", code: string(client.SyncAlone),
		})
	}
	if client.OlderMembers.In(f.record["warnings"]) {
		x.addGap(&gap{
			problem: "a sentinel is too old for " + sentinels.ServeAlone, remedy: "upgrade all sentinels",
			code: string(client.OlderMembers),
		})
	}
	if slices.ContainsFunc(answering, servesAlone) {
		for _, n := range answering {
			x.addPairSettings(n, len(f.replicas) <= 1)
		}
	}
	return x.addTieBreaker(ctx, d, f)
}

func (x *rehearsed) addPairSettings(n *remote.Node, isOneOfTwo bool) {
	if !servesAlone(n) {
		x.addGap(&gap{
			problem: fmt.Sprintf("%s lacks %s, which another server has", n, sentinels.ServeAlone),
			remedy:  "run configure " + sentinels.ServeAlone + " yes",
		})
	}
	if isOneOfTwo && hasPriorityZero(n) {
		x.addGap(&gap{
			problem: fmt.Sprintf("%s has replica-priority 0, so it cannot be in sync as a replica", n),
			remedy:  "run configure replica-priority 100",
		})
	}
	if isOneOfTwo && n.Info["min_slaves_good_slaves"] != "" { // INFO has this field only under min-replicas-to-write.
		x.addGap(&gap{
			problem: fmt.Sprintf("%s has min-replicas-to-write, so it takes no writes alone", n),
			remedy:  "run configure min-replicas-to-write 0",
		})
	}
}

// hasPriorityZero needs CONFIG for a primary, whose INFO lacks the priority. It reports false if that is switched off.
func hasPriorityZero(n *remote.Node) bool {
	const directive = "replica-priority"
	settings, _ := n.Record("CONFIG", "GET", directive)
	return cmp.Or(n.Info["slave_priority"], settings[directive]) == "0"
}

// addTieBreaker finds a machine with a server whose loss would leave too few sentinels to shrink the in-sync set.
func (x *rehearsed) addTieBreaker(ctx context.Context, d *directory, f *fleet) error {
	const remedy = "run one sentinel beside each server, and one on a third machine"
	count := len(f.peerRows) + 1
	if count < sentinelsForPair {
		x.addGap(&gap{problem: fmt.Sprintf("%s has %s, and so no tie-breaker", f.name, report.Count(count, "sentinel")),
			remedy: remedy})
		return nil
	}
	// A sentinel outside the group, such as Valkey's, is listed as a peer but cannot break a tie.
	status, err := f.asked.Record("SENTINEL", "QUORUM", "STATUS")
	voters := int(status.Int("voters"))
	if err != nil {
		x.addUntried(fmt.Sprintf("%s: how many sentinels vote (%v)", f.name, err))
	} else if voters < sentinelsForPair {
		x.addGap(&gap{
			problem: fmt.Sprintf("%d of the %d sentinels of %s vote, so it has no tie-breaker", voters, count, f.name),
			remedy:  "run this product's sentinel on all three machines, and wait until each has joined the group",
		})
	}
	var all machines
	if err := all.add(ctx, f, d.sentinels); err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(m *machine) bool { return len(m.servers) == 0 })
	if len(all) == 1 { // Servers behind one address, as on loopback, do not show their machines.
		return nil
	}
	needed := max(int(f.record.Int("quorum")), count/2+1)
	for _, m := range all {
		if left := count - len(m.sentinels); left < needed && len(m.sentinels) > 1 {
			x.addGap(&gap{remedy: remedy, problem: fmt.Sprintf("%s has a server and %d of the %d sentinels, so the rest "+
				"could not go on without it", m.host, len(m.sentinels), count)})
		}
	}
	return nil
}
