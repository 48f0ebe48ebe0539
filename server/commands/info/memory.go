package info

import (
	"valkey/frontend/session/report"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
)

var memoryFields = []field{
	{"used_memory", func(r *reading) any { return r.memory.Used }},
	{"used_memory_human", func(r *reading) any { return report.Human(r.memory.Used) }},
	{"used_memory_rss", func(r *reading) any { return r.memory.Resident }},
	{"used_memory_rss_human", func(r *reading) any { return report.Human(r.memory.Resident) }},
	{"used_memory_peak", func(r *reading) any { return r.memory.Peak }},
	{"used_memory_peak_human", func(r *reading) any { return report.Human(r.memory.Peak) }},
	{"used_memory_peak_perc", func(r *reading) any { return report.Percent(r.memory.PeakPercent()) }},
	{"used_memory_overhead", func(r *reading) any { return r.memory.Overhead() }},
	{"used_memory_startup", func(r *reading) any { return r.memory.Startup }},
	{"used_memory_dataset", func(r *reading) any { return r.memory.Dataset }},
	{"used_memory_dataset_perc", func(r *reading) any { return report.Percent(r.memory.DatasetPercent()) }},
	{"allocator_allocated", func(r *reading) any { return r.memory.Allocated }},
	{"allocator_active", func(r *reading) any { return r.memory.Active }},
	{"allocator_resident", func(r *reading) any { return r.memory.Held }},
	{"allocator_muzzy", constant(0)},
	{"total_system_memory", func(r *reading) any { return r.memory.Machine }},
	{"total_system_memory_human", func(r *reading) any { return report.Human(r.memory.Machine) }},
	{"used_memory_lua", func(r *reading) any { return r.scripts.EvalVM }},
	{"used_memory_vm_eval", func(r *reading) any { return r.scripts.EvalVM }},
	{"used_memory_lua_human", func(r *reading) any { return report.Human(r.scripts.EvalVM) }},
	{"used_memory_scripts_eval", func(r *reading) any { return r.scripts.EvalBytes }},
	{"number_of_cached_scripts", func(r *reading) any { return r.scripts.Scripts }},
	{"number_of_functions", func(r *reading) any { return r.scripts.Functions }},
	{"number_of_libraries", func(r *reading) any { return r.scripts.Libraries }},
	{"used_memory_vm_functions", func(r *reading) any { return r.scripts.FunctionVM }},
	{"used_memory_vm_total", func(r *reading) any { return r.scripts.VM() }},
	{"used_memory_vm_total_human", func(r *reading) any { return report.Human(r.scripts.VM()) }},
	{"used_memory_functions", func(r *reading) any { return r.scripts.LibraryBytes }},
	{"used_memory_scripts", func(r *reading) any { return r.memory.Scripts }},
	{"used_memory_scripts_human", func(r *reading) any { return report.Human(r.memory.Scripts) }},
	{"maxmemory", func(r *reading) any { return r.Config.Maxmemory }},
	{"maxmemory_human", func(r *reading) any { return report.Human(r.Config.Maxmemory) }},
	{"maxmemory_policy", func(r *reading) any { return r.Config.MaxmemoryPolicy.String() }},
	{"allocator_frag_ratio", func(r *reading) any { return report.Ratio(r.memory.AllocatorFragmentation()) }},
	{"allocator_frag_bytes", func(r *reading) any { return r.memory.Active - r.memory.Allocated }},
	{"allocator_rss_ratio", func(r *reading) any { return report.Ratio(engine.Ratio(r.memory.Held, r.memory.Active)) }},
	{"allocator_rss_bytes", func(r *reading) any { return r.memory.Held - r.memory.Active }},
	{"rss_overhead_ratio", func(r *reading) any { return report.Ratio(engine.Ratio(r.memory.Resident, r.memory.Held)) }},
	{"rss_overhead_bytes", func(r *reading) any { return int64(r.memory.Resident - r.memory.Held) }},
	{"mem_fragmentation_ratio", func(r *reading) any { return report.Ratio(r.memory.Fragmentation()) }},
	{"mem_fragmentation_bytes", func(r *reading) any { return int64(r.memory.Resident - r.memory.Used) }},
	{"mem_not_counted_for_evict", func(r *reading) any { return r.Memory.NotEvictable() + r.memory.AOF }},
	{"mem_unevictable", unevictable},
	{"mem_replication_backlog", func(r *reading) any { return r.memory.Backlog }},
	{"mem_total_replication_buffers", func(r *reading) any {
		return r.memory.Backlog + r.memory.Replicas + r.memory.Reserve
	}},
	{"mem_replicas_repl_buffer", func(r *reading) any { return r.memory.Reserve }},
	{"mem_clients_slaves", func(r *reading) any { return r.memory.Replicas }},
	{"mem_clients_normal", func(r *reading) any { return r.memory.Clients }},
	{"mem_cluster_links", func(r *reading) any { return routing.LinkBytes(r.Parts) }},
	{"mem_cluster_slot_import", func(r *reading) any { return routing.MoveUsageOf(r.Parts).ImportBytes }},
	{"mem_cluster_slot_export", func(r *reading) any { return routing.MoveUsageOf(r.Parts).ExportBytes }},
	{"mem_aof_buffer", func(r *reading) any { return r.memory.AOF }},
	{"mem_allocator", constant("arena")},
	{"mem_overhead_db_hashtable_rehashing", constant(0)},
	{"active_defrag_running", func(r *reading) any { return r.Compactor.Percent() }},
	{"lazyfree_pending_objects", func(r *reading) any { return r.Store.Pending() + r.Store.FreeingOpaque() }},
	{"lazyfreed_objects", func(r *reading) any { return r.Store.Reclaimed() + r.Stats.ReserveDropped }},
}

// unevictable is shown only where some databases are spared, since the estimate may have to sample keys.
func unevictable(r *reading) any {
	if r.Config.EvictableDatabases == nil {
		return nil
	}
	return r.Evictor.Unevictable()
}
