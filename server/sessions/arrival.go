package sessions

import (
	"bytes"
	"cmp"
	"encoding/json"

	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/protocol/keep"
	"valkey/server/cluster/routing"
)

// Concerns reports whether Take must see cl's next request: cl is a session from a front port, or this is its first
// request.
func Concerns(cl *session.Client) bool { return cl.Kept != nil || cl.BytesIn == 0 }

// Take sees a request before the engine does, and reports whether it has handled it. The front port's handshake is
// handled here rather than as a command, since it must work before a login, inside MULTI and under any ACL.
func (k *Keeper) Take(conns *shell.Conns, cmd *netloop.Command, cl *session.Client) (taken bool) {
	kept, conn := cl.Kept, cmd.Conn
	switch {
	case kept != nil && kept.Phase == session.KeptLive:
		return k.watch(cmd, cl)
	case kept == nil && cl.IsGuest:
		return k.takeGuest(cmd, cl)
	case cmd.Err != nil:
		return false
	case kept == nil:
		return string(cmd.Args[0]) == keep.Command && k.greet(conn, cl, cmd.Args[1:])
	}
	a, _ := kept.Arrival.(*arrival)
	if a != nil && a.isOptional {
		kept.Failed = false
	}
	switch {
	case a == nil || a.isParked:
		refuse(conn, cl, keep.ErrState)
	case k.isReplica(), k.engine.Busy():
		refuse(conn, cl, keep.ErrNotPrimary)
	case kept.Failed:
		refuse(conn, cl, keep.ErrCommand)
	case string(cmd.Args[0]) != keep.Command:
		k.extendJournal(cl)
		a.isOptional = cl.Multi == nil && isOptional(cmd.Args)
		return k.isNeedlessHello(cmd.Args)
	default:
		conns.Discard(conn, cl)
		if err := k.endState(a, cmd.Args[1:]); err != nil {
			refuse(conn, cl, err)
		}
	}
	return true
}

// endState handles the KEEPSESSION request that follows the commands that rebuild a session. Its argument is the state
// that no command can set, a session.Residue. After a crash of the previous primary, the session resumes only at a
// second such request without arguments.
func (k *Keeper) endState(a *arrival, args [][]byte) error {
	switch r := a.recovery; {
	case r == nil && len(args) == 1:
		return k.resume(a, args[0])
	case r != nil && len(args) == 1:
		r.residue = bytes.Clone(args[0])
		return nil
	case r != nil && len(args) == 0:
		return k.resume(a, r.residue)
	}
	return keep.ErrState
}

// isOptional reports whether a session can do without this request of its state. A front port puts scripts there for
// the clients of an old server, whose users may be allowed EVAL and not SCRIPT.
func isOptional(argv [][]byte) bool {
	return len(argv) == 3 && string(argv[0]) == "SCRIPT" && string(argv[1]) == "LOAD"
}

// isNeedlessHello reports whether argv is a HELLO that sets nothing, and this server has renamed or disabled HELLO.
// Release 0.5.0 includes such a command among the requests that rebuild every session.
func (k *Keeper) isNeedlessHello(argv [][]byte) bool {
	return len(argv) == 4 && string(argv[0]) == "HELLO" && string(argv[1]) == "2" && len(argv[3]) == 0 &&
		k.engine.Front.Commands.NameOf("hello") != "hello"
}

// accept ends the handshake with the front port and makes the session live. It also starts crash protection for the
// session if the front port has asked for it.
func (k *Keeper) accept(conn *netloop.Conn, cl *session.Client) {
	conn.Send([]byte(keep.OK))
	kept, c := cl.Kept, &k.Protector
	kept.Phase, kept.Arrival = session.KeptLive, nil
	kept.Start, _ = conn.Taken()
	switch {
	case kept.WaitMs == 0:
	case c.canProtect():
		c.protect(cl)
	default:
		c.unprotected = true
	}
}

func refuse(conn *netloop.Conn, cl *session.Client, why error) {
	conn.Send([]byte("-" + why.Error() + "\r\n"))
	cl.CloseAfter = true
}

