package preflight

import (
	"fmt"
	"slices"

	"valkey/cli/remote"
	"valkey/configs"
	"valkey/frontend/outlook"
)

// Settings are the directives that should be equal on all shards.
var Settings = Aspect{"settings", readSettings, describeSetting}

// shardDirectives are compared besides those that a failover should not change. A difference breaks slot moves, or
// makes what clients and operators can rely on depend on a key's slot.
var shardDirectives = []string{
	"databases", "cluster-databases", "primaryuser", "primaryauth", "replicate-acl", "acl-pubsub-default",
	"tls-cluster", "tls-replication", "tls-auth-clients", "tls-auth-clients-user", "cluster-preferred-endpoint-type",
	"no-appendfsync-on-rewrite", "aof-timestamp-enabled", "aof-keep-replaced-seconds", "set-aside", "shutdown-on-sigterm",
	"replica-serve-stale-data", "extended-redis-compatibility", "lua-enable-insecure-api",
	"json.max-*", "bf.bloom-*", "search.max-*",
}

func readSettings(n *remote.Node) (map[string]string, error) {
	return n.Record(slices.Concat([]string{"CONFIG", "GET"}, outlook.Directives(), shardDirectives)...)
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
