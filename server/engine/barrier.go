package engine

import (
	"math"
	"slices"

	"valkey/frontend/command"
	"valkey/frontend/session"
)

// Barrier is the engine's part in strict mode. On a primary it keeps commands on data from running without a set and a
// lease, and keeps each reply from leaving until the stream is committed up to the reply's mark: the end of the
// command's own effects, or of the last effect on anything that it looked at.
//
// What a command looks at follows from its declaration, and what is dirty from the effects that enter the stream, so no
// handler knows about it. The shell says what is committed, and whether the server may serve.
type Barrier struct {
	e       *Engine
	on      bool    // the server is a primary in strict mode
	reaches []reach // by Decl.ID
	access  Access
	former  former

	dirty     dirtyKeys
	committed int64
	holding   []*session.Client // whose holds may still be released
	unsettled bool              // one of those is unmarked, or more is committed than at the last Settle
	refs      []command.KeyRef  // kept for reuse
}

// former is what a replica in strict mode remembers of having been the primary, or of having been named as that.
// Clients may still take it for the primary, and its data may be stale or never committed.
type former struct {
	lastID   uint64 // clients up to this id came in that time; anyClient while it lasts
	orderer  uint64 // but this one has changed the role itself
	diverged bool   // it has not followed its successor's stream yet
}

const anyClient = math.MaxUint64

// misleads reports whether a client may have come for a primary.
func (f *former) misleads(cl *session.Client) bool {
	return cl.ID <= f.lastID && cl.ID != f.orderer && !cl.ReadOnly
}

// Access is what a primary in strict mode may do.
type Access struct {
	HasSet  bool  // it may add to the stream
	Serves  bool  // it has the lease as well
	Refusal error // answers commands on data while it does not serve; with nil they wait
}

// reach is what a command can see or change of the data.
type reach uint8

const (
	reachNothing reach = iota
	reachKeys          // those that it declares
	reachAll
)

// Marks that are no offsets.
const (
	markNone     = 1                 // of a command on data that has seen nothing dirty
	markUnmarked = math.MaxInt64 - 1 // the effects are not in the stream yet: Settle finds the mark
	markLost     = math.MaxInt64     // the role was lost in the middle of the command
)

func reachOf(d *command.Decl) reach {
	onData := d.Flags&(command.Write|command.Readonly) != 0 && d.Name != "lolwut"
	switch {
	case d.HasKeys() && !d.Flags.Has(command.DynamicKeys):
		return reachKeys
	case onData, d.FullName == "function|list", d.FullName == "function|dump":
		return reachAll
	default:
		return reachNothing
	}
}

// reach is that of a call. An EXEC tells whether watched keys have changed; its commands count for themselves.
func (b *Barrier) reach(c *Call) reach {
	if cl := c.Client; (cl.DirtyCAS || len(cl.Watched) > 0) && isTop(c.Cmd, "exec") {
		return reachAll
	}
	return b.reaches[c.Cmd.ID]
}

// Guard makes the server a primary in strict mode, or changes what that may do.
func (b *Barrier) Guard(a Access) {
	if b.on && a == b.access {
		return
	}
	b.readDecls()
	b.on = true
	b.allow(a)
}

// readDecls fills reaches in, before the barrier first looks at a command.
func (b *Barrier) readDecls() {
	if cmds := b.e.Cmds; b.reaches == nil {
		b.reaches = make([]reach, cmds.Len())
		for id := range b.reaches {
			b.reaches[id] = reachOf(cmds.Decl(id))
		}
	}
}

func (b *Barrier) allow(a Access) {
	e := b.e
	b.access = a
	if a.HasSet {
		e.UnpauseFor(pauseForSet)
	} else {
		e.pauseFor(pauseForSet, math.MaxInt64, pausing)
	}
	e.SetGate(gateStrict, !a.Serves)
	e.blocked.resumeAll = true
}

// Lift ends strict mode. Held replies leave, as in asynchronous mode they would have long ago.
func (b *Barrier) Lift() {
	b.Commit(markUnmarked)
	b.release()
	b.reset()
	b.former = former{}
}

