package frontport

import (
	"math/rand/v2"
	"time"

	"golang.org/x/sys/unix"
)

// sweepEvery is the interval between two checks of a relay's connections during a drain.
const sweepEvery = 20 * time.Millisecond

// drain is the period over which the relays close their client connections: its start and its length.
type drain struct {
	began time.Time
	over  time.Duration
}

// leaving tracks the activity of one socket of a relayed client-server pair, so that a drain can find a quiet moment to
// close it.
type leaving struct {
	// spoke is set if this side has sent something since the last sweep.
	spoke bool
	// spokeLast is set if this side, rather than its peer, sent the most recent bytes.
	spokeLast bool

	// dismissed and due are used only on the client's side.
	dismissed bool // Further input from the client is discarded.
	// due is when to close this connection and its peer, counted from drain.began. It is 0 until the drain first checks
	// them.
	due time.Duration
}

// sweep dismisses the clients that are due to be closed, and returns the time until the next sweep.
func (r *relay) sweep(d *drain) time.Duration {
	if wait := sweepEvery - time.Since(r.sweptAt); wait > 0 {
		return wait
	}
	r.sweptAt = time.Now()
	for _, e := range r.ends {
		if e.isServer || e.dismissed {
			continue
		}
		if e.due == 0 { // A new client gets until the next sweep to send its first request.
			e.due = 1 + rand.N(d.over+1)
		} else if d.releases(e, r.sweptAt.Sub(d.began)) {
			r.dismiss(e)
		}
		e.spoke, e.peer.spoke = false, false
	}
	return sweepEvery
}

// releases reports whether a client's connection should end now. A relay cannot see where a request ends, so it waits
// for a quiet moment after the server has answered. After drainGrace it stops requiring quiet, and when the whole drain
// is overdue it stops requiring an answer.
func (d *drain) releases(client *end, elapsed time.Duration) bool {
	server := client.peer
	answered := !client.spokeLast && len(client.unsent) == 0 && len(server.unsent) == 0
	switch {
	case elapsed >= d.over+drainGrace:
		return true
	case elapsed >= client.due+drainGrace:
		return answered
	default:
		return elapsed >= client.due && answered && !server.spoke
	}
}

// dismiss stops forwarding a client's input. The server answers the complete requests that it has received and closes,
// which ends both connections. The client's socket is still read, because closing it with unread input would reset it,
// and might destroy those replies.
func (r *relay) dismiss(client *end) {
	client.dismissed = true
	client.peer.unsent = nil
	_ = unix.Shutdown(int(client.peer.fd), unix.SHUT_WR) // If the server has gone, reading from it shows that.
	r.watch(client)
}
