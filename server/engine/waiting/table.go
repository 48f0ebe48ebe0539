package waiting

import (
	"container/heap"
	"slices"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/internal/invariant"
	"valkey/server/engine/audit"
	"valkey/server/engine/cmdstats"
	"valkey/server/engine/observe"
	"valkey/store"
)

// Options are what a Table needs.
type Options struct {
	Front     *session.Front
	Store     *store.Store
	Pauses    *Pauses
	Locks     *KeyLocks
	Metrics   *cmdstats.Recorder
	Observers *observe.List
	Audit     *audit.Writes
	// Take allocates the memory for the arguments of a waiting command. It never fails.
	Take session.Allocator
}

// Table holds every blocked client (one whose Block is set), except a client whose command is still running and has
// only yielded to let others be served.
type Table struct {
	front     *session.Front
	store     *store.Store
	pauses    *Pauses
	locks     *KeyLocks
	metrics   *cmdstats.Recorder
	observers *observe.List
	audit     *audit.Writes
	take      session.Allocator

	// blocked counts the clients that Block has added and that still wait, except internal ones.
	blocked   int
	keys      keyQueues
	deadlines deadlineHeap
	// replicas holds the waits of kind BlockReplicas, each at the index Block.Slot.
	replicas []waiter
	// postponed lists the clients with a wait of kind BlockPostponed that are in no Line, in the order of arrival.
	postponed []*session.Client
	// lines holds every Line that NewLine has made. Only Counts reads it.
	lines []*Line
	tasks tasks

	// resumed is the ended wait whose command is running again, or nil.
	resumed *session.Block
	// spent holds the functions that free the arguments of ended waits. The arguments stay readable until the end of the
	// batch.
	spent []func()
}

// waiter is a client with its wait. The wait is over once Client.Block differs from block.
type waiter struct {
	client *session.Client
	block  *session.Block
}

// NewTable returns a table without clients.
func NewTable(o Options) *Table {
	return &Table{
		front: o.Front, store: o.Store, pauses: o.Pauses, locks: o.Locks, metrics: o.Metrics, observers: o.Observers,
		audit: o.Audit, take: o.Take,
	}
}

// For says what a client blocks for.
type For struct {
	Kind session.BlockKind
	// Deadline is the time at which the wait times out. With 0, it lasts forever.
	Deadline clock.Instant
	// TimedOut writes the reply of a wait that ends without success. For BlockKeys, nil writes a null array.
	TimedOut func(w *resp.Writer)
	// Ready, for BlockReplicas, reports whether the wait is over, and then writes the reply.
	Ready func(w *resp.Writer) bool

	// Keys, for BlockKeys, are the keys to wait for. The client is woken when one of them gets a value of Type, or with
	// OnGone also when one loses its value.
	Keys   [][]byte
	Type   store.Type
	OnGone bool
	// RetryAt, unless 0, is a time from which the command may succeed although none of its keys has changed.
	RetryAt clock.Instant
}

// Block blocks the client of a call.
func (t *Table) Block(c *session.Call, o *For) {
	cl := c.Client
	b := &session.Block{Kind: o.Kind, Deadline: o.Deadline, TimedOut: o.TimedOut, Ready: o.Ready, StartedNs: c.StartNs}
	b.Alone = c.WaitsAlone()
	w := waiter{cl, b}
	before := t.keys.bytes
	t.keepArguments(c, b, t.keys.join(w, o))
	b.KeyBytes = t.keys.bytes - before
	t.front.SetWaitBytes(t.keys.bytes)
	t.SetAlarms(cl.DB, o)
	if o.Kind == session.BlockReplicas {
		b.Slot = len(t.replicas)
		t.replicas = append(t.replicas, w)
	}
	cl.Block = b
	t.countBlocked(cl, 1)
	if b.Deadline > 0 {
		heap.Push(&t.deadlines, w)
	}
}

// Remove ends a client's wait without a reply.
func (t *Table) Remove(cl *session.Client, b *session.Block) {
	t.remove(cl, b)
	if b.Release != nil {
		t.spent, b.Release = append(t.spent, b.Release), nil
	}
}

// remove is Remove, except that the caller frees the arguments.
func (t *Table) remove(cl *session.Client, b *session.Block) {
	cl.Block, cl.ArgvBytes = nil, 0
	if b.OnEnd != nil {
		b.OnEnd()
	}
	isClient := func(o *session.Client) bool { return o == cl }
	switch b.Kind {
	case session.BlockYield:
	case session.BlockTask:
		t.dropTask(cl)
	case session.BlockPostponed:
		t.postponed = slices.DeleteFunc(t.postponed, isClient)
	case session.BlockMoving:
		t.locks.waiting = slices.DeleteFunc(t.locks.waiting, isClient)
	default:
		t.countBlocked(cl, -1)
		t.removeBlocked(b)
	}
}

func (t *Table) countBlocked(cl *session.Client, change int) {
	if !cl.Internal {
		t.blocked += change
	}
}

func (t *Table) removeBlocked(b *session.Block) {
	if b.Deadline > 0 {
		heap.Remove(&t.deadlines, b.Place)
	}
	if b.Kind == session.BlockReplicas {
		last := len(t.replicas) - 1
		moved := t.replicas[last]
		t.replicas[b.Slot], moved.block.Slot = moved, b.Slot
		t.replicas[last] = waiter{}
		t.replicas = t.replicas[:last]
	}
	t.keys.leave(b)
	t.front.SetWaitBytes(t.keys.bytes)
}