// Depose ends the role of a primary in strict mode. What is not committed by now has an unknown outcome.
func (b *Barrier) Depose() {
	if !b.on {
		return
	}
	e := b.e
	for _, c := range [...]*Call{&e.calls[0], e.aside.call} {
		if c != nil && c.waits != 0 {
			c.waits = markLost
		}
	}
	b.GiveUp()
	b.reset()
	b.former = former{lastID: e.Clients.LastID(), diverged: true}
	if c := e.Current(); c != nil {
		b.former.orderer = c.Client.ID
	}
}

// Named says whether the clients that connect to a replica from now on may have been sent to it as the primary. If so,
// that holds for those that it has, too.
func (b *Barrier) Named(named bool) {
	if named {
		b.readDecls()
		b.former.lastID = anyClient
	} else if b.former.lastID == anyClient {
		b.former.lastID = b.e.Clients.LastID()
	}
}

// CaughtUp says that a replica's data is its primary's.
func (b *Barrier) CaughtUp() { b.former.diverged = false }

func (b *Barrier) reset() {
	b.on, b.dirty, b.committed = false, dirtyKeys{}, 0
	b.allow(Access{HasSet: true, Serves: true})
}

// Mute reports whether nothing may be added to the stream: the server is a primary in strict mode without a set.
func (b *Barrier) Mute() bool { return b.on && !b.access.HasSet }

// Serves reports whether commands on data are let in.
func (b *Barrier) Serves() bool { return !b.on || b.access.Serves }

// Holding is how many clients have replies held.
func (b *Barrier) Holding() int { return len(b.holding) }

// Commit says up to where every member has the stream. Settle releases the replies.
func (b *Barrier) Commit(offset int64) {
	if offset > b.committed {
		b.committed, b.unsettled = offset, true
	}
}

// Settle ends a batch: it releases the replies that are committed.
func (b *Barrier) Settle() {
	if b.unsettled {
		b.release()
		b.dirty.forget(b.committed)
	}
}

func (b *Barrier) release() {
	midway := b.e.Busy() || b.e.depth > 0 // a command has effects to come
	b.unsettled = midway
	b.holding = slices.DeleteFunc(b.holding, func(cl *session.Client) bool {
		holds := cl.Held.Holds
		for i := len(holds) - 1; !midway && i >= 0 && holds[i].Mark == markUnmarked; i-- {
			holds[i].Mark = b.dirty.end
		}
		n := 0
		for n < len(holds) && holds[n].Mark <= b.committed {
			n++
		}
		if n > 0 {
			cl.Held.Holds = slices.Delete(holds, 0, n)
			b.e.wake(cl)
		}
		if !cl.Holding() && cap(holds) > holdsKept {
			cl.Held.Holds = nil
		}
		return !cl.Holding() || cl.CloseASAP
	})
}

// holdsKept is the longest list of holds that a client keeps for its next ones.
const holdsKept = 256

// GiveUp ends the wait of all replies that are not committed: the first of each client becomes an error.
func (b *Barrier) GiveUp() {
	b.release()
	for _, cl := range b.holding {
		b.fail(cl)
	}
	b.holding = nil
}

func (b *Barrier) fail(cl *session.Client) {
	cl.Held.Failed = errUncommitted
	b.e.Stats.CountError(errUncommitted.Error())
	b.e.wake(cl)
}

// admits is the last gate before a client's command. It answers a refusal itself.
func (b *Barrier) admits(c *Call) bool {
	e, cl := b.e, c.Client
	misled := e.Gated(GateReplica) && b.former.misleads(cl)
	diverged := e.Gated(GateReplica) && b.former.diverged
	switch {
	case !misled && !diverged && !e.Gated(gateStrict), !b.runsOnData(c):
		return true
	case misled:
		cl.CloseAfter = true
		return e.reject(c, errMisled)
	case diverged:
		return e.reject(c, errDiverged)
	case b.access.Refusal != nil:
		return e.reject(c, b.access.Refusal)
	}
	e.postpone(c)
	return false
}

