// Package virtual provides virtual time, processes that can be killed, suspended and restarted in it, and Raft members
// that run as such processes. The simulations in quorum and testenv/sim are built on it.
//
// A [World] is a heap of events and one source of randomness, so that a run of a seed is always the same. A [Process]
// drops events that were scheduled before its last restart, and queues those that arrive while it is suspended. A
// [Member] is a core.Node in a Process: its disk writes take time, and what was not written when it crashes is lost.
//
// Raft draws its election timeouts from crypto/rand, so tests use testing/cryptotest to make those repeatable.
package virtual
