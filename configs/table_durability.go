package configs

import "valkey/protocol/syncset"

func snapshotTopic() topic {
	return topic{title: "Snapshots", rows: []Directive{
		{Name: "save", Flags: MultiArg, kind: savePoints{},
			Doc: "Pairs of seconds and changes: save a snapshot when, for any pair, that much time has passed and that " +
				"many writes were made. \"\" disables snapshots."},
		{Name: "stop-writes-on-bgsave-error", kind: yesno{def: true},
			Doc: "Refuse writes after a background save has failed, until one succeeds."},
		{Name: "rdbcompression", kind: enum[Rdbcompression]{rdbcompressionNames, RdbcompressionYes},
			Doc: "Compress the strings in snapshots (yes, lzf), or whole files (lz4, zstd), which Valkey reads from 9.2 on."},
		{Name: "rdbchecksum", Flags: Immutable, kind: yesno{def: true},
			Doc: "End snapshots with a checksum, and check it when loading."},
		{Name: "rdb-version-check", kind: enum[RdbVersionCheck]{rdbVersionCheckNames, RdbVersionStrict},
			Doc: "Whether to refuse a snapshot of a newer version or try to load it."},
		{Name: "rdb-save-incremental-fsync", kind: yesno{def: true},
			Doc: "Sync a snapshot to disk as it is written, not only at the end."},
		{Name: "rdb-del-sync-files", kind: yesno{},
			Doc: "Delete the snapshot files used for replication when persistence is off."},
		{Name: "forkless-infrastructure-enabled", Flags: Immutable | Own, kind: yesno{},
			Doc:   "Keep what snapshots without a fork need.",
			Inert: "every snapshot is made without a fork"},
		{Name: "forkless-policy", Flags: Own, kind: enum[ForklessPolicy]{words: forklessPolicyNames},
			Doc:   "Whether snapshots are made with a fork.",
			Inert: "every snapshot is made without a fork"},
		{Name: "dbfilename", Flags: Protected,
			kind: text{def: "dump.rdb", check: checkFileName("dbfilename", "filename")},
			Doc:  "Name of the snapshot in dir."},
	}}
}

func aofTopic() topic {
	return topic{title: "Append-only file", rows: []Directive{
		{Name: "appendonly", Flags: DenyLoading, kind: yesno{},
			Doc: "Log every write to a file that is replayed at startup."},
		{Name: "appendfilename", Flags: Immutable,
			kind: text{def: "appendonly.aof", check: checkFileName("appendfilename", "filename")},
			Doc:  "Base name of the append-only files."},
		{Name: "appenddirname", Flags: Immutable,
			kind: text{def: "appendonlydir", check: checkFileName("appenddirname", "dirname")},
			Doc:  "Directory in dir that holds the append-only files."},
		{Name: "appendfsync", kind: enum[Appendfsync]{appendfsyncNames, FsyncEverysec},
			Doc: "When to sync the append-only file to disk: after every write, every second, or when the kernel " +
				"decides."},
		{Name: "no-appendfsync-on-rewrite", kind: yesno{},
			Doc: "Do not sync the append-only file during a background save or rewrite."},
		{Name: "auto-aof-rewrite-percentage", kind: number{100, 0, intMax, plain},
			Doc: "Growth since the last rewrite, in percent, that triggers the next one; 0 disables automatic " +
				"rewrites."},
		{Name: "auto-aof-rewrite-min-size", kind: number{64 << 20, 0, longMax, memory},
			Doc: "Minimum size of the append-only file for an automatic rewrite."},
		{Name: "aof-load-truncated", kind: yesno{def: true},
			Doc: "Load a truncated append-only file up to its last complete command."},
		{Name: "aof-use-rdb-preamble", kind: yesno{def: true}, Doc: "Begin rewritten files with a snapshot."},
		{Name: "aof-timestamp-enabled", kind: yesno{},
			Doc: "Record timestamps in the append-only file, for point-in-time recovery."},
		{Name: "aof-keep-replaced-seconds", Flags: Own, kind: number{0, 0, intMax, plain},
			Doc: "Seconds for which the files that a rewrite replaces are kept, so that valkey-check-aof can go back to " +
				"a time before it, as far as kept-max-bytes allows. 0 keeps only those that a restore replaces."},
		{Name: "aof-rewrite-incremental-fsync", kind: yesno{def: true},
			Doc: "Sync a rewritten file to disk as it is written, not only at the end."},
	}}
}