// runsOnData reports whether a client's command, or its transaction, would reach data now.
func (b *Barrier) runsOnData(c *Call) bool {
	tx := c.Client.Multi
	if tx == nil {
		return b.reach(c) != reachNothing
	}
	queuedOnData := func(q session.Queued) bool {
		entry, _ := b.e.Cmds.Lookup(q.Argv) // it was known when it was queued
		return b.reaches[entry.ID] != reachNothing
	}
	return isTop(c.Cmd, "exec") && (b.reach(c) != reachNothing || slices.ContainsFunc(tx.Queue, queuedOnData))
}

// enter raises the mark of the client's command by what a call is about to look at. A call that has passed no gate, as
// in a transaction that changes the role, is refused here without a set.
func (b *Barrier) enter(c *Call) {
	r := b.reach(c)
	if r == reachNothing || c.Client.Obeyed {
		return
	}
	top := &b.e.calls[0]
	top.waits = max(top.waits, markNone)
	switch {
	case !b.access.HasSet:
		c.run = func(*Call) error { return ErrNoSet }
	case b.dirty.end <= b.committed:
	case r == reachAll:
		top.waits = max(top.waits, b.dirty.end)
	case c.hashed:
		top.waits = max(top.waits, b.dirty.mark(c.hash))
	default:
		top.waits = max(top.waits, b.dirty.floor)
		b.refs, _ = c.Cmd.AppendKeys(c.Argv, b.refs[:0]) // a call that is wrong looks at nothing
		for _, ref := range b.refs {
			top.waits = max(top.waits, b.dirty.mark(c.Key(ref.Index).Hash))
		}
	}
}

// streams notes the keys that an effect changes, and reports whether it may go into the stream.
func (b *Barrier) streams(argv [][]byte) bool {
	e := b.e
	if c := &e.calls[max(e.depth-1, 0)]; e.depth > 0 && c.hashed && &argv[0] == &c.Argv[0] {
		if b.reaches[c.Cmd.ID] == reachKeys {
			b.dirty.change(c.hash)
			return true
		}
	}
	entry, known := e.Cmds.Lookup(argv)
	switch {
	case known && b.reaches[entry.ID] == reachNothing && !entry.Flags.Has(command.Write):
		return b.access.HasSet // a message
	case known && b.reaches[entry.ID] == reachKeys:
		var err error
		b.refs, err = entry.AppendKeys(argv, b.refs[:0])
		b.dirty.changedAll = b.dirty.changedAll || err != nil
		for _, ref := range b.refs {
			if ref.Flags&command.RO == 0 || entry.Flags.Has(command.NotesReaders) {
				b.dirty.change(e.Store.Hash(argv[ref.Index]))
			}
		}
	default:
		b.dirty.changedAll = true
	}
	return true
}

// leave holds the reply to a client's command on data, which begins at from. wrote says that the stream has grown.
func (b *Barrier) leave(c *Call, from int, wrote bool) {
	e, mark := b.e, c.waits
	if e.Busy() && e.aside.call == nil { // it had yielded: its reply is about to be joined to the earlier ones
		from = len(e.aside.state.reply.Buf)
	}
	if wrote {
		mark = max(mark, b.dirty.end)
	}
	switch {
	case mark == markLost:
		c.Client.Held.Holds = append(c.Client.Held.Holds, session.Hold{From: from, Mark: mark})
		b.fail(c.Client)
	case b.on && mark > max(b.committed, markNone):
		b.hold(c.Client, from, mark)
	}
}

// tell holds what a client is about to be sent outside of its commands, until all changes up to the end of the batch
// are committed.
func (b *Barrier) tell(cl *session.Client) {
	if cl.Executing { // it is sent behind its reply
		b.e.calls[0].waits = max(b.e.calls[0].waits, markNone)
		return
	}
	b.unsettled = true
	b.hold(cl, len(cl.W.Buf), markUnmarked)
}

// hold adds a hold. Only a client's last one can be unmarked, as that covers whatever follows in the batch.
func (b *Barrier) hold(cl *session.Client, from int, mark int64) {
	h := &cl.Held
	if n := len(h.Holds); n > 0 {
		if last := &h.Holds[n-1]; last.Mark >= mark || last.From >= from {
			last.Mark = max(last.Mark, mark)
			return
		}
	} else if h.Failed == nil {
		b.holding = append(b.holding, cl)
	}
	h.Holds = append(h.Holds, session.Hold{From: from, Mark: mark})
}
