package session

import (
	"sync/atomic"

	"valkey/frontend/resp"
)

// sharedMessage is a large message that is sent to all its receivers from one immutable buffer. It counts as client
// memory until the last receiver has been sent it, or has gone.
type sharedMessage struct {
	part      resp.Shared
	receivers atomic.Int32
	// total points to clientMemory.messages.
	total *atomic.Int64
}

func (f *Front) newSharedMessage(encoded []byte) *sharedMessage {
	m := &sharedMessage{total: &f.memory.messages}
	m.part = resp.Shared{Bytes: encoded, Message: true, Done: m.release}
	return m
}

// pushTo is Client.Push without a copy.
func (m *sharedMessage) pushTo(c *Client) {
	if m.receivers.Add(1) == 1 {
		m.total.Add(int64(len(m.part.Bytes)))
	}
	if !c.pushPart(m.part) {
		m.release()
	}
}

func (m *sharedMessage) release() {
	if m.receivers.Add(-1) == 0 {
		m.total.Add(-int64(len(m.part.Bytes)))
	}
}
