package warning

const (
	blocks, warns = true, false

	findMajority = "start the other sentinels, or repair the network to them; if most are lost for good, " +
		"SENTINEL QUORUM FORCE-NEW-GROUP on one survivor"
	renew         = "renew it, or its issuer's, and have the process read the new files"
	runCheck      = "valkey-cli --sentinel ... check gives the remedy for each"
	fasterDisk    = "move the configuration file and its folder to a faster disk"
	wait, failure = "wait a few seconds", "<fails>: <error>"
	announce      = "behind NAT or in containers, set announce-ip and announce-port on each sentinel"
)

// Warnings about the group of sentinels.
var (
	NoServer = declare(blocks, "no-server", "there is no group of sentinels yet: this one has reached no server that "+
		"it watches", "check their addresses, the network and the password")
	Listening = declare(blocks, "group-listening",
		"there is no group of sentinels yet: this one listens for others first, and decides alone if none appears", wait)
	NoGroup = declare(blocks, "no-group", "there is no group of sentinels yet: it takes <n>, and <m> are known",
		"start those that are down, replace stock ones and check the passwords, or SENTINEL RESET if some are gone for good")
	AmongStock = declare(blocks, "among-stock", "this sentinel has no group that can decide, and leaves failovers to the "+
		"stock sentinels <list>", "send SENTINEL FAILOVER to one of them, and replace them one at a time to get a group")
	Joining = declare(blocks, "group-joining", "this sentinel waits for its group to form or to let it in",
		"if that lasts, "+findMajority)
	NoLeader = declare(blocks, "no-leader", "no leader with a majority of the group is in reach, so failover is "+
		"impossible", findMajority)
	SlowElection = declare(blocks, "no-leader-slow-disk", "no leader is in reach, so failover is impossible, and the "+
		"disk of the .quorum folder is slow", fasterDisk)
	Removed = declare(blocks, "removed", "this sentinel was removed from its group, and may answer old addresses",
		"restart it to have it join again, or stop it")
	NewerLog  = declare(blocks, "newer-log", "the group's log has entries of a newer version", "upgrade this sentinel")
	DiskStuck = declare(blocks, "disk-stuck", "a write to the disk of the .quorum folder is stuck, so this "+
		"sentinel neither votes nor leads", "check that the disk works and is not full")
	OtherDisksStuck = declare(blocks, "other-disks-stuck", "most sentinels of the group answer, but have written "+
		"nothing to their .quorum folders for 10 s", "check that their disks work and are not full")
	NoMajority = declare(blocks, "no-majority", "<n> voters could store a decision, and it takes <m>",
		"repair the disks that the warnings name, and start the sentinels that are down")
	SentinelUnfit = declare(warns, "sentinel-unfit", "<sentinel> is not counted: <cause>", "<remedy>")
	SentinelLate  = declare(warns, "sentinel-late", "<sentinel> would delay a failover that needs it: <cause>",
		"give all sentinels the same settings, enough CPU and a working disk")
	SentinelsApart = declare(warns, "sentinels-apart", "sentinels depend on a third to reach each other: <links>",
		"open the sentinels' port between all of them, in both directions")
	DiskSlow = declare(warns, "disk-slow", "the disk of the .quorum folder is slow, which delays elections and "+
		"failovers", fasterDisk)
	LogInMemory = declare(warns, "log-in-memory", "the group's log cannot be written (<error>) and is kept in memory, "+
		"so each restart loses it", "make the folder of the configuration file writable")
	OtherVersion = declare(warns, "other-version", "Sentinel <address> <speaks another version>",
		"bring all sentinels to one release")
	FewVotes = declare(warns, "few-votes", "Votes so far: <n>, so the group tolerates the loss of <m>",
		"see SENTINEL QUORUM MEMBERS")
	VotesWithheld = declare(warns, "votes-withheld", "New Sentinels get no vote: no password is set, so new addresses "+
		"get a minority of the votes at most", "if all in SENTINEL QUORUM MEMBERS are yours, run SENTINEL RESET")
	VotesChanging = declare(warns, "votes-changing", "Replace no Sentinel yet: a vote is moving, or a voter is "+
		"silent", "wait until CKQUORUM no longer says so")
	MemberSilent = declare(warns, "member-silent", "not heard for <n> s",
		"start it, repair the network to it, or SENTINEL QUORUM REMOVE <id> if it is gone for good")
	UnevenCoverage = declare(warns, "uneven-coverage", "the sentinels of this group do not watch the same primaries: "+
		"<list>. All of them decide about each primary", "run one group per fleet")
)

