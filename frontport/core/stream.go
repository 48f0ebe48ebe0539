package core

import (
	"time"

	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// stream carries one session's traffic on a connection that many sessions share.
type stream struct {
	account mux.Stream
	link    *Link
	session *Session
	// home is zero until the stream migrates.
	home mux.Home
	// formerLinks are those on which the server may still have a migrating stream.
	formerLinks []*Link
}

// AppendNext implements mux.Source.
func (t *stream) AppendNext(b []byte, limit int) []byte { return t.session.appendNext(b, limit) }

// Served implements mux.Source.
func (t *stream) Served() { t.session.advance() }

func (t *stream) advance() {
	s, k := t.session, t.link
	if t.account.IsRecalled() || s.isStalled && k.watch.isUnreachable() {
		return
	}
	s.isStalled = false
	sends := s.hasUnsent() && !t.account.Stalled()
	hasNews := t.needsCredit() && k.outbox.Replenish(&t.account, s.replies.backlog(), s.replies.window())
	if s.phase == live && s.recoveryPoints.confirm(&s.frames.Progress, s.pool.Now, sends || hasNews) {
		k.outbox.Confirm(&t.account, s.recoveryPoints.count)
		hasNews = true
	}
	switch {
	case sends:
		k.outbox.Schedule(&t.account, s.requests.Unread())
	case s.takeEnd():
		k.outbox.End(&t.account)
	case !hasNews:
		return
	}
	k.pool.links.queue(k)
}

// needsCredit is false while the server has nothing to answer, and room for what it may send unasked. The credit then
// goes with the next request, which saves a write and a wake-up of the server.
func (t *stream) needsCredit() bool {
	s := t.session
	return s.phase != live || s.hasUnsent() || !s.isAtRest(keep.Idle) || t.account.Allowed() < idleCreditMin
}

func (t *stream) release(token keep.RecoveryToken) {
	t.link.outbox.Note(token)
	t.link.pool.links.queue(t.link)
}

func (t *stream) leave() {
	if k := t.link; k.streams[t.account.ID()] != nil {
		k.outbox.Close(&t.account)
		t.forget()
	}
}

// forget removes the stream from its link, without telling the server.
func (t *stream) forget() {
	t.account.Forget()
	t.releaseFormerLinks()
	delete(t.link.streams, t.account.ID())
	t.link.pool.links.queue(t.link)
}

// distrust leaves a link with pings to its watch.
func (t *stream) distrust() {
	if k := t.link; k.watch.name == 0 {
		k.pool.links.avoid(k)
	}
}

func (t *stream) progress() progressMeter { return t.link.meter }
func (t *stream) window() int             { return t.link.window }
func (t *stream) silence() time.Duration  { return t.link.watch.silence() }
func (t *stream) hasAnsweredSpare() bool  { return t.link.watch.hasAnsweredSpare() }
