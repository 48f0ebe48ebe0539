package engine

import (
	"container/heap"
	"slices"

	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/invariant"
	"valkey/store"
)

// blockTable holds the clients that wait: for keys (see keywait.go), for replicas, until a deadline, and those that a
// pause holds back.
type blockTable struct {
	keyWaits
	deadlines deadlineHeap
	replicas  []waiter // BlockReplicas, each in its slot
	postponed []*session.Client
	resumeAll bool // the pause is over: postponed clients are to run
	count     int
}

// BlockOptions say what a client waits for.
type BlockOptions struct {
	Kind     session.BlockKind
	Deadline int64 // Unix ms, 0 for ever
	// TimedOut writes the reply of a wait that ends without success; for BlockKeys, nil is a null array.
	TimedOut func(w *resp.Writer)
	Ready    func(w *resp.Writer) bool // for BlockReplicas

	// Keys, for BlockKeys, are those at one of which a value of a type is to appear, or, with OnGone, to stop being there.
	Keys   [][]byte
	Type   store.Type
	OnGone bool
	// RetryAt, unless 0, is a Unix time in ms from which the command may succeed though none of its keys has changed.
	RetryAt int64
}

// Block makes the client wait. The handler returns nil without a reply; the reply comes when the wait ends. A command
// that runs again and finds nothing calls Block again and keeps its deadline, but not its place. Where a client must
// not wait, as in EXEC, it is answered as if its time were over.
func (c *Call) Block(o BlockOptions) {
	if o.Kind == session.BlockKeys && o.TimedOut == nil {
		o.TimedOut = (*resp.Writer).NullArray
	}
	cl := c.Client
	switch {
	case c.retry:
		c.blockedAgain = true
		c.blocked.setAlarms(cl.DB, &o)
		return
	case o.TimedOut != nil && !c.MayBlock():
		o.TimedOut(c.Reply)
		return
	}
	argv, n := session.CopyArgv(c.Argv)
	cl.ArgvBytes = n
	b := &session.Block{
		Kind: o.Kind, Argv: argv, Deadline: o.Deadline, TimedOut: o.TimedOut, Ready: o.Ready, StartedNs: c.StartNs,
	}
	t := &c.blocked
	t.join(waiter{cl, b}, o)
	t.setAlarms(cl.DB, &o)
	if o.Kind == session.BlockReplicas {
		b.Slot = len(t.replicas)
		t.replicas = append(t.replicas, waiter{cl, b})
	}
	cl.Block = b
	t.count++
	if b.Deadline > 0 {
		heap.Push(&t.deadlines, waiter{cl, b})
	}
}

// retry runs a waiting client's command again. It stays blocked if it finds nothing. It waits for the end of a
// pause, or of a migration of one of its keys, as a new command would.
func (e *Engine) retry(cl *session.Client) {
	b := cl.Block
	entry, _ := e.Cmds.Lookup(b.Argv)
	if e.pause.actions != 0 && e.heldBack(cl, uint64(entry.Flags)) {
		bytes := cl.ArgvBytes
		e.unlink(cl, b)
		e.holdBack(cl, b.Argv, b.StartedNs)
		cl.ArgvBytes = bytes
		return
	}
	c := e.push(cl, b.Argv)
	defer e.pop()
	c.runs(entry)
	if len(e.moving.keys) != 0 && e.touchesMoving(c) {
		e.unlink(cl, b)
		c.StartNs = b.StartedNs
		e.awaitMoving(c)
		return
	}
	c.retry = true
	mark := len(c.Reply.Buf)
	e.Enter(&c.Call)
	cl.Block = nil
	if why := e.Denied(&c.Call, cl.DB, acl.TopLevel); why != acl.Allowed {
		e.reject(c, session.ErrPermission(cl.User, c.Cmd, why))
	} else if err := e.routeAgain(c); err != nil {
		e.reject(c, err)
	} else {
		e.call(c)
	}
	if c.blockedAgain {
		cl.Block = b
		e.blocked.requeue(b)
		e.finish(c, mark)
		return
	}
	e.unlink(cl, b)
	e.finish(c, mark)
	e.wake(cl)
}