// resume makes a session that comes from another server live, once all the commands that rebuild its state have
// succeeded.
func (k *Keeper) resume(a *arrival, residue []byte) error {
	e, cl := k.engine, a.client
	var r session.Residue
	err := json.Unmarshal(residue, &r)
	r.ID = cmp.Or(r.ID, r.Dependence.ID)
	if err != nil || r.ID < keep.IDMin || r.ID >= keep.IDEnd || r.Reply > session.ReplySkip {
		return keep.ErrState
	}
	if err := k.admit(a, &r); err != nil {
		return err
	}
	// A connection that ended when this server stepped down stays until its front port has read that. On a link that was
	// given up meanwhile, that never happens.
	if old := e.Front.Clients.ByID(r.ID); old != nil && old.Kept != nil && (old.HasLeft() || old.CloseAfter) {
		e.Front.Kill(old)
	}
	if !k.seat(cl, 0) { // A link that its sessions have just left must not keep them out.
		return k.countRejection(cl)
	}
	// The id is still taken by the session's earlier connection, which is about to close.
	if !e.Front.Clients.Renumber(cl, r.ID) {
		return keep.ErrNotPrimary
	}
	k.restore(cl, &r)
	k.accept(a.conn, cl)
	if a.recovery != nil {
		k.Protector.complete(a.recovery, cl)
	}
	k.invalidate(cl, r)
	if a.recovery == nil && cl.Subs.Count() > 0 {
		e.Front.Replay(cl)
	}
	routing.DropMovedChannels(&e.Parts, cl)
	return nil
}

// admit returns an error if the arriving session cannot continue on this server.
func (k *Keeper) admit(a *arrival, r *session.Residue) error {
	e, isProven := k.engine, a.recovery != nil && a.recovery.isProven
	before, end := e.History.Second()
	// This server took over at exactly the offset at which the session left.
	seamless := r.History == before && r.Offset == end-1 || r.IsAdapted && k.succeedsOld
	// A session without receipts returns only if it was idle. Its old connection shows that nobody has closed it.
	old := e.Front.Clients.ByID(r.ID)
	isStillOpen := r.History == "" && hasSecret(old, r.Secret)
	if isStillOpen {
		a.displace(old)
	}
	switch {
	case !isProven && !isStillOpen && r.History == "" && r.Process == k.process:
		return keep.ErrClosed
	case a.recovery != nil && !k.Protector.local.covers(r.Dependence.Sources, a.recovery.found.Offset):
		return keep.ErrMessages
	case a.recovery != nil:
		return k.Protector.check(a.recovery, a.client, r.ID)
	case a.client.Subs.Count() > 0 && (!seamless || e.Front.PubSub.Journal == nil):
		return keep.ErrMessages
	}
	return nil
}

// restore applies the residue: the parts of a session's state that no command can set.
func (k *Keeper) restore(cl *session.Client, r *session.Residue) {
	e, kept := k.engine, cl.Kept
	kept.Former = session.Identity{Process: r.Process, ID: r.ID}
	cl.Reply, cl.DirtyCAS = r.Reply, r.Watched
	if cl.Multi != nil && r.Aborted {
		cl.Multi.Dirty = true
	}
	if r.Wrote {
		cl.WriteOffset = e.History.Offset()
	}
	hasWrites := r.IsAdapted || e.History.Includes(r.History, r.Offset) || e.Config.MinSyncReplicas > 0
	kept.Unsure = r.Unsure || r.Wrote && !hasWrites
	if r.WaitMs > 0 {
		kept.DeadlineMs = e.Now().AddMs(r.WaitMs)
	}
}

// invalidate tells an arriving client to empty its client-side cache, since this server does not know which keys it has
// cached. With CLIENT TRACKING REDIRECT, either the tracking session or its target may arrive last, so the arrival of
// either sends the invalidation.
func (k *Keeper) invalidate(cl *session.Client, r session.Residue) {
	to := cl
	cl.Kept.Target = r.Target
	if t := cl.Tracking; t != nil {
		t.Redirect, t.Caching = r.Redirect, r.Caching
		if t.Redirect != 0 {
			to = k.engine.Front.Clients.ByID(t.Redirect)
		}
	} else if !r.Target {
		return
	}
	if to != nil {
		k.engine.Front.InvalidateAll(to)
	}
}

// watch runs before each request of a live session, and records the request's position in the input. It closes the
// session instead of running a WAIT or WAITAOF for writes that may have been lost, or of possibly repeating, after a
// crash, a request that acts outside the replication stream and so leaves no record of having run.
func (k *Keeper) watch(request *netloop.Command, cl *session.Client) (closed bool) {
	kept, argv := cl.Kept, request.Args
	end, _ := request.Conn.Taken()
	kept.RequestEnd = end - kept.Start
	kept.RequestStart = kept.RequestEnd - uint64(request.Size)
	if cl.Multi == nil {
		kept.MultiStart = kept.RequestStart
	}
	if request.Err != nil {
		return false
	}
	if kept.RequestStart < kept.Doubtful && actsOutsideStream(k.engine.Front.Commands, cl, argv) {
		k.Protector.refuseRepeat(cl)
		return true
	}
	if kept.DeadlineUsed {
		kept.DeadlineMs = 0
	}
	kept.DeadlineUsed = true
	if !kept.Unsure {
		return false
	}
	if cmd, _ := k.engine.Front.Commands.Find(argv); cmd != nil && (cmd.Name == "wait" || cmd.Name == "waitaof") {
		cl.CloseAfter = true
		return true
	}
	return false
}
