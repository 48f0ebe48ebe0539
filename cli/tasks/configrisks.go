package tasks

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/configs"
	"valkey/protocol/outlook"
)

// This file predicts the harm that a new value would do, so that a dry run shows it and no client suffers it. Harm that
// it misses is caught by the write test after each step, and undone.

// checkValue refuses values that each server would accept, but that would stop the fleet's writes or failovers.
func (c *change) checkValue(ctx context.Context) error {
	n, err := strconv.ParseInt(c.value, 10, 64)
	switch c.name {
	case "replica-priority", "slave-priority":
		if err == nil && n == 0 {
			return fmt.Errorf("with %s 0 on all servers, none could be promoted", c.name)
		}
	case "replica-announced":
		if strings.EqualFold(c.value, "no") {
			return fmt.Errorf("with %s no on all servers, clients would find no replica", c.name)
		}
	case "min-replicas-to-write", "min-slaves-to-write":
		c.doubtReplicasInPair(n)
		return c.checkReplicas(n, isLinked)
	case "sync-serve-alone":
		return c.checkServeAlone()
	case "min-sync-replicas":
		if err := c.checkReplicas(n, mayBeInSync); err != nil {
			return err
		}
		return c.checkStrictStart(n)
	case "maxclients":
		if err := remote.Each(c.order, func(server *remote.Node) error { return c.checkClients(server, n) }); err != nil {
			return err
		}
		return c.checkReserve()
	case "maxclients-reserved", "priority-subnets":
		return c.checkReserve()
	case "maxmemory", "maxmemory-policy":
		return c.checkMemory()
	case outlook.EvictableDatabases:
		return c.checkEvictable()
	case "appendonly", "save", "stop-writes-on-bgsave-error":
		return c.checkFiles(ctx)
	}
	return nil
}

func mayBeInSync(replica *remote.Node) bool {
	return isLinked(replica) && replica.Info.Int("slave_priority") > 0
}

// checkReplicas fails if the fleet has fewer replicas than the needed number. When that number is being raised, only
// replicas that pass able count. When it is being lowered, all count, since that may be a step towards a cure.
func (c *change) checkReplicas(needed int64, able func(*remote.Node) bool) error {
	replicas := slices.Clone(c.fleet.replicas)
	if c.lacksPrimary() {
		replicas = replicas[1:] // One replica will have to become the primary.
	} else if before, _ := strconv.ParseInt(c.before[c.fleet.primary], 10, 64); needed > before {
		replicas = slices.DeleteFunc(replicas, func(n *remote.Node) bool { return !able(n) })
	}
	has := report.Count(len(replicas), "replica")
	if needed > int64(len(replicas)) {
		return fmt.Errorf("%s %d would stop all writes: %s has %s to count on", c.name, needed, c.fleet.name, has)
	}
	c.ui.Checked("writes need %d, and %s has %s to count on", needed, c.fleet.name, has)
	return nil
}

// checkStrictStart refuses to turn on strict mode unless a majority of the sentinels and every server answer, since the
// first in-sync set requires both.
func (c *change) checkStrictStart(needed int64) error {
	if needed <= 0 || c.before[c.fleet.primary] != "0" {
		return nil
	}
	if !c.fleet.confirmed {
		return fmt.Errorf("strict mode would serve nothing, as %s", noMajority)
	}
	if i := slices.IndexFunc(c.dir.absent, func(n *remote.Node) bool { return n.Kind == "server" }); i >= 0 {
		return fmt.Errorf("%s %s, and strict mode would serve nothing until it does: start it, or run forget-retired "+
			"if it is gone for good", c.dir.absent[i], silent)
	}
	c.ui.Checked("all servers answer, as the start of strict mode requires")
	return nil
}

func (c *change) checkClients(server *remote.Node, limit int64) error {
	has := server.Info.Int("connected_clients") + server.Info.Int("connected_slaves")
	if limit > 0 && limit <= has && limit < server.Info.Int("maxclients") {
		return fmt.Errorf("with maxclients %d a new connection fails: %s has %d", limit, server, has)
	}
	c.ui.Checked("%s has %s", server, report.Count(has, "connection"))
	return nil
}

func isNearlyFull(used, limit int64) bool {
	const percent = 95
	return used > limit/100*percent
}

// checkMemory checks the maxmemory and policy that the primary would have against its memory use. It refuses a change
// that would stop writes, and asks before one that would evict keys.
func (c *change) checkMemory() error {
	if c.lacksPrimary() {
		return nil
	}
	info := c.fleet.primary.Info
	used, limit, policy := c.fleet.primary.CountedMemory(), info.Int("maxmemory"), info["maxmemory_policy"]
	if c.name == "maxmemory" {
		limit = memoryBytes(c.value)
	} else {
		policy = strings.ToLower(c.value)
	}
	isLowered := limit < info.Int("maxmemory") || info.Int("maxmemory") == 0
	stopsEvicting := policy == "noeviction" && policy != info["maxmemory_policy"]
	usage := fmt.Sprintf("the primary uses %s, so a limit of %s", report.Size(used), report.Size(limit))
	switch {
	case limit == 0 || !isLowered && !stopsEvicting:
	case limit < used && policy == "noeviction":
		return fmt.Errorf("%s makes it refuse writes under noeviction", usage)
	case c.name == "maxmemory" && limit < c.fleet.primary.Unevictable():
		return fmt.Errorf("%s makes it refuse writes: it may not evict %s of that", usage,
			report.Size(c.fleet.primary.Unevictable()))
	case limit < used:
		c.doubts = append(c.doubts, usage+" makes it evict keys, which cannot be undone")
	case stopsEvicting && isNearlyFull(used, limit):
		c.ui.Caveat("%s soon makes it refuse writes under noeviction", usage)
	default:
		c.ui.Checked("%s is enough", usage)
	}
	return nil
}

