package session

import (
	"bytes"

	"valkey/frontend/resp"
	"valkey/internal/glob"
)

// PubSub finds the subscribers of channels, patterns and shard channels.
type PubSub struct {
	Channels, Patterns, Shards Topics
	// Clients counts the clients with any subscription.
	Clients int
	// Journal keeps published messages for the subscribers that front ports are still moving over from the previous
	// primary. It is nil except shortly after a planned failover.
	Journal *Journal
	// Recorder is nil unless the server keeps recent messages, for subscribers that recover from a crash.
	Recorder Recorder
	// Delivered counts the deliveries of published messages, apart from keyspace events and the sentinels' hellos.
	Delivered uint64
	// HasModules is true while a C module is loaded, which could publish on any channel.
	HasModules bool
	// IsMuted keeps messages from all subscribers, while a replica replays commands that may be minutes old.
	IsMuted bool

	// reachedProtected is set by each delivery to a crash-protected session.
	reachedProtected bool
	encoded          [4][]byte
}

// Recorder is called for each message. kind is Channel or Shard.
type Recorder interface {
	// Record takes a message that the replication stream carries.
	Record(kind Kind, channel, message []byte)
	// RecordLocal takes any other message. isHeard says whether a crash-protected session has got it.
	RecordLocal(from Sources, kind Kind, channel, message []byte, isHeard bool)
}

// Topics maps names to their subscribers.
type Topics struct {
	byName map[string]*topic
	// list is in insertion order, except that a removal moves the last topic into the gap.
	list []*topic
}

// topic is a channel or pattern that has at least one subscriber.
type topic struct {
	name string
	// at is the index in Topics.list.
	at int
	// literal is the length of a pattern's prefix without wildcards, with which every matching channel begins.
	literal     int
	subscribers Set[*Client]
}

// Len is the number of names with at least one subscriber.
func (t *Topics) Len() int { return len(t.list) }

// Subscribers is the number of clients that listen to a name.
func (t *Topics) Subscribers(name []byte) int {
	if s := t.byName[string(name)]; s != nil {
		return s.subscribers.Len()
	}
	return 0
}

// Names yields the names that have subscribers.
func (t *Topics) Names(yield func(string) bool) {
	for _, s := range t.list {
		if !yield(s.name) {
			return
		}
	}
}

// add makes c a subscriber and returns the name as the table keeps it, for all its subscribers to share.
func (t *Topics) add(name []byte, c *Client) string {
	s := t.byName[string(name)]
	if s == nil {
		if t.byName == nil {
			t.byName = make(map[string]*topic)
		}
		s = &topic{name: string(name), at: len(t.list), literal: literal(name)}
		t.byName[s.name] = s
		t.list = append(t.list, s)
	}
	s.subscribers.add(c)
	return s.name
}

func (t *Topics) remove(name string, c *Client) {
	s := t.byName[name]
	s.subscribers.remove(c)
	if s.subscribers.Len() > 0 {
		return
	}
	delete(t.byName, name)
	end := len(t.list) - 1
	t.list[s.at] = t.list[end]
	t.list[s.at].at = s.at
	t.list[end] = nil
	t.list = t.list[:end]
}

