package args

import (
	"math/bits"
	"strconv"

	"valkey/frontend/resp"
	"valkey/frontend/session"
)

// A kept session may bring a cursor of another server, whose tables have another order. So its cursors have a tag above
// their position, and a scan with another tag starts over. They fit a signed integer of 32 bits:
//
//	bit 30         is set, which tells them from the cursors of other clients and of Valkey
//	bits 19 to 29  are the primary's generation
//	bits 0 to 18   are the last position that the scan has finished
//
// Release 0.5.0 has its tag, which is never 0, from bit 32 on. So neither release takes the other's cursors.
//
// A position is the low bits of a hash. In a table with more buckets than positions it covers several buckets, and a
// call ends only behind the last of them. The cursor names the finished position, because a client without a kept
// session has its tag read as further bits of a hash, which then skips nothing.
const (
	positionBits = 19
	positionMask = 1<<positionBits - 1
	keptMark     = 1 << 30
)

// cursorTag returns the tag for a call of a kept session or of its script, and 0 for any other.
func cursorTag(c *session.Call) uint64 {
	cl := c.Client
	if cl.Link == nil && cl.Kept == nil && c.Front.Current() != nil {
		cl = c.Front.Current().Client
	}
	if cl.Kept == nil {
		return 0
	}
	return keptMark | c.Front.Generation()<<positionBits
}

// replyKept is Reply for a kept session.
func (o *Scan) replyKept(w *resp.Writer, cursor uint64, visit func(uint64) uint64) {
	var start uint64
	if cursor&^positionMask == o.tag {
		start = stepPosition(cursor&positionMask, 1)
	}
	visitPosition := func(position uint64) uint64 {
		next := visit(position)
		for next > positionMask {
			next = visit(next)
		}
		return next
	}
	o.ReplyAs(w, start, visitPosition, func(next uint64) string {
		if next == 0 {
			return "0"
		}
		return strconv.FormatUint(o.tag|stepPosition(next, -1), 10)
	})
}

// stepPosition moves a position in the order of a scan, which counts with reversed bits.
func stepPosition(position uint64, by int64) uint64 {
	return bits.Reverse64(bits.Reverse64(position) + uint64(by<<(64-positionBits)))
}