// Warnings about one primary and its failover.
var (
	NotRegistered   = declare(blocks, "not-registered", "the group does not list this sentinel as a watcher yet", wait)
	AddressConflict = declare(blocks, "address-conflict", "this sentinel was told that the primary is <address>, and "+
		"the group has agreed on <address>", "give most sentinels one address, by SENTINEL REMOVE and MONITOR")
	BelowQuorum = declare(blocks, "below-quorum", "the quorum is <n>, and <m> sentinels that could report the primary "+
		"down are in contact", "start more, or lower it by SENTINEL SET")
	PrimaryIsReplica = declare(blocks, "primary-is-replica", "clients are sent to <address>, which is a replica of "+
		"<address>", "if no failover follows, name the real primary by SENTINEL REMOVE and MONITOR on all sentinels")
	NoReplica   = declare(blocks, "no-replica", "no replica is known", "start one")
	NoCandidate = declare(blocks, "no-candidate", "no replica can be promoted: <reasons>",
		"repair one; if the primary is lost, SENTINEL FAILOVER ... FORCE accepts a loss of data")
	PromotionRefused = declare(blocks, "promotion-refused", "the replicas refuse their promotion: <replica and error>",
		"the sentinels try again by themselves")
	ProposalsRefused = declare(warns, "proposals-refused", "the group refuses entries about <name>", "see loglevel debug")
	FailoverAborted  = declare(warns, "failover-aborted", "the failover of <primary> is aborted: <cause>", "see HISTORY")
	DriverReplaced   = declare(warns, "driver-replaced", "this sentinel takes over the failover of <primary>: <cause>",
		"check the sentinel that began it")
	NoSwitchover = declare(warns, "no-switchover", "the primary does not hand over, so its replica is promoted anyway: "+
		"<cause>", "SENTINEL FAILOVER ... COORDINATED gives up instead, and loses no write")
	AddressOverruled = declare(warns, "address-overruled", "the group has <name> at <address>, so <address> and its "+
		"replicas are not watched", "to move the name, run SENTINEL REMOVE on all sentinels, then SENTINEL MONITOR")
	NotSaved = declare(warns, "not-saved", "<setting> of <name> is lost at the next restart, unless the file has such a "+
		"line", "add it: the sentinel adds none that a stock sentinel would refuse")
)

// Warnings about pauses, failover budgets and failover targets.
var (
	Paused = declare(blocks, "paused", "automatic failover is paused until <time>: <reason>",
		"SENTINEL RESUME <name> ends the pause, and SENTINEL FAILOVER still works")
	BudgetSpent = declare(blocks, "budget-spent", "automatic failover is paused until <time>: <budget>",
		"find the cause in HISTORY; SENTINEL RESUME <name> renews the budget")
	UnfitTarget = declare(warns, "unfit-target", "<address> cannot be promoted: <reason>",
		"name another from SENTINEL REPLICAS, or leave TO out")
	OlderMembers = declare(warns, "older-members", "<feature> has no effect: the sentinels <list> are not known to "+
		"support it", "upgrade or start them, or SENTINEL QUORUM REMOVE them")
)

