package mux

import (
	"encoding/binary"
	"net/netip"
)

// Outbox makes a link's output. It asks the streams for their bytes only when the batch before has been sent, so a
// stream with little to say never waits behind more than a batch or two of the others. The zero value is ready for use.
type Outbox struct {
	buf       []byte
	sent      int  // So many bytes of buf have been written.
	hasData   bool // Streams have had their turns for this batch.
	wasHeldUp bool // The socket was full during this batch.
	extra     int  // The share is so much larger than shareMin.

	short      turns // These streams have little to send, and go first.
	backlogged turns // These have more, or have used up their last turn.
}

// Open begins a stream for a client.
func (o *Outbox) Open(s *Stream, origin netip.AddrPort) { o.buf = appendOpen(o.buf, s.id, origin) }

// End tells the server that a stream's source has ended.
func (o *Outbox) End(s *Stream, how Ending) { o.buf = appendHeader(o.buf, KindEnd, s.id, uint32(how)) }

// Confirm tells the server how far a stream's session has come. It precedes the stream's next bytes.
func (o *Outbox) Confirm(s *Stream, n uint32) { o.buf = appendHeader(o.buf, KindConfirm, s.id, n) }

// Note sends the server something that concerns no stream.
func (o *Outbox) Note(note [NoteBytes]byte) {
	o.buf = append(appendHeader(o.buf, KindNote, 0, NoteBytes), note[:]...)
}

// Close ends a stream. What its source still has is not sent.
func (o *Outbox) Close(s *Stream) {
	s.Forget()
	o.buf = appendHeader(o.buf, KindClose, s.id, 0)
}

// Abort is Close for a client that need not get the bytes which have been sent.
func (o *Outbox) Abort(s *Stream) {
	s.Forget()
	o.buf = appendHeader(o.buf, KindAbort, s.id, 0)
}

// Reject answers the opening of a stream with some last words, and closes it.
func (o *Outbox) Reject(id uint32, words []byte) {
	if words = words[:min(len(words), InitialWindow)]; len(words) > 0 {
		o.buf = append(appendHeader(o.buf, KindData, id, uint32(len(words))), words...)
	}
	o.buf = appendHeader(o.buf, KindClose, id, 0)
}

// Refuse answers the opening of a stream on a link that takes no more.
func (o *Outbox) Refuse(id uint32) { o.buf = appendHeader(o.buf, KindRefuse, id, 0) }

// Replenish grants credit once half of a stream's window is used, and reports whether it has. The receiver still holds
// some of the stream's bytes, which count against the window.
func (o *Outbox) Replenish(s *Stream, held, window int) (granted bool) {
	free := window - held - int(s.allowed)
	if free < window/2 {
		return false
	}
	s.allowed += int32(free)
	o.buf = appendHeader(o.buf, KindCredit, s.id, uint32(free))
	return true
}

// Credit takes the value of a frame of KindCredit.
func (o *Outbox) Credit(s *Stream, n uint32) error {
	if int64(s.credit)+int64(n) > creditMax {
		return ErrWindow
	}
	stalled := s.Stalled()
	s.credit += int32(n)
	if stalled && !s.queued {
		o.backlogged.push(s)
	}
	return nil
}

// Schedule gives a stream a turn, as its source has about so many bytes.
func (o *Outbox) Schedule(s *Stream, bytes int) {
	switch {
	case s.queued:
	case bytes > shareMin:
		o.backlogged.push(s)
	default:
		o.short.push(s)
	}
}

// Next returns up to limit bytes that are to be written next, or none.
func (o *Outbox) Next(limit int) []byte {
	if !o.hasData {
		o.fill()
	}
	return o.buf[o.sent:min(len(o.buf), o.sent+limit)]
}

// Sent takes n bytes off what Next has returned.
func (o *Outbox) Sent(n int) {
	o.sent += n
	if o.sent < len(o.buf) {
		return
	}
	if o.sent >= o.share() && !o.wasHeldUp {
		o.extra = min(o.extra+o.share()/shareGrowth, shareMax-shareMin)
	}
	o.buf, o.sent = o.buf[:0], 0
	o.hasData, o.wasHeldUp = false, false
}

// Congested notes that the socket is full, and how many bytes it sends in a second. It returns the TCP_NOTSENT_LOWAT
// that suits this rate.
func (o *Outbox) Congested(rate uint64) (unsent int) {
	o.extra, o.wasHeldUp = int(min(max(rate/batchesPerSecond, shareMin), shareMax))-shareMin, true
	return min(o.share(), UnsentMax)
}

// Len is the length of the present batch. It grows with each frame of this end's own until all of it has been sent.
func (o *Outbox) Len() int { return len(o.buf) }

// Trim frees the buffer of a link that has nothing to send.
func (o *Outbox) Trim() {
	if len(o.buf) == 0 && cap(o.buf) > bufferKept {
		o.buf = nil
	}
}

func (o *Outbox) share() int { return shareMin + o.extra }

// fill makes a batch. One backlogged stream is always part of it, or the others could starve them all.
func (o *Outbox) fill() {
	full := len(o.buf) + o.share()
	for o.short.first != nil && len(o.buf) < full {
		o.serve(o.short.pop())
	}
	for served := false; o.backlogged.first != nil && (!served || len(o.buf) < full); {
		served = o.serve(o.backlogged.pop()) || served
	}
}

// serve gives a stream its turn, and reports whether it has sent anything.
func (o *Outbox) serve(s *Stream) bool {
	source := s.source
	if source == nil {
		return false
	}
	start, limit := len(o.buf), min(o.share(), int(s.credit))
	o.buf = source.AppendNext(appendHeader(o.buf, KindData, s.id, 0), limit)
	n := len(o.buf) - start - headerBytes
	if n == 0 {
		o.buf = o.buf[:start]
	} else {
		binary.BigEndian.PutUint32(o.buf[start+headerBytes-4:], uint32(n))
		s.credit -= int32(n)
		o.hasData = true
	}
	if n == limit && !s.Stalled() {
		o.backlogged.push(s)
	}
	source.Served()
	return n > 0
}
