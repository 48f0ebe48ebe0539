package configs

import (
	"slices"
	"strings"
)

// SearchSettings are the directives of the search module.
type SearchSettings struct {
	SearchReaderThreads           int64
	SearchWriterThreads           int64
	SearchDefaultTimeoutMs        int64
	SearchDefaultDialect          int64
	SearchDefaultScorer           string
	SearchEnablePartialResults    bool
	SearchEnableConsistentResults bool

	SearchMaxIndexes              int64
	SearchMaxPrefixes             int64
	SearchMaxAttributes           int64
	SearchMaxTagFieldLength       int64
	SearchMaxNumericFieldLength   int64
	SearchMaxVectorDimensions     int64
	SearchMaxVectorM              int64
	SearchMaxVectorEfConstruction int64
	SearchMaxVectorEfRuntime      int64

	SearchMaxVectorKnn          int64
	SearchQueryStringBytes      int64
	SearchQueryStringDepth      int64
	SearchQueryStringTermsCount int64
	SearchFuzzyMaxDistance      int64
	SearchMaxTermExpansions     int64
	SearchTagMinPrefixLength    int64

	SearchUseCoordinator    bool
	SearchUtilityThreads    int64
	SearchBackfillBatchSize int64
	SearchHnswBlockSize     int64
	SearchSkipRdbLoad       bool
	SearchLogLevel          string
}

// Limits on a query's bytes and terms: valkey-search's defaults, and the values that replace them if the module is
// loaded under Redis's name.
const (
	queryBytesDefault, queryBytesAsRedis = 10_240, 1 << 20
	queryTermsDefault, queryTermsMax     = 1000, 10_000
)

// SearchQueryBounds returns the effective limits on a query's bytes and terms, given the configured values. RediSearch
// has no such limits, and its client libraries send long lists of tags and whole passages, so the defaults are wider if
// the search module is loaded under RediSearch's file name.
func (s *Server) SearchQueryBounds(bytes, terms int64) (bytesMax, termsMax int) {
	asRedis := s.AsRedis(&SearchModule)
	if asRedis && bytes == queryBytesDefault {
		bytes = queryBytesAsRedis
	}
	if asRedis && terms == queryTermsDefault {
		terms = queryTermsMax
	}
	return int(bytes), int(terms)
}

const (
	queryTimeoutMaxMs = 60_000
	expansionsMax     = 100_000
)

func checkScorer(name string) error {
	const scorers = "BM25STD BM25STD.NORM BM25STD.TANH BM25 TFIDF TFIDF.DOCNORM DISMAX DOCSCORE"
	if name != "" && !slices.Contains(strings.Fields(scorers), strings.ToUpper(name)) {
		return refusal("the scorer must be one of " + scorers)
	}
	return nil
}

func searchTopic() topic {
	const threadsMax = 1024
	return topic{title: "Search (loadmodule search)", module: &SearchModule, rows: []Directive{
		{Name: "search.reader-threads", kind: number{0, 0, threadsMax, plain},
			Doc: "Queries that run at once on each index; 0 is one for each processor."},
		{Name: "search.writer-threads", kind: number{0, 0, threadsMax, plain},
			Doc: "Indexes that are built at once; 0 leaves one processor to commands."},
		{Name: "search.default-timeout-ms", kind: number{50_000, 1, queryTimeoutMaxMs, plain},
			Doc: "Milliseconds after which a query without TIMEOUT fails."},
		{Name: "search.default-dialect", Flags: Own, kind: number{2, 1, 4, plain},
			Doc: "Dialect of a query without DIALECT. Under redisearch.so the default is 1."},
		{Name: "search.default-scorer", Flags: Own, kind: text{check: checkScorer},
			Doc: "SCORER of a query that names none."},
		{Name: "search.enable-partial-results", kind: yesno{},
			Doc: "In a cluster, make SOMESHARDS the default of queries."},
		{Name: "search.enable-consistent-results", kind: yesno{def: true},
			Doc: "In a cluster, make CONSISTENT the default of queries."},

		{Name: "search.max-indexes", kind: number{1000, 1, 10_000_000, plain}, Doc: "Indexes of all databases together."},
		{Name: "search.max-prefixes", kind: number{8, 1, 16, plain}, Doc: "Prefixes of one index."},
		{Name: "search.max-attributes", Alias: "search.max-vector-attributes", kind: number{1000, 1, 10_000, plain},
			Doc: "Fields of one index."},
		{Name: "search.max-tag-field-length", kind: number{256, 1, 10_000, plain},
			Doc: "Bytes of the name or path of a TAG field."},
		{Name: "search.max-numeric-field-length", kind: number{128, 1, 256, plain},
			Doc: "Bytes of the name or path of a NUMERIC field."},
		{Name: "search.max-vector-dimensions", kind: number{32_768, 1, 64_000, plain}, Doc: "Largest DIM of a vector."},
		{Name: "search.max-vector-m", kind: number{2_000_000, 2, 2_000_000, plain},
			Doc: "Largest M of a graph; values above 512 count as 512."},
		{Name: "search.max-vector-ef-construction", kind: number{1_000_000, 1, 1_000_000, plain},
			Doc: "Largest EF_CONSTRUCTION of a graph."},
		{Name: "search.max-vector-ef-runtime", kind: number{1_000_000, 1, 1_000_000, plain},
			Doc: "Largest EF_RUNTIME of a graph or a query."},

		{Name: "search.max-vector-knn", kind: number{10_000, 1, 100_000, plain}, Doc: "Neighbours that a query may ask for."},
		{Name: "search.query-string-bytes", kind: number{queryBytesDefault, 1, 1<<32 - 1, plain},
			Doc: "Length of a query. Under redisearch.so the default stands for 1048576."},
		{Name: "search.query-string-depth", kind: number{1000, 1, 1<<32 - 1, plain},
			Doc: "Nested parentheses of a query; values above 100000 count as 100000."},
		{Name: "search.query-string-terms-count", kind: number{queryTermsDefault, 1, queryTermsMax, plain},
			Doc: "Terms and operators of a query. Under redisearch.so the default stands for 10000."},
		{Name: "search.fuzzy-max-distance", kind: number{3, 1, 50, plain}, Doc: "Edits that a fuzzy term may allow."},
		{Name: "search.max-term-expansions", kind: number{200, 1, expansionsMax, plain},
			Doc: "Words that a prefix, suffix or fuzzy term stands for."},
		{Name: "search.tag-min-prefix-length", kind: number{2, 0, 1<<32 - 1, plain},
			Doc: "Bytes that a tag needs in front of a star."},

		{Name: "search.use-coordinator", Flags: Immutable, kind: yesno{}, Doc: "Spread indexes over a cluster.",
			Inert: "in a cluster, indexes always span all shards"},
		{Name: "search.utility-threads", kind: number{1, 0, threadsMax, plain}, Doc: "Threads that free indexes.",
			Inert: "each index is freed by its own goroutine"},
		{Name: "search.backfill-batch-size", kind: number{10_240, 1, intMax, plain}, Doc: "Keys of a backfill's step.",
			Inert: "a step is bounded by time"},
		{Name: "search.hnsw-block-size", kind: number{10_240, 0, 1<<32 - 1, plain}, Doc: "Vectors that a graph grows by.",
			Inert: "a graph grows vector by vector"},
		{Name: "search.skip-rdb-load", kind: yesno{}, Doc: "Rebuild indexes instead of loading them.",
			Inert: "indexes are always rebuilt from the keys"},
		{Name: "search.log-level", kind: text{def: "notice"}, Doc: "What the module logs.",
			Inert: "the module follows loglevel"},
	}}
}
