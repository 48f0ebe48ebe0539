package info

import (
	"math"

	"valkey/frontend/session/report"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
)

var persistenceFields = []field{
	{"loading", func(r *reading) any { return r.saving.Loading && !r.saving.AsyncLoading }},
	{"async_loading", func(r *reading) any { return r.saving.AsyncLoading }},
	{"current_cow_peak", func(r *reading) any { return r.saving.OldBytesPeak }},
	{"current_cow_size", func(r *reading) any { return r.saving.OldBytes }},
	{"current_cow_size_age", constant(0)},
	{"current_fork_perc", func(r *reading) any { return report.Ratio(part(r.saving.SaveProcessed, r.saving.SaveKeys)) }},
	{"current_save_keys_processed", func(r *reading) any { return r.saving.SaveProcessed }},
	{"current_save_keys_total", func(r *reading) any { return r.saving.SaveKeys }},
	{"rdb_changes_since_last_save", func(r *reading) any { return r.Keyspace.Dirty() }},
	{"rdb_bgsave_in_progress", func(r *reading) any { return r.saving.SaveRunning }},
	{"rdb_last_save_time", func(r *reading) any { return r.saving.LastSave }},
	{"rdb_last_bgsave_status", func(r *reading) any { return status(r.saving.LastSaveOK) }},
	{"rdb_last_bgsave_time_sec", func(r *reading) any { return r.saving.LastSaveTime }},
	{"rdb_current_bgsave_time_sec", func(r *reading) any { return r.saving.SaveTime }},
	{"rdb_current_bgsave_type", func(r *reading) any { return saveType(r.saving.SaveRunning) }},
	{"rdb_last_bgsave_type", func(r *reading) any { return saveType(r.saving.LastSaveTime >= 0) }},
	{"forkless_estimated_seconds_remaining", func(r *reading) any { return saveSecondsLeft(&r.saving) }},
	{"rdb_saves", func(r *reading) any { return r.saving.Saves }},
	{"rdb_last_cow_size", func(r *reading) any { return r.saving.LastOldBytes }},
	{"rdb_last_load_keys_expired", func(r *reading) any { return r.saving.LoadExpired }},
	{"rdb_last_load_keys_loaded", func(r *reading) any { return r.saving.LoadKeys }},
	{"aof_enabled", func(r *reading) any { return r.saving.AOF.Enabled }},
	{"aof_rewrite_in_progress", func(r *reading) any { return r.saving.AOF.RewriteRunning }},
	{"aof_rewrite_scheduled", func(r *reading) any { return r.saving.AOF.RewriteScheduled }},
	{"aof_last_rewrite_time_sec", func(r *reading) any { return r.saving.AOF.LastRewriteTime }},
	{"aof_current_rewrite_time_sec", func(r *reading) any { return r.saving.AOF.RewriteTime }},
	{"aof_last_bgrewrite_status", func(r *reading) any { return status(r.saving.AOF.LastRewriteOK) }},
	{"aof_rewrites", func(r *reading) any { return r.saving.AOF.Rewrites }},
	{"aof_rewrites_consecutive_failures", func(r *reading) any { return r.saving.AOF.RewriteFailures }},
	{"aof_last_write_status", func(r *reading) any { return status(r.saving.AOF.LastWriteOK) }},
	{"aof_last_cow_size", func(r *reading) any { return r.saving.AOF.LastOldBytes }},
	{"module_fork_in_progress", constant(0)},
	{"module_fork_last_cow_size", constant(0)},
	{"slot_migration_fork_in_progress", func(r *reading) any { return routing.MoveUsageOf(r.Parts).Snapshotting }},
	{"set_aside_items", func(r *reading) any { return r.saving.SetAside.Items }},
	{"set_aside_bytes", func(r *reading) any { return r.saving.SetAside.Bytes }},
	{"set_aside_failures", func(r *reading) any { return r.saving.SetAside.Failures }},
	{"set_aside_blocks_sync", func(r *reading) any { return r.saving.SetAside.Obstacle != "" }},
	{"set_aside_obstacle", func(r *reading) any {
		return report.Unless(r.saving.SetAside.Obstacle == "", r.saving.SetAside.Obstacle)
	}},
	{"set_aside_latest", func(r *reading) any {
		return report.Unless(r.saving.SetAside.Latest == "", r.saving.SetAside.Latest)
	}},
	{"set_aside_latest_why", func(r *reading) any {
		return report.Unless(r.saving.SetAside.Latest == "", r.saving.SetAside.LatestWhy)
	}},

	{"aof_current_size", ofAOF(func(a *engine.AOFState) any { return a.Size })},
	{"aof_base_size", ofAOF(func(a *engine.AOFState) any { return a.BaseSize })},
	{"aof_pending_rewrite", ofAOF(func(a *engine.AOFState) any { return a.RewriteScheduled })},
	{"aof_buffer_length", ofAOF(func(a *engine.AOFState) any { return a.BufferBytes })},
	{"aof_pending_bio_fsync", ofAOF(func(a *engine.AOFState) any { return a.PendingFsyncs })},
	{"aof_delayed_fsync", ofAOF(func(a *engine.AOFState) any { return a.DelayedFsyncs })},
	{"aof_oldest_time", ofAOF(func(a *engine.AOFState) any { return a.OldestTime })},
	{"aof_replaced_bytes", ofAOF(func(a *engine.AOFState) any { return a.ReplacedBytes })},
	{"aof_history_short", ofAOF(func(a *engine.AOFState) any { return a.HistoryShort })},

	{"loading_start_time", ofLoad(func(p *engine.Persistence) any { return p.LoadStarted })},
	{"loading_total_bytes", ofLoad(func(p *engine.Persistence) any { return p.LoadTotal })},
	{"loading_rdb_used_mem", ofLoad(func(p *engine.Persistence) any { return p.LoadUsedMem })},
	{"loading_loaded_bytes", ofLoad(func(p *engine.Persistence) any { return p.LoadBytes })},
	{"loading_loaded_perc", ofLoad(func(p *engine.Persistence) any { return report.Ratio(loadedPercent(p)) })},
	{"loading_eta_seconds", func(r *reading) any {
		if !r.saving.Loading {
			return nil
		}
		return loadSecondsLeft(&r.saving)
	}},
}

