package session

import (
	"maps"
	"slices"
	"strings"

	"valkey/frontend/resp"
)

// Trackers are the clients that hear of changed keys. Those who hear of the keys that they have read are the business
// of the server that has keys; here are those who hear of all keys with a prefix, and the messages for both.
type Trackers struct {
	// Known counts the connected clients that have, or once had, tracking switched on: while there are none, a change
	// has nobody to be told to.
	Known int

	prefixes Topics
	lengths  []prefixLength                // of the prefixes
	changed  map[*topic]map[string]*Client // keys since the last messages, with who changed each last, if a client did
}

// prefixLength is how many prefixes have so many bytes: a key is looked up once for each length, not for each prefix.
type prefixLength struct{ bytes, count int }

// Prefixes is how many prefixes clients listen to.
func (t *Trackers) Prefixes() int { return t.prefixes.Len() }

func (t *Trackers) lengthAt(n int) (at int, found bool) {
	return slices.BinarySearchFunc(t.lengths, n, func(l prefixLength, n int) int { return l.bytes - n })
}

// join has a client hear of a prefix, which it does not yet; it returns the text as the table keeps it.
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

// Changed notes a changed key for those who hear of its prefix. by is the client that changed it, nil for the server.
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

// Broadcast sends what Changed has noted: a message for each prefix. The end of a batch calls it, so that the messages
// come behind the replies.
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

// InvalidationChannel is where a connection that speaks RESP2 gets the messages of those who redirect to it.
const InvalidationChannel = "__redis__:invalidate"

// Invalidation tells clients that what they know of some keys is out of date. It can be used for one message after the
// other.
type Invalidation struct {
	keys    resp.Writer // in wire form
	encoded [4][]byte   // the whole message, by protocol version; made when it is first needed
	// shared has those of encoded that a client has been sent without a copy.
	shared [4]*sharedMessage
}

// OfKey makes it the message about a key.
func (m *Invalidation) OfKey(name []byte) {
	m.reset()
	m.keys.Array(1)
	m.keys.Bulk(name)
}

// OfKeys makes it the message about some keys.
func (m *Invalidation) OfKeys(names []string) {
	m.reset()
	m.keys.Array(len(names))
	for _, name := range names {
		m.keys.BulkString(name)
	}
}

// OfAll makes it the message that nothing is known any more, for a client of a protocol version.
func (m *Invalidation) OfAll(proto int) {
	m.reset()
	m.keys.Proto = proto
	m.keys.Null()
}

// reset forgets the message before. Clients may still refer to a large one.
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

// Invalidate sends a message to a client that tracks, or to whom it redirects. A connection that speaks RESP2 can only
// get it as a subscriber to whom another one redirects.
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

// InvalidateAll tells the client that gets a cache's invalidations to empty it.
func (f *Front) InvalidateAll(to *Client) {
	if to.W.Proto == 3 || to.Subs.Count() > 0 {
		var m Invalidation
		m.OfAll(to.W.Proto)
		to.Push(m.in(to.W.Proto))
		f.OutputGrew(to)
	}
}
