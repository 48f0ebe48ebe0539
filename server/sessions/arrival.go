package sessions

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strconv"

	"valkey/frontend/keep"
	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/frontend/shell"
)

// The ids of kept sessions are random, so that each can move with its session. They lie above those that a server
// counts, and below what a JavaScript number holds exactly.
const idMin, idEnd = 1 << 44, 1 << 53

// Concerns reports whether Take has to see a client's request.
func Concerns(cl *session.Client) bool { return cl.Kept != nil || cl.BytesIn == 0 }

// Take sees a request before the engine does, and reports whether it has dealt with it. The handshake is no command:
// it has to work before a login, inside MULTI and under any ACL.
func (k *Keeper) Take(conns *shell.Conns, conn *netloop.Conn, cl *session.Client, argv [][]byte) (taken bool) {
	kept, isOurs := cl.Kept, string(argv[0]) == keep.Command
	switch {
	case kept == nil:
		return isOurs && k.greet(conn, cl, argv[1:])
	case kept.Phase == session.KeptLive:
		return k.watch(cl, argv)
	case k.isReplica(), k.engine.Busy():
		refuse(conn, cl, keep.ErrNotPrimary)
	case kept.Failed:
		refuse(conn, cl, keep.ErrCommand)
	case isOurs && len(argv) == 2:
		conns.Discard(conn, cl)
		if err := k.resume(cl, argv[1]); err != nil {
			refuse(conn, cl, err)
		} else {
			accept(conn, cl)
		}
	default:
		return k.isNeedlessHello(argv)
	}
	return true
}

// isNeedlessHello recognizes a HELLO that sets nothing, on a server that lacks the command. Release 0.5.0 puts one into
// every state.
func (k *Keeper) isNeedlessHello(argv [][]byte) bool {
	return len(argv) == 4 && string(argv[0]) == "HELLO" && string(argv[1]) == "2" && len(argv[3]) == 0 &&
		k.engine.Front.Commands.NameOf("hello") != "hello"
}

// greet answers the first request of a front port, or leaves it to be refused as an unknown command.
func (k *Keeper) greet(conn *netloop.Conn, cl *session.Client, args [][]byte) bool {
	if k.engine.Config.ClusterEnabled || len(args) < 2 || string(args[0]) != keep.Version {
		return false
	}
	switch word := string(args[1]); {
	case len(args) == 2 && (word == keep.New || word == keep.Resume):
		k.begin(conn, cl, word)
		return true
	case len(args) == 3 && word == keep.Link:
		return share(conn, cl, args[2])
	}
	return false
}

// share makes a link of a connection. A replica does so too, as it refuses each session by itself.
func share(conn *netloop.Conn, cl *session.Client, word []byte) bool {
	number, err := strconv.ParseUint(string(word), 10, 32)
	if err != nil || !conn.MayShare() {
		return false
	}
	conn.Send(fmt.Appendf(nil, "%s%d\r\n", keep.LinkOK, conn.Loop().ActiveLoops()))
	conn.Share(uint32(number))
	cl.CloseAfter = true
	return true
}

// begin answers the greeting of a session that is new, or about to resume.
func (k *Keeper) begin(conn *netloop.Conn, cl *session.Client, word string) {
	front := &k.engine.Front
	cl.Kept = &session.Kept{Process: k.process, Origin: conn.Origin()}
	front.LogInDefault(cl) // A login by the front port's certificate is not its clients'.
	if unannounced := k.engine.Gates.Any(k.failingOver) && !k.used; unannounced || k.isReplica() {
		refuse(conn, cl, keep.ErrNotPrimary)
		return
	}
	k.used = true
	if word == keep.Resume {
		conn.Send([]byte(keep.OK))
		return
	}
	for !front.Clients.Renumber(cl, idMin+rand.Uint64N(idEnd-idMin)) {
		continue
	}
	accept(conn, cl)
}

func accept(conn *netloop.Conn, cl *session.Client) {
	conn.Send([]byte(keep.OK))
	cl.Kept.Phase = session.KeptLive
	cl.Kept.Start, _ = conn.Taken()
}

func refuse(conn *netloop.Conn, cl *session.Client, why error) {
	conn.Send([]byte("-" + why.Error() + "\r\n"))
	cl.CloseAfter = true
}

// resume completes a session whose commands have all succeeded.
func (k *Keeper) resume(cl *session.Client, residue []byte) error {
	e, kept := k.engine, cl.Kept
	var r session.Residue
	if json.Unmarshal(residue, &r) != nil || r.ID < idMin || r.ID >= idEnd || r.Reply > session.ReplySkip {
		return keep.ErrState
	}
	before, end := e.History.Second()
	seamless := r.History == before && r.Offset == end-1 // This server has taken over exactly where the session left.
	switch {
	case r.History == "" && r.Process == k.process:
		return keep.ErrClosed
	case cl.Subs.Count() > 0 && (!seamless || e.Front.PubSub.Journal == nil):
		return keep.ErrMessages
	case !e.Front.Clients.Renumber(cl, r.ID): // Its earlier connection to this server is about to end.
		return keep.ErrNotPrimary
	}
	cl.Reply, cl.DirtyCAS = r.Reply, r.Watched
	if cl.Multi != nil && r.Aborted {
		cl.Multi.Dirty = true
	}
	if r.Wrote {
		cl.WriteOffset = e.History.Offset()
	}
	kept.Unsure = r.Unsure || r.Wrote && !e.History.Includes(r.History, r.Offset) && e.Config.MinSyncReplicas == 0
	if r.WaitMs > 0 {
		kept.DeadlineMs = e.Now().AddMs(r.WaitMs)
	}
	k.invalidate(cl, r)
	if cl.Subs.Count() > 0 {
		e.Front.Replay(cl)
	}
	return nil
}

// invalidate empties the client's cache, of which this server knows nothing. With a redirection either of the two
// sessions may arrive last, so both do it.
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

// watch precedes each request of a live session. It closes one that asks for a promise about writes which may be lost.
func (k *Keeper) watch(cl *session.Client, argv [][]byte) (closed bool) {
	kept := cl.Kept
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