// literal is the length of a pattern before its first special byte.
func literal(pattern []byte) int {
	if i := bytes.IndexAny(pattern, `*?[\`); i >= 0 {
		return i
	}
	return len(pattern)
}

// Kind is the kind of a subscription.
type Kind int

// The kinds of subscription.
const (
	Channel Kind = iota
	Pattern
	Shard
)

// words holds, for each Kind, the first element of a subscribe confirmation, an unsubscribe confirmation and a message.
var words = [...]struct{ subscribe, unsubscribe, message string }{
	Channel: {"subscribe", "unsubscribe", "message"},
	Pattern: {"psubscribe", "punsubscribe", "pmessage"},
	Shard:   {"ssubscribe", "sunsubscribe", "smessage"},
}

func (f *Front) topics(k Kind) *Topics {
	return [...]*Topics{&f.PubSub.Channels, &f.PubSub.Patterns, &f.PubSub.Shards}[k]
}

func names(c *Client, k Kind) *Set[string] {
	return [...]*Set[string]{&c.Subs.Channels, &c.Subs.Patterns, &c.Subs.Shards}[k]
}

// Subscribe adds a subscription of the calling client and confirms it.
func (c *Call) Subscribe(k Kind, name []byte) {
	cl := c.Client
	if n := names(cl, k); !n.Has(string(name)) {
		if cl.Subs.Count() == 0 {
			c.Front.PubSub.Clients++
		}
		shared := c.Front.topics(k).add(name, cl)
		if cl.Kept != nil {
			cl.Kept.SubscriptionLog.added(k, shared)
		}
		if mayMatchEvents(k, shared) {
			cl.Subs.toEvents++
		}
		n.add(shared)
		cl.Subs.changes++
	}
	c.confirm(k, words[k].subscribe, name)
}

// Unsubscribe ends a subscription, if there is one, and confirms it.
func (c *Call) Unsubscribe(k Kind, name []byte) {
	c.Front.unsubscribe(c.Client, k, string(name))
	c.confirm(k, words[k].unsubscribe, name)
}

// UnsubscribeAll ends all of the caller's subscriptions of kind k, and confirms each. If there are none, it sends one
// confirmation with a null name.
func (c *Call) UnsubscribeAll(k Kind) {
	n := names(c.Client, k)
	if n.Len() == 0 {
		c.confirm(k, words[k].unsubscribe, nil)
		return
	}
	for n.Len() > 0 {
		s := n.List()[0]
		c.Front.unsubscribe(c.Client, k, s)
		c.confirm(k, words[k].unsubscribe, []byte(s))
	}
}

func (f *Front) unsubscribe(c *Client, k Kind, name string) {
	index := names(c, k).find(name)
	if index < 0 {
		return
	}
	names(c, k).removeAt(index)
	if c.Kept != nil {
		c.Kept.SubscriptionLog.removed(k, name, index)
	}
	if mayMatchEvents(k, name) {
		c.Subs.toEvents--
	}
	f.topics(k).remove(name, c)
	c.Subs.changes++
	if c.Subs.Count() == 0 {
		f.PubSub.Clients--
	}
}

// UnsubscribeAll drops all subscriptions of a client silently.
func (f *Front) UnsubscribeAll(c *Client) {
	for k := Channel; k <= Shard; k++ {
		for n := names(c, k); n.Len() > 0; {
			f.unsubscribe(c, k, n.List()[0])
		}
	}
}

// confirm writes one confirmation; a nil name is sent as null. Shard channels are counted separately from channels and
// patterns. Confirmations are push messages, so CLIENT REPLY OFF does not suppress them.
func (c *Call) confirm(k Kind, word string, name []byte) {
	c.pushes = true
	w, subs := c.Reply, &c.Client.Subs
	w.Push(3)
	w.BulkString(word)
	if name == nil {
		w.Null()
	} else {
		w.Bulk(name)
	}
	if k == Shard {
		w.Int(int64(subs.Shards.Len()))
	} else {
		w.Int(int64(subs.Channels.Len() + subs.Patterns.Len()))
	}
}

// Publish sends a message to a channel's subscribers and to those of every pattern that matches; it returns how many
// got it.
func (f *Front) Publish(channel, message []byte) int {
	if r := f.PubSub.Recorder; r != nil {
		r.Record(Channel, channel, message)
	}
	n := f.broadcast(Channel, channel, message)
	if string(channel) != HelloChannel {
		f.PubSub.Delivered += uint64(n)
	}
	return n
}

// broadcast delivers a message of the kind Channel or Shard, and returns how many subscriptions it has matched.
func (f *Front) broadcast(kind Kind, channel, message []byte) int {
	f.PubSub.record(kind, channel, message)
	if f.PubSub.IsMuted {
		return 0
	}
	n := f.deliver(kind, f.topics(kind).byName[string(channel)], channel, message)
	if kind == Shard {
		return n
	}
	for _, t := range f.PubSub.Patterns.list {
		if t.matches(channel) {
			n += f.deliver(Pattern, t, channel, message)
		}
	}
	return n
}

// PublishShard sends a message to a shard channel's subscribers.
func (f *Front) PublishShard(channel, message []byte) int {
	if r := f.PubSub.Recorder; r != nil {
		r.Record(Shard, channel, message)
	}
	n := f.broadcast(Shard, channel, message)
	f.PubSub.Delivered += uint64(n)
	return n
}

// A message of at least fanOutBytesMin bytes for at least fanOutSubscribersMin clients is cheaper to send from one
// buffer than to copy for each. Output limits still count it as a copy, as Valkey's do.
const (
	fanOutBytesMin       = 1000
	fanOutSubscribersMin = 8
)

// deliver sends a message to the subscribers of t, and returns their number. It encodes the message only once per
// protocol version.
func (f *Front) deliver(k Kind, t *topic, channel, message []byte) int {
	if t == nil {
		return 0
	}
	encoded := &f.PubSub.encoded
	shared := f.Shares(len(message))
	fansOut := len(message) >= fanOutBytesMin && t.subscribers.Len() >= fanOutSubscribersMin
	defer func() {
		if shared || fansOut { // The subscribers refer to the buffers, which therefore cannot be reused.
			encoded[2], encoded[3] = nil, nil
		}
		encoded[2], encoded[3] = Emptied(encoded[2]), Emptied(encoded[3])
	}()
	var large [len(encoded)]*sharedMessage
	for _, c := range t.subscribers.list {
		if c.CrashProtected() {
			f.PubSub.reachedProtected = true
		}
		proto := c.W.Proto
		if len(encoded[proto]) == 0 {
			encoded[proto] = encodeMessage(encoded[proto], proto, k, t.name, channel, message)
			if shared {
				large[proto] = f.newSharedMessage(encoded[proto])
			}
		}
		switch {
		case shared:
			large[proto].pushTo(c)
			if c.absent != nil { // The message counts against maxmemory at once, unless it is known to be theirs.
				f.AccountMemory(c)
			}
		case fansOut:
			c.pushPart(resp.Shared{Bytes: encoded[proto], Own: true})
		default:
			c.Push(encoded[proto])
		}
		f.OutputGrew(c)
	}
	return t.subscribers.Len()
}

func encodeMessage(b []byte, proto int, k Kind, name string, channel, message []byte) []byte {
	w := resp.Writer{Buf: b, Proto: proto}
	if k == Pattern {
		w.Push(4)
		w.BulkString(words[k].message)
		w.BulkString(name)
	} else {
		w.Push(3)
		w.BulkString(words[k].message)
	}
	w.Bulk(channel)
	w.Bulk(message)
	return w.Buf
}

// Listeners visits the clients that a message on a channel would reach, once for each subscription.
func (p *PubSub) Listeners(channel []byte, visit func(*Client)) {
	each := func(t *topic) {
		for _, c := range t.subscribers.list {
			visit(c)
		}
	}
	if t := p.Channels.byName[string(channel)]; t != nil {
		each(t)
	}
	for _, t := range p.Patterns.list {
		if t.matches(channel) {
			each(t)
		}
	}
}

// matches reports whether the topic, as a pattern, matches channel.
func (t *topic) matches(channel []byte) bool {
	n := t.literal
	return len(channel) >= n && string(channel[:n]) == t.name[:n] && glob.Match([]byte(t.name), channel)
}
