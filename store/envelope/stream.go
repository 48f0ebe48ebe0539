package envelope

import (
	"errors"
	"io"
	"iter"
)

// StreamReader decompresses a live replication stream. Read returns all that can be decoded from the input so far, and
// waits for the source only if that is nothing. It passes on the source's errors, and may be called again after one.
//
// A decoder delivers single blocks only through WriteTo, and cannot continue after an error. So it runs as a coroutine,
// which yields when the caller's buffer is full, before it would wait, and at an error of the source.
type StreamReader struct {
	from io.Reader
	// buf is the input buffer, and raw is the part of it that the decoder has yet to consume.
	buf, raw []byte
	// received counts the compressed bytes read since the last call of Received.
	received int

	// room is the unfilled part of the current Read's buffer.
	room []byte
	// gave says that the current Read has produced some output.
	gave bool

	resume func() (error, bool)
	yield  func(error) bool
	stop   func()
	// err is the error with which the decoder has ended.
	err error
}

// NewStreamReader returns a StreamReader for a stream whose first bytes, head, have been read already. The caller must
// Close it.
func NewStreamReader(head []byte, from io.Reader) *StreamReader {
	s := &StreamReader{from: from, buf: make([]byte, max(blockBytes, len(head))), received: len(head)}
	s.raw = s.buf[:copy(s.buf, head)]
	s.resume, s.stop = iter.Pull(s.decode)
	return s
}

// Read implements io.Reader.
func (s *StreamReader) Read(p []byte) (int, error) {
	s.room, s.gave = p, false
	err, running := s.resume()
	n := len(p) - len(s.room)
	s.room = nil
	if !running && n == 0 {
		err = s.err
	}
	return n, err
}

// Received returns how many compressed bytes have come since the last call.
func (s *StreamReader) Received() (n int) {
	n, s.received = s.received, 0
	return n
}

// Close frees the decoder.
func (s *StreamReader) Close() { s.stop() }

// decode is the coroutine. A live stream has no end, so it returns only on corrupt data or after Close.
func (s *StreamReader) decode(yield func(error) bool) {
	s.yield = yield
	d, _, err := open((*streamEnds)(s), Stream)
	if err == nil {
		_, err = d.WriteTo((*streamEnds)(s))
	}
	s.err = damaged(err)
}

// streamEnds gives a StreamReader's decoder its I/O: Read supplies compressed input, and Write takes decoded output.
type streamEnds StreamReader

var errClosed = errors.New("the reader is closed")

func (s *streamEnds) Read(p []byte) (int, error) {
	for len(s.raw) == 0 {
		if s.gave && !s.yield(nil) {
			return 0, errClosed
		}
		n, err := s.from.Read(s.buf)
		s.raw, s.received = s.buf[:n], s.received+n
		if n == 0 && !s.yield(err) {
			return 0, errClosed
		}
	}
	n := copy(p, s.raw)
	s.raw = s.raw[n:]
	return n, nil
}

func (s *streamEnds) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		if len(s.room) == 0 && !s.yield(nil) {
			return 0, errClosed
		}
		n := copy(s.room, rest)
		s.room = s.room[n:]
		rest = rest[n:]
		s.gave = true
	}
	return len(p), nil
}
