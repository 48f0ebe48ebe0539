package configs

func clientsTopic() topic {
	return topic{title: "Clients", rows: []Directive{
		{Name: "maxclients", kind: number{10000, 1, uintMax, plain}, Doc: "Maximum number of connected clients."},
		{Name: "maxclients-reserved", Flags: Own, kind: number{0, 0, uintMax, plain},
			Doc: "Number of maxclients' connections that only clients from priority-subnets may use. Without such " +
				"subnets none is reserved."},
		{Name: "priority-subnets", Flags: Own, kind: subnets{},
			Doc: "Addresses and CIDR ranges whose clients may use maxclients-reserved, as one value with commas or " +
				"spaces between them."},
		{Name: "client-query-buffer-limit", Flags: Debug, kind: number{1 << 30, 1 << 20, longMax, memory},
			Doc: "Maximum size of a client's unprocessed input."},
		{Name: "proto-max-bulk-len", Flags: Debug, kind: number{512 << 20, 1 << 20, longMax, memory},
			Doc: "Maximum size of one argument."},
		{Name: "client-output-buffer-limit", Flags: MultiArg, kind: outputLimits{},
			Doc: "Limits on a client's unsent replies: class (normal, replica, pubsub), hard limit, soft limit, and " +
				"the seconds allowed above the soft limit."},
		{Name: "maxmemory-clients", kind: number{0, -100, longMax, memoryPercent},
			Doc: "Memory limit for all clients together, in bytes or as a percentage of maxmemory. Above it the " +
				"largest clients are disconnected. 0 means no limit."},
		{Name: "evict-absent-clients", Flags: Own, kind: yesno{def: true},
			Doc: "Let the sessions of a silent front port give way to other clients and to keys. With no, they count " +
				"for all limits like any other client."},
		{Name: "tracking-table-max-keys", kind: number{1000000, 0, longMax, plain},
			Doc: "Maximum number of keys tracked for client-side caching; 0 means no limit."},
	}}
}

func memoryTopic() topic {
	return topic{title: "Memory", rows: []Directive{
		{Name: "maxmemory", kind: wideMemory{},
			Doc: "Memory limit above which maxmemory-policy applies; 0 means no limit."},
		{Name: "maxmemory-policy", kind: enum[MaxmemoryPolicy]{maxmemoryPolicyNames, PolicyNoEviction},
			Doc: "Which keys to evict: any key (allkeys) or only those with a TTL (volatile), chosen by recency, " +
				"frequency, nearest expiry or at random. noeviction refuses writes instead."},
		{Name: "evictable-databases", Flags: Own | MultiArg, kind: databaseList{},
			Doc: "Numbers of the databases whose keys maxmemory-policy may evict, or all. When those have nothing " +
				"left to evict, writes are refused."},
		{Name: "maxmemory-samples", kind: number{5, 1, 64, plain},
			Doc: "Number of keys sampled for each eviction; more is more accurate and slower."},
		{Name: "maxmemory-eviction-tenacity", kind: number{10, 0, 100, plain},
			Doc: "How long one round of eviction may delay clients, on a scale from 0 to 100."},
		{Name: "maxmemory-scripts", Flags: Own, kind: number{0, -100, longMax, memoryPercent},
			Doc: "Memory limit for the scripts that EVAL has cached, in bytes or as a percentage of maxmemory. Above " +
				"it the least recently used are forgotten. 0 means no limit."},
		{Name: "lfu-log-factor", kind: number{10, 0, intMax, plain},
			Doc: "How slowly the LFU counter grows; a larger value takes more accesses."},
		{Name: "lfu-decay-time", kind: number{1, 0, intMax, plain},
			Doc: "Minutes after which the LFU counter drops by one; 0 disables decay."},
		{Name: "lazyfree-lazy-eviction", Flags: Debug, kind: yesno{def: true},
			Doc: "Free evicted values in the background."},
		{Name: "lazyfree-lazy-expire", Flags: Debug, kind: yesno{def: true},
			Doc: "Free expired values in the background."},
		{Name: "lazyfree-lazy-server-del", Flags: Debug, kind: yesno{def: true},
			Doc: "Free values that a command overwrites in the background."},
		{Name: "lazyfree-lazy-user-del", Flags: Debug, kind: yesno{def: true}, Doc: "Make DEL behave like UNLINK.",
			Inert: "DEL and UNLINK free memory in the same way"},
		{Name: "lazyfree-lazy-user-flush", Flags: Debug, kind: yesno{def: true},
			Doc: "Make ASYNC the default for FLUSHALL and FLUSHDB."},
		{Name: "activedefrag", Flags: Debug, kind: yesno{},
			Doc: "Defragment memory in the background, so that it returns to the system after large deletions."},
		{Name: "active-defrag-ignore-bytes", kind: number{100 << 20, 1, longMax, memory},
			Doc: "Minimum fragmentation, in bytes, to start defragmenting."},
		{Name: "active-defrag-threshold-lower", kind: number{10, 0, 1000, plain},
			Doc: "Minimum fragmentation, in percent, to start defragmenting."},
		{Name: "active-defrag-threshold-upper", kind: number{100, 0, 1000, plain},
			Doc:   "Fragmentation, in percent, at which defragmentation uses maximum effort.",
			Inert: "the effort is always active-defrag-cycle-max"},
		{Name: "active-defrag-cycle-min", kind: number{1, 1, 99, plain},
			Doc:   "Minimum defragmentation effort, in percent of a core.",
			Inert: "the effort is always active-defrag-cycle-max"},
		{Name: "active-defrag-cycle-max", kind: number{25, 1, 99, plain},
			Doc: "Maximum defragmentation effort, in percent of a core."},
		{Name: "active-defrag-cycle-us", kind: number{500, 0, 100000, plain},
			Doc: "Length of one defragmentation cycle, in microseconds."},
		{Name: "active-defrag-max-scan-fields", kind: number{1000, 1, longMax, plain},
			Doc:   "Number of elements above which a value is defragmented incrementally.",
			Inert: "every value is defragmented incrementally"},
		{Name: "jemalloc-bg-thread", kind: yesno{def: true},
			Doc:   "Use jemalloc's background thread to return freed memory.",
			Inert: "there is no jemalloc"},
	}}
}

