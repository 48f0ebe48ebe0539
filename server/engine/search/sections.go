package search

import (
	"valkey/frontend/session/report"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/query"
)

// queryCounts count FT.SEARCH and FT.AGGREGATE from where they are parsed. RESETSTAT leaves them, as in valkey-search.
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

// total is a row that adds up a number of every index.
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

// sections are the module's part of INFO.
func sections(e *engine.Engine) []report.Section {
	section := func(name string, fields ...field) report.Section {
		rows := func(b []byte) []byte { return report.Rows(b, fields, moduleOf(e)) }
		return report.Section{Name: name, Title: name, Rows: rows}
	}
	return []report.Section{
		section("search_memory",
			field{Name: "search_used_memory_bytes", Value: func(m *module) any { return m.Bytes() }},
			field{Name: "search_used_memory_human", Value: func(m *module) any { return report.Human(m.Bytes()) }}),
		section("search_index_stats",
			total("search_number_of_indexes", func(*search.Index) int { return 1 }),
			total("search_number_of_attributes", func(ix *search.Index) int { return len(ix.Schema.Fields) }),
			total("search_total_indexed_documents", (*search.Index).Len)),
		section("search_indexing",
			field{Name: "search_background_indexing_status", Value: indexingStatus},
			total("search_writer_queue_size", func(ix *search.Index) int { return ix.Progress().Backlog })),
		section("search_query",
			field{Name: "search_successful_requests_count", Value: func(m *module) any { return m.queries.succeeded }},
			field{Name: "search_failure_requests_count", Value: func(m *module) any { return m.queries.failed }},
			field{Name: "search_vector_requests_count", Value: func(m *module) any { return m.queries.vector }},
			field{Name: "search_hybrid_requests_count", Value: func(m *module) any { return m.queries.hybrid }},
			field{Name: "search_nonvector_requests_count", Value: func(m *module) any { return m.queries.other }}),
	}
}
