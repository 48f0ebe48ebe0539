package link

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// Payload is the snapshot of a full sync, as an io.Reader. It ends after a length that the primary has announced, or at
// a random EOF mark.
type Payload struct {
	in *input
	// Size is the announced length in bytes, or 0 if an EOF mark ends the snapshot.
	Size int64
	// mark is the EOF mark, or nil if the length is known.
	mark *endMark
	// left is how many of the next bytes are known to belong to the snapshot: the rest of Size, or those that have been
	// searched for the mark.
	left int64
	done bool

	loading func() // see Loading
}

// Loading tells the link that the snapshot is being loaded from now on. Reading may then pause, so the link sends
// keepalives to the primary.
func (p *Payload) Loading() {
	if p.loading != nil {
		p.loading()
	}
}

// payloadHeader reads the line with the snapshot's length or EOF mark, skipping any keepalives before it.
func payloadHeader(in *input) (*Payload, error) {
	for {
		line, err := in.line()
		switch {
		case err != nil:
			return nil, err
		case line == "":
			continue
		case line[0] == '-':
			return nil, fmt.Errorf("the primary gave the copy up: %s", line[1:])
		case line[0] != '$':
			return nil, fmt.Errorf("not the start of a copy, is the address that of a primary? %q", line)
		}
		if mark, ok := strings.CutPrefix(line, "$EOF:"); ok && len(mark) >= markBytes {
			return &Payload{in: in, mark: newEndMark([]byte(mark[:markBytes]))}, nil
		}
		size, err := strconv.ParseInt(line[1:], 10, 64)
		if err != nil || size < 0 {
			return nil, fmt.Errorf("a copy of an impossible size: %q", line)
		}
		return &Payload{in: in, Size: size, left: size, done: size == 0}, nil
	}
}

// Read implements io.Reader. A broken connection yields io.ErrUnexpectedEOF or the connection's error, never io.EOF.
func (p *Payload) Read(b []byte) (int, error) {
	for {
		if p.done {
			return 0, io.EOF
		}
		if n := p.available(); n > 0 {
			n = copy(b, p.in.unread()[:n])
			p.in.take(n)
			p.left -= int64(n)
			p.done = p.mark == nil && p.left == 0
			return n, nil
		}
		if p.done {
			continue
		}
		if err := p.in.fill(0); err != nil {
			return 0, err
		}
	}
}

// available returns how many of the buffered bytes certainly belong to the snapshot. If the EOF mark comes next, it
// consumes the mark and sets done.
func (p *Payload) available() int {
	b := p.in.unread()
	if p.mark == nil || p.left > 0 {
		return int(min(int64(len(b)), p.left))
	}
	switch i := p.mark.index(b); i {
	case -1:
		p.left = int64(max(0, len(b)-markBytes+1)) // the rest may be the first part of the mark
	case 0:
		p.in.take(markBytes)
		p.done = true
	default:
		p.left = int64(i)
	}
	return int(p.left)
}

// errRest reports that the payload continues after the end of the RDB data.
var errRest = errors.New("the copy has data after its end")

// Finish checks that the payload has no bytes left, once the caller has reached the end of the RDB data.
func (p *Payload) Finish() error {
	var b [1]byte
	switch n, err := p.Read(b[:]); {
	case n > 0:
		return errRest
	case errors.Is(err, io.EOF):
		return nil
	default:
		return err
	}
}
