// Package ledger is what a group of sentinels has agreed about the primaries that they watch: a deterministic state
// machine on top of a replicated log.
//
// Every sentinel applies the same entries in the same order (Ledger.Apply) and so holds the same ledger: for each
// primary's name, its address, which sentinels watch it, which report it down, and which step a failover has reached.
// Nothing here uses a socket, a clock or a file; the time of an entry is the proposer's and is never compared with a
// clock.
//
// Entries. An entry holds a version, then records (see Record). A record names its primary by name and incarnation,
// which is the index of the entry that began to watch, or opened, that name. The records of an entry are applied in
// order; the first that is refused ends the entry, and the earlier ones keep their effect. An entry that cannot be read
// as a whole (damaged, or of a newer version) changes nothing, on any sentinel.
//
// The life of a failover:
//
//	Watch -> Report ... -> Down -> Intent -> Candidate -> [Fallback] -> Promoted -> End
//	                                 \________ Abort ________/
//
// Intent names the driver, the sentinel that carries the failover out, and gives it a fence: the entry's index, which
// serves as a fencing token. Only the driver's records, with that fence, advance the failover. A Takeover by another
// sentinel raises the fence, and from then on the old driver's records are refused. The address of a primary changes in
// two places only: in Promoted, to the candidate that an earlier entry named, and in Watch, when a sentinel joins with
// a configuration that a failover outside the group made newer.
//
// Lineage, Synced, Watch, Unwatch and Forget may come at any time. Lineage records the primary's replication ids, and
// Synced its replicas; a failover uses both to judge whether a candidate has the primary's data.
//
// Strict mode. Claim, Issue and Release maintain the in-sync set; package insync explains them. Each names the number
// that it builds on, so the sets of a group form one chain. They never change the address.
//
// Control. From Pause until Resume no automatic failover begins. An Intent with a target admits no other candidate.
//
// Tasks. Task records which operator's task holds a primary's lease. It changes only the decision history, and needs no
// level.
//
// Shards. Members records which shard of a strict cluster a fleet is, and its servers. It needs no level either.
//
// Archives. Archives records which archives a fleet is expected to have, also without a level.
//
// Levels. A level is a version of the record format. Newer records are used only after an Upgrade has said that every
// member of the group reads them, because a member of an older release skips what it cannot read, and would diverge. A
// snapshot is written in the format of the ledger's level.
//
// The hash chain. Hash covers every entry and its outcome, so two ledgers with the same index and different hashes
// would have diverged, which must never happen.
//
// Start reading at Ledger.Apply, then Record.
package ledger
