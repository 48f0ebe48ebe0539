package engine

import (
	"context"
	"crypto/tls"

	"valkey/frontend/command"
)

// Indexes are the search indexes, as the engine sees them. They are called under the engine lock, and never write to
// the store.
type Indexes struct {
	KeyspaceListener
	IndexBuilder
	IndexDefinitions
}

// IndexBuilder does the work that changes leave.
type IndexBuilder interface {
	// Step does a slice of it after a batch, and returns what After does.
	Step() (nextMs int64, more bool)
	// Behind reports whether an index that covers a key is so far behind that the key's writers must wait.
	Behind(db int, key []byte) bool
	// Bytes is the memory that the indexes take.
	Bytes() int
	// Close frees it, once nothing runs any more.
	Close()
}

// IndexDefinitions are what a snapshot keeps of the indexes.
type IndexDefinitions interface {
	// Definitions returns the commands that create them, in wire form.
	Definitions() []byte
	// Restore replaces them by those that such commands create, after keys have been loaded without calls of Changed.
	Restore(definitions []byte) error
}

// KeyspaceListener is told of every change to the keyspace, after it has been made.
type KeyspaceListener interface {
	// Changed says that a key has been written or is gone.
	Changed(db int, key []byte)
	// Flushed says that a database has been emptied, and Swapped that two have exchanged their keys.
	Flushed(db int)
	Swapped(a, b int)
	// SlotChanged says that keys of a slot have come or gone, in any database, without a call of Changed for each.
	SlotChanged(slot int)
}

// Workers are the goroutines that a command's work can be left to.
type Workers interface {
	// Go runs f on a goroutine. The server ends ctx when it stops, and waits for f.
	Go(f func(ctx context.Context))
	// Hold runs f under the engine lock, to read. Locked does so for an f that runs commands.
	Hold(f func())
	Locked(f func())
	// NodeTLS secures a connection to the client port of another node; it is nil for a plain one. The lock is held.
	NodeTLS() *tls.Config
}

// SetIndexed says whether any index exists. While none does, a write pays one comparison.
func (e *Engine) SetIndexed(on bool) {
	if e.indexed = on; !on {
		e.SetGate(GateIndexing, false)
	}
}

// indexBytes is what the indexes take of the memory in use.
func (e *Engine) indexBytes() uint64 {
	if !e.indexed {
		return 0
	}
	return uint64(e.Indexes.Bytes())
}

// MakeRoom reports whether memory may grow for work that no command waits to be admitted for. It evicts as a command
// would.
func (e *Engine) MakeRoom() bool { return e.Config.Maxmemory == 0 || e.makeRoom() }

// awaitsIndex reports whether a client's write must wait until an index of its key has caught up. Each batch checks the
// command again.
func (e *Engine) awaitsIndex(c *Call) bool {
	first := c.Cmd.FirstKey
	writesKey := c.flags.Has(command.Write) && first > 0 && first < len(c.Argv)
	return e.Gated(GateIndexing) && writesKey && e.Indexes.Behind(c.Client.DB, c.Argv[first])
}