// Warnings about strict mode.
var (
	SyncWaits = declare(blocks, "sync-waits", "strict mode waits for <servers>, which may have acknowledged writes",
		"start them or mend the network to them; SENTINEL RESET forgets a former replica; SENTINEL FAILOVER ... FORCE "+
			"continues without them, and may lose writes, or makes a copy of their files a fleet of its own")
	SyncCopy = declare(blocks, "sync-copy", "the data seems to be a copy from <servers>, which run apart from this "+
		"fleet and are left alone", "check which fleet these sentinels are meant to watch; if it is no copy and only its "+
		"primary has moved, send them REPLICAOF <host> <port>; SENTINEL FAILOVER <name> FORCE here makes a copy a fleet "+
		"of its own, and does not touch them")
	SyncOtherGroup = declare(blocks, "sync-other-group", "<server> is a replica of <address>, which other sentinels "+
		"lead under another name", "to make a copy a fleet of its own, stop that server, delete its replicaof line, send "+
		"SENTINEL RESET to the original's sentinels, start it, and follow the next warning here")
	SyncListens = declare(blocks, "sync-listens", "the data names <servers>, and this sentinel first listens whether "+
		"another group leads them", wait)
	SyncTooFew = declare(blocks, "sync-too-few", "strict mode needs <n> replicas, and <m> can be in sync",
		"start more, with min-sync-replicas set and a replica-priority above 0; or set it to 0 on those that run, and "+
			"leave strict mode with SENTINEL FAILOVER ... FORCE")
	SyncStalled = declare(blocks, "sync-stalled", "nothing is served: strict mode needs <n> replicas, <m> are in sync, "+
		"and the primary waits for <servers>", "start them or another replica; or lower min-sync-replicas")
	SyncUnserved = declare(blocks, "sync-unserved", "nothing is served: the primary <server> holds no lease",
		"INFO replication on it names the cause as sync_obstacle; check that its replicas are linked")
	PrimaryIll = declare(blocks, "primary-ill", "writes fail or wait: the primary <server> <cause>",
		"check the disk, memory and CPU of all servers; it steps aside only for one that is better off")
	SyncDiskless = declare(blocks, "sync-diskless", "writes are refused: the in-sync replicas <servers> cannot write "+
		"their AOF", "free some space on their disks, or repair them")
	SyncUnfit = declare(blocks, "sync-unfit", "<server> has the newest data and may not be promoted",
		"set its min-sync-replicas and replica-priority above 0; SENTINEL FAILOVER ... FORCE accepts a loss of data")
	SyncDamaged = declare(blocks, "sync-damaged", "the data of <server> is damaged, and no server has a good copy that "+
		"is as new",
		"start a server that has one, or restore its files; SENTINEL FAILOVER ... FORCE continues with the damaged data, "+
			"and FORCE TO another server with that one's")
	SyncOlderSentinel = declare(blocks, "sync-older-sentinel", "a member of the group is not known to support strict mode",
		"upgrade or start it, or SENTINEL QUORUM REMOVE it")
	SyncDiverged = declare(warns, "sync-diverged", "the primary may lack acknowledged writes that are only on <servers>",
		"save the data of both; then SENTINEL FAILOVER ... FORCE keeps the primary's, and FORCE TO a server keeps that one's")
	SyncNoSpare = declare(blocks, "sync-no-spare", "without this primary nothing would be served: strict mode needs "+
		"<n> other servers, and <m> can be in sync", "start another, with min-sync-replicas set and a replica-priority "+
		"above 0")
	SyncAlone = declare(warns, "sync-alone", "<server> serves alone, so new writes are on one disk",
		"start the other server, or replace its machine; it joins by itself once it has caught up")
	SyncLoneLost = declare(blocks, "sync-lone-lost", "<servers> may have served alone, and cannot show that its data is "+
		"whole", "start it with its own files at that address, if they exist; SENTINEL FAILOVER ... FORCE continues with "+
		"the newest data that is left, and may lose writes")
	SyncSlow = declare(warns, "sync-slow", "the acknowledgements of <servers> take over <n> ms",
		"check its CPU, disk and network; while it is in the in-sync set, every write waits for it")
	SlowPrimary = declare(warns, "primary-disk-slow", "every write waits for the primary's fsync, which takes over <n> "+
		"ms and is much slower than that of <replicas>", "check its disk, or move the role by SENTINEL FAILOVER")
	FailoverWaits = declare(blocks, "failover-waits", "<primary> has <n> s to return, since a successor would have too "+
		"few replicas to serve", "bring it or another server back; SENTINEL FAILOVER does not wait")
	NoLiveness = declare(warns, "no-liveness", "the silence of <server> would count only after down-after-milliseconds, "+
		"since <cause>", "upgrade it, or check auth-pass, maxclients and this sentinel's right to SLAVEOF")
	SlowPrimaryLeaves = declare(warns, "slow-primary-replaced", "hands over, since its fsyncs are much slower than "+
		"those of the in-sync replicas", "check its disk")
	PriorityRestored = declare(warns, "priority-restored", "hands over to <server>, which has the better priority and "+
		"was behind at the failover", "give the replicas equal priorities to avoid the second switch")
	SyncDoubt = declare(warns, "sync-doubt", "acknowledged writes to <name> may be lost: <cause>",
		"check the data; with appendfsync always, restarts lose nothing")
)

