package preflight

import (
	"cmp"
	"fmt"
	"slices"

	"valkey/cli/remote"
	"valkey/configs"
	"valkey/protocol/outlook"
)

// VitalSettings are the directives in which a difference breaks slot moves, or a promise to clients.
var VitalSettings = settings(vitalDirectives)

// EvictableDatabases is the one setting in which a difference lets a shard evict the keys that the others spare.
var EvictableDatabases = settings([]string{outlook.EvictableDatabases})

// Settings are all directives that should be equal on all shards. They include those that a failover should not change.
var Settings = settings(slices.Concat(vitalDirectives, outlook.Directives(), []string{
	"replicate-acl", "acl-pubsub-default", "tls-auth-clients", "tls-auth-clients-user", "cluster-preferred-endpoint-type",
	"no-appendfsync-on-rewrite", "aof-timestamp-enabled", "aof-keep-replaced-seconds", "set-aside", "shutdown-on-sigterm",
	"replica-serve-stale-data", "extended-redis-compatibility", "lua-enable-insecure-api",
	"json.max-*", "bf.bloom-*", "search.max-*",
}))

var vitalDirectives = []string{
	"databases", "cluster-databases", "primaryuser", "primaryauth", "tls-cluster", "tls-replication", "min-sync-replicas",
	"appendfsync", "maxmemory-policy", "notify-keyspace-events", outlook.EvictableDatabases,
}

func settings(directives []string) Aspect {
	read := func(n *remote.Node) (map[string]string, error) {
		values, err := n.Record(append([]string{"CONFIG", "GET"}, directives...)...)
		if err == nil { // A release that lacks this directive does differ from one that uses it.
			values[outlook.EvictableDatabases] = cmp.Or(values[outlook.EvictableDatabases], outlook.AllDatabases)
		}
		return values, err
	}
	return Aspect{"settings", read, describeSetting}
}

func describeSetting(d difference) string {
	if d.missing || d.extra { // The directive belongs to another release, or to a module.
		return ""
	}
	text := fmt.Sprintf("%s and %s differ in %s", d.model, d.servers, d.item)
	directive, known := configs.Lookup(d.item)
	if known && directive.Flags&configs.Sensitive == 0 {
		text += fmt.Sprintf(" (%q and %q)", d.wanted, d.found)
	}
	if known && directive.Flags&configs.Immutable != 0 {
		return text + ": change the servers' files, and restart them"
	}
	return text + ": run configure " + d.item + " VALUE, which reaches all shards that have been added"
}
