package args

import (
	"math/bits"
	"strconv"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/protocol/keep"
)

// A kept session (one that a front port carries across a failover) may bring a cursor from another server, whose hash
// tables are ordered differently. Its cursors therefore carry a tag above the position, and a scan whose cursor has
// another tag starts over. The cursors fit a signed 32-bit integer:
//
//	bit 30         always set, to tell them from the cursors of other clients and of Valkey
//	bits 19 to 29  the primary's generation
//	bits 0 to 18   the last position that the scan has finished
//
// Release 0.5.0 keeps its tag, which is never 0, in bits 32 and up, so neither release accepts the other's cursors.
//
// A position is the low bits of a hash. In a table with more buckets than positions, a position covers several buckets,
// and a call always finishes all of them. The cursor names the finished position rather than the next one in case a
// client without a kept session presents it: the tag is then read as more hash bits, and still no bucket is skipped.
const (
	positionBits = 19
	positionMask = 1<<positionBits - 1
)

// cursorTag returns the bits that tie a SCAN cursor to this primary, if c comes from a session that a front port
// carries across failovers, directly or through a script. Otherwise it returns 0.
func cursorTag(c *session.Call) uint64 {
	cl := c.Client
	if cl.Link == nil && cl.Kept == nil && c.Front.Current() != nil {
		cl = c.Front.Current().Client
	}
	if cl.Kept == nil {
		return 0
	}
	return keep.CursorMark | c.Front.Generation()<<positionBits
}

// replyKept is Reply for a session that a front port carries across failovers. Its cursors are tagged, so that a scan
// begun on another server starts over.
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

// stepPosition advances position by the given number of steps in scan order, which counts with the bits reversed.
func stepPosition(position uint64, by int64) uint64 {
	return bits.Reverse64(bits.Reverse64(position) + uint64(by<<(64-positionBits)))
}