func encodingTopic() topic {
	return topic{title: "Encodings", rows: []Directive{
		{Name: "hash-max-listpack-entries", Alias: "hash-max-ziplist-entries", kind: number{512, 0, longMax, plain},
			Doc: "Maximum number of fields of a hash in the compact encoding."},
		{Name: "hash-max-listpack-value", Alias: "hash-max-ziplist-value", kind: number{64, 0, longMax, memory},
			Doc: "Maximum size of a field or value of a hash in the compact encoding."},
		{Name: "list-max-listpack-size", Alias: "list-max-ziplist-size", kind: number{-2, intMin, intMax, plain},
			Doc: "Size of a list node: a number of elements, or -1 to -5 for 4, 8, 16, 32 or 64 KB."},
		{Name: "list-compress-depth", Flags: Debug, kind: number{0, 0, intMax, plain},
			Doc: "Number of nodes left uncompressed at each end of a list; 0 disables compression."},
		{Name: "set-max-intset-entries", kind: number{512, 0, longMax, plain},
			Doc: "Maximum number of members of a set in the integer encoding."},
		{Name: "set-max-listpack-entries", kind: number{128, 0, longMax, plain},
			Doc: "Maximum number of members of a set in the compact encoding."},
		{Name: "set-max-listpack-value", kind: number{64, 0, longMax, plain},
			Doc: "Maximum size of a member of a set in the compact encoding, in bytes."},
		{Name: "zset-max-listpack-entries", Alias: "zset-max-ziplist-entries", kind: number{128, 0, longMax, plain},
			Doc: "Maximum number of members of a sorted set in the compact encoding."},
		{Name: "zset-max-listpack-value", Alias: "zset-max-ziplist-value", kind: number{64, 0, longMax, memory},
			Doc: "Maximum size of a member of a sorted set in the compact encoding."},
		{Name: "hll-sparse-max-bytes", kind: number{3000, 0, longMax, memory},
			Doc: "Maximum size of a HyperLogLog in the sparse encoding."},
		{Name: "stream-node-max-bytes", kind: number{4096, 0, longMax, memory},
			Doc: "Maximum size of a stream node; 0 means no limit."},
		{Name: "stream-node-max-entries", kind: number{100, 0, longMax, plain},
			Doc: "Maximum number of entries in a stream node; 0 means no limit."},
	}}
}
