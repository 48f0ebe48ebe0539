package engine

import (
	"math/rand/v2"

	"valkey/configs"
	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/engine/effects"
	"valkey/server/engine/waiting"
	"valkey/store"
)

// Call is one command being executed: what a handler or a check sees. It is valid until the handler returns.
type Call struct {
	session.Call
	// DB is the database that the client has selected. SelectDB keeps it consistent with Client.DB.
	DB *store.DB

	Config *configs.Config
	// Store is only for reading. Changes go through a Write.
	Store *store.Store
	Stats *session.Stats
	Rand  *rand.Rand
	// Server is for the commands that administer or describe the server. Commands on data do not use it.
	Server *Parts

	frame
	// engine is nil in a parallel read.
	engine *Engine
	// reader is nil except in a parallel read.
	reader *Reader
	// touched lists the keys that the call has accessed. Only builds with the tag invariants fill it.
	touched []touchedKey
}

// frame is the dispatcher's state of one call. It is zero when the call begins.
type frame struct {
	run Handler
	// nested is nil unless a script or a module has called the command.
	nested *nested
	// flags are the command's declared flags. For EVAL and FCALL, the script's flags replace them once the request has
	// been validated.
	flags command.Flag
	// hash is the hash of the command's only key. It is valid only if hashed is true.
	hash uint64
	// mark is the index in Reply.Buf at which the reply begins.
	mark int
	// muted is the set of destinations (the AOF, the replicas) to which nothing from this call is propagated.
	muted effects.Sinks
	// replyShift applies to a command that has yielded (paused midway, to let other clients run). It is how many bytes the
	// reply will move in the buffer when it is appended to the client's earlier output.
	replyShift int
	// pastBytes is the original request's size on the wire, when a deferred command runs again after its background task
	// has finished. Size is then 0.
	pastBytes int

	// known is false for an unknown command (Cmd is nil) or an unknown subcommand (Cmd is its parent command).
	known  bool
	hashed bool
	// inExec is true if EXEC runs the command from its queue.
	inExec bool
	// retry is true if the command runs again after blocking for keys.
	retry bool
	// answers is true if ModuleAccess.Answer runs the call to reply to a blocked command.
	answers bool
	// blockedAgain is true if a blocking command has run again and still found no data, so that the client keeps waiting.
	blockedAgain bool
	// changed is true once the handler has completed a change of the data, as with Write.Done.
	changed bool
	// ownEffects is true once the handler has recorded what to propagate to the AOF and the replicas, or said that there
	// is nothing. The command itself is then not propagated.
	ownEffects bool

	// hasConfirmations marks an EXEC whose reply has an element for each channel of a SUBSCRIBE or the like, as in Valkey,
	// and so more than its header says. Only builds with invariants set it.
	hasConfirmations bool
}

// Now is the monotonic time of the command, for intervals and deadlines. It does not advance while the command runs.
func (c *Call) Now() clock.Instant { return c.Front.Now() }

// Wall is Now by the wall clock, for expiry times and timestamps.
func (c *Call) Wall() clock.Wall { return c.Front.Wall() }

// Caller returns the client that sent the command or, for a nested call, the client that sent the enclosing command.
func (c *Call) Caller() *session.Client {
	if c.nested != nil {
		return c.nested.call.Caller()
	}
	return c.Client
}

// Replayed reports whether the command comes from the primary or the append-only file, so that limits for clients do
// not apply.
func (c *Call) Replayed() bool { return c.Caller().Replays }

// Flags returns the call's command flags. For EXEC they include the flags of every queued command, and Readonly if the
// EXEC has conditions, which read keys.
func (c *Call) Flags() command.Flag {
	if !c.runsQueue() {
		return c.flags
	}
	flags := c.flags | command.Flag(c.Client.Multi.Flags)
	if c.hasConditions() {
		flags |= command.Readonly
	}
	return flags
}

// commonFlags is Flags for the flags that permit something: EXEC has such a flag only if every queued command does. An
// EXEC with conditions reads keys, so it also loses Loading and Stale.
func (c *Call) commonFlags() command.Flag {
	if !c.runsQueue() {
		return c.flags
	}
	flags := c.flags &^ command.Flag(c.Client.Multi.Lacks)
	if c.hasConditions() {
		flags &^= command.Loading | command.Stale
	}
	return flags
}

