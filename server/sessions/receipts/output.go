package receipts

import "valkey/frontend/resp"

// output is the end of what a session has been sent, for as long as a later receipt may have to include it.
type output struct {
	from, to uint64 // It lies between these bytes of all output.
	pieces   []piece
	copied   []byte // The pieces without bytes of their own are here, from head on.
	head     int
	spent    []resp.Shared // These parts have been dropped, and their Done has yet to be called.
}

// piece is a run of copied bytes, or a large part that is only referred to.
type piece struct {
	length int
	bytes  []byte
	done   func()
}

// add takes the next output, but for what lies before a position.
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

// advance counts bytes, and returns those of them that are wanted.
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

// addPart shares a part with the connection. Its Done then runs once both have finished with it, on the same goroutine.
// An empty part is kept too, since its Done may free the parts before it.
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

// appendTo appends all of it.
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

// dropBefore forgets what lies before a position.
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

// appendEnd appends what a writer has from its nth byte on.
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
