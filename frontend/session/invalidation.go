package session

import (
	"maps"
	"slices"
	"strings"

	"valkey/frontend/resp"
)

// Trackers holds the broadcast side of client-side caching: the clients that track all keys with a prefix (BCAST). The
// data server keeps the table of keys that individual clients have read. This file builds the invalidation messages for
// both modes.
type Trackers struct {
	// Known counts the connected clients that have, or once had, tracking switched on. While it is 0, a change needs no
	// invalidation.
	Known int

	prefixes Topics
	// lengths lists the distinct lengths of the prefixes, ascending.
	lengths []prefixLength
	// changed maps each prefix to its keys that have changed since the last Broadcast, and each key to the client that
	// changed it last, or nil.
	changed map[*topic]map[string]*Client
}

// prefixLength counts the tracked prefixes of one length. A key is looked up once for each length, not once for each
// prefix.
type prefixLength struct{ bytes, count int }

// Prefixes is how many prefixes clients listen to.
func (t *Trackers) Prefixes() int { return t.prefixes.Len() }

func (t *Trackers) lengthAt(n int) (at int, found bool) {
	return slices.BinarySearchFunc(t.lengths, n, func(l prefixLength, n int) int { return l.bytes - n })
}

// join subscribes c to a prefix that it does not track yet, and returns the table's shared copy of the string.
func (t *Trackers) join(c *Client, prefix string) string {
	if t.prefixes.byName[prefix] == nil {
		at, found := t.lengthAt(len(prefix))
		if !found {
			t.lengths = slices.Insert(t.lengths, at, prefixLength{bytes: len(prefix)})
		}
		t.lengths[at].count++
	}
	return t.prefixes.add([]byte(prefix), c)
}

func (t *Trackers) leave(c *Client, prefix string) {
	of := t.prefixes.byName[prefix]
	t.prefixes.remove(prefix, c)
	if of.subscribers.Len() > 0 {
		return
	}
	delete(t.changed, of)
	at, _ := t.lengthAt(len(prefix))
	t.lengths[at].count--
	if t.lengths[at].count == 0 {
		t.lengths = slices.Delete(t.lengths, at, at+1)
	}
}

// Changed records a changed key for the next Broadcast, under each tracked prefix that it has. by is the client that
// changed it, or nil for the server.
func (t *Trackers) Changed(key []byte, by *Client) {
	for _, l := range t.lengths {
		if l.bytes > len(key) {
			return
		}
		of := t.prefixes.byName[string(key[:l.bytes])]
		if of == nil {
			continue
		}
		keys := t.changed[of]
		if keys == nil {
			keys = make(map[string]*Client)
			if t.changed == nil {
				t.changed = make(map[*topic]map[string]*Client)
			}
			t.changed[of] = keys
		}
		keys[string(key)] = by
	}
}

// Broadcast sends the invalidations that Changed has recorded, one message per prefix. It is called at the end of a
// batch, so that the messages follow the replies.
func (f *Front) Broadcast() {
	t := &f.Trackers
	if len(t.changed) == 0 {
		return
	}
	for _, of := range slices.SortedFunc(maps.Keys(t.changed), func(a, b *topic) int {
		return strings.Compare(a.name, b.name)
	}) {
		keys := t.changed[of]
		names := slices.Sorted(maps.Keys(keys))
		var all, others Invalidation
		all.OfKeys(names)
		for _, c := range of.subscribers.list {
			if !c.Tracking.NoLoop {
				f.Invalidate(c, &all)
				continue
			}
			left := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return keys[name] == c })
			if len(left) > 0 {
				others.OfKeys(left)
				f.Invalidate(c, &others)
			}
		}
	}
	clear(t.changed)
}

// InvalidationChannel is the channel on which a RESP2 connection receives the invalidations that other clients redirect
// to it.
const InvalidationChannel = "__redis__:invalidate"

// Invalidation is a message that tells clients that their cached copies of some keys are stale. One value can be reused
// for successive messages.
type Invalidation struct {
	// keys is the RESP-encoded list of keys.
	keys resp.Writer
	// encoded caches the whole message, indexed by protocol version. Each is built on first use.
	encoded [4][]byte
	// shared holds the entries of encoded that were sent to clients by reference.
	shared [4]*sharedMessage
}

// OfKey sets m to invalidate one key.
func (m *Invalidation) OfKey(name []byte) {
	m.reset()
	m.keys.Array(1)
	m.keys.Bulk(name)
}

// OfKeys sets m to invalidate several keys.
func (m *Invalidation) OfKeys(names []string) {
	m.reset()
	m.keys.Array(len(names))
	for _, name := range names {
		m.keys.BulkString(name)
	}
}

// OfAll sets m to invalidate all keys, for a client with protocol version proto.
func (m *Invalidation) OfAll(proto int) {
	m.reset()
	m.keys.Proto = proto
	m.keys.Null()
}

// reset clears the previous message. Large buffers are not reused, since clients may still refer to them.
func (m *Invalidation) reset() {
	clear(m.shared[:])
	for _, b := range [...]*[]byte{&m.keys.Buf, &m.encoded[2], &m.encoded[3]} {
		if *b = (*b)[:0]; cap(*b) >= resp.SharedMin {
			*b = nil
		}
	}
}

func (m *Invalidation) in(proto int) []byte {
	if len(m.encoded[proto]) == 0 {
		w := resp.Writer{Buf: m.encoded[proto], Proto: proto}
		if proto > 2 {
			w.Push(2)
			w.BulkString("invalidate")
		} else {
			w.Array(3)
			w.BulkString(words[Channel].message)
			w.BulkString(InvalidationChannel)
		}
		w.Raw(m.keys.Buf)
		m.encoded[proto] = w.Buf
	}
	return m.encoded[proto]
}

// Invalidate sends m to the tracking client c, or to the target of its redirection. A RESP2 connection gets it only if
// it is such a target, and is subscribed.
func (f *Front) Invalidate(c *Client, m *Invalidation) {
	to, t := c, c.Tracking
	if t.Redirect != 0 {
		if to = f.Clients.ByID(t.Redirect); to == nil || to.CloseAfter || to.CloseASAP {
			f.redirectionBroken(c)
			return
		}
	}
	if to.W.Proto == 2 && (t.Redirect == 0 || to.Subs.Count() == 0) {
		return
	}
	switch message := m.in(to.W.Proto); {
	case to == c && c.Executing:
		c.pendingInvalid = append(c.pendingInvalid, message...)
	case f.Shares(len(message)):
		if m.shared[to.W.Proto] == nil {
			m.shared[to.W.Proto] = f.newSharedMessage(message)
		}
		m.shared[to.W.Proto].pushTo(to)
	default:
		to.Push(message)
	}
	f.OutputGrew(to)
}

func (f *Front) redirectionBroken(c *Client) {
	c.Tracking.Broken = true
	if c.W.Proto == 2 {
		return
	}
	w := resp.Writer{Proto: c.W.Proto}
	w.Push(2)
	w.BulkString("tracking-redir-broken")
	w.Int(c.Redirection())
	c.Push(w.Buf)
}

// InvalidateAll sends the client to, which receives a cache's invalidations, the message that flushes that cache.
func (f *Front) InvalidateAll(to *Client) {
	if to.W.Proto == 3 || to.Subs.Count() > 0 {
		var m Invalidation
		m.OfAll(to.W.Proto)
		to.Push(m.in(to.W.Proto))
		f.OutputGrew(to)
	}
}
