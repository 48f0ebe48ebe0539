// Package searched lists the words that the scripts of Helm charts, operators and load balancers look for in Valkey's
// replies, with grep or a substring test. Nothing that this project adds to those replies may contain one, or the
// scripts could match it by mistake. Only tests use this package.
package searched

import (
	"slices"
	"strings"
)

// info maps each word that scripts look for in INFO, CLUSTER INFO or CLIENT LIST to Valkey's own fields that contain
// it.
var info = map[string][]string{
	"role":                    {"role"},
	"master_host":             {"master_host"},
	"master_port":             {"master_port"},
	"master_link_status":      {"master_link_status"},
	"master_sync_in_progress": {"master_sync_in_progress"},
	"master_repl_offset":      {"master_repl_offset"},
	"master_failover_state":   {"master_failover_state"},
	"slave_repl_offset":       {"slave_repl_offset"},
	"slave_priority":          {"slave_priority"},
	"connected_slaves":        {"connected_slaves"},
	"connected_clients":       {"connected_clients"},
	"run_id":                  {"run_id"},
	"redis_version":           {"redis_version"},
	"uptime_in_seconds":       {"uptime_in_seconds"},
	"rdb_bgsave_in_progress":  {"rdb_bgsave_in_progress"},
	"aof_rewrite_in_progress": {"aof_rewrite_in_progress"},
	"cluster_state":           {"cluster_state"},
	"cluster_enabled":         {"cluster_enabled"},
	"cluster_known_nodes":     {"cluster_known_nodes"},
	"cluster_slots_assigned":  {"cluster_slots_assigned"},
	"sentinel_masters":        {"sentinel_masters"},
	"loading": {
		"loading", "async_loading", "loading_start_time", "loading_total_bytes", "loading_rdb_used_mem",
		"loading_loaded_bytes", "loading_loaded_perc", "loading_eta_seconds",
	},
	// These are parts of the lines about replicas, databases and a sentinel's primaries.
	"online": nil, "state=": nil, "offset=": nil, "lag=": nil, "ip=": nil, "keys=": nil,
	"status=": nil, "address=": nil, "slaves=": nil, "sentinels=": nil,
}

// InInfo checks text, an INFO field's name or value, for words that scripts search INFO for. It returns one such word,
// or "" if there is none or if text is one of Valkey's own fields with that word. Do not pass Valkey's own multi-value
// lines, such as "slave0".
func InInfo(text string) string {
	for word, fields := range info {
		if strings.Contains(text, word) && !slices.Contains(fields, text) {
			return word
		}
	}
	return ""
}

// sentinel lists the words that scripts look for in SENTINEL replies: flags, field names and the first words of
// replies.
var sentinel = []string{
	"s_down", "o_down", "sdown", "odown", "disconnected", "master_down", "failover_in_progress", "reconf_",
	"master_reboot", "flags", "runid", "num-slaves", "num-other-sentinels", "master-link-status", "slave-priority",
	"role-reported", "OK", "NOQUORUM", "NOGOODSLAVE", "INPROG",
}

// InSentinel checks text, which this project adds to a SENTINEL reply, for words that scripts search such replies for.
// It returns one such word, or "" if there is none.
func InSentinel(text string) string {
	if n := slices.IndexFunc(sentinel, func(word string) bool { return strings.Contains(text, word) }); n >= 0 {
		return sentinel[n]
	}
	return ""
}
