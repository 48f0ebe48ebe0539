package search

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"valkey/frontend/session/report"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/query"
)

// queryCounts counts queries for INFO, from the point at which they have been parsed. CONFIG RESETSTAT does not reset
// them, as in valkey-search.
type queryCounts struct{ vector, hybrid, other, succeeded, failed int }

func (n *queryCounts) begin(q *query.Query) {
	switch {
	case q.KNN == nil:
		n.other++
	case q.Filter == nil:
		n.vector++
	default:
		n.hybrid++
	}
}

func (n *queryCounts) count(err error) {
	if err == nil {
		n.succeeded++
	} else {
		n.failed++
	}
}

type field = report.Field[*module]

// total returns an INFO field that calls the given function on every index and sums the results.
func total(name string, of func(*search.Index) int) field {
	return field{Name: name, Value: func(m *module) any { return m.sum(of) }}
}

func (m *module) sum(of func(*search.Index) int) (n int) {
	for _, ix := range m.All() {
		n += of(ix)
	}
	return n
}

func indexingStatus(m *module) any {
	if m.sum(func(ix *search.Index) int { return oneIf(ix.Progress().Backfilling) }) > 0 {
		return "IN_PROGRESS"
	}
	return "NO_ACTIVITY"
}

// counted returns an INFO field that shows one of the registry's counters.
func counted(name string, of func(*search.Counts) *atomic.Int64) field {
	return field{Name: name, Value: func(m *module) any { return of(&m.Counts).Load() }}
}

// absent returns INFO fields with a constant value, one for each of the space-separated names. Dashboards for
// valkey-search read them, but they describe components and failures that this module does not have.
func absent(value int, names string) (rows []field) {
	for name := range strings.FieldsSeq(names) {
		rows = append(rows, field{Name: "search_" + name, Value: func(*module) any { return value }})
	}
	return rows
}

// unmeasured is the value that valkey-search reports for an unknown CPU usage.
const unmeasured = -1

// humanBytes formats the memory of the indexes in MiB, as valkey-search does.
func humanBytes(m *module) any { return fmt.Sprintf("%.2fMiB", float64(m.Bytes())/(1<<20)) }

// sections returns the module's sections of INFO.
func sections(e *engine.Parts) []report.Section {
	type counts = *search.Counts
	section := func(name string, groups ...[]field) report.Section {
		fields := slices.Concat(groups...)
		rows := func(b []byte) []byte { return report.Rows(b, fields, moduleOf(e)) }
		return report.Section{Name: name, Title: name, Rows: rows}
	}
	return []report.Section{
		section("search_memory", []field{
			{Name: "search_used_memory_bytes", Value: func(m *module) any { return m.Bytes() }},
			{Name: "search_used_memory_human", Value: humanBytes},
		}, absent(0, "index_reclaimable_memory")),
		section("search_index_stats", []field{
			total("search_number_of_indexes", func(*search.Index) int { return 1 }),
			total("search_number_of_attributes", func(ix *search.Index) int { return len(ix.Schema.Fields) }),
			total("search_total_indexed_documents", (*search.Index).Len),
			{Name: "search_total_active_write_threads", Value: func(m *module) any { return m.Writers() }},
		}),
		section("search_indexing", []field{{Name: "search_background_indexing_status", Value: indexingStatus}}),
		section("search_thread-pool", []field{
			total("search_writer_queue_size", func(ix *search.Index) int { return ix.Progress().Backlog }),
			counted("search_query_queue_size", func(c counts) *atomic.Int64 { return &c.Waiting }),
		}, absent(unmeasured, "used_read_cpu used_write_cpu"),
			absent(0, "worker_pool_suspend_cnt writer_resumed_cnt reader_resumed_cnt writer_suspension_expired_cnt")),
		section("search_query", []field{
			{Name: "search_successful_requests_count", Value: func(m *module) any { return m.queries.succeeded }},
			{Name: "search_failure_requests_count", Value: func(m *module) any { return m.queries.failed }},
			{Name: "search_vector_requests_count", Value: func(m *module) any { return m.queries.vector }},
			{Name: "search_hybrid_requests_count", Value: func(m *module) any { return m.queries.hybrid }},
			{Name: "search_nonvector_requests_count", Value: func(m *module) any { return m.queries.other }},
			counted("search_inline_filtering_requests_count", func(c counts) *atomic.Int64 { return &c.Walked }),
			counted("search_prefiltering_requests_count", func(c counts) *atomic.Int64 { return &c.Scanned }),
		}, absent(0, "result_record_dropped_count")),
		section("search_rdb", []field{
			counted("search_rdb_load_success_cnt", func(c counts) *atomic.Int64 { return &c.Loaded }),
			counted("search_rdb_load_failure_cnt", func(c counts) *atomic.Int64 { return &c.Refused }),
			counted("search_rdb_save_success_cnt", func(c counts) *atomic.Int64 { return &c.Saved }),
		}, absent(0, "rdb_save_failure_cnt")),
		section("search_hnswlib", absent(0, `hnsw_add_exceptions_count hnsw_remove_exceptions_count
			hnsw_modify_exceptions_count hnsw_search_exceptions_count hnsw_create_exceptions_count`)),
		section("search_string_interning", absent(0, "string_interning_store_size")),
		section("search_vector_externing", absent(0, `vector_externing_entry_count vector_externing_hash_extern_errors
			vector_externing_generated_value_cnt vector_externing_num_lru_entries vector_externing_lru_promote_cnt
			vector_externing_deferred_entry_cnt`)),
	}
}
