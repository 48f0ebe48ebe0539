package primary

import (
	"sync/atomic"

	"valkey/server/repl"
	"valkey/store/envelope"
)

// Users is what a primary asks of replicate-acl.
type Users interface {
	// Offer reports whether the server shares its users.
	Offer() (key string, shares bool)
	// Message is the users as a replica is sent them.
	Message(knowsRoles bool) []byte
}

// usersFeed is the stream for a replica that understands replicate-acl: a repl.Feed that puts the users between two of
// its commands. At most one message waits. A later one takes its place, as users may arrive early but never late.
type usersFeed struct {
	reader     streamReader
	knowsRoles bool // the replica does

	sending []byte                    // the rest of a message; of the goroutine that pulls
	stop    atomic.Pointer[usersStop] // set under the engine lock; the goroutine that pulls takes one that has a message
}

// usersStop is a place in the stream at which the users are due. It is never changed.
type usersStop struct {
	offset  int64
	message []byte // nil until the batch that has changed the users ends
}

// stopAt keeps the stream back from an offset on, or from an earlier stop, until fill has been called.
func (f *usersFeed) stopAt(offset int64) {
	if old := f.stop.Load(); old == nil || !f.stop.CompareAndSwap(old, &usersStop{offset: old.offset}) {
		f.stop.Store(&usersStop{offset: offset})
	}
}

// fill gives a stop its message, and reports whether one lacked it.
func (f *usersFeed) fill(users Users) bool {
	stop := f.stop.Load()
	if stop == nil || stop.message != nil {
		return false
	}
	f.stop.Store(&usersStop{stop.offset, users.Message(f.knowsRoles)})
	return true
}

// Next gives what is to be sent next.
func (f *usersFeed) Next(limit int) []byte {
	if len(f.sending) == 0 {
		b := f.reader.Next(limit)
		stop := f.stop.Load() // after the reader was asked: a stop is set before the bytes behind it are added
		if stop == nil {
			return b
		}
		if ahead := stop.offset - f.reader.Offset(); ahead > 0 {
			return b[:min(int64(len(b)), ahead)]
		}
		if stop.message != nil && f.stop.CompareAndSwap(stop, nil) {
			f.sending = stop.message
		}
	}
	return f.sending[:min(len(f.sending), limit)]
}

// Sent takes n bytes off it.
func (f *usersFeed) Sent(n int) {
	if len(f.sending) == 0 {
		f.reader.Sent(n)
	} else if f.sending = f.sending[n:]; len(f.sending) == 0 {
		f.sending = nil
	}
}

// feedStream has a replica sent the stream from its reader's place on, with the users in front if it takes them.
func (p *Primary) feedStream(f *follower) {
	var reader streamReader = f.reader
	if f.TakesReceipts {
		f.sealed = p.sealReader(f)
		reader = f.sealed
	}
	var feed repl.Feed = reader
	if f.TakesUsers {
		f.users = &usersFeed{reader: reader, knowsRoles: f.KnowsRoles}
		if _, shares := p.Users.Offer(); shares || f.AwaitsUsers {
			f.users.stopAt(f.reader.Offset())
			f.users.fill(p.Users)
		}
		feed = f.users
	}
	if f.TakesReceipts {
		feed = &asideFeed{reader: f.sealed, stream: feed, logUntil: -1}
	}
	if f.Codec != envelope.None {
		p.Log.Info().Str("replica", f.Name).Stringer("codec", f.Codec).Msg("The stream to a replica is compressed")
		feed = newPackedFeed(feed, f.Codec, f.conn.Pull)
	}
	f.outlet.Switch(feed)
}

// AnnounceUsers has the users sent when the batch ends, before anything that the stream gets from now on.
func (p *Primary) AnnounceUsers() {
	for _, cl := range p.Engine.Repl.Replicas() {
		if f := followerOf(cl); f.users != nil {
			f.users.stopAt(p.history.Offset())
			p.usersDue = true
		}
	}
}

// sendUsers ends a batch with AnnounceUsers.
func (p *Primary) sendUsers() {
	p.usersDue = false
	for _, cl := range p.Engine.Repl.Replicas() {
		if f := followerOf(cl); f.users != nil && f.users.fill(p.Users) {
			f.conn.Pull()
		}
	}
}
