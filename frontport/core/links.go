package core

import (
	"time"

	"valkey/protocol/mux"
)

// linkKey identifies a shared link within a loop. Sessions share a link only if their keys are equal.
type linkKey struct {
	entry Entry
	// number is sent in the link's greeting, and selects the server's event loop.
	number uint32
}

// links is the set of shared links from one loop to the servers.
type links struct {
	pool *Pool
	// open holds the multiplexed links that accept new sessions. All of them go to the primary to which the loop currently
	// routes clients.
	open map[linkKey]*Link
	// due lists the links to flush at the end of this event loop iteration.
	due []*Link
	// all lists the links that are watched, oldest first.
	all []*Link
	// failed has the names of failed links, which the server may still take for alive.
	failed map[linkKey]uint64
	// After a failed dial, the links for new sessions wait in postponed until pausedUntil.
	pausedUntil time.Duration
	postponed   []*Link
	// refutedUntil is until when padding is not believed; see refute.
	refutedUntil time.Duration
}

// carry opens a stream to the primary for s.
func (set *links) carry(s *Session) *stream {
	key := linkKey{entry: s.entry, number: set.pool.shell.NextLinkNumber()}
	k := set.open[key]
	if k == nil {
		k = set.add(key)
		set.open[key], set.postponed = k, append(set.postponed, k)
		set.dialPostponed()
	}
	t := k.openStream(s)
	if k.isOutOfIDs() {
		k.retire()
	}
	return t
}

// add returns a new link that has yet to be dialed.
func (set *links) add(key linkKey) *Link {
	k := &Link{pool: set.pool, key: key, streams: map[uint32]*stream{}, window: mux.WindowFor(0), cancelDial: func() {}}
	if len(set.all) == 0 {
		set.pool.watcher.pingedAt = set.pool.Now // The time without links was no stall.
	}
	set.all = append(set.all, k)
	k.watch = watch{link: k, heardAt: set.pool.Now}
	return k
}

func (set *links) dial(how Dial) *Link {
	k := set.add(linkKey{entry: how.From, number: how.Number})
	k.watch.isSpare, k.hasSmallPackets = how.IsSpare, how.SmallPackets
	k.cancelDial = set.pool.shell.DialLink(k, how)
	return k
}

func (set *links) dialPostponed() {
	if len(set.postponed) == 0 || set.pool.Now < set.pausedUntil {
		return
	}
	for _, k := range set.postponed {
		if !k.isClosed && !k.watch.isFormer {
			k.cancelDial = set.pool.shell.DialLink(k, Dial{From: k.key.entry, Number: k.key.number})
		}
	}
	set.postponed = nil
}

// pause keeps sessions that retry, each at its own time, from causing a dial each.
func (set *links) pause() { set.pausedUntil = set.pool.Now + DialPause }

// room returns how many more links may carry the sessions of a key.
func (set *links) room(key linkKey) int {
	left := set.pool.MaxLinks
	for _, k := range set.all {
		if k.key == key && !k.isClosed && !k.watch.isSpare && !k.watch.isFormer && !k.watch.isReplaced {
			left--
		}
	}
	return left
}

// adopt opens a former spare to new sessions, unless another link has taken that place.
func (set *links) adopt(spare *Link) {
	if set.open[spare.key] == nil && !spare.isRetired {
		set.open[spare.key] = spare
	}
}

// avoid is setApart if there is room for another link.
func (set *links) avoid(k *Link) {
	if set.room(k.key) > 0 {
		set.setApart(k)
	}
}

// setApart stops assigning new sessions to k, which closes once its last stream has ended.
func (set *links) setApart(k *Link) {
	if set.open[k.key] == k {
		delete(set.open, k.key)
	}
	set.queue(k)
}

// queue schedules the link k to be flushed at the end of this event loop iteration, so that one write carries the data
// of all the sessions that share k.
func (set *links) queue(k *Link) {
	if !k.isDue {
		k.isDue = true
		set.due = append(set.due, k)
	}
}

func (set *links) flush() {
	for i := 0; i < len(set.due); i++ { // Flushing a link may append other links to due.
		k := set.due[i]
		k.flush()
		set.due[i], k.isDue = nil, false
	}
	set.due = set.due[:0]
}
