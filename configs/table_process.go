package configs

// Why directives that speak to the system have no effect.
const (
	noSyslog = "the log goes to a file or the standard output"
)

func processTopic() topic {
	return topic{title: "Process", rows: []Directive{
		{Name: "daemonize", Flags: Immutable, kind: yesno{}, Doc: "Run in the background."},
		{Name: "supervised", Flags: Immutable, kind: enum[Supervised]{supervisedNames, SupervisedNo},
			Doc: "Supervisor to notify when the server is ready."},
		{Name: "pidfile", Flags: Immutable, kind: text{unset: true},
			Doc: "File that holds the process id while the server runs."},
		{Name: "dir", Flags: Protected | DenyLoading, kind: folder{},
			Doc: "Working directory. Snapshots and append-only files are written there, and relative paths start from " +
				"it."},
		{Name: "loglevel", kind: enum[Loglevel]{loglevelNames, LogNotice},
			Doc: "Lowest level of messages to log."},
		{Name: "log-format", kind: enum[LogFormat]{logFormatNames, LogFormatLegacy}, Doc: "Format of log lines."},
		{Name: "log-timestamp-format", kind: enum[LogTimestampFormat]{logTimestampFormatNames, LogTimestampLegacy},
			Doc: "Format of the timestamp in log lines."},
		{Name: "logfile", Flags: Immutable, kind: text{}, Doc: "Log file; empty logs to standard output."},
		{Name: "syslog-enabled", Flags: Immutable, kind: yesno{}, Doc: "Log to the system log too.", Inert: noSyslog},
		{Name: "syslog-ident", Flags: Immutable, kind: text{def: "valkey"},
			Doc: "Program name in the system log.", Inert: noSyslog},
		{Name: "syslog-facility", Flags: Immutable, kind: enum[SyslogFacility]{syslogFacilityNames, SyslogLocal0},
			Doc: "Facility of the messages in the system log.", Inert: noSyslog},
		{Name: "crash-log-enabled", kind: yesno{def: true}, Doc: "Write a report when the server crashes.",
			Inert: "a crash is always reported by the runtime"},
		{Name: "crash-memcheck-enabled", kind: yesno{def: true},
			Doc:   "Test the memory as part of the crash report.",
			Inert: "the runtime reports a crash; memory is not tested"},
		{Name: "databases", Flags: Immutable, kind: number{16, 1, intMax, plain},
			Doc: "Number of databases; SELECT numbers them from 0."},
		{Name: "always-show-logo", Flags: Immutable, kind: yesno{},
			Doc:   "Print the logo at startup even if the log is not a terminal.",
			Inert: "there is no logo"},
		{Name: "set-proc-title", Flags: Immutable, kind: yesno{def: true},
			Doc: "Show address and mode in the process list."},
		{Name: "proc-title-template", kind: text{def: "{title} {listen-addr} {server-mode}", check: checkProcTitle},
			Doc: "What the process list shows: {title}, {listen-addr}, {server-mode}, {port}, {tls-port}, " +
				"{unixsocket}, {config-file}."},
		{Name: "locale-collate", kind: text{check: checkLocale},
			Doc: "Locale for SORT ALPHA. Strings are compared by bytes, so only C, POSIX and the empty string are " +
				"accepted.",
			Inert: "strings compare by bytes"},
		{Name: "extended-redis-compatibility", kind: yesno{},
			Doc: "Identify the server as Redis 7.2, for clients that check the name."},
		{Name: "hide-user-data-from-log", kind: yesno{def: true},
			Doc: "Keep keys, values and command arguments out of the log."},
		{Name: "availability-zone", kind: text{},
			Doc: "Name of the zone the server runs in, shown by INFO and HELLO."},
		{Name: "hash-seed", Flags: Immutable, kind: text{unset: true, check: checkHashSeed},
			Doc: "Seed of the hash function; empty picks a random one at every start."},
		{Name: "ignore-warnings", kind: text{},
			Doc:   "Names of startup warnings to suppress.",
			Inert: "none of those checks exists here"},
		{Name: "oom-score-adj", kind: oomScore{enum[OomScoreAdj]{oomScoreAdjNames, OomScoreNo}},
			Doc: "Whether and how to adjust the score by which the kernel's OOM killer picks a process."},
		{Name: "oom-score-adj-values", Flags: MultiArg, kind: oomScores{[3]int64{0, 200, 800}},
			Doc: "OOM scores of a primary, a replica and a background child, from -2000 to 2000. This server does not " +
				"fork, so the third is unused."},
		{Name: "disable-thp", Flags: Immutable, kind: yesno{def: true},
			Doc:   "Disable transparent huge pages for the process.",
			Inert: "nothing forks; only loads and large search indexes ask for huge pages"},
		{Name: "server-cpulist", Alias: "server_cpulist", Flags: Immutable, kind: text{unset: true},
			Doc:   "Cores for the event loops.",
			Inert: "the Go runtime schedules all threads"},
		{Name: "bio-cpulist", Alias: "bio_cpulist", Flags: Immutable, kind: text{unset: true},
			Doc:   "Cores for background work.",
			Inert: "the Go runtime schedules all threads"},
		{Name: "aof-rewrite-cpulist", Alias: "aof_rewrite_cpulist", Flags: Immutable, kind: text{unset: true},
			Doc:   "Cores for rewriting the append-only file.",
			Inert: "saves and rewrites are not separate processes"},
		{Name: "bgsave-cpulist", Alias: "bgsave_cpulist", Flags: Immutable, kind: text{unset: true},
			Doc:   "Cores for background saves.",
			Inert: "saves and rewrites are not separate processes"},
		{Name: "shutdown-timeout", kind: number{10, 0, intMax, plain},
			Doc: "Seconds that a shutdown waits for replicas that lag behind."},
		{Name: "shutdown-on-sigint", Flags: MultiArg, kind: shutdownOptions{},
			Doc: "SHUTDOWN options to use on SIGINT."},
		{Name: "shutdown-on-sigterm", Flags: MultiArg, kind: shutdownOptions{},
			Doc: "SHUTDOWN options to use on SIGTERM."},
	}}
}