// checkEvictable asks before a new evictable-databases exposes keys that are spared now. It refuses one that leaves a
// full primary nothing to evict.
func (c *change) checkEvictable() error {
	list, err := configs.ParseDatabaseList([]string{c.value})
	if err != nil || c.lacksPrimary() {
		return err
	}
	primary := c.fleet.primary
	before, err := configs.ParseDatabaseList([]string{c.before[primary]})
	if err != nil || !evicts(primary) || primary.Info.Int("maxmemory") == 0 {
		return err
	}
	inUse := slices.Sorted(maps.Keys(preflight.DatabasesWithKeys(primary)))
	used, limit := primary.CountedMemory(), primary.Info.Int("maxmemory")
	if isNearlyFull(used, limit) && slices.ContainsFunc(inUse, before.Has) && !slices.ContainsFunc(inUse, list.Has) {
		return fmt.Errorf("the primary uses %s of %s, and has no key in those databases, so it would refuse writes",
			report.Size(used), report.Size(limit))
	}
	for _, db := range inUse {
		if list.Has(db) && !before.Has(db) {
			c.doubts = append(c.doubts, fmt.Sprintf("database %d has keys that are spared now, and would be evicted", db))
		}
	}
	return nil
}

// memoryBytes parses a size such as 4gb. It returns 0 for an invalid one, which the servers will refuse.
func memoryBytes(value string) int64 {
	units := map[string]int64{"": 1, "b": 1, "k": 1e3, "kb": 1 << 10, "m": 1e6, "mb": 1 << 20, "g": 1e9, "gb": 1 << 30}
	unit := strings.TrimLeft(value, "0123456789")
	n, _ := strconv.ParseInt(strings.TrimSuffix(value, unit), 10, 64)
	return n * units[strings.ToLower(unit)]
}

// checkFiles checks the disk of each server that, with the new value, would refuse writes if persistence failed. A
// replica that fails to save exits, so that harm could not be undone afterwards.
func (c *change) checkFiles(ctx context.Context) error {
	beginners := slices.DeleteFunc(slices.Clone(c.order), func(n *remote.Node) bool { return !c.beginsToNeedDisk(n) })
	for _, n := range beginners {
		if c.name != "appendonly" && n.Info["rdb_last_bgsave_status"] == "err" {
			return fmt.Errorf("the last save of %s has failed, so it would refuse writes: check its disk, and run BGSAVE", n)
		}
	}
	needs := dumpSize(ctx, c.runner, c.fleet)
	switch c.name {
	case "stop-writes-on-bgsave-error":
		return nil
	case "save":
		needs = c.repeatedDumps(needs)
	}
	short, err := shortDisks(c.runner, beginners, spaceForAny, needs)
	if short != "" {
		return fmt.Errorf("writes would stop, as the data does not fit on every disk:%s", short)
	}
	return err
}

// beginsToNeedDisk reports whether the new value makes n's writes depend on its disk. A failed dump stops writes only
// if both save and stop-writes-on-bgsave-error are on.
func (c *change) beginsToNeedDisk(n *remote.Node) bool {
	isOff := func(value string) bool { return value == "" || strings.EqualFold(value, "no") }
	if isOff(c.value) || !isOff(c.before[n]) {
		return false
	}
	partners := map[string]string{"save": "stop-writes-on-bgsave-error", "stop-writes-on-bgsave-error": "save"}
	if partners[c.name] == "" {
		return true
	}
	// If the server does not reveal the partner directive, assume that it is on.
	value, known, _ := n.Directive(partners[c.name])
	return !known || !isOff(value)
}

// repeatedDumps returns the disk space needed with the save directive on: room for two dumps, since each is written
// beside the previous one. A server that has saved or loaded data may already have the first on disk, but no command
// reveals that. For such a server, room for one is accepted with a warning.
func (c *change) repeatedDumps(dump need) need {
	return func(n *remote.Node, free int64) int64 {
		one := dump(n, free/2)
		mayHaveDump := n.Info.Int("rdb_saves") > 0 || n.Info.Int("rdb_last_load_keys_loaded") > 0
		if !mayHaveDump || free >= 2*one {
			return 2 * one
		}
		c.ui.Caveat("the disk of %s has no room for two more dumps, so writes stop unless it has a full-sized one already", n)
		return one
	}
}

// checkShardValue refuses the values that no shard can have, or that must differ between the nodes of a cluster.
func checkShardValue(name, value string) error {
	switch {
	case name == "min-sync-replicas" && value == "0", name == "appendonly" && strings.EqualFold(value, "no"):
		return fmt.Errorf("the shards of a strict cluster cannot do without %s", name)
	case strings.HasPrefix(name, "cluster-announce-"):
		return fmt.Errorf("%s %s", name, isAddress)
	}
	return nil
}