// Warnings about a strict cluster as a whole. They are shown for every one of its shards.
var (
	ShardUnserved = declare(warns, "shard-unserved", "the slots of these shards are not served: <shards>",
		"SENTINEL CKQUORUM with such a name gives the cause")
	ShardUnprotected = declare(warns, "shard-unprotected", "these shards would not outlast the loss of their primary: "+
		"<shards>", "SENTINEL CKQUORUM with such a name gives the cause")
	SlotsUnowned = declare(warns, "slots-unowned", "no shard owns the slots <ranges>, so their keys are not served",
		"bring back the shard that had them; if its data is lost, valkey-cli --sentinel ... rebalance claims them")
	SlotsContested = declare(warns, "slots-contested", "the slots <ranges> have more than one owner: <shards>",
		"repair the cluster bus between their primaries, and check primaryauth: the older owner then hides its keys")
	SlotsUnsettled = declare(warns, "slots-unsettled", "these shards refuse commands for some slots until another shard "+
		"answers for them: <shards>", "their primaries' logs name that shard: start it, or repair the network and "+
		"primaryauth")
	SlotsSuperseded = declare(warns, "slots-superseded", "these shards hide keys that may have acknowledged writes, "+
		"because another shard has taken their slots: <shards>", "save the keys by valkey-cli --rdb from the primary, "+
		"then send it CLUSTER FLUSHSLOT for the slots that SLOTMAP GET lists as superseded")
	ShardMisconfigured = declare(warns, "shard-misconfigured", "a server cannot keep its shard's slot map: <servers and "+
		"directives>", "give it cluster-enabled yes, min-sync-replicas and appendonly yes, and restart it; a fleet that is "+
		"no longer meant to be a shard needs SENTINEL REMOVE on all sentinels, and then MONITOR")
	OtherShard = declare(warns, "other-shard", "has the data of the shard <name>, and does not count here",
		"exchanged addresses heal by themselves; clone a new server only from its own shard")
	BusGap = declare(warns, "bus-gap", "the cluster bus has gaps, so clients may be misdirected: <servers>",
		"open the bus ports between all servers, and check cluster-announce-ip and tls-cluster")
	ShardUnwatched = declare(warns, "shard-unwatched", "this sentinel hears only <n of m> shards",
		"valkey-cli --sentinel ... shard add has a shard watched again, and shard remove --dead drops one that is "+
			"gone for good")
)

// OfClusters returns the kinds of warning about a strict cluster as a whole. Each has a metric.
func OfClusters() []*Kind {
	return []*Kind{
		ShardUnserved, ShardUnprotected, SlotsUnowned, SlotsContested, SlotsUnsettled, SlotsSuperseded,
		ShardMisconfigured, BusGap, ShardUnwatched,
	}
}

// Warnings about data that a server has set aside on disk, or cannot set aside, before it is replaced.
var (
	SetAside = declare(warns, "set-aside", "data that may hold acknowledged writes was replaced, and is kept: <servers "+
		"and items>", "valkey-cli --sentinel ... set-aside list has the details, set-aside dump makes a file for "+
		"restore, and set-aside delete ends this warning")
	CannotSetAside = declare(warns, "cannot-set-aside", "a server refuses a full sync, since it cannot set its own "+
		"data aside: <servers and causes>", "on that server, free disk space, delete an item by set-aside delete, or raise "+
		"the limit; CONFIG SET set-aside no gives its data up")
)

// ArchiveTrouble is about an archive of valkey-archive.
var ArchiveTrouble = declare(warns, "archive", "the archive <place> cannot be relied on: <cause>", "<remedy>")