// ofAOF returns the value function for a field that is shown only while the AOF is enabled.
func ofAOF(value func(*engine.AOFState) any) func(*reading) any {
	return func(r *reading) any { return report.Unless(!r.saving.AOF.Enabled, value(&r.saving.AOF)) }
}

// ofLoad returns the value function for a field that is shown only while data is being loaded.
func ofLoad(value func(*engine.Persistence) any) func(*reading) any {
	return func(r *reading) any { return report.Unless(!r.saving.Loading, value(&r.saving)) }
}

func status(ok bool) string {
	if ok {
		return "ok"
	}
	return "err"
}

// saveType returns the INFO name for the type of a background save: "forkless", or "none" if there is no such save.
func saveType(exists bool) string {
	if exists {
		return "forkless"
	}
	return "none"
}

// saveSecondsLeft estimates the remaining time of a background save from its pace so far. It returns -1 if no save is
// running or no key has been saved yet.
func saveSecondsLeft(p *engine.Persistence) int64 {
	if !p.SaveRunning || p.SaveProcessed == 0 {
		return -1
	}
	left := float64(max(p.SaveKeys-p.SaveProcessed, 0))
	return int64(math.Ceil(p.SaveElapsed.Seconds() * left / float64(p.SaveProcessed)))
}

// part returns n as a percentage of total.
func part(n, total int) float64 {
	if total == 0 {
		return 0
	}
	return float64(n) / float64(total) * 100
}

// loadedPercent returns the progress of a load. If the total size is unknown, it uses the memory that the data took
// when it was saved as an estimate.
func loadedPercent(p *engine.Persistence) float64 {
	switch {
	case p.LoadTotal > 0:
		return float64(p.LoadBytes) / float64(p.LoadTotal) * 100
	case p.LoadUsedMem > 0:
		return min(float64(p.LoadBytes)/float64(p.LoadUsedMem)*100, 99.99)
	}
	return 0
}

func loadSecondsLeft(p *engine.Persistence) int64 {
	left := int64(1)
	switch {
	case p.LoadTotal > 0:
		left = p.LoadTotal - p.LoadBytes
	case p.LoadUsedMem > 0:
		left = max(p.LoadUsedMem-p.LoadBytes, 1)
	}
	elapsed := p.LoadSeconds
	if elapsed == 0 {
		return 1 // It is too early for an estimate.
	}
	return elapsed * left / (p.LoadBytes + 1)
}
