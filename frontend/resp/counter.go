package resp

import (
	"bytes"
	"math"

	"valkey/internal/integer"
)

// Counter counts the replies in a stream without keeping them, for callers that send many commands and only need to
// know that they were answered. It accepts the stream in pieces of any length, and allocates only for a line that spans
// two pieces.
type Counter struct {
	// Refusal is the text of the first error reply, or "" if there has been none.
	Refusal string

	values int    // values still needed to complete the current reply
	skip   int    // bytes of the current string still to come, CRLF included
	line   []byte // the start of a line that spans pieces
	push   bool   // the current value is a push message, not a reply
}

// Count consumes the next piece of the stream, and returns how many replies it completes. An error wraps ErrReply, and
// the stream is unusable after it.
func (c *Counter) Count(b []byte) (replies int, err error) {
	for len(b) > 0 {
		if c.skip > 0 {
			n := min(c.skip, len(b))
			b = b[n:]
			c.skip -= n
			if c.skip == 0 {
				replies += c.end()
			}
			continue
		}
		i := bytes.IndexByte(b, '\n')
		if i < 0 {
			c.line = append(c.line, b...)
			return replies, check(len(c.line) <= LineMax, "line")
		}
		line := b[:i]
		b = b[i+1:]
		if len(c.line) > 0 {
			c.line = append(c.line, line...)
			line = c.line
			c.line = c.line[:0]
		}
		n := len(line) - 1
		if n < 1 || line[n] != '\r' {
			return replies, check(false, "line")
		}
		whole, err := c.head(Kind(line[0]), line[1:n])
		if err != nil {
			return replies, err
		}
		if whole {
			replies += c.end()
		}
	}
	return replies, nil
}

// head handles the first line of a value. whole is false if a string's body follows. For an aggregate it is true, and
// the elements are added to c.values.
func (c *Counter) head(kind Kind, text []byte) (whole bool, err error) {
	top := c.values == 0
	if top {
		c.values, c.push = 1, kind == KindPush
	}
	switch kind {
	case KindSimple, KindInt, KindNull, KindDouble, KindBool, KindBigNumber:
		return true, nil
	case KindError:
		if top && c.Refusal == "" {
			c.Refusal = string(text)
		}
		return true, nil
	}
	n, ok := integer.Parse(text)
	if !ok || n < -1 || n > math.MaxInt32 {
		return false, check(false, "length")
	}
	if n == -1 {
		return true, nil
	}
	switch kind {
	case KindBulk, KindVerbatim, KindBulkError:
		c.skip = int(n) + 2
		return false, nil
	case KindMap:
		n *= 2
	case KindAttribute:
		n = 2*n + 1 // An attribute also includes the value that it describes.
	case KindArray, KindSet, KindPush:
	default:
		return false, check(false, "kind")
	}
	c.values += int(n)
	return true, nil
}

// end records the end of a value. It returns 1 if that completes a reply, and otherwise 0.
func (c *Counter) end() int {
	c.values--
	if c.values > 0 || c.push {
		return 0
	}
	return 1
}
