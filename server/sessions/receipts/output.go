package receipts

import "valkey/frontend/resp"

// output keeps the most recent output that a session has been sent, for as long as a later receipt (the replicas'
// record of the session's requests and replies) may have to include it.
type output struct {
	// from and to are the positions of the kept bytes within all of the session's output.
	from, to uint64
	pieces   []piece
	// copied holds, from index head on, the content of the pieces whose bytes field is nil.
	copied []byte
	head   int
	// spent lists the shared pieces of replies that are no longer kept, and whose Done callback has yet to be called.
	spent []resp.Shared
}

// piece is a run of bytes in output.copied, or a large shared part that is referred to instead of copied.
type piece struct {
	length int
	bytes  []byte
	done   func()
}

// add appends w's content to the output, but keeps none of it before position wanted.
func (o *output) add(w *resp.Writer, wanted uint64) {
	at := 0
	for i := range w.Shared {
		part := &w.Shared[i]
		o.addCopy(w.Buf[at:part.At], wanted)
		o.addPart(part, wanted)
		at = part.At
	}
	o.addCopy(w.Buf[at:], wanted)
}

// advance counts b as output, and returns the part of it from position wanted on.
func (o *output) advance(b []byte, wanted uint64) []byte {
	start := o.to
	o.to += uint64(len(b))
	if start >= wanted {
		return b
	}
	o.from = min(wanted, o.to)
	return b[o.from-start:]
}

func (o *output) addCopy(b []byte, wanted uint64) {
	if b = o.advance(b, wanted); len(b) == 0 {
		return
	}
	o.copied = append(o.copied, b...)
	if last := len(o.pieces) - 1; last >= 0 && o.pieces[last].bytes == nil && o.pieces[last].done == nil {
		o.pieces[last].length += len(b)
	} else {
		o.pieces = append(o.pieces, piece{length: len(b)})
	}
}

// addPart keeps a reference to part, a large piece of a reply that the connection also holds without copying it.
// part.Done then runs once both o and the connection have finished with it, on the same goroutine. An empty part is
// kept too, since its Done may free the parts before it.
func (o *output) addPart(part *resp.Shared, wanted uint64) {
	b := o.advance(part.Bytes, wanted)
	if len(b) == 0 && (part.Done == nil || len(o.pieces) == 0) {
		return
	}
	if done, users := part.Done, 2; done != nil {
		part.Done = func() {
			users--
			if users == 0 {
				done()
			}
		}
	}
	o.pieces = append(o.pieces, piece{length: len(b), bytes: b, done: part.Done})
}

// appendTo appends all the kept output to b.
func (o *output) appendTo(b []byte) []byte {
	copied := o.copied[o.head:]
	for _, p := range o.pieces {
		if p.bytes != nil {
			b = append(b, p.bytes...)
		} else {
			b, copied = append(b, copied[:p.length]...), copied[p.length:]
		}
	}
	return b
}

// dropBefore drops the kept output before position.
func (o *output) dropBefore(position uint64) {
	left := int(min(max(position, o.from), o.to) - o.from)
	o.from += uint64(left)
	dropped := 0
	for ; dropped < len(o.pieces); dropped++ {
		p := &o.pieces[dropped]
		n := min(left, p.length)
		if p.bytes != nil {
			p.bytes = p.bytes[n:]
		} else {
			o.head += n
		}
		p.length, left = p.length-n, left-n
		if p.length > 0 {
			break
		}
		if p.done != nil {
			o.spent = append(o.spent, resp.Shared{Done: p.done})
		}
		*p = piece{}
	}
	if dropped == len(o.pieces) {
		o.pieces = o.pieces[:0]
	} else {
		o.pieces = o.pieces[dropped:]
	}
	if o.head > len(o.copied)/2 {
		o.copied, o.head = o.copied[:copy(o.copied, o.copied[o.head:])], 0
	}
}

// appendEnd appends w's content to b, skipping its first n bytes.
func appendEnd(b []byte, w *resp.Writer, n int) []byte {
	add := func(next []byte) {
		skipped := min(n, len(next))
		b, n = append(b, next[skipped:]...), n-skipped
	}
	at := 0
	for i := range w.Shared {
		part := &w.Shared[i]
		add(w.Buf[at:part.At])
		add(part.Bytes)
		at = part.At
	}
	add(w.Buf[at:])
	return b
}
