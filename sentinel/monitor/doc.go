// Package monitor is one sentinel's view of the primaries that it watches, and what it does about them: a pure state
// machine that takes events and the time, and returns actions. [Monitor] has the contract with the shell that runs it.
//
// A fleet is a primary with its replicas and sentinels. The sentinels form a group that shares a Raft log, and the
// ledger (package ledger) is the state that its entries build. The sentinel that carries a failover out is its driver.
//
// # States
//
// Each sentinel marks servers sdown by itself. Every other transition is caused by the ledger record that is named.
//
//	A server
//	up -> sdown              no valid reply to PING for down-after, or a crash; or a primary answers but is unfit:
//	                         it has lost its data, has turned replica, or cannot serve in strict mode
//	sdown -> up              the cause has ended
//	sdown -> odown           Down: a quorum of sentinels has sent a Report about the primary
//	odown -> sdown or up     Up: fewer than a quorum still report it, and no failover is running
//	primary -> deposed       Promoted: a failover has replaced it
//	deposed -> replica       Synced: it has been seen to follow the new primary
//
//	A failover
//	none -> Choosing         Intent: the primary is odown, or a failover is requested; the proposer is the driver
//	Choosing -> Promoting    Candidate: the driver has chosen a replica
//	Promoting -> Promoting   Fallback: the old primary does not hand over, so the candidate is promoted without it
//	Promoting -> Following   Promoted: the candidate's INFO says that it is a primary
//	Following -> none        End: the reachable replicas follow it, failover-timeout has passed, or it is odown
//	Choosing -> none         Abort: no replica qualifies, or a coordinated hand-over is impossible
//	Promoting -> none        Abort: the candidate goes down, refuses, or does not become a primary in time
//	any -> the same          Takeover: the driver is silent or stuck, so another sentinel starts the state again
//
// # Example
//
// A is the primary of B and C. S1, S2 and S3 watch it with quorum 2 and a down-after of 5 s, and S1 is the Raft leader.
//
//	seconds  entry                what happens
//	0.000                         A dies. Its connections break, which starts its silence.
//	5.000    41-43 Report         Each sentinel marks A sdown, asks B and C for INFO, and reports A to the group.
//	5.005    44 Down and Intent   S1 has counted two reports, and as the leader proposes first. A is odown, and S1
//	                              drives the failover of epoch 1. Its later entries must carry the fence 44.
//	5.010    45 Candidate C       B and C have A's replication id and equal priorities, and C has the higher offset.
//	                              The group confirms that S1 still drives, and S1 sends C REPLICAOF NO ONE.
//	5.025    46 Promoted          C's INFO shows a primary. Every sentinel now gives clients C's address, and A is
//	                              deposed. Once the hellos of S2 and S3 name C, S1 tells B to follow C.
//	5.130    47 End               B's INFO shows that its link to C is up. S1 does not wait for A, which is silent.
//	5.135    48 Lineage           The ledger records C's new replication id, for the next failover to judge by.
//
// Had S1 died after entry 45, S2 or S3 would have proposed Takeover and promoted the same candidate. If A returns as a
// primary, the sentinels tell it to follow C as soon as it answers INFO.
//
// # Stages
//
// The rules are in the packages below this one, a stage each, and each imports only earlier stages:
//
//	env -> observe -> classify -> insync -> rehearsal -> candidate, outside -> rollcall, verdict -> members -> failover
//
// This package routes events to them, registers the sentinel as a watcher, and answers operators. Start reading at
// [Monitor.Step], then watch.run. DESIGN.md has the reasons.
package monitor
