package front

import (
	"crypto/tls"
	"math"
)

// linkKey identifies a shared link within a loop. Sessions share a link only if their keys are equal.
type linkKey struct {
	entry entry
	// config is the TLS configuration for the server, or nil. It is a new pointer after the certificate files change.
	config *tls.Config
	// number is sent in the link's greeting, and selects the server's event loop.
	number uint32
}

// links is the set of shared links from one loop to the servers.
type links struct {
	loop *loop
	// open holds the multiplexed links that accept new sessions. All of them go to the primary to which the loop currently
	// routes clients.
	open map[linkKey]*sharedLink
	// due lists the links to flush at the end of this event loop iteration.
	due []*sharedLink
	// turn rotates through the link numbers, to assign sessions to links round-robin.
	turn int
}

// carry opens a path to the primary for s: a stream of a multiplexed link if takesLinks is set, and otherwise a
// dedicated connection.
func (all *links) carry(s *session, takesLinks bool) carrier {
	l := all.loop
	config := l.dispatcher.certificates.toServer(s.entry.certified)
	if !takesLinks {
		return newOwnLink(s, config)
	}
	key := linkKey{entry: s.entry, config: config, number: all.nextNumber()}
	k := all.open[key]
	if k == nil {
		k = newSharedLink(l, key)
		all.open[key] = k
	}
	t := k.openStream(s)
	if k.lastID == math.MaxUint32 {
		k.retire()
	}
	return t
}

// nextNumber returns the link number for the next session. Each loop rotates through just enough numbers that the front
// port's loops together reach every event loop of the server.
func (all *links) nextNumber() uint32 {
	d := all.loop.dispatcher
	each := (int(d.serverLoops.Load()) + len(d.loops) - 1) / len(d.loops)
	all.turn = (all.turn + 1) % max(each, 1)
	return d.firstNumber + uint32(all.loop.index+all.turn*len(d.loops))
}

func (all *links) retireAll() {
	for _, k := range all.open {
		k.retire()
	}
}

// queue schedules the link k to be flushed at the end of this event loop iteration, so that one write carries the data
// of all the sessions that share k.
func (all *links) queue(k *sharedLink) {
	if !k.isDue {
		k.isDue = true
		all.due = append(all.due, k)
	}
}

func (all *links) flush() {
	for i := 0; i < len(all.due); i++ { // Flushing a link may append other links to due.
		k := all.due[i]
		k.flush()
		all.due[i], k.isDue = nil, false
	}
	all.due = all.due[:0]
}
