package tasks

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"valkey/cli/clusternodes"
	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/cli/retry"
)

func planShardAdopt(ctx context.Context, r *runner, args []string) (*plan, error) {
	name := args[0]
	if _, err := r.dir.locate(name); notWatched(err) {
		return nil, fmt.Errorf("no primary is called %q", name)
	} else if err != nil {
		return nil, err
	}
	if err := r.lock(ctx, settleMax, name); err != nil {
		return nil, err
	}
	p := &plan{
		title:   fmt.Sprintf("Make %s the only shard of a strict cluster, with its keys", name),
		healthy: func() error { return nil }, // Each step waits for its own preconditions.
		abort:   func() string { return "No key is lost: run the task again to finish" },
		result: func() string {
			return name + " is a strict cluster of one shard. Cluster clients work now, and all others until slots move."
		},
	}
	s, err := readShard(r.dir, name)
	if s != nil && err == nil {
		servers := r.dir.answering([]*strictShard{s})
		p.caution(preflight.PlainBus(servers))
		err = preflight.CheckBusProtocol(servers)
	}
	switch {
	case err != nil:
		return nil, err
	case s != nil && checkFounded(r.dir, name) == nil:
		return unchangedPlan(r, p, name+" is a shard already"), nil
	case s == nil:
		if err := checkAdoption(ctx, r, p, name); err != nil {
			return nil, err
		}
		p.add(func(ctx context.Context) error { return foundShard(ctx, r, name, "ADOPT") },
			"record a slot map with all slots")
	}
	p.add(func(ctx context.Context) error {
		return r.wait.settle(ctx, func() error { return checkFounded(r.dir, name) })
	},
		"wait until the map is on every disk, and the servers have met on the cluster bus")
	return p, nil
}

// checkAdoption checks that the fleet name can become a shard, and notes what would break for its clients. It prints
// those notes even if the fleet is not ready yet, so that a dry run is useful before any restart.
func checkAdoption(ctx context.Context, r *runner, p *plan, name string) error {
	f, err := settled(ctx, r, name, policy{})
	if err != nil {
		return err
	}
	p.include(preflight.OtherDatabases(f.primary))
	if unready := checkConvertible(f); unready != nil {
		p.include(preflight.MultiKeyCommands(f.primary, f.servers()))
		p.caution(preflight.PlainBus(f.servers()))
		for _, note := range p.notes {
			r.ui.Say("Note: %s", note)
		}
		return unready
	}
	if err := preflight.CheckBusProtocol(f.servers()); err != nil {
		return err
	}
	misfits, clean, err := preflight.Misfits(f.primary, f.servers())
	if err != nil {
		return err
	}
	p.include(misfits)
	if clean {
		r.ui.Checked("no client has sent a command that a cluster refuses")
	}
	checkBusPorts(r, p, f.servers())
	clusters, _, err := strictClusters(r.dir)
	if len(clusters) > 0 {
		p.doubt("this begins another cluster beside that of %s. Only an empty fleet can join one, by shard add",
			strings.Join(clusters[0].names(), ", "))
	}
	p.note("this cannot be undone. From then on, a command or transaction with keys in several slots gets CROSSSLOT")
	return err
}

// foundShard gives the fleet called name its first slot map, unless it has one. words are the arguments of SLOTMAP.
func foundShard(ctx context.Context, r *runner, name string, words ...string) error {
	return r.wait.settle(ctx, func() error {
		f, err := r.dir.locate(name)
		if err != nil {
			return err
		}
		if err := f.checkPrimary(); err != nil || f.primary.Info["shard_id"] != "" {
			return err
		}
		_, err = f.primary.Do(append([]string{"SLOTMAP"}, words...)...)
		// After SLOTMAP JOIN, the server may have written the map by itself meanwhile.
		if strings.HasPrefix(remote.Refusal(err), "ERR") && f.primary.Refresh() == nil && f.primary.Info["shard_id"] == "" {
			return retry.Final(err)
		}
		return err
	})
}

// checkFounded fails until a new shard's slot map would survive a failover, and its servers all know each other.
func checkFounded(d *directory, name string) error {
	s, err := servingShard(d, name)
	if err != nil {
		return err
	}
	if err := s.checkAtRest(); err != nil {
		return err
	}
	servers := d.answering([]*strictShard{s})
	ids, err := busIDs(servers)
	if err != nil {
		return err
	}
	return remote.Each(servers, func(n *remote.Node) error {
		strangers, err := strangersTo(n, servers, ids)
		if len(strangers) > 0 {
			return errStrangers(n, strangers)
		}
		return err
	})
}

// busIDs returns the cluster node id of each server.
func busIDs(servers []*remote.Node) (map[*remote.Node]string, error) {
	ids := map[*remote.Node]string{}
	return ids, remote.Each(servers, func(n *remote.Node) error {
		v, err := n.Repeatable("CLUSTER", "MYID")
		ids[n] = v.Str
		return err
	})
}

// strangersTo returns those of servers that are missing from n's CLUSTER NODES.
func strangersTo(n *remote.Node, servers []*remote.Node, ids map[*remote.Node]string) ([]*remote.Node, error) {
	members, err := membersOf(n)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(servers), func(other *remote.Node) bool {
		return slices.ContainsFunc(members, func(m clusternodes.Node) bool { return m.ID == ids[other] })
	}), nil
}

func errStrangers(n *remote.Node, strangers []*remote.Node) error {
	return fmt.Errorf("%s has not met %s on the cluster bus; open the bus ports between all servers, by default 10000 "+
		"above their ports, or set cluster-announce-ip", n, remote.Addresses(strangers))
}
