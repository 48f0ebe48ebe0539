package mux

// Source supplies the bytes that a stream sends.
type Source interface {
	// AppendNext appends up to limit bytes to b. Appending fewer means that there are no more for now.
	AppendNext(b []byte, limit int) []byte
	// Served is called each time the stream has had its turn to send. It may add frames to the outbox.
	Served()
}

// Stream is the flow-control and scheduling state of a stream at one end of a link.
type Stream struct {
	source  Source // nil once the stream is closed
	next    *Stream
	id      uint32
	credit  int32 // bytes that this end may still send
	allowed int32 // bytes that the other end may still send
	queued  bool  // the stream is in one of the outbox's queues
	isLong  bool  // it was scheduled with more than shareMax bytes; constant while it is queued

	// sent and received count the stream's bytes on all its links, and wrap around.
	sent, received uint32
	// attempts counts the stream's frames of KindMigrate.
	attempts uint32
	// recalled has the last bytes that the stream has sent, while isRecalled is set.
	recalled   []byte
	isRecalled bool
	// held is nil unless a server holds input of the stream back.
	held *heldInput
}

// NewStream returns the state of a newly opened stream.
func NewStream(id uint32, source Source) Stream {
	return Stream{source: source, id: id, credit: InitialWindow, allowed: InitialWindow}
}

// ID is the stream's number.
func (s *Stream) ID() uint32 { return s.id }

// Stalled reports whether the stream has to wait for credit.
func (s *Stream) Stalled() bool { return s.credit == 0 }

// Allowed is how many more bytes the other end may send.
func (s *Stream) Allowed() int { return int(s.allowed) }

// Receive accounts for n received bytes. It returns ErrWindow if they exceed the credit granted.
func (s *Stream) Receive(n int) error {
	if n > int(s.allowed) {
		return ErrWindow
	}
	s.allowed -= int32(n)
	s.received += uint32(n)
	return nil
}

// Forget stops the stream from sending, without telling the other end.
func (s *Stream) Forget() { s.source = nil }

// turns is a queue of streams.
type turns struct {
	first, last *Stream
	// brief counts the streams in the queue that are not long.
	brief int
}

// pushFront puts a long stream at the head of the queue.
func (t *turns) pushFront(s *Stream) {
	s.next, s.queued = t.first, true
	if t.first == nil {
		t.last = s
	}
	t.first = s
}

func (t *turns) push(s *Stream) {
	s.queued = true
	if !s.isLong {
		t.brief++
	}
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
	if !s.isLong {
		t.brief--
	}
	if t.first == nil {
		t.last = nil
	}
	return s
}