// Warnings about things that work while the primary lives, but would fail in a failover.
var (
	CertificateExpires = declare(warns, "certificate-expires", "a certificate expires soon: <processes and times>", renew)
	CertificateExpired = declare(warns, "certificate-expired", "a certificate has expired, so only open connections "+
		"work: <processes and times>", renew)
	CannotLoad = declare(warns, "cannot-load", "a replica may be unable to hold the primary's data: <replicas and "+
		"causes>", "give all servers the same modules, databases and memory")
	OtherSettings = declare(warns, "other-settings", "a failover would change the primary's settings: <replicas and "+
		"directives>", "valkey-cli --sentinel ... configure sets a directive on all servers")
	StaleLogin = declare(warns, "stale-login", "a login works only on connections that are already open: <logins>",
		"bring auth-pass and primaryauth into line with the servers' users")
	ZoneRisk = declare(warns, "zone-risk", "no failover would follow the loss of one zone: <zones and what they have>",
		"spread servers and sentinels over three zones")
	FewReplicas = declare(blocks, "few-replicas", "a promoted replica would refuse writes, by min-replicas-to-write: "+
		"<replicas and numbers>", "start another replica, or lower the directive")
	NoNewLinks = declare(blocks, "no-new-links", "a failover would restore no service, as it needs new connections: "+
		"<connections and errors>", runCheck)
	RehearsalFailed = declare(warns, "rehearsal-failed", "a failover may need a connection or a command that fails: "+
		"<connections and errors>", runCheck)
	WouldRefuseWrites = declare(blocks, "would-refuse-writes", "once promoted, <replica> would refuse writes with <error>",
		"raise its maxmemory for OOM, and otherwise repair its disk")
	OutOfSync = declare(warns, "out-of-sync", "a replica answers, but is not in sync: <replicas and causes>",
		"unless a long full sync is under way, its log and the primary's have the error")
	NeededReplica = declare(warns, "needed-replica", "the primary would refuse writes: <directive> is <n>, and <m> "+
		"replicas would count", "start another replica on another machine, or lower the directive")
	MachineRisk = declare(warns, "machine-risk", "writes would not resume: <n> sentinels would be left, and it takes <m>",
		"keep three or more working on as many machines, with a quorum below their number")
	PromotionRenamed = declare(blocks, "promotion-renamed", "a promotion needs a command that is renamed or removed: "+
		"<replicas and commands>", "give the sentinels its new name by sentinel rename-command, or use ACL rules instead")
	PromotionDenied = declare(blocks, "promotion-denied", "a promotion needs a command that this sentinel's user may "+
		"not run: <replicas and commands>", "permit +multi +slaveof +config|rewrite +client|kill +exec on all servers")
)

// Risks returns the kinds of early warning: faults that do no harm until a failover is needed. Each has a metric.
func Risks() []*Kind {
	return []*Kind{
		CertificateExpires, CertificateExpired, CannotLoad, OtherSettings, StaleLogin, ZoneRisk, FewReplicas,
		RehearsalFailed, WouldRefuseWrites, NeededReplica, MachineRisk, SentinelUnfit, SentinelLate, SentinelsApart,
		OutOfSync,
	}
}

// Warnings about other sentinels.
var (
	StockFirst = declare(warns, "stock-first", "the stock sentinels <list> could fail it over by themselves and come "+
		"first", "stop either them or this group")
	GroupFirst = declare(warns, "group-first", "the sentinels <list> of group <id> watch it too and come first",
		"SENTINEL REMOVE <name> on one group settles it")
	Overtaken = declare(blocks, "overtaken", "the sentinels <list> have promoted <address>, which is down here or has "+
		"other data", "repair the network to it, or stop them")
	PassedOver = declare(warns, "passed-over", "<primary> is down, and the sentinels <list> have not failed it over in "+
		"time: this group acts instead", "stop them, or check their settings")
	Uncounted     = declare(warns, "uncounted", "sentinel <id> <cause>", "if its address is wrong: "+announce)
	SharedAddress = declare(warns, "shared-address", "another sentinel announces this one's address", announce)
	SharedID      = declare(warns, "shared-myid", "another sentinel, at <address>, has this one's myid: its file was "+
		"copied", "remove the line from it and restart it")
	SentinelByName = declare(warns, "sentinel-by-name", "a hello is ignored: the sentinel's address <host> is a name",
		"set sentinel resolve-hostnames")
	HelloIgnored = declare(warns, "hello-ignored", "a hello is ignored: <cause>", "find the client that sends it")
)

