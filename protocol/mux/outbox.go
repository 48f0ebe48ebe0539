package mux

import (
	"encoding/binary"
	"net/netip"
)

// Outbox assembles a link's output in batches. It asks the streams for their bytes only once the previous batch has
// been sent, so a stream with little data never waits for more than a batch or two. The zero value is ready for use.
type Outbox struct {
	buf []byte
	// sent is the number of bytes of buf that have been written.
	sent int
	// hasData says that the current batch already contains stream data.
	hasData bool
	// wasHeldUp says that the socket was full during the current batch.
	wasHeldUp bool
	// extra is the amount by which the share (bytes per turn) exceeds shareMin.
	extra int

	// short queues the streams with little to send, which go first.
	short turns
	// backlogged queues the streams with more than shareMin to send, or that used up their last turn.
	backlogged turns
	// repeats counts the turns in a row that the first backlogged stream has had.
	repeats int

	history history
	// owed is how many bytes of data have arrived since the last KindAck was sent.
	owed int
}

// Open begins a stream for a client.
func (o *Outbox) Open(s *Stream, origin netip.AddrPort) { o.buf = appendOpen(o.buf, s.id, origin) }

// End tells the server that a stream's source has ended.
func (o *Outbox) End(s *Stream) { o.buf = appendHeader(o.buf, KindEnd, s.id, endValue) }

// Confirm tells the server that n recovery points of a stream's session have arrived. The frame precedes the stream's
// next bytes.
func (o *Outbox) Confirm(s *Stream, n uint32) { o.buf = appendHeader(o.buf, KindConfirm, s.id, n) }

// Note sends the server a message that belongs to no stream.
func (o *Outbox) Note(note [NoteBytes]byte) {
	o.buf = append(appendHeader(o.buf, KindNote, 0, NoteBytes), note[:]...)
}

// Close ends a stream. Bytes that are still in its Source are not sent.
func (o *Outbox) Close(s *Stream) {
	s.Forget()
	o.buf = appendHeader(o.buf, KindClose, s.id, 0)
}

// Abort is Close, but lets the front port discard the bytes that it has not yet delivered to the client.
func (o *Outbox) Abort(s *Stream) {
	s.Forget()
	o.buf = appendHeader(o.buf, KindAbort, s.id, 0)
}

// Reject answers the KindOpen of stream id with a final message, words, and closes the stream.
func (o *Outbox) Reject(id uint32, words []byte) {
	if words = words[:min(len(words), InitialWindow)]; len(words) > 0 {
		o.buf = append(appendHeader(o.buf, KindData, id, uint32(len(words))), words...)
		o.history.sent += uint64(len(words))
	}
	o.buf = appendHeader(o.buf, KindClose, id, 0)
}

// Refuse answers the KindOpen of stream id on a link that accepts no more streams, or ends a migration that has
// failed.
func (o *Outbox) Refuse(id uint32) { o.buf = appendHeader(o.buf, KindRefuse, id, 0) }

// Replenish grants the sender more credit once half of window is free, and reports whether it did. held is the number
// of the stream's bytes that the receiver still buffers, which count against the window.
func (o *Outbox) Replenish(s *Stream, held, window int) (granted bool) {
	free := window - held - int(s.allowed)
	if free < window/2 {
		return false
	}
	s.allowed += int32(free)
	o.buf = appendHeader(o.buf, KindCredit, s.id, uint32(free))
	return true
}

// Credit handles a KindCredit frame that lets s send n more bytes.
func (o *Outbox) Credit(s *Stream, n uint32) error {
	if s.isRecalled { // The frame of KindResume will have the sum.
		return nil
	}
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

// Schedule queues s for a turn to send. bytes is roughly how much its Source has, and selects the queue.
func (o *Outbox) Schedule(s *Stream, bytes int) {
	if s.queued || s.isRecalled {
		return
	}
	s.isLong = bytes > shareMax
	if bytes > shareMin {
		o.backlogged.push(s)
	} else {
		o.short.push(s)
	}
}

// Next returns up to limit bytes that are to be written next, or none.
func (o *Outbox) Next(limit int) []byte {
	if !o.hasData {
		o.fill()
		o.acknowledge()
	}
	return o.buf[o.sent:min(len(o.buf), o.sent+limit)]
}

// Sent records that n of the bytes returned by Next have been written.
func (o *Outbox) Sent(n int) {
	o.sent += n
	if o.sent < len(o.buf) {
		return
	}
	if o.sent >= o.share() && !o.wasHeldUp {
		o.extra = min(o.extra+o.share()/shareGrowth, shareMax-shareMin)
	}
	if o.hasData && o.AllowsMigration() {
		o.buf = o.history.add(o.buf)
	}
	o.buf, o.sent = o.buf[:0], 0
	o.hasData, o.wasHeldUp = false, false
}

// Congested records that the socket is full, and adapts the batch size to its send rate, in bytes per second. It
// returns the TCP_NOTSENT_LOWAT that suits this rate.
func (o *Outbox) Congested(rate uint64) (unsent int) {
	o.extra, o.wasHeldUp = int(min(max(rate/batchesPerSecond, shareMin), shareMax))-shareMin, true
	return min(o.share(), UnsentMax)
}

// Len returns the length of the current batch, including the part already sent. Control frames keep adding to the batch
// until all of it has been sent.
func (o *Outbox) Len() int { return len(o.buf) }

// Trim frees the buffers of a link that has nothing to send.
func (o *Outbox) Trim() {
	o.history.spares = nil
	if len(o.buf) == 0 && cap(o.buf) > bufferKept {
		o.buf = nil
	}
}

func (o *Outbox) share() int { return shareMin + o.extra }

// fill builds the next batch. It always includes one stream with much to send (o.backlogged), or the streams with
// little to send could starve all of those.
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
		s.sent += uint32(n)
		o.history.sent += uint64(n)
		o.hasData = true
	}
	if n == limit && !s.Stalled() {
		o.requeue(s)
	} else if s.isLong {
		o.repeats = 0
	}
	source.Served()
	return n > 0
}

// requeue gives another turn to a stream that has used up its last. On a fast link that turn comes next if only long
// streams wait: a front port holds each reply until it is whole, so interleaving them would delay them all.
func (o *Outbox) requeue(s *Stream) {
	if s.isLong && o.backlogged.brief == 0 && o.share() == shareMax && o.repeats < repeatsMax {
		o.repeats++
		o.backlogged.pushFront(s)
		return
	}
	o.repeats = 0
	o.backlogged.push(s)
}
