package envelope

import (
	"errors"
	"io"
	"iter"
)

// StreamReader takes a live stream out of its envelope. A Read gives all that can be decoded from what has arrived, and
// waits for its source only if that is nothing. It passes the source's errors on, and may be called again after one.
//
// A decoder gives single blocks only by WriteTo, and does not outlive an error. So it runs as a coroutine, which
// yields when the caller's buffer is full, before it would wait, and at an error of the source.
type StreamReader struct {
	from     io.Reader
	buf, raw []byte // raw has been read into buf, and the decoder has yet to take it
	received int    // see Received

	room []byte // what is left of the buffer of the present Read
	gave bool   // something has gone into that

	resume func() (error, bool)
	yield  func(error) bool
	stop   func()
	err    error // of the decoder, which has ended
}

// NewStreamReader makes a StreamReader of a stream whose first bytes have been read already. Close ends it.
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

// decode is the coroutine. Its input has no end, so it ends only with damage or with Close.
func (s *StreamReader) decode(yield func(error) bool) {
	s.yield = yield
	d, _, err := open((*streamEnds)(s), Stream)
	if err == nil {
		_, err = d.WriteTo((*streamEnds)(s))
	}
	s.err = damaged(err)
}

// streamEnds is a StreamReader as its decoder sees it: the input and the output.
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
