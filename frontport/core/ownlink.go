package core

import (
	"time"

	"valkey/frontport/core/adapter"
	"valkey/protocol/keep"
)

// OwnLink connects one session to its server over a dedicated connection. It is the [carrier] for a server that does
// not support multiplexed links. The shell watches it, and calls Fail if it is dead.
type OwnLink struct {
	// session is the session that uses this connection, or nil once it has stopped using it.
	session *Session
	// socket is nil until the connection is established.
	socket LinkSocket
	meter  progressMeter
	// unacknowledged is the last RelayedFlow.Silence.
	unacknowledged time.Duration
	// adaptation is nil if the server keeps sessions itself.
	adaptation *adaptation
}

func newOwnLink(s *Session) *OwnLink {
	o := &OwnLink{session: s}
	if p := s.pool; p.shell.Adapts() {
		o.adaptation = &adaptation{link: o, adapter: adapter.New(&p.adapters, p.shell.Random()), holds: p.holds}
		o.adaptation.adapter.Hold(nil, p.holds, p.Now)
	}
	s.pool.shell.DialOwn(o, s.entry)
	return o
}

// Connected gives the link its socket.
func (o *OwnLink) Connected(socket LinkSocket) {
	if o.session == nil {
		socket.Close()
		return
	}
	o.socket = socket
	o.proceed()
}

// proceed lets the session send, and gives it what an adapter answers by itself.
func (o *OwnLink) proceed() {
	o.session.advance()
	if o.adaptation != nil {
		o.adaptation.report(nil)
	}
}

// Fail says that the server cannot be reached.
func (o *OwnLink) Fail(why error) {
	if o.session != nil {
		o.session.serverLost(why)
	}
}

// Endure passes the state of the connection on. It is due a few times a second.
func (o *OwnLink) Endure(f RelayedFlow) {
	s := o.session
	o.unacknowledged = f.Silence
	switch {
	case s == nil:
	case f.Silence >= outageMin:
		s.endure(f.Outage, true)
	case s.isStalled:
		s.isStalled = false
		s.advance()
	}
	if o.session != nil && o.adaptation != nil {
		o.adaptation.tick()
	}
}

// Serve implements Owner.
func (o *OwnLink) Serve(readable bool) {
	s := o.session
	if !readable || !o.reads() {
		o.proceed()
		return
	}
	b, err := o.socket.Read(min(ReadMax, s.replies.window()))
	o.meter.count(len(b), s.pool.Now)
	switch a := o.adaptation; {
	case err != nil && a != nil:
		a.closed(err)
	case err != nil:
		s.serverLost(err)
	case len(b) == 0:
		o.proceed()
	case a != nil:
		a.receive(b)
	default:
		s.receive(b)
	}
}

func (o *OwnLink) reads() bool {
	if o.adaptation != nil && o.adaptation.adapter.Withholds() {
		return false
	}
	return o.session.phase == greeting || !o.session.replies.isBackedUp()
}

func (o *OwnLink) advance() {
	s, w := o.session, o.socket
	if w == nil {
		return
	}
	a := o.adaptation
	for p := s.pool; s.hasUnsent() && w.Unsent() == 0 && !a.isStopped(); {
		p.outgoing = s.appendNext(p.outgoing[:0], ReadMax)
		if a == nil {
			w.Write(p.outgoing)
		} else {
			a.send(p.outgoing)
		}
	}
	if a != nil && a.adapter.IsLost() {
		s.exit.lose()
		return
	}
	if a != nil && a.holds {
		a.prepare()
	}
	if !a.isStopped() && s.takeEnd() {
		w.EndOutput()
	}
	w.Watch(o.reads())
}

func (o *OwnLink) leave() {
	if o.adaptation != nil && o.session != nil {
		o.adaptation.countAnonymous(false)
		o.adaptation.adapter.Close()
	}
	o.session = nil
	if o.socket == nil {
		return
	}
	if silence, _ := o.socket.Unacknowledged(); silence > 0 {
		o.socket.DiscardOnClose()
	}
	o.socket.Close()
}

func (o *OwnLink) release(keep.RecoveryToken) {}
func (o *OwnLink) distrust()                  {}
func (o *OwnLink) progress() progressMeter    { return o.meter }
func (o *OwnLink) window() int                { return ReadMax }
func (o *OwnLink) silence() time.Duration     { return o.unacknowledged }
func (o *OwnLink) hasAnsweredSpare() bool     { return false }
