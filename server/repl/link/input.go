package link

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"valkey/store/envelope"
)

// input buffers what the primary sends. It is shared by the readers that follow each other: the handshake, the
// snapshot, and the stream.
type input struct {
	from io.Reader
	buf  []byte
	// start and end delimit the bytes of buf that have been read but not consumed.
	start, end int
	// giveBack returns buf to its owner if it was borrowed through Options.Lend. Otherwise it is nil.
	giveBack func()
	// own is the buffer to switch back to when a borrowed one is given back.
	own []byte

	// unpacked decompresses what is read from the field from, on its way into buf. It is nil unless the stream has turned
	// out to be compressed.
	unpacked *envelope.StreamReader
}

// unread returns the bytes that have been read but not consumed. They are valid until the next fill.
func (in *input) unread() []byte { return in.buf[in.start:in.end] }

func (in *input) take(n int) { in.start += n }

// fill reads once, after making space for want more bytes; want is 0 if the caller does not know how much is missing. A
// length that the primary announces is trusted only as its bytes arrive: the buffer at most doubles per call.
func (in *input) fill(want int) error {
	held := in.end - in.start
	if in.giveBack != nil {
		if in.start == 0 && in.end < len(in.buf) {
			return in.read()
		}
		if size := held + max(held, bufferBytes); len(in.own) < size {
			in.own = make([]byte, size)
		}
		in.move(in.own, nil) // Give back the borrowed buffer: its command has run, or outgrown it.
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

// move copies the unread bytes to the start of into, which becomes the buffer. If into is borrowed (Options.Lend),
// giveBack returns it; otherwise giveBack is nil.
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

// unpack switches to decompressing the unread bytes and everything after them.
func (in *input) unpack() {
	in.unpacked = envelope.NewStreamReader(in.unread(), (*packedInput)(in))
	in.start = in.end
}

// packedInput is the decompressor's source. It reads from input.from, which may change between calls.
type packedInput input

func (in *packedInput) Read(b []byte) (int, error) { return in.from.Read(b) }

// close releases the input's buffer and decompressor.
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

// line consumes and returns the next line, without its line ending.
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