// Unblock ends a wait without success: with the reply of a timeout, or with an error. It returns false if the client
// does not wait in a way that can be ended so.
func (e *Engine) Unblock(cl *session.Client, with error) bool {
	b := cl.Block
	if b == nil || b.TimedOut == nil {
		return false
	}
	s := e.endWait(cl, with, b.TimedOut)
	if with != nil {
		s.Rejected++
	}
	return true
}

// endWait ends a wait with an error, or the reply that is written if there is none. It returns the statistics of the
// command, in which the caller counts what the error was.
func (e *Engine) endWait(cl *session.Client, with error, reply func(w *resp.Writer)) *CommandStats {
	b := cl.Block
	e.unlink(cl, b)
	mark := len(cl.W.Buf)
	if with != nil {
		cl.W.Error(with.Error())
		e.Stats.CountError(with.Error())
	} else {
		reply(&cl.W)
	}
	cmd, _ := e.Cmds.Lookup(b.Argv) // it ran
	s := &e.PerCommand[cmd.ID]
	s.Calls++
	ns := e.Monotonic() - b.StartedNs
	s.Ns += ns
	e.endRoute(cl, s, ns, mark)
	session.Suppress(cl, mark, false)
	cl.FlushPushes()
	e.wake(cl)
	return s
}

// EndWaits ends the waits of all clients whose server no longer is what it was when they came: a replica now. Those
// that wait until a pause ends are judged anew then. A client that follows redirections, and waits for a key, is told
// where to go; others are told why, and closed.
func (e *Engine) EndWaits() {
	for cl := range e.Clients.All {
		b := cl.Block
		if b == nil || b.TimedOut == nil {
			continue
		}
		if e.Clustered() && b.Kind == session.BlockKeys {
			continue // SetTopology redirects it
		}
		cmd, ok := e.Cmds.Lookup(b.Argv)
		if cl.ReadOnly && ok && !cmd.Flags.Has(command.Write) {
			continue
		}
		if cl.Redirect && b.Kind == session.BlockKeys {
			e.Unblock(cl, errRedirect(e.Topology.Primary()))
			continue
		}
		e.Unblock(cl, ErrRoleChanged)
		cl.CloseAfter = true
	}
}

// EndShutdownWaits tells the clients that wait for the end of the server that it goes on.
func (e *Engine) EndShutdownWaits(err error) {
	for cl := range e.Clients.All {
		b := cl.Block
		if b == nil || b.Kind != session.BlockShutdown {
			continue
		}
		e.unlink(cl, b)
		mark := len(cl.W.Buf)
		cl.W.Error(err.Error())
		e.Stats.CountError(err.Error())
		session.Suppress(cl, mark, false)
		cl.FlushPushes()
		e.wake(cl)
	}
}

// unlink takes a client out of all tables of waiting.
func (e *Engine) unlink(cl *session.Client, b *session.Block) {
	t := &e.blocked
	cl.Block = nil
	cl.ArgvBytes = 0
	if b.Kind == session.BlockYield {
		return
	}
	if b.Kind == session.BlockTask {
		e.dropTask(cl)
		return
	}
	if b.Kind == session.BlockPostponed {
		t.postponed = slices.DeleteFunc(t.postponed, func(o *session.Client) bool { return o == cl })
		return
	}
	if b.Kind == session.BlockMoving {
		e.moving.waiting = slices.DeleteFunc(e.moving.waiting, func(o *session.Client) bool { return o == cl })
		return
	}
	t.count--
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
	t.leave(b)

}

// wake lets the link of a client that stopped waiting go on with what it has received meanwhile.
func (e *Engine) wake(cl *session.Client) {
	if cl.Link != nil {
		cl.Link.Notify()
	}
}