// Commands yields what the call would run: its own command, or for EXEC the queued commands. An EXEC with conditions is
// itself yielded first.
func (c *Call) Commands(yield func(cmd *command.Decl, argv [][]byte) bool) {
	if !c.runsQueue() {
		yield(c.Cmd, c.Argv)
		return
	}
	if c.hasConditions() && !yield(c.Cmd, c.Argv) {
		return
	}
	for argv := range c.Client.Multi.Queue.All {
		if cmd, known := c.Front.Commands.Find(argv); known && !yield(cmd, argv) {
			return
		}
	}
}

// OnlyKeyHash returns the hash of the call's key, if the command has exactly one and Prepare has hashed it.
func (c *Call) OnlyKeyHash() (hash uint64, ok bool) { return c.hash, c.hashed }

// SelectDB changes the client's database.
func (c *Call) SelectDB(db int) {
	c.Client.DB = db
	c.DB = c.Store.DB(db)
}

// SwapDB exchanges the keys of two databases.
func (c *Call) SwapDB(a, b int) {
	c.changed = true
	c.Server.Keyspace.Swap(a, b)
}

// FlushSlot deletes the keys of slot n in all databases. The calling command is propagated unchanged.
func (c *Call) FlushSlot(n int, lazy bool) { c.changed = c.Server.Keyspace.FlushSlot(n, lazy) }

// MayReadAnyKey reports whether the client's user may run the command on keys of any name. A command whose keys come
// from data needs that permission.
func (c *Call) MayReadAnyKey() bool {
	u := c.Client.User
	return u == nil || c.Front.Users.CheckEveryKey(u, acl.Request{
		Command: c.Cmd, Argv: c.Argv, DB: c.Client.DB, Databases: c.Store.Databases(),
	}, command.Access)
}

// BlockOptions say what a client waits for.
type BlockOptions = waiting.For

// Block makes the client wait. The handler returns nil without a reply, which comes when the wait ends. A command that
// runs again and finds nothing calls Block again: it keeps its deadline, but not its position in the queue. A client
// that must not wait, as in EXEC, gets the timeout reply at once.
func (c *Call) Block(o BlockOptions) {
	if o.Kind == session.BlockKeys && o.TimedOut == nil {
		o.TimedOut = (*resp.Writer).NullArray
	}
	if k := c.Client.Kept; k != nil && k.DeadlineMs > 0 {
		// This session has moved here from another server, where it already spent part of the timeout.
		o.Deadline = min(o.Deadline, k.DeadlineMs)
	}
	switch {
	case c.retry:
		c.blockedAgain = true
		c.Server.Waiting.SetAlarms(c.Client.DB, &o)
	case o.TimedOut != nil && !c.MayBlock():
		o.TimedOut(c.Reply)
	default:
		c.Server.Waiting.Block(&c.Call, &o)
		c.Client.Block.Muted = uint8(c.muted)
	}
}

// Retrying reports whether the command runs again because one of the keys that it blocks for has changed.
func (c *Call) Retrying() bool { return c.retry }

// MayDefer reports whether the command may hand its slow work to a task (see Defer). It may not in EXEC, in scripts, in
// the append-only file, or after CLIENT REPLY SKIP, which would not suppress the reply of its second run.
func (c *Call) MayDefer() bool {
	cl := c.Client
	return !cl.DenyBlocking && !cl.Internal && !replaysAOF(cl) && cl.Reply != session.ReplySkip
}

// Defer blocks the client until a task is done, and then runs the command again. The handler returns nil without a
// reply.
func (c *Call) Defer(t waiting.Task) { c.Server.Waiting.Defer(&c.Call, t) }

// DeferOutside is Defer for a task that another goroutine carries out, so the engine never calls its Step. The
// goroutine calls finish through Workers.Locked. If the client has disconnected by then, the task has been ended and
// finish does nothing.
func (c *Call) DeferOutside(t waiting.Task) (finish func()) {
	e, cl := c.engine, c.Client
	e.Waiting.DeferOutside(&c.Call, t)
	return func() { e.Waiting.FinishOutside(cl, t, e.run) }
}

// Deferred returns the finished task when the command runs again after Defer, and nil otherwise.
func (c *Call) Deferred() waiting.Task { return c.Server.Waiting.FinishedTask(c.Client) }
