package session

import (
	"bytes"
	"slices"
)

// Journal keeps the messages that a new primary publishes while its predecessor's subscribers are still moving over, so
// that Replay can deliver them.
type Journal struct {
	messages []journaled
	// byName maps each channel to the indexes of its messages.
	byName map[string][]int
	bytes  int
}

type journaled struct {
	// kind is Channel or Shard.
	kind             Kind
	channel, message []byte
}

const (
	// journalBytesMax is the size at which a [Journal] of published messages is discarded. Subscribers that arrive from
	// the old primary after that are disconnected, since they may have missed messages.
	journalBytesMax = 32 << 20
	// journaledBytes is the overhead in bytes that is counted for each message in the journal.
	journaledBytes = 96
)

// record adds a message to the journal, if one is kept.
func (p *PubSub) record(kind Kind, channel, message []byte) {
	j := p.Journal
	if j == nil {
		return
	}
	j.bytes += journaledBytes + 2*len(channel) + len(message)
	if j.bytes > journalBytesMax {
		p.Journal = nil
		return
	}
	if j.byName == nil {
		j.byName = map[string][]int{}
	}
	j.byName[string(channel)] = append(j.byName[string(channel)], len(j.messages))
	j.messages = append(j.messages, journaled{kind, bytes.Clone(channel), bytes.Clone(message)})
}

// Replay sends a client the messages of the journal that its subscriptions would have got, in their order.
func (f *Front) Replay(c *Client) {
	j := f.PubSub.Journal
	if c.Subs.Patterns.Len() > 0 {
		for _, m := range j.messages {
			f.Redeliver(c, m.kind, m.channel, m.message)
		}
		return
	}
	var places []int
	for _, name := range slices.Concat(c.Subs.Channels.List(), c.Subs.Shards.List()) {
		places = append(places, j.byName[name]...)
	}
	slices.Sort(places)
	for _, i := range slices.Compact(places) {
		m := &j.messages[i]
		f.Redeliver(c, m.kind, m.channel, m.message)
	}
}

// Redeliver sends a client an earlier message, once for each of its subscriptions that matches. The kind is Channel or
// Shard.
func (f *Front) Redeliver(c *Client, kind Kind, channel, message []byte) {
	send := func(as Kind, pattern string) {
		if !c.CloseASAP {
			c.W.Buf = encodeMessage(c.W.Buf, c.W.Proto, as, pattern, channel, message)
			f.OutputGrew(c)
		}
	}
	if names(c, kind).Has(string(channel)) {
		send(kind, "")
	}
	for _, pattern := range c.Subs.Patterns.List() {
		if t := f.PubSub.Patterns.byName[pattern]; kind == Channel && t != nil && t.matches(channel) {
			send(Pattern, pattern)
		}
	}
}
