// Package core holds the rules of the replicated log. It is pure: there is no goroutine, disk, socket or clock here.
// Inputs go in with the current time ([Node.Step]), and effects come out ([Node.Take]): a write, messages, answers, and
// events to log.
//
// The caller's part of the contract:
//
//   - It makes each write durable and then steps [Written]. There is at most one write under way.
//   - It may lose, delay, duplicate and reorder messages.
//   - It steps a [Tick] every TickEvery, as well as the machine allows.
//
// A sentinel is named by its myid. Within a group it also has an identity, a random Raft node id that is never reused.
// It gets the identity with its pledge, the durable promise to belong to that group and no other.
//
// Start reading at node.go, which connects the parts, and inputs.go. Raft itself is driven by consensus.go. Package
// lifecycle decides which group a sentinel belongs to, membership who votes in it, and peers who is alive.
package core