// Unblock ends a wait without success: with an error, or if that is nil with the reply of a timeout. It returns false
// if the client does not wait in a way that can time out.
func (t *Table) Unblock(cl *session.Client, with error) bool {
	b := cl.Block
	if b == nil || b.TimedOut == nil {
		return false
	}
	if with == nil && b.OnTimeout != nil {
		b.OnTimeout()
		return true
	}
	cmd, ns, _ := t.answer(cl, with, b.TimedOut)
	t.metrics.CountWait(cmd, ns)
	if with != nil {
		t.metrics.CountRejected(cmd)
	}
	return true
}

// Abandon closes a client once its earlier replies are sent, and leaves a command that waits unanswered.
func (t *Table) Abandon(cl *session.Client) {
	if cl.Block != nil {
		t.Remove(cl, cl.Block)
	}
	cl.CloseAfter = true
	cl.Wake()
}

// Complete answers a blocked client whose work was done elsewhere: with OK, or with the error of that work. c is a copy
// of the call that blocked; the statistics count the whole wait as its duration.
func (t *Table) Complete(c *session.Call, err error) {
	cl := c.Client
	c.Argv, c.Failed = cl.Block.Argv, err != nil
	_, ns, replyBytes := t.answer(cl, err, (*resp.Writer).OK)
	t.metrics.Record(c, cl, ns, c.Size, replyBytes)
}

// answer ends a wait with an error, or if that is nil with a reply. It returns the command that waited.
func (t *Table) answer(cl *session.Client, err error, reply func(w *resp.Writer),
) (cmd *command.Decl, ns int64, replyBytes int) {
	b := cl.Block
	t.Remove(cl, b)
	mark := len(cl.W.Buf)
	if err != nil {
		t.writeError(cl, err)
	} else {
		reply(&cl.W)
	}
	cmd, _ = t.front.Commands.Find(b.Argv) // A command that has blocked is always found.
	ns, replyBytes = t.front.Monotonic()-b.StartedNs, len(cl.W.Buf)-mark
	t.observers.Unblocked(&observe.Completion{
		Client: cl, Cmd: cmd, Ns: ns, ReplyAt: mark, ReplyEnd: len(cl.W.Buf), ReplyBytes: observe.ReplyBytes(cl, mark),
		Wait: b, Err: err,
	})
	deliver(cl, mark)
	return cmd, ns, replyBytes
}

func (t *Table) writeError(cl *session.Client, err error) {
	cl.W.Error(err.Error())
	t.front.Stats.CountError(err.Error())
}

// deliver sends the reply that begins at offset mark of the client's output, unless CLIENT REPLY suppresses it.
func deliver(cl *session.Client, mark int) {
	session.Suppress(cl, mark, false)
	cl.FlushPushes()
	cl.Wake()
}

// EndShutdownWaits answers the clients that wait for a shutdown which has failed or been cancelled.
func (t *Table) EndShutdownWaits(err error) {
	for cl := range t.front.Clients.All {
		if b := cl.Block; b != nil && b.Kind == session.BlockShutdown {
			t.Remove(cl, b)
			mark := len(cl.W.Buf)
			t.writeError(cl, err)
			deliver(cl, mark)
		}
	}
}

// ServeReplicaWaits answers the clients whose wait for replicas is over. CLUSTER SETSLOT waits because it runs on the
// replicas first (Route.Replicated), so it gets no answer here: it is dispatched again, to run on this node.
func (t *Table) ServeReplicaWaits(run Run) {
	for _, w := range slices.Clone(t.replicas) {
		cl := w.client
		mark := len(cl.W.Buf)
		if cl.Block != w.block || !w.block.Ready(&cl.W) {
			continue
		}
		if cl.Route.Replicated {
			b := w.block
			t.remove(cl, b)
			cl.Block = &session.Block{Kind: session.BlockPostponed, Argv: b.Argv, Release: b.Release, StartedNs: b.StartedNs}
			t.postponed = append(t.postponed, cl)
			t.resumePostponed(run)
			continue
		}
		t.Remove(cl, w.block)
		session.Suppress(cl, mark, false)
		cl.Wake()
	}
}

// TimeOut answers the clients whose deadline has passed. It returns the next deadline, or 0.
func (t *Table) TimeOut() (nextMs clock.Instant) {
	for len(t.deadlines) > 0 {
		first := t.deadlines[0]
		if first.block.Deadline > t.front.Now() {
			return first.block.Deadline
		}
		ended := t.Unblock(first.client, nil)
		invariant.Check(ended, "waiting: client %d has a deadline without a reply for it", first.client.ID)
	}
	return 0
}

// Counts holds the numbers of waiting clients and keys, for INFO.
type Counts struct {
	// Clients counts the clients that are blocked or postponed.
	Clients int
	// Keys counts the distinct keys that clients wait for.
	Keys int
	// KeysOnGone counts the keys whose deletion wakes a client, once for each type that is awaited there.
	KeysOnGone int
	// Deadlines counts the clients whose wait has a deadline.
	Deadlines int
}

// Counts counts the waiting clients.
func (t *Table) Counts() Counts {
	clients := t.blocked + len(t.postponed) + len(t.locks.waiting)
	for _, l := range t.lines {
		clients += l.Len()
	}
	return Counts{Clients: clients, Keys: t.keys.names, KeysOnGone: t.keys.onGone, Deadlines: len(t.deadlines)}
}

// Earlier returns the earlier of two times, where 0 means never.
func Earlier(a, b clock.Instant) clock.Instant {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}
