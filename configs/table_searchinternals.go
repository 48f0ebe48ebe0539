package configs

import (
	"math"
	"strconv"
)

// SearchInternals are the directives that tune or debug parts of valkey-search that the built-in search module does not
// have. They are accepted so that existing configuration files and scripts work.
type SearchInternals struct {
	SearchAsyncFanoutThreshold             int64
	SearchClusterMapExpirationMs           int64
	SearchCoordinatorQueryTimeoutSecs      int64
	SearchFanoutDataUniformity             int64
	SearchFanoutUniformityMinIndexSize     int64
	SearchFtInfoRpcTimeoutMs               int64
	SearchFtInfoTimeoutMs                  int64
	SearchHighPriorityWeight               int64
	SearchLocalFanoutQueueWaitThreshold    int64
	SearchMaxMutationQueueSizeOnRestore    int64
	SearchMaxNonvectorSearchResultsFetched int64
	SearchMaxSearchResultFieldsCount       int64
	SearchMaxSearchResultRecordSize        int64
	SearchMaxWorkerSuspensionSecs          int64
	SearchTextRaxTargetMutexPoolSize       int64
	SearchThreadPoolWaitTimeSamples        int64

	SearchDebugMode                          bool
	SearchDrainMutationQueueOnLoad           bool
	SearchDrainMutationQueueOnSave           bool
	SearchHnswAllowReplaceDeleted            bool
	SearchHnswValidationEnable               bool
	SearchInfoDeveloperVisible               bool
	SearchProximityInorderCompatMode         bool
	SearchRdbReadV2                          bool
	SearchRdbValidateOnWrite                 bool
	SearchRdbWriteV2                         bool
	SearchSearchResultBackgroundCleanup      bool
	SearchSkipCorruptedInternalUpdateEntries bool

	SearchPrefilteringThresholdRatio   string
	SearchSearchResultBufferMultiplier string
}

func searchInternalsTopic() topic {
	row := func(name string, k kind) Directive {
		return Directive{Name: "search." + name, Flags: Hidden, kind: k, Doc: "Tunes valkey-search.",
			Inert: "it tunes a part of valkey-search that this module does not have"}
	}
	changesAnswers := func(d Directive, instead string) Directive {
		d.Inert = instead
		return d
	}
	return topic{title: "Internals of valkey-search", module: &SearchModule, rows: []Directive{
		row("async-fanout-threshold", number{30, 1, 10_000, plain}),
		row("cluster-map-expiration-ms", number{250, 0, 3_600_000, plain}),
		row("coordinator-query-timeout-secs", number{25, 1, 3600, plain}),
		row("fanout-data-uniformity", number{0, 0, 100, plain}),
		row("fanout-uniformity-min-index-size", number{10_000, 0, math.MaxUint32, plain}),
		row("ft-info-rpc-timeout-ms", number{2500, 100, 300_000, plain}),
		row("ft-info-timeout-ms", number{5000, 100, 300_000, plain}),
		row("high-priority-weight", number{100, 0, 100, plain}),
		row("local-fanout-queue-wait-threshold", number{50, 0, 10_000, plain}),
		row("max-mutation-queue-size-on-restore", number{10_000, 1, 1_000_000, plain}),
		changesAnswers(row("max-nonvector-search-results-fetched", number{100_000, 0, math.MaxUint32, plain}),
			"a query counts, sorts and pages through all of its matches"),
		changesAnswers(row("max-search-result-fields-count", number{500, 1, 1000, plain}),
			"a key with more fields is returned, and not left out of the result"),
		changesAnswers(row("max-search-result-record-size", number{5 << 20, 100, 10 << 20, plain}),
			"a larger key is returned, and not left out of the result"),
		row("max-worker-suspension-secs", number{60, 0, 3600, plain}),
		row("text-rax-target-mutex-pool-size", number{256, 1, 65_536, plain}),
		row("thread-pool-wait-time-samples", number{100, 10, 10_000, plain}),

		row("debug-mode", yesno{}),
		row("drain-mutation-queue-on-load", yesno{def: true}),
		row("drain-mutation-queue-on-save", yesno{}),
		row("hnsw-allow-replace-deleted", yesno{}),
		row("hnsw-validation-enable", yesno{def: true}),
		row("info-developer-visible", yesno{}),
		changesAnswers(row("proximity-inorder-compat-mode", yesno{}),
			"with INORDER the parts of a query may not overlap, so it can find fewer keys"),
		row("rdb-read-v2", yesno{def: true}),
		row("rdb-validate-on-write", yesno{}),
		row("rdb-write-v2", yesno{def: true}),
		row("search-result-background-cleanup", yesno{def: true}),
		row("skip-corrupted-internal-update-entries", yesno{}),

		row("prefiltering-threshold-ratio", text{def: "0.001"}),
		row("search-result-buffer-multiplier", text{def: "1.5", check: checkBufferMultiplier}),
	}}
}

func checkBufferMultiplier(value string) error {
	switch x, err := strconv.ParseFloat(value, 64); {
	case err != nil:
		return refusal("Buffer multiplier must be a valid number")
	case x >= 1 && x <= 1000:
		return nil
	}
	return refusal("Buffer multiplier must be between 1.0 and 1000.0")
}
