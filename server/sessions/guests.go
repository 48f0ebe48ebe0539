package sessions

import (
	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/protocol/keep"
)

// guests are the connections that have been let in beyond maxclients. If only a front port sees its link break, its
// sessions return while their old connections still count here. Only the handshake tells them from new clients. So a
// guest gets no further: it becomes a link, takes the place of its old connection, or gets the usual error.
type guests struct {
	// looks counts, for each guest, how often the server was found waiting for it.
	looks map[*session.Client]int
	// sockets is how many of them have a file descriptor.
	sockets int
	lookMs  clock.Instant
}

const (
	// A silent guest is refused after guestLooksMax looks, guestLookMs apart. A deadline could pass during a long command,
	// before the guest's request has been read.
	guestLookMs   = 100
	guestLooksMax = 15
	// resumingLooksMax replaces guestLooksMax for a session that is sending its state.
	resumingLooksMax = 100
	// guestsPerClient bounds all guests. It lets every session return at once, each on a new link.
	guestsPerClient = 3
)

// Connect is shell.Conns.Connect, but lets a connection from a front port's host in as a guest if the server is full.
func (k *Keeper) Connect(conns *shell.Conns, c *netloop.Conn) (cl *session.Client, reject []byte) {
	front := &k.engine.Front
	if !k.used || front.HasRoom(front.HasPriority(c), c.Loop().EmptyLinks()) || !k.hasRoomForGuest(c) {
		return conns.Connect(c)
	}
	if cl, reject = conns.ConnectBeyondLimit(c); cl != nil {
		k.guests.add(cl)
	}
	return cl, reject
}

func (k *Keeper) hasRoomForGuest(c *netloop.Conn) bool {
	g := &k.guests
	if clients := k.engine.Front.Clients.Len() - len(g.looks); len(g.looks) >= clients*guestsPerClient {
		return false
	}
	return c.IsStream() || g.sockets+c.Loop().EmptyLinks() < c.SpareLinks()
}

func (g *guests) add(cl *session.Client) {
	g.looks[cl], cl.IsGuest = 0, true
	if !cl.Link.(*netloop.Conn).IsStream() {
		g.sockets++
	}
}

func (g *guests) remove(cl *session.Client) {
	if !cl.IsGuest {
		return
	}
	delete(g.looks, cl)
	cl.IsGuest = false
	if !cl.Link.(*netloop.Conn).IsStream() {
		g.sockets--
	}
}

// seat makes a guest an ordinary client if there is room by now, and reports whether cl is one.
func (k *Keeper) seat(cl *session.Client, emptyLinks int) bool {
	if cl.IsGuest && k.engine.Front.HasRoom(cl.Priority, emptyLinks-len(k.guests.looks)) {
		k.guests.remove(cl)
	}
	return !cl.IsGuest
}

// takeGuest is Take for the first request of a guest.
func (k *Keeper) takeGuest(cmd *netloop.Command, cl *session.Client) (taken bool) {
	switch {
	case cl.CloseAfter:
	case cmd.Err == nil && string(cmd.Args[0]) == keep.Command && k.greet(cmd.Conn, cl, cmd.Args[1:]):
	case k.seat(cl, cmd.Conn.Loop().EmptyLinks()):
		return false
	default:
		refuse(cmd.Conn, cl, k.countRejection(cl))
	}
	return true
}

// countRejection counts a guest as if it had never been let in, and returns the error for it.
func (k *Keeper) countRejection(cl *session.Client) error {
	stats := k.engine.Stats
	stats.Connections -= min(stats.Connections, 1) // The statistics may have been reset meanwhile.
	stats.RejectedConnections++
	if cl.Priority {
		stats.RejectedPriority++
	}
	return session.ErrMaxClients
}

// refuseSilentGuests returns when it must run next, or 0.
func (k *Keeper) refuseSilentGuests(nowMs clock.Instant) (nextMs clock.Instant) {
	g := &k.guests
	if len(g.looks) == 0 {
		return 0
	}
	if nowMs < g.lookMs {
		return g.lookMs
	}
	g.lookMs = nowMs + guestLookMs
	for cl := range g.looks {
		if g.isOverdue(cl) && !k.seat(cl, cl.Link.(*netloop.Conn).Loop().EmptyLinks()) {
			cl.W.Error(k.countRejection(cl).Error())
			cl.CloseAfter = true
			cl.Wake()
		}
	}
	return g.lookMs
}

// isOverdue counts a look at a guest, unless that waits for the server, and reports whether it has had too many.
func (g *guests) isOverdue(cl *session.Client) bool {
	looksMax := guestLooksMax
	if cl.Kept != nil {
		if a, ok := cl.Kept.Arrival.(*arrival); ok && a.isParked {
			return false
		}
		looksMax = resumingLooksMax
	}
	g.looks[cl]++
	return g.looks[cl] >= looksMax && !cl.CloseAfter
}