func replicationTopic() topic {
	return topic{title: "Replication", rows: []Directive{
		{Name: "replicaof", Alias: "slaveof", Flags: Immutable | MultiArg, kind: primary{},
			Doc: "Host and port of the primary to replicate."},
		{Name: "primaryauth", Alias: "masterauth", Flags: Sensitive, kind: text{unset: true},
			Doc: "Password for authenticating to the primary."},
		{Name: "primaryuser", Alias: "masteruser", Flags: Sensitive, kind: text{unset: true},
			Doc: "User name for authenticating to the primary."},
		{Name: "replica-keep-data-seconds", Flags: Own, kind: number{60, 0, intMax, plain},
			Doc: "Seconds for which a replica keeps its data and refuses a full sync when its primary restarts empty: " +
				"at the same address, with an unrelated and shorter history, and either without keys or started " +
				"without any. Use the time to promote a replica, for example with SENTINEL FAILOVER. 0 accepts the " +
				"sync at once. Setting 0 or another primary ends the wait."},
		{Name: "replica-keep-discarded-bytes", Flags: Own, kind: number{0, 0, longMax, memory},
			Doc: "Maximum size of discarded.aof. When a replaced primary syncs from its successor, the writes that " +
				"only it had acknowledged are saved there, if the backlog still has them. Review them, apply those " +
				"you need, and delete the file. 0 disables it."},
		{Name: "set-aside", Flags: Own, kind: enum[SetAside]{setAsideNames, SetAsideAuto},
			Doc: "Keep data that may hold acknowledged writes in the folder set-aside, before a full sync or a start " +
				"destroys it. With auto, only a server that is or has been in strict mode does; others keep just a " +
				"dump that a start passes over, and the AOF from before a restore. A server of strict mode refuses " +
				"the full sync if it cannot keep the data; no gives the data up."},
		{Name: "set-aside-max-items", Flags: Own, kind: number{16, 1, 1024, plain},
			Doc: "Maximum number of items in the folder set-aside. No item is deleted for a new one."},
		{Name: "set-aside-max-bytes", Flags: Own, kind: number{0, 0, longMax, memory},
			Doc: "Maximum size of all items in the folder set-aside. 0 is half of the disk."},
		{Name: "kept-max-bytes", Flags: Own, kind: number{0, 0, longMax, memory},
			Doc: "Budget for set-aside items, discarded.aof and replaced append-only files together. The replaced files " +
				"give way, the oldest first. 0 is half of the disk, or set-aside-max-bytes if that is more."},
		{Name: "replica-serve-stale-data", Alias: "slave-serve-stale-data", kind: yesno{def: true},
			Doc: "Serve possibly stale data while the link to the primary is down."},
		{Name: "replica-read-only", Alias: "slave-read-only", Flags: Debug, kind: yesno{def: true},
			Doc: "Refuse writes from clients of a replica."},
		{Name: "replica-ignore-maxmemory", Alias: "slave-ignore-maxmemory", kind: yesno{def: true},
			Doc: "Leave eviction on a replica to its primary."},
		{Name: "replica-ignore-disk-write-errors", kind: yesno{},
			Doc: "Let a replica continue when it cannot write to its disk."},
		{Name: "replica-lazy-flush", Alias: "slave-lazy-flush", kind: yesno{def: true},
			Doc: "Free a replica's old data in the background on a full sync."},
		{Name: "replica-priority", Alias: "slave-priority", kind: number{100, 0, intMax, plain},
			Doc: "Priority for promotion by Sentinel; lower is preferred, and 0 is never promoted."},
		{Name: "replica-announced", kind: yesno{def: true}, Doc: "Let Sentinel show this replica to clients."},
		{Name: "replica-announce-ip", Alias: "slave-announce-ip", kind: text{unset: true, check: checkHost},
			Doc: "Address to report to the primary instead of the real one."},
		{Name: "replica-announce-port", Alias: "slave-announce-port", kind: number{0, 0, portMax, plain},
			Doc: "Port to report to the primary; 0 reports the real one."},
		{Name: "propagation-error-behavior",
			kind: enum[PropagationErrorBehavior]{propagationErrorBehaviorNames, PropagationIgnore},
			Doc:  "What to do when a command from the primary or the append-only file fails."},
		{Name: "repl-diskless-sync", Flags: Debug, kind: yesno{def: true},
			Doc: "Send a full sync directly to replicas, without writing a file."},
		{Name: "repl-diskless-sync-delay", kind: number{5, 0, intMax, plain},
			Doc: "Seconds to wait for more replicas before starting a diskless sync. At the default, a strict " +
				"primary without a spare replica does not wait."},
		{Name: "repl-diskless-sync-max-replicas", kind: number{0, 0, intMax, plain},
			Doc: "Number of waiting replicas that starts a diskless sync early; 0 always waits the full delay."},
		{Name: "repl-diskless-load", Flags: Debug | DenyLoading,
			kind: enum[ReplDisklessLoad]{replDisklessLoadNames, DisklessLoadDisabled},
			Doc:  "Whether a replica loads a full sync directly from the socket, and what happens to its old data."},
		{Name: "repl-compression", Flags: Own, kind: enum[ReplCompression]{replCompressionNames, ReplCompressionNo},
			Doc: "Best codec for replication links; yes is lz4. A link is compressed only if both of its ends allow it."},
		{Name: "dual-channel-replication-enabled", Flags: Debug, kind: yesno{},
			Doc: "Send the snapshot and the replication stream of a full sync over separate connections."},
		{Name: "repl-ping-replica-period", Alias: "repl-ping-slave-period", kind: number{10, 1, intMax, plain},
			Doc: "Seconds between a primary's pings to its replicas."},
		{Name: "repl-timeout", kind: number{60, 1, intMax, plain},
			Doc: "Seconds of silence after which a replication link is closed."},
		{Name: "repl-disable-tcp-nodelay", kind: yesno{},
			Doc: "Let the kernel combine small packets to replicas, which saves bandwidth and adds latency."},
		{Name: "repl-mptcp", Flags: Immutable, kind: yesno{},
			Doc:   "Use multipath TCP to the primary.",
			Inert: "connections use plain TCP"},
		{Name: "repl-throttling-enabled", Flags: Own, kind: yesno{},
			Doc:   "Slow writers down while a replica falls behind.",
			Inert: "only strict mode holds writers to the pace of the replicas"},
		{Name: "repl-backlog-size", kind: clamped{number{10 << 20, 1, longMax, memory}, backlogMin, longMax},
			Doc: "Size of the backlog that lets a replica reconnect without a full sync."},
		{Name: "repl-backlog-ttl", kind: number{3600, 0, longMax, plain},
			Doc: "Seconds without any replica after which the backlog is freed; 0 never frees it."},
		{Name: "repl-retention-seconds", Flags: Own, kind: number{900, 0, intMax, plain},
			Doc: "In strict mode, seconds for which the stream is retained in spare memory for a server that has left " +
				"the in-sync set, so that it returns without a full sync. 0 retains nothing beyond the backlog."},
		{Name: "min-replicas-to-write", Alias: "min-slaves-to-write", kind: number{0, 0, intMax, plain},
			Doc: "Refuse writes unless this many replicas are within min-replicas-max-lag; 0 disables the check."},
		{Name: "min-replicas-max-lag", Alias: "min-slaves-max-lag", kind: number{10, 0, intMax, plain},
			Doc: "Maximum lag, in seconds, of a replica that counts for min-replicas-to-write."},
		{Name: "min-sync-replicas", Flags: Own, kind: number{0, 0, syncset.MembersMax - 1, plain},
			Doc: "Replicas that must hold a write before it is acknowledged. Above 0 this is strict mode, in which " +
				"no acknowledged write is lost; it needs this project's sentinels, and the same value on every server."},
		{Name: "sync-serve-alone", Flags: Own, kind: yesno{},
			Doc: "In strict mode, let the sentinels shrink the in-sync set to one server, which then fsyncs each write " +
				"before its reply. It is for a fleet of two servers and three sentinels. Set it on both servers."},
		{Name: "replicate-acl", Flags: Own, kind: yesno{},
			Doc: "Keep the users of replicas those of their primary, and save every change of them to the aclfile, or " +
				"else to this file. Set it on every server."},
		{Name: "import-mode", Flags: Debug, kind: yesno{},
			Doc: "Do not expire or evict keys, while data is being imported."},
	}}
}
