package front

import (
	"crypto/tls"
	"math"
)

// linkKey is what the sessions of one link have in common.
type linkKey struct {
	entry  entry
	config *tls.Config // It changes with the certificate files.
	number uint32      // It picks the server's event loop.
}

// links are a loop's links to servers.
type links struct {
	loop *loop
	open map[linkKey]*sharedLink // These go to the primary of the loop's route, and take new sessions.
	due  []*sharedLink           // These have something to write at the end of the turn.
	turn int                     // It picks the link for the next session.
}

// carry returns a way to the primary for a session: a stream of a link, unless the server knows none.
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

// nextNumber deals sessions out to so many links that the front port's loops together feed each of the server's.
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

// queue has a link written to at the end of the turn, when every session has had its say.
func (all *links) queue(k *sharedLink) {
	if !k.isDue {
		k.isDue = true
		all.due = append(all.due, k)
	}
}

func (all *links) flush() {
	for i := 0; i < len(all.due); i++ { // A link that is written to may queue others.
		k := all.due[i]
		k.flush()
		all.due[i], k.isDue = nil, false
	}
	all.due = all.due[:0]
}
