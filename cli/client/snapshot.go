package client

import (
	"bytes"
	"errors"
	"io"
	"math"
	"strconv"
	"strings"

	"valkey/cli/options"
)

// markBytes is the length of the mark that ends a snapshot whose length the server did not know when it began.
const markBytes = 40

// Snapshot is what a primary sends first.
type Snapshot struct {
	None   bool // the stream continues where it was
	length int64
	mark   []byte // ends it instead of a length
}

// ErrSnapshot means that the answer to SYNC announces no snapshot.
var ErrSnapshot = errors.New("the server sends something else than a snapshot")

// AwaitSnapshot reads the answer to SYNC or PSYNC up to the first byte of the snapshot. A status before it goes to
// status. The server's refusal is an options.Message.
func (c *Conn) AwaitSnapshot(status func(line string)) (Snapshot, error) {
	for {
		line, err := c.in.Buffered().ReadString('\n')
		if err != nil {
			return Snapshot{}, err
		}
		line = strings.TrimRight(line, "\r\n")
		switch {
		case line == "": // the snapshot is being made
		case line[0] == '-':
			return Snapshot{}, options.Sayf("SYNC with primary failed: %s", line)
		case strings.HasPrefix(line, "+CONTINUE"):
			return Snapshot{None: true}, nil
		case line[0] == '+':
			status(line)
		case strings.HasPrefix(line, "$EOF:") && len(line) == len("$EOF:")+markBytes:
			return Snapshot{length: math.MaxInt64, mark: []byte(line[len("$EOF:"):])}, nil
		default:
			n, err := strconv.ParseInt(strings.TrimPrefix(line, "$"), 10, 64)
			if err != nil || n < 0 {
				return Snapshot{}, ErrSnapshot
			}
			return Snapshot{length: n}, nil
		}
	}
}

// Marked reports whether the snapshot ends with a mark. The primary then waits for an ACK before it sends its stream.
func (p *Snapshot) Marked() bool { return p.mark != nil }

// CopyTo writes the snapshot, which comes from Conn.Raw, and returns its length.
func (p *Snapshot) CopyTo(w io.Writer, r io.Reader) (total int64, err error) {
	if p.mark == nil {
		return io.CopyN(w, r, p.length)
	}
	buf, held := make([]byte, 64<<10), 0
	for {
		n, err := r.Read(buf[held:])
		if err != nil {
			return total, err
		}
		held += n
		ready := max(held-markBytes, 0) // what is behind it may be the mark, or its beginning
		if _, err := w.Write(buf[:ready]); err != nil {
			return total, err
		}
		total += int64(ready)
		if bytes.Equal(buf[ready:held], p.mark) {
			return total, nil
		}
		held = copy(buf, buf[ready:held])
	}
}
