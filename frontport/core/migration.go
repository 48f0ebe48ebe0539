package core

import (
	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// This file is the front port's part in the migration of streams (package mux).

// replace gives k up for successor, which is connected to the same event loop of the server. The streams migrate to
// that. A session whose stream cannot migrate has lost its server.
func (k *Link) replace(successor *Link) { k.spread(successor, 0) }

// spread is replace, but divides the streams among successor and up to so many more links like it.
func (k *Link) spread(successor *Link, more int) {
	var migrants []*stream
	var accounts []*mux.Stream
	for _, t := range k.orderedStreams() {
		if t.mayMigrate() && successor.level >= keep.Migration {
			migrants, accounts = append(migrants, t), append(accounts, &t.account)
		}
	}
	k.retire()
	if len(migrants) == 0 {
		k.Fail(errReplaced)
		successor.dropPredecessor()
		return
	}
	k.outbox.Recall(accounts)
	k.migrating, k.watch.isReplaced = len(migrants), true
	targets := []*Link{successor}
	for len(targets) < min(1+more, len(migrants)) {
		targets = append(targets, k.pool.links.dial(Dial{From: k.key.entry, Number: k.key.number, SmallPackets: true}))
	}
	for i, t := range migrants {
		t.migrate(targets[i%len(targets)])
	}
	k.loseStreams(errReplaced, func(*stream) bool { return true })
	if k.socket == nil {
		k.close()
	}
}

// mayMigrate reports false if the stream's requests would run late. A handshake is simply repeated.
func (t *stream) mayMigrate() bool {
	s := t.session
	isAllowed := (t.link.level >= keep.Migration || t.account.IsRecalled()) && len(t.formerLinks) < formerLinksMax
	return isAllowed && s.phase == live && !s.isLate()
}

func (t *stream) migrate(to *Link) {
	from := t.link
	if t.home == (mux.Home{}) {
		t.home = mux.Home{Link: from.watch.name, ID: t.account.ID()}
	}
	delete(from.streams, t.account.ID())
	t.formerLinks = append(t.formerLinks, from)
	to.outbox.Migrate(&t.account, to.attach(t), t.home)
	t.session.isStalled = t.session.isStalled || from.watch.isSuspect()
}

// resume completes a migration, to which the server has agreed with f.
func (t *stream) resume(f *mux.Frame) {
	s, k := t.session, t.link
	t.releaseFormerLinks()
	k.outbox.AskToResume(&t.account)
	if !k.outbox.Resume(&t.account, f) {
		s.serverLost(errReplaced)
		return
	}
	k.outbox.Confirm(&t.account, s.recoveryPoints.confirmed.recoveryPoints) // The last one may have been lost.
	// The server has not seen the end of the input, or it would have refused the stream.
	s.requests.endIsSent = false
	s.advance()
}

// releaseFormerLinks ends each of them, at both ends, unless the server may still have another migrating stream there.
func (t *stream) releaseFormerLinks() {
	for _, k := range t.formerLinks {
		k.migrating--
		if k.migrating == 0 {
			k.Fail(errReplaced)
			t.link.dropPredecessor()
		}
	}
	t.formerLinks = nil
}