func workTopic() topic {
	return topic{title: "Threads and background work", rows: []Directive{
		{Name: "io-threads", Flags: Debug, kind: number{1, 1, 256, plain},
			Doc: "Number of event loops that read, parse and write. Commands always run one at a time."},
		{Name: "prefetch-batch-max-size", kind: number{16, 0, 128, plain},
			Doc:   "Number of commands whose keys are prefetched together; 0 or 1 disables prefetching.",
			Inert: "a batch is whatever one read returns"},
		{Name: "hz", kind: clamped{number{10, 0, intMax, plain}, HzMin, HzMax},
			Doc: "Background task cycles per second; values outside 1 to 500 are clamped."},
		{Name: "activerehashing", kind: yesno{def: true},
			Doc:   "Spend idle time on resizing the key space.",
			Inert: "the index grows in small steps by itself"},
		{Name: "active-expire-effort", kind: number{1, 1, 10, plain},
			Doc: "Effort spent on removing expired keys in the background, from 1 to 10."},
		{Name: "busy-reply-threshold", Alias: "lua-time-limit", kind: number{5000, 0, longMax, plain},
			Doc: "Milliseconds that a script may run before other clients get -BUSY; 0 means they keep waiting."},
	}}
}

func securityTopic() topic {
	return topic{title: "Security", rows: []Directive{
		{Name: "requirepass", Flags: Sensitive, kind: text{unset: true}, Doc: "Password of the default user."},
		{Name: "aclfile", Flags: Immutable, kind: text{},
			Doc: "File of ACL users. It cannot be combined with user lines in the configuration."},
		{Name: "acllog-max-len", kind: number{128, 0, longMax, plain}, Doc: "Maximum number of entries in ACL LOG."},
		{Name: "acl-pubsub-default", kind: enum[AclPubsubDefault]{aclPubsubDefaultNames, PubsubResetChannels},
			Doc: "Channel permissions of a new user."},
		{Name: "enable-protected-configs", Flags: Immutable,
			kind: enum[ProtectedAction]{protectedActionNames, ProtectedNo},
			Doc:  "Which clients may change protected directives, such as dir and dbfilename, at run time."},
		{Name: "enable-debug-command", Flags: Immutable,
			kind: enum[ProtectedAction]{protectedActionNames, ProtectedNo},
			Doc:  "Which clients may use DEBUG."},
		{Name: "enable-module-command", Flags: Immutable,
			kind: enum[ProtectedAction]{protectedActionNames, ProtectedNo},
			Doc:  "Which clients may use MODULE."},
	}}
}
