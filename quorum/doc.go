// Package quorum is a small replicated log, built on Raft: the Sentinels of a fleet use it to agree on what happened,
// and in which order. What an entry means is up to the [Machine] that the log drives.
//
// A [Group] is one member's handle on the log, in one process. It promises:
//
//   - Order. Every member applies the same entries in the same order, from one goroutine; equal index, equal entry.
//   - Durability. An entry for which Propose has succeeded is on the disks of a majority. No message is sent that a
//     crash could contradict.
//   - An answer. Propose ends with the machine's result, with [ErrNoQuorum] (it did not and will not happen), or with
//     [ErrUnknown] (it may happen yet). Each proposal has a unique id, so it is applied only once, however often it is
//     resent after a lost message or a change of leader.
//   - Fresh reads. After Confirm has returned nil, the machine has applied everything that was agreed before Confirm
//     was called.
//   - No stalls. No tick and no heartbeat waits for a disk or a socket. A leader that cannot write steps down.
//   - Bounds. Files, queues and frames have limits (limits.go), however long the group lives.
//
// Membership is itself recorded in the log. A group forms without a list of peers, from the sentinels that discovery
// reports ([Group.Saw]). A sentinel that comes later joins as a learner, and gets a vote once it keeps up. Sentinels
// are named by their myid, the id in their configuration file. DESIGN.md has the protocol, and says what keeps two
// groups from forming.
//
// The rules are in quorum/core, which is pure; this package gives them a disk (log.go), sockets (link.go) and a clock
// (loop.go). Start reading at group.go.
package quorum
