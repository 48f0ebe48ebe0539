// Package core holds the rules of the replicated log. It is pure: there is no goroutine, disk, socket or clock here.
// What happens goes in with the time ([Node.Step]), and what must be done comes out ([Node.Take]): a write, messages,
// answers, and events for the log.
//
// The caller's part of the contract:
//
//   - It makes each write durable and then steps [Written]. There is at most one write under way.
//   - It may lose, delay, duplicate and reorder messages.
//   - It steps a [Tick] every TickEvery, as well as the machine allows.
//
// Start reading at node.go, which connects the parts, and inputs.go. Raft itself is driven by consensus.go. Package
// lifecycle says which group a sentinel belongs to, membership who votes in it, and peers who is alive.
package core
