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
	// DB is the database that the client has selected. SelectDB keeps the two in step.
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
	// touched lists the keys that the call has reached. Only builds with the tag invariants fill it.
	touched []touchedKey
}

// frame is the dispatcher's state of one call. It is zero when the call begins.
type frame struct {
	run Handler
	// nested is nil unless a script or a module has called the command.
	nested *nested
	// flags are the command's declared flags. For EVAL and FCALL, the script's replace them once the request is valid.
	flags command.Flag
	// hash is the hash of the command's only key. It is valid only if hashed is true.
	hash uint64
	// mark is the index in Reply.Buf at which the reply begins.
	mark int
	// muted is the set of sinks that get none of the call's effects.
	muted effects.Sinks
	// replyShift is how many bytes the reply will move when a suspended call's output is joined to the client's.
	replyShift int
	// pastBytes is the size on the wire of a command that runs again for its task, whose Size is 0.
	pastBytes int

	// known is false if Cmd is nil, or is only the container of an unknown subcommand.
	known  bool
	hashed bool
	// inExec is true if EXEC runs the command from its queue.
	inExec bool
	// retry is true if the command runs again after blocking for keys.
	retry bool
	// answers is true if ModuleAccess.Answer runs the call to end the command's wait.
	answers bool
	// blockedAgain is true if a retry has found nothing, so that the client keeps waiting.
	blockedAgain bool
	// changed is true once the handler has ended a change. See Write.
	changed bool
	// ownEffects is true once the handler has recorded its effects, or said that it has none. The command itself is then
	// not recorded.
	ownEffects bool
}

// Now is the time of the command, for intervals and deadlines. It stands still while the command runs.
func (c *Call) Now() clock.Instant { return c.Front.Now() }

// Wall is that time by the wall clock, for expiry times and timestamps.
func (c *Call) Wall() clock.Wall { return c.Front.Wall() }

// Caller is the client that has sent the command, or the script that has called it.
func (c *Call) Caller() *session.Client {
	if c.nested != nil {
		return c.nested.call.Caller()
	}
	return c.Client
}

// Replayed reports whether the command comes from the primary or the append-only file, so that limits for clients do
// not apply.
func (c *Call) Replayed() bool { return c.Caller().Replays }

// Flags says what the call may do. For EXEC it includes the flags of every queued command, and those of a read if there
// are conditions.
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

// commonFlags is for flags that permit something: EXEC has one only if every queued command does, and conditions need
// the data as any read does.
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

// Commands yields what the call would run: its own command, or for EXEC the queued commands. An EXEC with conditions
// comes before those.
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

// FlushSlot deletes the keys of a slot in all databases. The command is its own effect.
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
// runs again and finds nothing calls Block again: it keeps its deadline, but not its place. A client that must not
// wait, as in EXEC, gets the reply of a timeout.
func (c *Call) Block(o BlockOptions) {
	if o.Kind == session.BlockKeys && o.TimedOut == nil {
		o.TimedOut = (*resp.Writer).NullArray
	}
	if k := c.Client.Kept; k != nil && k.DeadlineMs > 0 {
		o.Deadline = min(o.Deadline, k.DeadlineMs) // It has waited on another server before.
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

// MayDefer reports whether the command may leave its long part to a task. It may not in EXEC, in scripts, in the
// append-only file, or after CLIENT REPLY SKIP, which would not cover its second run.
func (c *Call) MayDefer() bool {
	cl := c.Client
	return !cl.DenyBlocking && !cl.Internal && !replaysAOF(cl) && cl.Reply != session.ReplySkip
}

// Defer blocks the client until a task is done, and then runs the command again. The handler returns nil without a
// reply.
func (c *Call) Defer(t waiting.Task) { c.Server.Waiting.Defer(&c.Call, t) }

// DeferOutside is Defer for a task that a goroutine works on, and that is never stepped. The goroutine calls finish
// through Workers.Locked. If the client has left by then, the task has been ended and finish does nothing.
func (c *Call) DeferOutside(t waiting.Task) (finish func()) {
	e, cl := c.engine, c.Client
	e.Waiting.DeferOutside(&c.Call, t)
	return func() { e.Waiting.FinishOutside(cl, t, e.run) }
}

// Deferred returns the finished task of the command, or nil.
func (c *Call) Deferred() waiting.Task { return c.Server.Waiting.FinishedTask(c.Client) }
