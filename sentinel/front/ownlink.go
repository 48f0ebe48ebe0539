package front

import (
	"crypto/tls"

	"valkey/frontend/keep"
)

// ownLink connects one session to its server over a dedicated connection. It is the [carrier] for a server that does
// not support multiplexed links.
type ownLink struct {
	// session is the session that uses this connection, or nil once it has stopped using it.
	session *session
	// wire is nil until the connection is established.
	wire  *wire
	meter progressMeter
}

func newOwnLink(s *session, config *tls.Config) *ownLink {
	o := &ownLink{session: s}
	d, via, from := s.loop.dispatcher, s.loop.route, s.entry
	d.connect(s.loop, func() (*wire, error) { return d.dialWire(via, from, config, dialMax, nil) }, o.connected)
	return o
}

func (o *ownLink) connected(w *wire, err error) {
	switch s := o.session; {
	case s == nil && err == nil:
		w.drop()
	case s == nil:
	case err != nil:
		s.serverLost(err)
	default:
		o.wire = w
		s.loop.add(w, o)
		s.settle()
	}
}

// serve implements wireOwner.
func (o *ownLink) serve(readable bool) {
	s := o.session
	if !readable || !o.reads() {
		s.settle()
		return
	}
	switch b, err := o.wire.read(min(readMax, s.window())); {
	case err != nil:
		s.serverLost(err)
	case len(b) == 0:
		s.settle()
	default:
		o.meter.count(len(b), s.loop.now)
		s.receive(b)
	}
}

func (o *ownLink) reads() bool { return o.session.phase == greeting || !o.session.isBackedUp() }

func (o *ownLink) settle() {
	s, w := o.session, o.wire
	if w == nil {
		return
	}
	for l := s.loop; s.hasUnsent() && !w.isBehind(); {
		l.outgoing = s.appendNext(l.outgoing[:0], readMax)
		w.write(l.outgoing)
	}
	if s.takeEnd() {
		w.endOutput()
	}
	w.watch(o.reads())
}

func (o *ownLink) leave() {
	o.session = nil
	if o.wire != nil {
		o.wire.drop()
	}
}

func (o *ownLink) release(keep.Ticket)     {}
func (o *ownLink) distrust()               {}
func (o *ownLink) progress() progressMeter { return o.meter }
func (o *ownLink) window() int             { return readMax }
