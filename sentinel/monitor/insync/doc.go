// Package insync decides about the in-sync set of a fleet in strict mode: which claims and sets the group of sentinels
// has to agree on, and which servers may be promoted. It is pure, and sends nothing: package failover proposes the
// ledger records that it finds due, and takes them to the servers.
//
// # Terms
//
// A set, in this package, is always an in-sync set: a primary and the replicas that must have a write before it is
// acknowledged. Its members are processes, named by run id. Each also has a data id, which survives a restart only if
// the server has forgotten nothing. The primary leads the set, and writes it into the replication stream as a record.
// A server's position is the number of the last such record in its data, and an offset.
//
//   - A claim gives one group the right to issue sets. Claims and sets are numbered round.group.count: a claim has
//     count 0, and its sets count up from 1. A group needs a claim when it is new, or has no member left to promote.
//   - A pledge is a server's answer to a claim: this process will lead no set of a lower claim. Once all members of the
//     last set have pledged, the group that issued that set can promote none of them.
//   - A canvass is a claim that is still collecting pledges, with the list of the processes that must give one
//     ([ledger.Canvass]). It ends with the claim's first set.
//   - A stake is the position of a server's last write under a set, a write that it may be the only one to have. The
//     server refuses a full sync that lacks its stake until it is told to yield. Without FORCE, a claim does not choose
//     a new primary that lacks the stake of a server that answers.
//   - A choice is a forced claim for one primary that goes on outside strict mode. It has no sets. It lapses if that
//     primary is away while the others resume.
//   - A set of one has only its primary, which then serves alone. It needs sync-serve-alone, and the rules in alone.go.
//   - A witness is a member that has provably kept its data, and so has every acknowledged write.
//   - A primary is stranded if it answers the sentinels but cannot commit, typically because its replicas cannot reach
//     it, while enough other servers could form a set. It then counts as down.
//
// # Example
//
// A leads set 5.g.2 with the replicas B and C, and min-sync-replicas is 1. (Real rounds are times in milliseconds.)
//
//  1. The power fails. B and C restart with their data ids, and with stakes at the offsets 900 and 880. A stays off.
//     The set names processes that are gone, so no member is left to promote, and the group must claim.
//  2. A canvass normally waits for every member. But this group issued the set, only one member is away, and B and C
//     are witnesses. So ten seconds after their start it proposes claim 6.g.0, and asks only B and C.
//  3. B and C pledge. C lacks B's stake, so the group issues set 6.g.1 with B as its primary and C as its replica. A
//     is down, and an ordinary failover moves the address to B.
//  4. A returns with a stake at offset 920, and refuses B's data. The witnesses have shown that A's last writes were
//     never acknowledged, so the group tells A to yield. A sets its data aside, takes a full sync, and joins set 6.g.2.
//  5. A firewall cuts B off from A and C, but not from the sentinels. B is stranded, and a failover promotes C. C is a
//     member of the last set, so set 6.g.3, of C and A, needs no new claim.
//
// Start reading at [Situation], which states the rules. [Owner] fills it in from what the monitor observes.
package insync
