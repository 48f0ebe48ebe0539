// Package ledger is what a group of sentinels has agreed about the primaries that they watch: a deterministic state
// machine on top of a replicated log.
//
// Every sentinel applies the same entries in the same order (Ledger.Apply) and so holds the same ledger: whose
// address answers for a name, who watches it, who reports it down, and which step a failover has reached. Nothing here
// knows a socket, a clock or a file; the time of an entry is the proposer's and is never compared with a clock.
//
// What an entry holds. A version, then records (see Record), each about one primary as a (name, incarnation): the
// index of the entry that opened it. Records of one entry are applied in order; the first that is refused ends the
// entry, and what came before it stands. An entry that cannot be read as a whole (damaged, or of a newer version)
// changes nothing, on any sentinel.
//
// The life of a failover:
//
//	Watch -> Report ... -> Down -> Intent -> Candidate -> [Fallback] -> Promoted -> End
//	                                 \________ Abort ________/
//
// Intent names the driver and gives it a fence, the entry's index. Only the driver, showing that fence, moves the
// failover on; a Takeover by another sentinel raises the fence, and from then on the first one is refused. The address
// of a primary changes in two places only: in Promoted, to the candidate that an earlier entry named, and in Watch,
// when a sentinel joins with a configuration that a failover outside the group made newer.
//
// Lineage, Synced, Watch, Unwatch and Forget come at any time. The histories that Lineage names, and the copies that
// Synced does, are what a candidate's data is judged by.
//
// Strict mode. Claim, Issue and Release keep the in-sync set. Each names the number that it builds on, so the sets of a
// group form one chain. They never move the address.
//
// Control. From Pause until Resume no automatic failover begins. An Intent with a target admits no other candidate.
//
// Tasks. Task keeps the lease of operators' tasks, in the history alone and at any level.
//
// Levels. What is newer than the first version of the ledger is used once every member of the group is known to read
// it, which an Upgrade says: a member of an older version passes over what it cannot read, and would diverge. The
// snapshot of a ledger is written in the form of its level.
//
// The chain. Hash covers every entry and its outcome, so that two ledgers with the same index and another hash have
// diverged; they never do.
//
// Start reading at Ledger.Apply, then Record.
package ledger