// Warnings about single servers.
var (
	OtherFleet = declare(warns, "other-fleet", "belongs to another fleet, whose primary is <address>, and is left alone",
		"if it is meant to be a replica here, send it REPLICAOF")
	OtherHistory = declare(warns, "other-history", "is not followed: sentinel <id> names it the primary, and it has "+
		"another history", "if that sentinel watches another fleet now, run SENTINEL RESET here")
	OtherUsers = declare(warns, "other-users", "a failover may promote <replicas>, whose users or passwords are not "+
		"the primary's", "compare ACL LIST, or set replicate-acl yes on all servers; with that, the replica's log says why")
	UnknownAddress = declare(warns, "unknown-address", "is kept: sentinel <id> names <address> as the primary, and no "+
		"server of the fleet knows that address, so it gets no password",
		"if it is right, run SENTINEL REMOVE and MONITOR here; otherwise find the client that sends such hellos")
	NewerEpoch = declare(warns, "newer-epoch", "is not corrected: it obeyed epoch <n>, and the group has agreed on none "+
		"above <m>", "REPLICAOF by hand settles it, and so does SENTINEL FAILOVER")
	Reinstated = declare(warns, "reinstated", "had been told to follow <host>, and is told again that it is the primary",
		"if that repeats, find the client that sends REPLICAOF")
	FollowUndone = declare(warns, "follow-undone", "REPLICAOF <target> on <address> has been undone, because the "+
		"sentinels assign the roles", "to bring in another server's data, use the task restore, or found a fleet with "+
		"valkey_move_from and run cut-over")
	PromotionUndone = declare(warns, "promotion-undone", "REPLICAOF NO ONE on <address> has been undone, and the "+
		"fleet has none of the writes that it took", "use SENTINEL FAILOVER <name> COORDINATED TO, or in a move "+
		"the tasks cut-over and go-back")
	ReplicaByName = declare(warns, "replica-by-name", "the primary <name> has a replica <host>: sentinel "+
		"resolve-hostnames is no, so names are ignored", "set it, or replica-announce-ip on the replica")
	ReplicaIgnored = declare(warns, "replica-ignored", "a replica is ignored: its line in the primary's INFO is <fault>",
		"check its replica-announce-ip and replica-announce-port")
	LittleToEvict = declare(warns, "little-to-evict", "what the primary <server> may not evict takes over 90 percent of "+
		"its maxmemory, and at 100 it refuses writes", "raise maxmemory, or shrink the databases that are not in "+
		"evictable-databases")
	TooMany = declare(warns, "too-many", "a <replica or sentinel> is ignored: the limit is reached",
		"SENTINEL RESET forgets those that are gone")
)

// Warnings about connections to servers and sentinels. The first argument of With says what fails, and the second is
// the error.
var (
	AuthPassMissing = declare(warns, "auth-pass-missing", failure, "the server requires a password: set auth-pass")
	AuthPassWrong   = declare(warns, "auth-pass-wrong", failure, "the password is wrong: check auth-pass and auth-user")
	SentinelPass    = declare(warns, "sentinel-pass", failure, "check requirepass, sentinel-user and sentinel-pass")
	Denied          = declare(warns, "acl-denied", failure, "permit it to the user that the sentinels log in as")
	Renamed         = declare(warns, "command-unknown", failure, "if the server has renamed it, set rename-command")
	NoSuchHost      = declare(warns, "no-such-host", failure, "check the name and the name server")
	TLS             = declare(warns, "tls", failure, "check the certificates and tls-replication on both sides")
	Refused         = declare(warns, "connection-refused", failure, "check that it runs, and its port and bind")
	TimedOut        = declare(warns, "timeout", failure, "check the network and its firewalls")
	LinkError       = declare(warns, "link-error", failure, "see its log")
	MaxClients      = declare(warns, "max-clients", failure, "raise its maxclients")
	ProtectedMode   = declare(warns, "protected-mode", failure, "set a password on it, or protected-mode no")
	HungUp          = declare(warns, "connection-closed", failure, "check both sides' TLS, and its maxclients")

	NoAnswer = declare(warns, "no-answer", "does not answer", "check that it runs, its log, and the network to it")

	PrimaryauthWrong = declare(warns, "primaryauth-wrong", failure, "give every server, the primary too, a "+
		"primaryauth and primaryuser that all others accept")
	ReplicationDenied = declare(warns, "replication-denied", failure, "permit +psync +replconf to the user that replicas "+
		"log in as, and rename neither command")
	WrongServer = declare(warns, "wrong-server", failure, "each server must announce an address that means the same "+
		"on all machines: check replica-announce-ip, replica-announce-port and the names")
)

