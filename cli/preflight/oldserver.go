package preflight

import (
	"cmp"
	"fmt"

	"valkey/cli/remote"
	"valkey/cli/report"
)

// IsOurs reports whether the last INFO of n is not that of Redis or Valkey.
func IsOurs(n *remote.Node) bool { return cmp.Or(n.Info["fencing_epoch"], n.Info["role_epoch"]) != "" }

// Product names the program of an old server.
func Product(n *remote.Node) string {
	if version := n.Info["valkey_version"]; version != "" {
		return "Valkey " + version
	}
	return "Redis " + n.Info["redis_version"]
}

func hasVersion(version string, major, minor int) bool {
	var a, b int
	_, err := fmt.Sscanf(version, "%d.%d", &a, &b)
	return err == nil && (a > major || a == major && b >= minor)
}

// ReadsOurDumps reports whether n could take a full sync from the fleet. An older server finds that out only after it
// has dropped its own data.
func ReadsOurDumps(n *remote.Node) bool { return hasVersion(n.Info["redis_version"], 7, 2) }

// CheckFullSync fails if old could not take a full sync of the primary's present data.
func CheckFullSync(primary, old *remote.Node) error {
	var hashes int64
	databases, _ := old.Record("CONFIG", "GET", "databases") // If that is refused, so is the rest of the task.
	for db := range DatabasesWithKeys(primary) {
		hashes += infoValue(primary.Info[fmt.Sprint("db", db)], "keys_with_volatile_items")
		if limit := databases.Int("databases"); limit > 0 && int64(db) >= limit {
			return fmt.Errorf("%s lacks database %d", old, db)
		}
	}
	if hashes > 0 && !hasVersion(old.Info["valkey_version"], 9, 0) {
		return fmt.Errorf("%s cannot copy hash fields with a TTL, which are in %s: remove those TTLs with HPERSIST",
			Product(old), report.Count(hashes, "key"))
	}
	return nil
}

// Evictions names the first of the replicas that would evict keys after its promotion.
func Evictions(replicas ...*remote.Node) (f Findings) {
	for _, n := range replicas {
		if excess := excessMemory(n); excess > 0 && n.Info["maxmemory_policy"] != "noeviction" {
			f.doubt("%s will evict about %s of keys, unless you raise its maxmemory", n.Target.Address(), report.Size(excess))
			break
		}
	}
	return f
}

func excessMemory(n *remote.Node) int64 {
	if limit := n.Info.Int("maxmemory"); limit > 0 {
		return n.CountedMemory() - limit
	}
	return 0
}

// CheckTakesData fails if replica has missed commands, or would refuse writes after its promotion.
func CheckTakesData(replica *remote.Node) error {
	if limit, used := replica.Info.Int("maxmemory"), replica.Unevictable(); limit > 0 && used > limit {
		return fmt.Errorf("%s needs %s for the data, and its maxmemory is %s: raise that", replica, report.Size(used),
			report.Size(limit))
	}
	return CheckRunsStream(replica)
}

// CheckRunsStream fails if replica could not run a command of its primary.
func CheckRunsStream(replica *remote.Node) error {
	if replica.Info["replica_failed_commands"] == "" {
		return nil
	}
	return fmt.Errorf("%s lacks a command, module or database that its primary uses, and its log says which. Add that, "+
		"or delete those keys. Then send it REPLICAOF NO ONE, and REPLICAOF %s %s", replica, replica.Info["master_host"],
		replica.Info["master_port"])
}
