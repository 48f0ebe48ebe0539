package link

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"valkey/store/envelope"
)

// input buffers what the primary sends, for whoever reads next: lines, then a copy, then the stream.
type input struct {
	from       io.Reader
	buf        []byte
	start, end int    // what is read and not taken
	giveBack   func() // of buf if that is a loan, else nil
	own        []byte // During a loan, this is the buffer to return to.

	unpacked *envelope.StreamReader // stands between from and buf once the stream has turned out to be compressed
}

// unread is what was read and not taken yet. It is valid until the next fill.
func (in *input) unread() []byte { return in.buf[in.start:in.end] }

func (in *input) take(n int) { in.start += n }

// fill reads once, with room for want bytes more: 0 where nobody knows how much is missing. A length that the primary
// announces is believed no further than bytes follow: the buffer doubles at most.
func (in *input) fill(want int) error {
	held := in.end - in.start
	if in.giveBack != nil {
		if in.start == 0 && in.end < len(in.buf) {
			return in.read()
		}
		if size := held + max(held, bufferBytes); len(in.own) < size {
			in.own = make([]byte, size)
		}
		in.move(in.own, nil) // its command has run, or needs more room
	}
	if in.end > 0 && in.end == len(in.buf) && len(in.buf) < bufferBusy {
		in.move(make([]byte, 2*len(in.buf)), nil)
	}
	if held == 0 {
		in.start, in.end = 0, 0
		if len(in.buf) > bufferKept {
			in.buf = nil
		}
	}
	if want = min(max(want, readMin), max(held, bufferBytes)); len(in.buf)-in.end < want {
		into := in.buf
		if len(in.buf)-held < want {
			into = make([]byte, max(bufferBytes, 2*held))
		}
		in.move(into, nil)
	}
	return in.read()
}

// move puts what is unread at the beginning of another buffer; giveBack is set if that is a loan.
func (in *input) move(into []byte, giveBack func()) {
	if giveBack == nil {
		in.own = nil
	} else if in.giveBack == nil && len(in.buf) <= bufferKept {
		in.own = in.buf
	}
	in.end = copy(into, in.unread())
	in.buf, in.start = into, 0
	if in.giveBack != nil {
		in.giveBack()
	}
	in.giveBack = giveBack
}

// unpack says that what is unread, and all that follows, is compressed.
func (in *input) unpack() {
	in.unpacked = envelope.NewStreamReader(in.unread(), (*packedInput)(in))
	in.start = in.end
}

// packedInput reads from whatever is the source of an input at the time.
type packedInput input

func (in *packedInput) Read(b []byte) (int, error) { return in.from.Read(b) }

// close gives back what the input has.
func (in *input) close() {
	in.move(nil, nil)
	if in.unpacked != nil {
		in.unpacked.Close()
	}
}

func (in *input) read() error {
	from := in.from
	if in.unpacked != nil {
		from = in.unpacked
	}
	n, err := from.Read(in.buf[in.end:])
	in.end += n
	if n > 0 {
		return nil
	}
	if err == nil || errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return err
}

// line takes a line, without its end.
func (in *input) line() (string, error) {
	for {
		if i := bytes.IndexByte(in.unread(), '\n'); i >= 0 {
			line := bytes.TrimSuffix(in.unread()[:i], []byte("\r"))
			text := string(line[:min(len(line), lineMax)])
			in.take(i + 1)
			return text, nil
		}
		if len(in.unread()) > lineMax {
			return "", fmt.Errorf("a line of more than %d bytes from the primary", lineMax)
		}
		if err := in.fill(0); err != nil {
			return "", err
		}
	}
}
