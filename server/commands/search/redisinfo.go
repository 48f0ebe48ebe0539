package search

import (
	"slices"

	"valkey/frontend/resp"
	"valkey/server/search"
	"valkey/server/search/schema"
	"valkey/server/search/text"
)

// writeRedisInfo writes FT.INFO in RediSearch's layout. Client libraries reconstruct the schema from this reply, partly
// by position. The reply ends with valkey-search's backfill fields.
func writeRedisInfo(w *resp.Writer, s *schema.Schema, r *search.Report) {
	p := beginMap(w)
	defer p.end()
	p.word("index_name", s.Name)
	options := slices.Clone(s.Hints)
	if !s.Offsets {
		options = append(options, "NOOFFSETS")
	}
	p.words("index_options", options)
	writeRedisDefinition(p.name("index_definition"), s)
	p.name("attributes").Array(len(s.Fields))
	for _, f := range s.Fields {
		writeRedisField(w, f)
	}
	p.number("num_docs", r.Documents)
	p.number("max_doc_id", r.Documents)
	p.number("num_terms", r.Terms)
	p.number("num_records", records(r))
	totalMB := writeSizes(p, s, r)
	p.number("hash_indexing_failures", r.Failures)
	p.number("indexing", oneIf(r.Backfilling))
	p.double("percent_indexed", r.Done)
	if !slices.Equal(s.StopWords, text.DefaultStopWords()) {
		p.words("stopwords_list", s.StopWords)
	}
	failures := beginMap(p.name("Index Errors"))
	failures.number("indexing failures", r.Failures)
	failures.word("last indexing error", "N/A") // Failures are only counted; their details are not kept.
	failures.word("last indexing error key", "N/A")
	failures.end()
	p.double("total_index_memory_sz_mb", totalMB)
	writeProgress(p, r)
}

func writeRedisDefinition(w *resp.Writer, s *schema.Schema) {
	p := beginMap(w)
	defer p.end()
	p.word("key_type", keyType(s))
	p.words("prefixes", s.Prefixes)
	p.double("default_score", s.Score)
	if s.Language != "english" {
		p.word("default_language", s.Language)
	}
	if s.ScoreField != "" {
		p.word("score_field", s.ScoreField)
	}
}

// writeRedisField describes one field. Its flags follow the name-value pairs in RESP2, and are the value of "flags" in
// RESP3.
func writeRedisField(w *resp.Writer, f *schema.Field) {
	p := beginMap(w)
	p.word("identifier", f.Identifier)
	p.word("attribute", f.Alias)
	p.word("type", f.Type.String())
	switch f.Type {
	case schema.Text:
		p.double("WEIGHT", f.Weight)
	case schema.Tag:
		p.word("SEPARATOR", separator(f))
	case schema.Vector:
		writeRedisVector(p, &f.Vector)
	case schema.Numeric, schema.Geo:
	}
	flags := flagsOf(f)
	if w.Proto == 3 {
		p.words("flags", flags)
		p.end()
		return
	}
	for _, flag := range flags {
		w.Simple(flag)
	}
	w.EndArray(p.mark, 2*p.n+len(flags))
}

func separator(f *schema.Field) string {
	if f.Separator == 0 {
		return ""
	}
	return string([]byte{f.Separator})
}

func writeRedisVector(p *pairs, v *schema.VectorOptions) {
	algorithm := "FLAT"
	if v.HNSW {
		algorithm = "HNSW"
	}
	p.word("algorithm", algorithm)
	p.word("data_type", v.Element)
	p.number("dim", v.Dimensions)
	p.word("distance_metric", v.Metric)
	if v.HNSW {
		p.number("M", v.M)
		p.number("ef_construction", v.EFConstruction)
		p.number("ef_runtime", v.EFRuntime)
	}
}

func flagsOf(f *schema.Field) (flags []string) {
	for _, flag := range []struct {
		word string
		on   bool
	}{
		{"CASESENSITIVE", f.CaseSensitive}, {"SORTABLE", f.Sortable}, {"UNF", f.Unnormalized}, {"NOSTEM", f.NoStem},
		{"NOINDEX", f.NoIndex}, {"WITHSUFFIXTRIE", f.Suffixes}, {"INDEXEMPTY", f.IndexEmpty},
		{"INDEXMISSING", f.IndexMissing},
	} {
		if flag.on {
			flags = append(flags, flag.word)
		}
	}
	return flags
}

// writeSizes writes the size statistics of FT.INFO: the bytes of the indexed values, and averages. Sizes of RediSearch
// structures that are not measured separately here are 0. The order is that of RediSearch 2.4, since node-redis 4 reads
// them by position.
func writeSizes(p *pairs, s *schema.Schema, r *search.Report) (totalMB float64) {
	var vectors, others int
	for _, f := range s.Fields {
		if f.Type == schema.Vector {
			vectors += r.Fields[f.Number].Bytes
		} else {
			others += r.Fields[f.Number].Bytes
		}
	}
	ratio := func(name string, a, b int) { p.double(name, float64(a)/float64(max(b, 1))) }
	const mb = 1 << 20
	ratio("inverted_sz_mb", others, mb)
	ratio("vector_index_sz_mb", vectors, mb)
	p.number("total_inverted_index_blocks", 0)
	for _, name := range []string{
		"offset_vectors_sz_mb", "doc_table_size_mb", "sortable_values_size_mb", "key_table_size_mb",
	} {
		p.double(name, 0)
	}
	ratio("records_per_doc_avg", records(r), r.Documents)
	ratio("bytes_per_record_avg", others+vectors, records(r))
	ratio("offsets_per_term_avg", r.Occurrences, r.Terms)
	p.double("offset_bits_per_record_avg", 0)
	return float64(others+vectors) / mb
}
