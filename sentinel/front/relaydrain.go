package front

import (
	"math/rand/v2"
	"time"

	"golang.org/x/sys/unix"
)

// sweepEvery is the time between two looks at a relay's pairs during a drain. A pair is quiet if no byte has passed
// between two looks.
const sweepEvery = 20 * time.Millisecond

// drain is the schedule by which the relays end their pairs.
type drain struct {
	began time.Time
	over  time.Duration
}

// leaving is what a drain needs to know of one end of a pair.
type leaving struct {
	spoke     bool // It has sent something since the last look.
	spokeLast bool // Its peer has sent nothing since it did.

	// Only a client's end has the rest.
	dismissed bool          // What it sends is discarded.
	due       time.Duration // Its turn comes so long after the drain has begun. It is 0 before the first look.
}

// sweep dismisses the clients whose moment has come, and returns the time until the next look.
func (r *relay) sweep(d *drain) time.Duration {
	if wait := sweepEvery - time.Since(r.sweptAt); wait > 0 {
		return wait
	}
	r.sweptAt = time.Now()
	for _, e := range r.ends {
		if e.isServer || e.dismissed {
			continue
		}
		if e.due == 0 { // A new client's first request gets until the next look.
			e.due = 1 + rand.N(d.over+1)
		} else if d.releases(e, r.sweptAt.Sub(d.began)) {
			r.dismiss(e)
		}
		e.spoke, e.peer.spoke = false, false
	}
	return sweepEvery
}

// releases reports whether a client's connection should end now. A relay cannot see where a request ends, so it waits
// for a quiet moment after the server has spoken. It settles for less as time runs out.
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

// dismiss ends a client's input. The server answers the whole requests that it has got and closes, which ends the pair.
// The client is still read, because closing a socket with unread input resets it, and may destroy those replies.
func (r *relay) dismiss(client *end) {
	client.dismissed = true
	client.peer.unsent = nil
	_ = unix.Shutdown(int(client.peer.fd), unix.SHUT_WR) // If the server has gone, reading from it shows that.
	r.watch(client)
}
