package sessions

import (
	"cmp"
	"hash/maphash"
	"slices"

	"valkey/frontend/session"
)

// message is a Pub/Sub message with its place in the replication stream.
type message struct {
	// offset is such that exactly the recovery points beyond it include the message.
	offset int64
	// ahead is, for a local message, how many published ones follow it within its transaction.
	ahead            int32
	kind             session.Kind
	channel, payload []byte
}

// generation holds all messages from replication offset start up to the next generation's start.
type generation struct {
	start    int64
	messages []recorded
	text     []byte

	// latest and previous chain the first len(previous) messages by the hash of their channel, newest first. Their values
	// are indexes plus 1, and 0 ends a chain. They are built only when a subscriber recovers.
	latest, previous []int32
}

// recorded locates one message in generation.text, where its channel starts at index at, followed by its payload.
type recorded struct {
	offset int64
	ahead  int32
	at     int32
	// channel and end are the indexes in generation.text at which the channel and the payload end.
	channel, end int32
	kind         session.Kind
}

const (
	generationBytes = 16 << 20
	recordedBytes   = 40
	chains          = 1 << 14
)

var chainSeed = maphash.MakeSeed()

func (g *generation) bytes() int { return len(g.text) + len(g.messages)*recordedBytes }

func (g *generation) fits(m message) bool {
	return g.bytes()+len(m.channel)+len(m.payload) <= generationBytes
}

func (g *generation) add(m message) {
	at := len(g.text)
	g.text = append(append(g.text, m.channel...), m.payload...)
	g.messages = append(g.messages, recorded{
		offset: m.offset, ahead: m.ahead, kind: m.kind,
		at: int32(at), channel: int32(at + len(m.channel)), end: int32(len(g.text)),
	})
}

func (g *generation) at(i int) message {
	m := &g.messages[i]
	return message{m.offset, m.ahead, m.kind, g.text[m.at:m.channel], g.text[m.channel:m.end]}
}

// emptied returns an empty generation that reuses g's memory.
func (g *generation) emptied(start int64) generation {
	return generation{start: start, messages: g.messages[:0], text: g.text[:0]}
}

// search returns the number of messages before offset.
func (g *generation) search(offset int64) int {
	byOffset := func(m recorded, offset int64) int { return cmp.Compare(m.offset, offset) }
	n, _ := slices.BinarySearchFunc(g.messages, offset, byOffset)
	return n
}

// cutAt drops the messages from offset onward.
func (g *generation) cutAt(offset int64) {
	g.start = min(g.start, offset)
	if n := g.search(offset); n < len(g.messages) {
		*g = generation{start: g.start, messages: g.messages[:n], text: g.text[:g.messages[n].at]}
	}
}

// candidates visits, in order, the messages from offset onward that may match subs. Without patterns it skips nearly
// all others, so that thousands of quiet subscribers do not each scan the traffic of a busy one.
func (g *generation) candidates(subs *session.Subscriptions, offset int64, visit func(message)) {
	first := g.search(offset)
	if subs.Patterns.Len() > 0 || subs.Count() >= min(len(g.messages)-first, chains) {
		for i := first; i < len(g.messages); i++ {
			visit(g.at(i))
		}
		return
	}
	g.extendChains()
	var places []int
	for _, name := range slices.Concat(subs.Channels.List(), subs.Shards.List()) {
		for n := g.latest[maphash.String(chainSeed, name)%chains]; int(n) > first; n = g.previous[n-1] {
			places = append(places, int(n-1))
		}
	}
	slices.Sort(places)
	for _, i := range slices.Compact(places) {
		visit(g.at(i))
	}
}

func (g *generation) extendChains() {
	if g.latest == nil {
		g.latest = make([]int32, chains)
	}
	for i := len(g.previous); i < len(g.messages); i++ {
		latest := &g.latest[maphash.Bytes(chainSeed, g.at(i).channel)%chains]
		g.previous = append(g.previous, *latest)
		*latest = int32(i + 1)
	}
}
