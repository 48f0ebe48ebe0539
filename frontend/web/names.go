package web

// exporterNames maps an INFO field to redis_exporter's name for it, without the prefix, where the two differ.
var exporterNames = map[string]string{
	"maxclients":                          "max_clients",
	"allocator_active":                    "allocator_active_bytes",
	"allocator_allocated":                 "allocator_allocated_bytes",
	"allocator_resident":                  "allocator_resident_bytes",
	"allocator_muzzy":                     "allocator_muzzy_bytes",
	"used_memory":                         "memory_used_bytes",
	"used_memory_rss":                     "memory_used_rss_bytes",
	"used_memory_peak":                    "memory_used_peak_bytes",
	"used_memory_lua":                     "memory_used_lua_bytes",
	"used_memory_vm_eval":                 "memory_used_vm_eval_bytes",
	"used_memory_scripts_eval":            "memory_used_scripts_eval_bytes",
	"used_memory_overhead":                "memory_used_overhead_bytes",
	"used_memory_startup":                 "memory_used_startup_bytes",
	"used_memory_dataset":                 "memory_used_dataset_bytes",
	"used_memory_vm_functions":            "memory_used_vm_functions_bytes",
	"used_memory_scripts":                 "memory_used_scripts_bytes",
	"used_memory_functions":               "memory_used_functions_bytes",
	"used_memory_vm_total":                "memory_used_vm_total",
	"total_system_memory":                 "total_system_memory_bytes",
	"maxmemory":                           "memory_max_bytes",
	"mem_cluster_links":                   "mem_cluster_links_bytes",
	"mem_aof_buffer":                      "mem_aof_buffer_bytes",
	"mem_replication_backlog":             "mem_replication_backlog_bytes",
	"mem_not_counted_for_evict":           "mem_not_counted_for_eviction_bytes",
	"mem_total_replication_buffers":       "mem_total_replication_buffers_bytes",
	"mem_overhead_db_hashtable_rehashing": "mem_overhead_db_hashtable_rehashing_bytes",
	"active_defrag_hits":                  "defrag_hits",
	"active_defrag_misses":                "defrag_misses",
	"active_defrag_key_hits":              "defrag_key_hits",
	"active_defrag_key_misses":            "defrag_key_misses",

	"loading":                      "loading_dump_file",
	"rdb_last_save_time":           "rdb_last_save_timestamp_seconds",
	"rdb_last_bgsave_time_sec":     "rdb_last_bgsave_duration_sec",
	"rdb_current_bgsave_time_sec":  "rdb_current_bgsave_duration_sec",
	"rdb_saves":                    "rdb_saves_total",
	"rdb_last_cow_size":            "rdb_last_cow_size_bytes",
	"rdb_last_load_keys_expired":   "rdb_last_load_expired_keys",
	"rdb_last_load_keys_loaded":    "rdb_last_load_loaded_keys",
	"aof_last_rewrite_time_sec":    "aof_last_rewrite_duration_sec",
	"aof_current_rewrite_time_sec": "aof_current_rewrite_duration_sec",
	"aof_last_cow_size":            "aof_last_cow_size_bytes",
	"aof_current_size":             "aof_current_size_bytes",
	"aof_base_size":                "aof_base_size_bytes",

	"total_connections_received":                "connections_received_total",
	"total_commands_processed":                  "commands_processed_total",
	"rejected_connections":                      "rejected_connections_total",
	"total_net_input_bytes":                     "net_input_bytes_total",
	"total_net_output_bytes":                    "net_output_bytes_total",
	"total_net_repl_input_bytes":                "net_repl_input_bytes_total",
	"total_net_repl_output_bytes":               "net_repl_output_bytes_total",
	"expired_keys":                              "expired_keys_total",
	"expired_stale_perc":                        "expired_stale_percentage",
	"expired_time_cap_reached_count":            "expired_time_cap_reached_total",
	"expire_cycle_cpu_milliseconds":             "expire_cycle_cpu_time_ms_total",
	"evicted_keys":                              "evicted_keys_total",
	"evicted_clients":                           "evicted_clients_total",
	"evicted_absent_clients":                    "evicted_absent_clients_total",
	"evicted_scripts":                           "evicted_scripts_total",
	"total_eviction_exceeded_time":              "eviction_exceeded_time_ms_total",
	"current_eviction_exceeded_time":            "current_eviction_exceeded_time_ms",
	"keyspace_hits":                             "keyspace_hits_total",
	"keyspace_misses":                           "keyspace_misses_total",
	"migrate_cached_sockets":                    "migrate_cached_sockets_total",
	"eventloop_cycles":                          "eventloop_cycles_total",
	"eventloop_duration_sum":                    "eventloop_duration_sum_usec_total",
	"eventloop_duration_cmd_sum":                "eventloop_duration_cmd_sum_usec_total",
	"client_query_buffer_limit_disconnections":  "client_query_buffer_limit_disconnections_total",
	"client_output_buffer_limit_disconnections": "client_output_buffer_limit_disconnections_total",
	"reply_buffer_shrinks":                      "reply_buffer_shrinks_total",
	"reply_buffer_expands":                      "reply_buffer_expands_total",
	"acl_access_denied_auth":                    "acl_access_denied_auth_total",
	"acl_access_denied_cmd":                     "acl_access_denied_cmd_total",
	"acl_access_denied_key":                     "acl_access_denied_key_total",
	"acl_access_denied_channel":                 "acl_access_denied_channel_total",
	"used_cpu_sys":                              "cpu_sys_seconds_total",
	"used_cpu_user":                             "cpu_user_seconds_total",
	"used_cpu_sys_children":                     "cpu_sys_children_seconds_total",
	"used_cpu_user_children":                    "cpu_user_children_seconds_total",

	"master_link_status":              "master_link_up",
	"repl_backlog_size":               "replication_backlog_bytes",
	"repl_backlog_active":             "repl_backlog_is_active",
	"repl_backlog_histlen":            "repl_backlog_history_bytes",
	"sync_full":                       "replica_resyncs_full",
	"sync_partial_ok":                 "replica_partial_resync_accepted",
	"sync_partial_err":                "replica_partial_resync_denied",
	"cluster_stats_messages_sent":     "cluster_messages_sent_total",
	"cluster_stats_messages_received": "cluster_messages_received_total",
}

// aboutPrimary are the fields of a replica that redis_exporter labels with the address of its primary.
var aboutPrimary = map[string]bool{
	"master_link_status": true, "master_last_io_seconds_ago": true, "master_sync_in_progress": true,
	"slave_repl_offset": true,
}

// identityFields are the labels of instance_info.
var identityFields = []string{
	"role", "redis_version", "valkey_version", "redis_build_id", "os", "maxmemory_policy", "tcp_port", "run_id",
	"process_id", "master_replid", "availability_zone",
}

// leftOut are the fields that get no series.
var leftOut = map[string]bool{
	// Strings that may happen to consist of digits.
	"redis_git_sha1": true, "redis_build_id": true, "run_id": true, "availability_zone": true, "master_host": true,
	"master_replid": true, "master_replid2": true, "sync_set": true,
	// CPU times of the thread that ran INFO, which for a scrape is not an event loop.
	"used_cpu_sys_main_thread": true, "used_cpu_user_main_thread": true,
	// Exported as sync_lease_seconds instead, and only by a primary.
	"sync_lease_ms": true,
}
