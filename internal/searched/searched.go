// Package searched lists the words for which the scripts of charts, operators and load balancers search Valkey's
// replies, with grep or a test for a substring. Nothing that this project adds to those replies may contain one.
// Only tests use it.
package searched

import (
	"slices"
	"strings"
)

// info maps each word that is searched in INFO, CLUSTER INFO or CLIENT LIST to Valkey's fields that contain it.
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

// InInfo returns a searched word that a field of INFO, or a text in one, has although Valkey's would not; "" for none.
// Valkey's own lines with several values, such as "slave0", are not to be passed.
func InInfo(text string) string {
	for word, fields := range info {
		if strings.Contains(text, word) && !slices.Contains(fields, text) {
			return word
		}
	}
	return ""
}

// sentinel has the flags of a sentinel's records and the first words of its replies.
var sentinel = []string{
	"s_down", "o_down", "sdown", "odown", "disconnected", "master_down", "failover_in_progress", "reconf_",
	"master_reboot", "flags", "runid", "num-slaves", "num-other-sentinels", "master-link-status", "slave-priority",
	"role-reported", "OK", "NOQUORUM", "NOGOODSLAVE", "INPROG",
}

// InSentinel returns a searched word in a field or text that is added to a reply of SENTINEL; "" for none.
func InSentinel(text string) string {
	if n := slices.IndexFunc(sentinel, func(word string) bool { return strings.Contains(text, word) }); n >= 0 {
		return sentinel[n]
	}
	return ""
}