// Problems of a move from an old server.
var (
	MovingIn = declare(blocks, "moving-in", "the fleet follows the old server, and does not replace it by itself",
		"run the task cut-over once all applications use front ports")
	OldServerWrites = declare(warns, "old-server-writes", "the old server <address> is a primary again, and its writes "+
		"do not reach the fleet", "end them with the task cut-over, and save them before any go-back")
	OldSentinels = declare(warns, "old-sentinels", "sentinels of the old server are running, and may promote a second "+
		"primary", "stop and disable them, or send them SENTINEL REMOVE")
	OtherOldPrimary = declare(warns, "other-old-primary", "the old side has a primary that the fleet does not follow: "+
		"<address>", "stop it, or if it is the right one, point the former primary at it by REPLICAOF; if that is down, "+
		"point one of the fleet's servers at it")
	OldPrimaryLeft = declare(warns, "old-primary-left", "the old side still has a primary, whose writes do not reach the "+
		"fleet, and whose readers get frozen data: <address>", "save what you need from it, and then stop and disable it")
	NotFollowing = declare(warns, "not-following", "servers do not follow the old primary, so their copy ages: <servers>",
		"the sentinels correct that while the old primary answers; if it lasts, send them REPLICAOF")
	OldReplicaUnseen = declare(warns, "old-replica-unseen", "the fleet could not follow a failover to a replica of the "+
		"old server: <replicas and causes>", "have its name resolve on the fleet's machines, open its port to them, and "+
		"give it the old primary's password")
	AnnouncedToOld = declare(warns, "announced-to-old", "the old server's sentinels send their readers to <servers>, "+
		"which lack the old server's users", "run the playbook, or set replica-announced no there until the cut-over")
	OldServerBack = declare(warns, "old-server-back", "the old server <address> runs again after the end of the move, "+
		"and is kept out", "stop and disable it; to have it as a replica, send each sentinel SENTINEL SET <name> "+
		"rename-command MOVED-FROM MOVED-FROM")
	MoveRehearsal = declare(warns, "move-rehearsal", "<task> would fail or strand an application: <cause>", "<remedy>")
)

// Warnings about front ports. They come from reports that no sentinel can check, so nothing may depend on them.
var (
	FrontNoPrimary = declare(warns, "front-no-primary", "the front port at <list> cannot reach the primary: it gets "+
		"no answer from <servers>", "see its log or /ready for the cause, and renew a certificate, repair the network "+
		"between them, or fail over to a replica that it reaches")
	FrontStranded = declare(warns, "front-stranded", "the front port at <list> reaches no sentinel, so it would not "+
		"follow a failover", "see its log, correct its password, certificate, --sentinels or network, and reload it")
	FrontFewSentinels = declare(warns, "front-few-sentinels", "the front port at <list> would not follow a failover "+
		"after the loss of one machine: it cannot use the sentinels <addresses>",
		"see its log, and open the network to them, or add the addresses at which it reaches them to --sentinels")
	FrontNoReplica = declare(warns, "front-no-replica", "the front port at <list> could not follow a failover to "+
		"<replicas>", "see its log, and open the network between them")
	FrontPortTaken = declare(warns, "front-port-taken", "a front port cannot open <list>, which is this shard's port",
		"end the program that has that port, or move the front port to a free range with --port")
	FrontBypassed = declare(warns, "front-bypassed", "the clients of the front port at <list> can be sent past it, "+
		"so that their commands can run twice: servers that are or may become the primary are too old for --cluster "+
		"(<servers>)", "upgrade those servers, and then restart the clients if one of them has been the primary")
	FrontOneShard = declare(warns, "front-one-shard", "the front port at <list> lacks --cluster, so cluster clients are "+
		"sent past it, and their commands can run twice", "add --cluster to its options, reload it, and restart its clients")
	FrontFirstPort = declare(warns, "front-first-port", "no shard has the first port of the front port that also "+
		"listens at <list>, so clients that know only the first port cannot start",
		"run shard add, since the next new shard takes that port, or give the clients another port")
)

