package session

import (
	"sync/atomic"

	"valkey/frontend/resp"
)

// sharedMessage is a large message that all its receivers are sent from one buffer, which stays as it is. It counts as
// memory of clients until the last of them has taken it, or has gone.
type sharedMessage struct {
	part      resp.Shared
	receivers atomic.Int32
	total     *atomic.Int64 // This is clientMemory.messages.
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
