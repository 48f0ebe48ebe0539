package core

import (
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
}

// carry opens a stream to the primary for s.
func (set *links) carry(s *Session) *stream {
	key := linkKey{entry: s.entry, number: set.pool.shell.NextLinkNumber()}
	if set.pool.separation.isOn() && len(set.all) < separateLinksMax {
		return set.dial(key).openStream(s)
	}
	k := set.open[key]
	if k == nil {
		k = set.dial(key)
		set.open[key] = k
	}
	t := k.openStream(s)
	if k.isOutOfIDs() {
		k.retire()
	}
	return t
}

func (set *links) dial(key linkKey) *Link {
	return set.dialAs(Dial{From: key.entry, Number: key.number})
}

func (set *links) dialAs(how Dial) *Link {
	how.SmallPackets = how.SmallPackets || set.pool.separation.isOn()
	key := linkKey{entry: how.From, number: how.Number}
	k := &Link{pool: set.pool, key: key, streams: map[uint32]*stream{}, window: mux.WindowFor(0)}
	if len(set.all) == 0 {
		set.pool.watcher.pingedAt = set.pool.Now // The time without links was no stall.
	}
	set.all = append(set.all, k)
	k.watch = watch{link: k, heardAt: set.pool.Now, isSpare: how.IsSpare}
	k.hasSmallPackets = how.SmallPackets
	k.cancelDial = set.pool.shell.DialLink(k, how)
	return k
}

// adopt opens a spare link to new sessions, unless another has taken its place or it was made to separate them.
func (set *links) adopt(spare *Link) {
	if set.open[spare.key] == nil && !spare.isRetired && !spare.hasSmallPackets {
		set.open[spare.key] = spare
	}
	set.queue(spare)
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
