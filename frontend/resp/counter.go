package resp

import (
	"bytes"
	"math"

	"valkey/internal/integer"
)

// Counter counts the replies of a stream without keeping them, for those who send many commands and only want to know
// that they were answered. It takes the stream in pieces of any length and allocates only for a line that was torn.
type Counter struct {
	// Refusal is the text of the first reply that was an error, "" while there was none.
	Refusal string

	values int    // still to come before the reply under way is whole
	skip   int    // bytes of a string, its CRLF included, that are still to come
	line   []byte // the beginning of a line that was torn
	push   bool   // what is under way is no reply
}

// Count takes the next piece and returns how many replies it completes. The error is an ErrReply; nothing sensible
// follows it.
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

// head takes the line that begins a value, and reports whether the line is all there is of it, or its elements have
// taken its place.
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
		n = 2*n + 1 // the value that it describes belongs to it
	case KindArray, KindSet, KindPush:
	default:
		return false, check(false, "kind")
	}
	c.values += int(n)
	return true, nil
}

// end takes note of the end of a value, and returns 1 when that was the end of a reply.
func (c *Counter) end() int {
	c.values--
	if c.values > 0 || c.push {
		return 0
	}
	return 1
}
