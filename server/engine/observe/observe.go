// Package observe is the point at which features learn what the engine does. A feature adds an Observer, and the parts
// of the engine report to the List of all observers.
package observe

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine/state"
	"valkey/store"
)

// Observer is a set of callbacks, each of which may be nil. They run under the engine lock, often in the middle of a
// command. They must not keep their arguments or run commands.
type Observer struct {
	// When enables the observer: its callbacks run only while the engine is in one of these states.
	When state.Set

	// KeyChanged runs after a key has been written or deleted.
	KeyChanged func(db int, key []byte)
	// KeyLeaving runs before a key is deleted or its value is replaced, except in a flush of its database. A collection
	// that has lost its last element is already empty by then.
	KeyLeaving func(db int, key []byte, why Departure)
	// Flushing runs before a command deletes the keys of a slot, or with AllSlots those of a database.
	Flushing func(slot int)
	// Flushed runs after a database has been emptied, and SlotFlushed after a slot has been emptied in all databases.
	// KeyChanged does not run for their keys.
	Flushed     func(db int)
	SlotFlushed func(slot int)
	// Swapped runs after two databases have exchanged their keys.
	Swapped func(a, b int)

	// Effect runs when an effect is recorded. Propagated runs when the effects recorded so far have reached their sinks,
	// with the offset at which the replication stream then ends.
	Effect     func(*Effect)
	Propagated func(offset int64)

	// Finished runs when a client's command has been answered, queued, refused or blocked, after its effects have been
	// propagated. Unblocked runs when a blocked command has been answered without running again.
	Finished  func(*Completion)
	Unblocked func(*Completion)
	// Failed runs after an error reply. cmd is nil for an unknown command.
	Failed func(cl *session.Client, cmd *command.Decl, err error)
	// Pushing runs before a client is sent a keyspace event or a line of MONITOR.
	Pushing func(cl *session.Client)
	// Disconnected runs when the engine forgets a client. It may run more than once for the same client.
	Disconnected func(cl *session.Client)

	// Announced runs for what happens to the server as a whole. For some kinds it may run commands; see Kind.
	Announced func(Announcement)

	// Memory returns what the feature adds to used_memory.
	Memory func() Memory
	// StatsReset runs for CONFIG RESETSTAT.
	StatsReset func()
}

// Departure is the reason for which a key's value is removed.
type Departure uint8

// The reasons for removing a key's value, numbered as in Valkey's module API.
const (
	Deleted Departure = iota
	Expired
	Evicted
	Overwritten
)

// AllSlots is the slot of a flush that is not limited to one slot.
const AllSlots = -1

// Memory is what features hold outside the store, in bytes.
type Memory struct {
	// Dataset is the memory that is reported as part of the data set. It counts against maxmemory.
	Dataset uint64
	// Streams is the memory of data waiting to be sent, such as commands to replicate and rows of aggregations. It does
	// not count against maxmemory.
	Streams uint64
}

// Effect is a command that replicas and the append-only file are to run, parsed once for all observers.
type Effect struct {
	// DB is negative for a command that works on no database.
	DB   int
	Argv [][]byte
	// Replicated is false if a script, or the command itself, keeps the effect from the replicas.
	Replicated bool
	// Logged is false if the effect is kept from the AOF in that way.
	Logged bool

	// Cmd is nil if rename-command has removed the command. Keys then holds the first argument, as a guess.
	Cmd  *command.Decl
	Keys []Key
	// Malformed says that the arguments do not fit the declaration, so Keys may be incomplete.
	Malformed bool
}

// Key is a key that an effect names.
type Key struct {
	// Hash is the store's hash of the key's name.
	Hash uint64
	// Written is false if the command only reads the key.
	Written bool
}

// Slot returns the hash slot of the effect's keys, and false if it has no key. The store must keep its keys by slots.
func (e *Effect) Slot() (slot int, ok bool) {
	if len(e.Keys) == 0 {
		return 0, false
	}
	return store.SlotOf(e.Keys[0].Hash), true
}

// Completion describes the end of a client's command. Client.Block is set if the command has yet to be answered.
type Completion struct {
	Client *session.Client
	// Cmd is nil for an unknown command.
	Cmd *command.Decl
	// Ns is how long the command ran, or for Unblocked how long it waited.
	Ns int64

	// RequestBytes is the size of the request on the wire. It is 0 for a command that was blocked or postponed.
	RequestBytes int
	// ReplyAt and ReplyEnd are the bounds of the reply in the client's output buffer.
	ReplyAt, ReplyEnd int
	// ReplyBytes is the size of the reply, including values that are sent without a copy.
	ReplyBytes int
	// EffectBytes is the size of the command's effects in wire form, including the MULTI and EXEC around several.
	EffectBytes int
	// Streamed is true if the command's effects have made the replication stream grow.
	Streamed bool

	// Wait is the wait that has ended, and Err the error that it was answered with, or nil. Only Unblocked gets them.
	Wait *session.Block
	Err  error
}

// ReplyBytes is the size of the reply that begins at mark, including values that are sent without a copy.
func ReplyBytes(cl *session.Client, mark int) int {
	w := &cl.W
	n := max(len(w.Buf)-mark, 0)
	for i := len(w.Shared) - 1; i >= 0 && w.Shared[i].At > mark; i-- {
		n += len(w.Shared[i].Bytes)
	}
	return n
}
