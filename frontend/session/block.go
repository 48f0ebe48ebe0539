package session

import (
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/internal/clock"
)

// BlockKind says what a client waits for.
type BlockKind uint8

// The kinds of waiting.
const (
	BlockNone      BlockKind = iota
	BlockKeys                // data at one of its keys
	BlockReplicas            // acknowledgements (WAIT, WAITAOF)
	BlockPostponed           // the end of CLIENT PAUSE; the command runs again then
	BlockShutdown            // the end of a SHUTDOWN that waits
	BlockMigrate             // that its keys have been taken elsewhere (MIGRATE)
	BlockMoving              // for another's MIGRATE of its keys; the command runs again then
	BlockAnswer              // what a sentinel's group or disk says
	BlockYield               // for its own command, which has yielded to other clients
	BlockTask                // for the long part of its own command; the command runs again then
	BlockLibrary             // for a loaded library to answer
)

// Block is a client that waits. It is made by engine.Call.Block and ended by the engine.
type Block struct {
	Kind     BlockKind
	Argv     [][]byte      // the command, copied; runs again when what it waits for has come
	Release  func()        // frees the memory of Argv; nil on the heap, and for a task, which does that itself
	Deadline clock.Instant // 0 waits for ever

	Strict bool  // strict mode has postponed the command
	Mark   int64 // in strict mode, the offset that has to be committed before the wait may end with a reply

	// Droppable says that Valkey has this wait too, and drops the command if its client leaves: see Client.Awaits.
	Droppable bool

	// Alone says that the command waits for keys and was sent by itself; see Call.WaitsAlone.
	Alone bool

	Uninterruptible bool  // CLIENT UNBLOCK does not end the wait
	Muted           uint8 // the effects.Sinks that get none of the command's effects when it runs again

	// Where the wait stands in the engine's tables: among the deadlines, and among the waits for replicas.
	Place int
	Slot  int
	// KeyBytes is the memory that it has added to the queues of its keys.
	KeyBytes int

	// TimedOut writes the reply of a wait that ended without success (deadline, CLIENT UNBLOCK). Never nil where a
	// deadline may be set.
	TimedOut func(w *resp.Writer)
	// OnTimeout, unless nil, ends the wait in place of TimedOut. OnEnd, unless nil, is told when the wait ends, for
	// whatever reason; it must not change anything of the engine.
	OnTimeout, OnEnd func()
	// Ready reports whether a BlockReplicas wait is over and then writes the reply.
	Ready     func(w *resp.Writer) bool
	StartedNs int64 // monotonic, for the command's statistics
}

// WaitsAlone reports whether a call is a command such as BLPOP that follows no write in its pipeline. Closing its
// connection then hides no outcome, and a library that repeats the pipeline doubles nothing.
func (c *Call) WaitsAlone() bool {
	followsWrite := c.Client.W.Len() > 0 && c.Client.WriteMs != 0
	return c.Cmd != nil && c.Cmd.Flags.Has(command.Blocking) && c.Cmd.HasKeys() && !followsWrite
}

// OnlyWaits reports whether a client is blocked in such a command, with nothing else outstanding. When the primary
// moves, it is closed without an error: workers reconnect after that, whereas an error reply ends some.
func (c *Client) OnlyWaits() bool {
	if c.Block == nil || !c.Block.Alone || c.Link == nil || c.Holding() {
		return false
	}
	unread, _ := c.Link.QueryBuffer()
	return unread == 0
}
