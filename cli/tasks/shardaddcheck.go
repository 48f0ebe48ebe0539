package tasks

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// checkServers refuses listed servers that have data or are otherwise in use. It accepts any state that an interrupted
// run leaves behind.
func (t *addition) checkServers(p *plan) error {
	for i, n := range t.listed {
		if err := n.Refresh(); err != nil {
			return err
		}
		isSame := func(other *remote.Node) bool { return other.Info["run_id"] == n.Info["run_id"] }
		switch twin := slices.IndexFunc(t.listed[:i], isSame); {
		case n.Info["role"] == "":
			return fmt.Errorf("%s is not a data server", n.Target.Address())
		case n.Info["loading"] == "1":
			return fmt.Errorf("%s is loading data", n)
		case twin >= 0:
			return fmt.Errorf("%s and %s are the same server", t.listed[twin].Target.Address(), n.Target.Address())
		case n.Info["config_file"] == "":
			p.note("%s has no configuration file, and forgets its role when it restarts", n)
		}
	}
	if err := t.checkUnwatched(); err != nil {
		return err
	}
	if err := checkStartedAsShard(t.listed); err != nil {
		return err
	}
	if err := t.choosePrimary(p); err != nil {
		return err
	}
	if err := remote.Each(t.listed, t.checkUnused); err != nil || t.isForgotten() {
		return err
	}
	switch needed := int(t.primary.Info.Int("min_sync_replicas")) + 1; {
	case len(t.listed) < needed:
		return fmt.Errorf("with min-sync-replicas %d, a shard needs %d servers to take writes, and %d to lose one",
			needed-1, needed, needed+1)
	case len(t.listed) == needed:
		p.doubt("a shard of %d servers stops when one of them does", needed)
	}
	return nil
}

// checkTellShardPorts refuses a new shard whose servers would send the clients of a cluster's front port past it.
// Libraries ask any shard for the slots, even one that has none.
func (t *addition) checkTellShardPorts() error {
	if t.model == nil || t.isShard() || t.isForgotten() {
		return nil
	}
	ports := frontPortsAt(t.dir.presentSentinels(), t.model.name)
	at := slices.IndexFunc(ports, func(p sentinels.FrontPort) bool { return p.ServesCluster })
	for _, n := range t.listed {
		// Only sentinels are told of the ability itself. This field came with the same release.
		if at >= 0 && n.Info["absent_clients"] == "" {
			return fmt.Errorf("%s is too old for --cluster, and would send the clients of the front port on %s past it: "+
				"upgrade that server", n, ports[at].IP)
		}
	}
	return nil
}

// checkUnwatched refuses servers that the sentinels know under another primary's name. If they already watch t.name, it
// sets t.watched.
func (t *addition) checkUnwatched() error {
	names, err := t.dir.watchedIfAny()
	if err != nil {
		return err
	}
	for _, name := range names {
		f, err := t.dir.locate(name)
		if err != nil {
			return err
		}
		if name == t.name {
			t.watched = f
			t.leaveOutReplaced()
			continue
		}
		for _, row := range append(f.replicaRows, f.record) {
			if n := t.listedAs(row); n != nil {
				return fmt.Errorf("%s belongs to %s", n, name)
			}
		}
	}
	return nil
}

// leaveOutReplaced excludes from the task any silent replicas that the sentinels still know but the command line does
// not list. A repeated run can then proceed without the shard's dead former servers.
func (t *addition) leaveOutReplaced() {
	for _, n := range t.watched.replicas {
		if !slices.Contains(t.listed, n) && n.IsSilent() {
			t.dir.leaveOut(n, silent)
		}
	}
}

// listedAs returns the listed server for a sentinel's row, or nil.
func (t *addition) listedAs(row sentinels.Row) *remote.Node {
	for _, n := range t.listed {
		if n == t.dir.servers[row.Addr()] || n.Info["run_id"] == row["runid"] {
			return n
		}
	}
	return nil
}

