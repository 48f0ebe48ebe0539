package netloop

import "valkey/protocol/mux"

// This file is the server's part in the migration of streams (package mux). The handler sees nothing of it.

// migrateStream moves the stream that f asks for to the link k, or refuses.
func (l *Loop) migrateStream(k *link, f *mux.Frame) error {
	if f.Stream <= k.lastID {
		return mux.ErrFrame
	}
	k.lastID = f.Stream
	l.queueLink(k)
	s := l.findStream(f.Home())
	if s == nil || s.ended || s.account.IsPast(f) || !k.mayReplace(s.link.Load()) {
		k.outbox.Refuse(f.Stream)
		return nil
	}
	s.link.Load().recall()
	l.detach(s)
	k.outbox.Adopt(&s.account, f)
	l.attach(s, k)
	s.vouch()
	if l.migrated == nil {
		l.migrated = map[mux.Home]*stream{}
	}
	s.home = f.Home()
	l.migrated[s.home] = s
	return nil
}

func (l *Loop) findStream(home mux.Home) *stream {
	if s := l.migrated[home]; s != nil {
		return s
	}
	if k := l.namedLink(home.Link); k != nil {
		if s := k.streams[home.ID]; s != nil && s.home == (mux.Home{}) {
			return s
		}
	}
	return nil
}

// mayReplace reports whether k may take over the streams of old, which were admitted for their host and encryption.
func (k *link) mayReplace(old *link) bool {
	return k != old && k.peer == old.peer && (k.conn.tls == nil) == (old.conn.tls == nil)
}

func (k *link) recall() {
	if k.isReplaced {
		return
	}
	k.isReplaced, k.replacedAt = true, k.conn.loop.now
	k.isCutOff.Store(true)
	k.isSilent.Store(false)
	k.conn.source.Store(nil)
	accounts := make([]*mux.Stream, 0, len(k.streams))
	for _, s := range k.streams {
		accounts = append(accounts, &s.account)
	}
	k.outbox.Recall(accounts)
}

// resumeStream completes a migration. If that fails, the stream is lost as it would have been with its link.
func (l *Loop) resumeStream(s *stream, f *mux.Frame) {
	k := s.link.Load()
	l.queueLink(k)
	if !k.outbox.Resume(&s.account, f) {
		k.outbox.Refuse(f.Stream)
		l.loseStream(s)
	}
	l.releaseHeld(s)
}

// vouch lifts the limit on the link's unacknowledged data, if the stream's client has logged in.
func (s *stream) vouch() {
	if !s.conn.limits.Load().Unauthenticated {
		s.link.Load().outbox.Trust()
	}
}
