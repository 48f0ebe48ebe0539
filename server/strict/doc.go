// Package strict runs strict mode in a data server: a primary replies only once every in-sync replica has the write, so
// a failover loses nothing. [Mode] is the shell. It feeds the rules (package core) with the clock, the replication
// stream and the sentinels' orders, and tells package barrier which commands may run and which replies may leave.
//
// # Terms
//
//   - A set is always an in-sync set: a primary and its in-sync replicas, the members. The sentinels issue numbered
//     sets, and send them to the primary in orders. It leads a set by writing it into its stream, as a record.
//   - The stream is committed up to the lowest offset that the set's replicas have acknowledged. Under appendfsync
//     always, replies also wait for the primary's own disk.
//   - The lease is the primary's right to serve. Each replica grants it, for a second at most, by promising not to lead
//     meanwhile. It does so when it acknowledges a probe (a PING in the stream) or answers a beat (a heartbeat on a
//     second connection).
//
// Package sentinel/monitor/insync defines claims, pledges and stakes.
//
// # States
//
//	The server's role (syncset.State); it starts as Idle, or as Following if it has replicaof
//	Idle, Following -> Waiting   an order gives it a set to lead, which also promotes a replica
//	Waiting -> Leading           the leases that it granted as a replica have ended; it appends the record
//	Leading -> Leading           an order gives it the next set, which adds or drops replicas
//	Waiting -> Idle              it pledges to a higher claim
//	Waiting, Leading -> Idle     it loses its data and so its identity, or min-sync-replicas becomes 0
//	Following -> Idle            it is promoted without a set, as by REPLICAOF NO ONE
//	any -> Following             it becomes a replica; replies that are still held become UNCOMMITTED
//
//	What a primary does with commands on data (core.Verdict)
//	Wait, Refuse -> Serve        it leads a set with enough replicas, and each has the record and grants the lease
//	Serve -> Wait                a grant runs out, or a new set begins; commands wait unexecuted
//	Wait -> Refuse               2 s pass without a lease; commands get NOSYNCREPLICAS, and held replies UNCOMMITTED
//	Refuse -> Wait               it takes a set while it has none
//
// A primary that needs an operator, such as one that no sentinel has contacted, refuses commands without the 2 s wait.
// A replica serves reads, except while clients may take it for the primary, or its data may be uncommitted.
//
// # Example
//
// A leads set 5.g.2 with the replicas B and C, min-sync-replicas is 1, and the lease is 1 s. All three are at offset
// 1000. C's machine loses power, just after C has answered a beat that was sent at -0.10 s.
//
//	seconds  stream  committed  what happens
//	0.00     1027    1000       A runs SET k 1, and holds the OK until offset 1027 is committed.
//	0.01     1027    1000       B acknowledges 1027, but C does not. A GET k would be held too, whereas reads of other
//	                            keys are answered.
//	0.88     1069    1000       C's last grant runs out, as A trusts 98% of it. New commands wait. The stream has grown
//	                            by three probes.
//	0.90     1069    1000       C has been silent for a second, the default, and A's reports say so from now on.
//	1.10     1300    1000       The sentinels issue set 5.g.3 of A and B. A appends its record, which ends at 1300.
//	1.11     1300    1300       B acknowledges 1300. That commits the SET and renews the lease, so the OK leaves, and
//	                            the waiting commands run.
//
// A never drops C by itself, since the sentinels may promote any member of their last set. Without a new set by 2.88 s,
// the client would have got UNCOMMITTED: the SET has run, but may not survive a failover.
//
// Start reading at [core.Server], which states the protocol, then [Mode.Begin] and [Mode.Step]. DESIGN.md has the
// reasons.
package strict