// choosePrimary sets t.primary to the first listed server, unless the sentinels or the existing replication links
// already show another primary.
func (t *addition) choosePrimary(p *plan) error {
	if t.isForgotten() {
		t.primary = t.mapped
		return t.checkForgotten(p)
	}
	if t.watched != nil {
		if t.primary = t.listedAs(t.watched.record); t.primary == nil {
			return fmt.Errorf("the name %s is taken, by the primary %s", t.name, t.watched.record.Addr())
		}
		return nil
	}
	t.primary = t.listed[0]
	for _, n := range t.listed {
		isReplica := func(other *remote.Node) bool { return follows(other, n) }
		if n.Info["role"] == "master" && slices.ContainsFunc(t.listed, isReplica) {
			t.primary = n
			break
		}
	}
	return nil
}

// follows reports whether n is a replica of primary. It also matches by replication id, since n may spell the primary's
// host differently.
func follows(n, primary *remote.Node) bool {
	atAddress := n.Info["master_host"] == primary.Target.Host && n.Info["master_port"] == strconv.Itoa(primary.Target.Port)
	return n.Info["role"] == "slave" && (atAddress || n.Info["master_replid"] == primary.Info["master_replid"])
}

func (t *addition) replicas() []*remote.Node {
	return slices.DeleteFunc(slices.Clone(t.listed), func(n *remote.Node) bool { return n == t.primary })
}

// strays returns the listed servers that do not replicate t.primary yet. Those of a forgotten shard that have
// its data are left to the sentinels.
func (t *addition) strays() []*remote.Node {
	return slices.DeleteFunc(t.replicas(), func(n *remote.Node) bool {
		return follows(n, t.primary) || t.isForgotten() && n.Info["shard_id"] != ""
	})
}

func (t *addition) checkUnused(n *remote.Node) error {
	if n.Info["shard_id"] != "" { // findMapped has checked that all slot maps are of one shard.
		if t.primary.Info["shard_id"] == "" {
			return fmt.Errorf("%s has a shard's data, which the primary %s lacks", n, t.primary.Target.Address())
		}
		return nil
	}
	expected := 0
	if n == t.primary {
		expected = len(t.replicas()) - len(t.strays())
	}
	switch {
	case len(preflight.DatabasesWithKeys(n)) > 0 && t.watched != nil && t.cluster == nil:
		return fmt.Errorf("%s has keys: shard adopt %s keeps them", n, t.name)
	case len(preflight.DatabasesWithKeys(n)) > 0:
		return fmt.Errorf("%s has keys, and a new shard must be empty", n)
	case t.mapped == nil && knowsOtherNodes(n):
		return fmt.Errorf("%s is or was part of a cluster. If it has been removed, stop it and delete its nodes.conf", n)
	case n.Info["role"] == "slave" && !follows(n, t.primary):
		return fmt.Errorf("%s is a replica of %s:%s", n, n.Info["master_host"], n.Info["master_port"])
	case len(n.Followers()) > expected:
		return fmt.Errorf("%s has replicas that are not listed, or do not belong to it", n)
	}
	if err := checkCanLogIn(n); err != nil || t.watched != nil {
		return err
	}
	clients, err := n.OtherClients()
	for _, c := range clients {
		if strings.HasPrefix(c["name"], "sentinel-") {
			return fmt.Errorf("%s is watched by another sentinel, which connects from %s", n, c["addr"])
		}
	}
	return err
}

func knowsOtherNodes(n *remote.Node) bool {
	members, _ := membersOf(n) // A server that acts as a standalone one refuses the question.
	return len(members) > 1
}

// checkCanLogIn refuses a server that requires a password but has no primaryauth, and so could not log in to its
// primary or to another shard.
func checkCanLogIn(n *remote.Node) error {
	password, known, _ := n.Directive("primaryauth") // CONFIG may be switched off.
	if n.LoggedIn && n.Target.User == "" && known && password == "" {
		return fmt.Errorf("%s has a password and no primaryauth, so it could not log in to the other servers", n)
	}
	return nil
}
