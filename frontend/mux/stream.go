package mux

// Source has what a stream is to send.
type Source interface {
	// AppendNext appends up to limit bytes. Fewer say that there are no more for now.
	AppendNext(b []byte, limit int) []byte
	// Served follows each turn of the stream. It may add frames to the outbox.
	Served()
}

// Stream is one end's account of a stream.
type Stream struct {
	source  Source // It is nil once the stream is closed.
	next    *Stream
	id      uint32
	credit  int32 // This end may send so many bytes.
	allowed int32 // The other end may send so many.
	queued  bool  // The stream waits for a turn.
}

// NewStream returns the account of a stream that has just been opened.
func NewStream(id uint32, source Source) Stream {
	return Stream{source: source, id: id, credit: InitialWindow, allowed: InitialWindow}
}

// ID is the stream's number.
func (s *Stream) ID() uint32 { return s.id }

// Stalled reports whether the stream has to wait for credit.
func (s *Stream) Stalled() bool { return s.credit == 0 }

// Receive counts bytes that have come.
func (s *Stream) Receive(n int) error {
	if n > int(s.allowed) {
		return ErrWindow
	}
	s.allowed -= int32(n)
	return nil
}

// Forget has the stream send nothing more, and tells the other end nothing.
func (s *Stream) Forget() { s.source = nil }

// turns is a queue of streams.
type turns struct{ first, last *Stream }

func (t *turns) push(s *Stream) {
	s.queued = true
	if t.first == nil {
		t.first = s
	} else {
		t.last.next = s
	}
	t.last = s
}

func (t *turns) pop() *Stream {
	s := t.first
	t.first = s.next
	s.next, s.queued = nil, false
	if t.first == nil {
		t.last = nil
	}
	return s
}
