package waiting

import (
	"bytes"
	"slices"

	"valkey/frontend/session"
)

// retainer is a session.Link that can leave a huge request where it was received: see netloop.Conn.Retain.
type retainer interface {
	Retain(size int) (release func())
}

// Retain keeps a huge request in its receive buffer until release is called. It returns nil for a smaller request,
// which has to be copied. It also returns nil for a client that replays the primary's stream or the AOF, whose requests
// are retained only while they wait for a Task.
func Retain(c *session.Call) (release func()) {
	if c.Client.Replays {
		return nil
	}
	return retain(c)
}

// retain is like Retain, but also for clients that replay the primary's stream or the AOF.
func retain(c *session.Call) (release func()) {
	// A command that runs again after a wait has Size 0, and is not in the receive buffer.
	if r, ok := c.Client.Link.(retainer); ok && c.Size > 0 {
		return r.Retain(c.Size)
	}
	return nil
}

// keepArguments stores a blocking command's arguments in b, in memory that outlives the current batch of commands.
// places are the client's entries in the queues of the keys that it waits for, if any.
func (t *Table) keepArguments(c *session.Call, b *session.Block, places []queueEntry) {
	c.Client.ArgvBytes = session.ArgvBytes(c.Argv)
	// A command that was woken and now blocks again reuses the arguments that were stored for its first wait.
	if was := t.resumed; was != nil && was.Kind != session.BlockTask && &was.Argv[0] == &c.Argv[0] {
		b.Argv = c.Argv
		b.Release, was.Release = was.Release, nil
		return
	}
	b.Argv, b.Release = slices.Clone(c.Argv), Retain(c)
	if b.Release != nil {
		return
	}
	from, to := shareNames(b.Argv, places)
	before, after := b.Argv[:from], b.Argv[to:]
	var buf []byte
	buf, b.Release = t.take(session.ArgvBytes(before) + session.ArgvBytes(after))
	session.MoveArgv(session.MoveArgv(buf, before), after)
}

// shareNames saves memory by replacing a blocked command's consecutive key arguments with the copies of those names
// that its key queues (places) already hold. It returns the range argv[from:to] that it has replaced.
func shareNames(argv [][]byte, places []queueEntry) (from, to int) {
	names := func(i int) bool { return bytes.Equal(argv[i], places[i-from].queue.name) }
	for len(places) > 0 && from < len(argv) && !names(from) {
		from++
	}
	for to = from; to < min(len(argv), from+len(places)) && names(to); to++ {
		argv[to] = places[to-from].queue.name
	}
	return from, to
}

// runAgain ends a wait and runs its command. The arguments are freed right afterwards, so that the next command's data
// can reuse their memory.
func (t *Table) runAgain(cl *session.Client, b *session.Block, run Run) {
	t.remove(cl, b)
	outer := t.resumed
	t.resumed = b
	run(cl, b.Argv)
	t.resumed = outer
	if b.Release != nil {
		b.Release()
		b.Release = nil
	}
}

// FreeArguments frees the arguments of the waits that have ended. No command may be running.
func (t *Table) FreeArguments() {
	for _, release := range t.spent {
		release()
	}
	t.spent = nil
}
