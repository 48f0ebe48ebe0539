package keep

import (
	"bytes"
	"slices"

	"valkey/frontend/resp"
)

// Outline has the requests that rebuild a session, with gaps for those that subscribe.
type Outline struct {
	Requests []byte
	// Gaps are in the order of their places.
	Gaps []Gap
}

// Gap says that Command subscribes to one of the Lists, at index At of Outline.Requests.
type Gap struct {
	At, List int
	Command  string
}

// Equal reports whether the two outlines are the same.
func (o Outline) Equal(other Outline) bool {
	return bytes.Equal(o.Requests, other.Requests) && slices.Equal(o.Gaps, other.Gaps)
}

// Script returns all the requests that rebuild a session that has these subscriptions.
func (o Outline) Script(lists Lists) []byte {
	if len(o.Gaps) == 0 {
		return o.Requests
	}
	const overheadBytes = 8 // for a name of up to 99 bytes, with its share of the command
	w := resp.Writer{Buf: make([]byte, 0, len(o.Requests)+lists.bytes(overheadBytes))}
	at := 0
	for _, gap := range o.Gaps {
		w.Buf, at = append(w.Buf, o.Requests[at:gap.At]...), gap.At
		for names := range slices.Chunk(lists[gap.List], NamesPerRequestMax) {
			w.Array(1 + len(names))
			w.BulkString(gap.Command)
			for _, name := range names {
				w.BulkString(name)
			}
		}
	}
	return append(w.Buf, o.Requests[at:]...)
}