// WaitCounts are the clients that wait, the keys that they wait for, those of them whose end is waited for too, and how
// many clients wait until a deadline.
type WaitCounts struct{ Clients, Keys, KeysOnGone, Deadlines int }

// WaitCounts counts waiting clients, for INFO.
func (e *Engine) WaitCounts() WaitCounts {
	t := &e.blocked
	return WaitCounts{
		Clients: t.count + len(t.postponed) + len(e.moving.waiting),
		Keys:    t.names, KeysOnGone: t.onGone, Deadlines: len(t.deadlines),
	}
}

// CheckReplicaWaits answers the clients whose WAIT is fulfilled. A command that has waited to be Replicated runs again.
func (e *Engine) CheckReplicaWaits() {
	for _, w := range slices.Clone(e.blocked.replicas) {
		cl := w.client
		mark := len(cl.W.Buf)
		if cl.Block != w.block || !w.block.Ready(&cl.W) {
			continue
		}
		e.unlink(cl, w.block)
		if cl.Route.Replicated {
			e.holdBack(cl, w.block.Argv, w.block.StartedNs)
			e.resumePostponed()
			continue
		}
		session.Suppress(cl, mark, false)
		e.wake(cl)
	}
}

// endWaits ends what is over by time: deadlines, the pause. It returns the next moment at which it has work, Unix
// ms, or 0.
func (e *Engine) endWaits() (nextMs int64) {
	t := &e.blocked
	nextMs = e.ringAlarms()
	for len(t.deadlines) > 0 {
		d := t.deadlines[0]
		if d.block.Deadline > e.NowMs() {
			nextMs = earlier(nextMs, d.block.Deadline)
			break
		}
		ended := e.Unblock(d.client, nil)
		invariant.Check(ended, "engine: client %d waits until a deadline without a reply for it", d.client.ID)
	}
	if e.moving.ended {
		e.resumeMoving()
	}
	if len(t.postponed) == 0 {
		t.resumeAll = false
		return nextMs
	}
	if e.paused(PauseWrites|PauseAll|pauseSlots) && !t.resumeAll {
		if until := e.pausedUntil(); nextMs == 0 || until < nextMs {
			nextMs = until
		}
		return nextMs
	}
	e.resumePostponed()
	return nextMs
}

// resumePostponed runs every postponed command; a new pause may postpone some again.
func (e *Engine) resumePostponed() {
	t := &e.blocked
	t.resumeAll = false
	list := t.postponed
	t.postponed = nil // what is postponed again makes a new list; taking each out of the old one would be quadratic
	e.rerun(list, session.BlockPostponed)
}

// rerun runs the commands of clients that wait in a way, each from its beginning.
func (e *Engine) rerun(list []*session.Client, kind session.BlockKind) {
	for _, cl := range list {
		b := cl.Block
		if b == nil || b.Kind != kind {
			continue
		}
		e.unlink(cl, b)
		p := Prepared{Client: cl, Argv: b.Argv}
		p.entry, p.known = e.Cmds.Lookup(b.Argv)
		e.Execute(&p)
		e.wake(cl)
	}
}

// waiter is a client with what it waits for.
type waiter struct {
	client *session.Client
	block  *session.Block
}

// deadlineHeap orders waits by their end. Each knows its place, so that one that ends early leaves at once: its end may
// be years ahead.
type deadlineHeap []waiter

func (h deadlineHeap) Len() int           { return len(h) }
func (h deadlineHeap) Less(i, j int) bool { return h[i].block.Deadline < h[j].block.Deadline }
func (h deadlineHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].block.Place, h[j].block.Place = i, j
}

func (h *deadlineHeap) Push(x any) {
	d := x.(waiter)
	d.block.Place = len(*h)
	*h = append(*h, d)
}

func (h *deadlineHeap) Pop() any {
	last := len(*h) - 1
	d := (*h)[last]
	(*h)[last] = waiter{}
	*h = (*h)[:last]
	return d
}
