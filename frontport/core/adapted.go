package core

import (
	"errors"
	"io"
	"slices"
	"time"

	"valkey/frontport/core/adapter"
	"valkey/protocol/keep"
)

// adaptation is the part of an OwnLink that leads to the old server of a move. Its adapter frames what that server
// sends, and hands the session over.
type adaptation struct {
	link    *OwnLink
	adapter *adapter.Adapter
	// holds is Pool.holds as of the link's own route, so it stays set once the hand-over has changed that route.
	holds bool
	// hasAsked is set once the adapter has asked for the session's scripts in this hold.
	hasAsked bool
	// isClosed is set once the server has closed the connection, and has dropped no message.
	isClosed bool
	// isAnonymous is set while the session counts as Anonymous.
	isAnonymous bool
	// tail is what the server has sent during the hold.
	tail tail
}

// tail tells whether a server has dropped messages in closing a subscriber. It does so only if its socket is full, and
// that socket's content then comes after the hold has begun, with the end of the connection right behind it.
type tail struct {
	bytes int
	// lastAt is when the last of them were read. wasAtEnd says that the end had arrived by then.
	lastAt   time.Duration
	wasAtEnd bool
}

func (t *tail) isWhole(why error, now time.Duration) bool {
	return errors.Is(why, io.EOF) && (t.bytes < socketBytesMin || !t.wasAtEnd && now-t.lastAt >= quietEndMin)
}

// Hold says whether the sentinels are about to replace an old server by a hand-over. Its sessions then send only
// reads, so that no request is in doubt when it steps down. Reroute ends a hold.
func (p *Pool) Hold(holds bool) {
	if holds == p.holds {
		return
	}
	p.holds = holds
	p.adapters.BeginHold()
	for _, s := range slices.Clone(p.sessions) {
		if a := s.adaptation(); a != nil && s.handOverWait == nil {
			a.hold(holds)
		}
	}
}

// adaptation returns nil unless the session is connected to an old server.
func (s *Session) adaptation() *adaptation {
	if o, isOwn := s.carrier.(*OwnLink); isOwn {
		return o.adaptation
	}
	return nil
}

func (a *adaptation) hold(holds bool) {
	s := a.link.session
	a.holds = holds
	a.hasAsked = false
	a.tail = tail{}
	if a.isStopped() {
		s.dropIfAbandoned()
	}
	if a.link.session != nil {
		p := s.pool
		p.translated = a.adapter.Hold(p.translated[:0], holds, p.Now)
		if len(p.translated) > 0 {
			a.link.socket.Write(p.translated)
		}
	}
	a.report(nil)
}

// isStopped reports whether the session's requests stay here for now.
func (a *adaptation) isStopped() bool { return a != nil && a.adapter.IsStopped() }

// send passes requests to the server.
func (a *adaptation) send(requests []byte) {
	s, p := a.link.session, a.link.session.pool
	p.translated = a.adapter.Requests(p.translated[:0], requests, p.Now)
	a.link.socket.Write(p.translated)
	if s.phase == live {
		s.requests.Retain(&p.blocks, int(s.requests.sent-a.adapter.Settled()))
	}
}

// prepare fetches the scripts of a session that is held.
func (a *adaptation) prepare() {
	s, p := a.link.session, a.link.session.pool
	if !a.hasAsked && !s.requests.endIsSent {
		p.translated, a.hasAsked = a.adapter.AskForScripts(p.translated[:0], p.Now)
		a.link.socket.Write(p.translated)
	}
}

// receive handles bytes from the server.
func (a *adaptation) receive(b []byte) {
	p := a.link.session.pool
	if a.holds && a.adapter.Listens() {
		a.tail = tail{a.tail.bytes + len(b), p.Now, a.link.socket.HasHungUp()}
	}
	frames := a.adapter.Replies(p.framed[:0], b, p.Now)
	a.countAnonymous(a.adapter.IsAnonymous())
	a.report(frames)
}

func (a *adaptation) countAnonymous(isAnonymous bool) {
	switch shell := a.link.session.pool.shell; {
	case isAnonymous && !a.isAnonymous:
		shell.Count(Anonymous, 1)
	case !isAnonymous && a.isAnonymous:
		shell.Count(Anonymous, -1)
	}
	a.isAnonymous = isAnonymous
}

// tick is due a few times a second.
func (a *adaptation) tick() {
	p := a.link.session.pool
	if frames := a.adapter.Report(a.adapter.PassOverdue(p.framed[:0], p.Now), a.isTimely()); len(frames) > 0 {
		a.report(frames)
	}
}

// report gives the session frames, and all that the adapter has to add. An answer in the handshake may make the session
// send more, which may be due an answer too.
func (a *adaptation) report(frames []byte) {
	s := a.link.session
	for s != nil && s == a.link.session {
		p, wasGreeting := s.pool, s.phase == greeting
		frames = a.adapter.Report(frames, a.isTimely())
		if a.mayHandOver() {
			frames = a.adapter.HandOver(frames, p.Now)
		}
		isLast := len(frames) == 0 || !wasGreeting
		if cap(frames) > cap(p.framed) {
			p.framed = frames
		}
		s.receive(frames)
		if isLast {
			return
		}
		frames = p.framed[:0]
	}
}

// isTimely reports whether an arriving subscriber is within the pause in which its new primary publishes nothing.
func (a *adaptation) isTimely() bool {
	p := a.link.session.pool
	return p.OldServerPauses && p.Now-p.routedAt+p.watcher.stalledAround(p.routedAt) < keep.OldPause-pauseMargin
}

// mayHandOver reports whether the server has stepped down in a hand-over. The sentinels close its subscribers before
// they name the successor, so a subscriber that reads to that end has every message, and none of the successor's.
func (a *adaptation) mayHandOver() bool {
	s := a.link.session
	hasSteppedDown := s.handOverWait != nil || a.adapter.Withholds()
	return a.holds && s.phase == live && (a.isClosed || hasSteppedDown && !a.adapter.Listens())
}

// closed handles the end of the connection. Outside a hand-over that is the server's decision, or its crash.
func (a *adaptation) closed(why error) {
	s := a.link.session
	if s.phase == greeting {
		s.serverLost(why)
		return
	}
	a.isClosed = !a.adapter.Listens() || a.tail.isWhole(why, s.pool.Now)
	a.report(nil)
	switch {
	case a.link.session == nil:
	case a.holds:
		s.exit.lose()
		s.advance()
	default:
		s.serverClosed()
	}
}

// rerouted is called when the session has begun to wait for a hand-over. Without a hold none comes.
func (a *adaptation) rerouted() {
	if a.holds {
		a.report(nil)
	} else {
		a.link.session.exit.lose()
	}
}
