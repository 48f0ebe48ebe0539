package adapter

import (
	"bytes"
	"math"

	"valkey/frontend/resp"
	"valkey/internal/integer"
)

// scanner finds the ends of the values in a server's output, which comes in pieces of any length.
type scanner struct {
	// missing is the number of elements that the current value still needs, at all levels.
	missing int64
	// skipped is the number of bytes of the current string that are still to come, with its line end.
	skipped int64
	// line is the beginning of a header that spans pieces.
	line []byte
}

// headerMax is more than the length of any header that has a number.
const headerMax = 32

func (s *scanner) isInValue() bool { return s.missing > 0 }

// next returns how many leading bytes of b belong to the current value, or to a new one. ok is false if they are not
// RESP.
func (s *scanner) next(b []byte) (n int, ok bool) {
	s.missing = max(s.missing, 1)
	for n < len(b) && s.missing > 0 {
		if s.skipped > 0 {
			step := min(s.skipped, int64(len(b)-n))
			n, s.skipped = n+int(step), s.skipped-step
			if s.skipped == 0 {
				s.missing--
			}
			continue
		}
		line, _, isWhole := bytes.Cut(b[n:], []byte{'\n'})
		n += len(line)
		if !isWhole || len(s.line) > 0 {
			s.line = append(s.line, line[:min(len(line), headerMax-len(s.line))]...)
			line = s.line
		}
		if !isWhole {
			break
		}
		n++
		s.line = s.line[:0]
		if !s.takeHeader(line) {
			return n, false
		}
	}
	return n, true
}

// takeHeader handles the first line of an element. That includes the carriage return, unless it is cut short.
func (s *scanner) takeHeader(line []byte) (ok bool) {
	if len(line) < 2 {
		return false
	}
	first := resp.Kind(line[0])
	switch first {
	case resp.KindSimple, resp.KindError, resp.KindInt, resp.KindNull, resp.KindDouble, resp.KindBool, resp.KindBigNumber:
		s.missing--
		return true
	}
	n, ok := integer.Parse(line[1 : len(line)-1])
	if !ok || n < -1 || n > math.MaxInt64>>16 {
		return false
	}
	switch first {
	case resp.KindBulk, resp.KindVerbatim, resp.KindBulkError:
		if n >= 0 {
			s.skipped = n + 2
			return true
		}
	case resp.KindArray, resp.KindSet, resp.KindPush:
		s.missing += max(n, 0)
	case resp.KindMap:
		s.missing += 2 * max(n, 0)
	case resp.KindAttribute: // The value that it describes follows.
		s.missing += 2*max(n, 0) + 1
	default:
		return false
	}
	s.missing--
	return true
}