// OfFrontPorts lists the warnings about front ports, the worst first.
func OfFrontPorts() []*Kind {
	return []*Kind{
		FrontPortTaken, FrontNoPrimary, FrontBypassed, FrontOneShard, FrontStranded, FrontFewSentinels, FrontNoReplica,
		FrontFirstPort,
	}
}

// Kinds lists all declared problems, in the order above.
func Kinds() []*Kind {
	return []*Kind{
		NoServer, Listening, NoGroup, AmongStock, Joining, NoLeader, SlowElection, Removed, NewerLog, DiskStuck,
		OtherDisksStuck, DiskSlow, LogInMemory, OtherVersion, FewVotes, VotesWithheld, VotesChanging,
		MemberSilent, UnevenCoverage, NoMajority, SentinelUnfit, SentinelLate, SentinelsApart,
		NotRegistered, AddressConflict, BelowQuorum, PrimaryIsReplica, NoReplica, NoCandidate, PromotionRefused,
		ProposalsRefused, FailoverAborted, DriverReplaced, NoSwitchover, AddressOverruled, NotSaved,
		Paused, BudgetSpent, UnfitTarget, OlderMembers,
		SyncWaits, SyncTooFew, SyncStalled, SyncUnserved, SyncUnfit, SyncOlderSentinel, SyncDiverged, SyncDoubt,
		SyncDamaged, SyncNoSpare, SyncSlow, SlowPrimary, SlowPrimaryLeaves, PriorityRestored, FailoverWaits, NoLiveness,
		SyncCopy, SyncOtherGroup, SyncListens, PrimaryIll, SyncDiskless, SyncAlone, SyncLoneLost,
		ShardUnserved, ShardUnprotected, SlotsUnowned, SlotsContested, SlotsUnsettled, SlotsSuperseded,
		ShardMisconfigured, BusGap, ShardUnwatched, OtherShard,
		SetAside, CannotSetAside, ArchiveTrouble, MovingIn, OldServerWrites, OldSentinels, MoveRehearsal,
		OtherOldPrimary, OldPrimaryLeft, NotFollowing, OldReplicaUnseen, AnnouncedToOld, OldServerBack,
		CertificateExpires, CertificateExpired, CannotLoad, OtherSettings, StaleLogin, ZoneRisk, NoNewLinks,
		FewReplicas, PromotionRenamed, PromotionDenied, RehearsalFailed, WouldRefuseWrites, NeededReplica, MachineRisk,
		OutOfSync,
		StockFirst, GroupFirst, Overtaken,
		PassedOver, Uncounted, SharedAddress, SharedID, SentinelByName, HelloIgnored, OtherFleet, OtherHistory,
		OtherUsers, UnknownAddress, NewerEpoch, Reinstated, ReplicaByName, ReplicaIgnored, LittleToEvict, TooMany,
		FollowUndone, PromotionUndone,
		AuthPassMissing, AuthPassWrong, SentinelPass, Denied, Renamed,
		NoSuchHost, TLS, Refused, TimedOut, LinkError, MaxClients, ProtectedMode, HungUp, NoAnswer,
		PrimaryauthWrong, ReplicationDenied, WrongServer,
		FrontNoPrimary, FrontStranded, FrontFewSentinels, FrontNoReplica, FrontPortTaken, FrontBypassed, FrontOneShard,
		FrontFirstPort,
	}
}
