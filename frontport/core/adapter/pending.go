package adapter

import (
	"encoding/binary"
	"time"

	"valkey/internal/bytequeue"
)

// request is one that the server has been sent in full.
type request struct {
	// start is its offset in the session's input.
	start uint64
	// timeout is that of a blocking command, or 0.
	timeout time.Duration
	// textBytes is the length of its copy in pending.texts. Only a request that may join the state has one.
	textBytes int32
	kind      kind
	// isRepeatable is set if it has passed during a hold.
	isRepeatable bool
}

// The first byte of a packed request has its kind and these flags.
const (
	packedRepeatable = 0x80
	packedDetails    = 0x40
)

// pack appends r, which follows the request at the offset before. Most take two bytes, since a bulk load has millions
// of unanswered requests.
func (r *request) pack(b []byte, before uint64) []byte {
	first, hasDetails := byte(r.kind), r.timeout != 0 || r.textBytes != 0
	if r.isRepeatable {
		first |= packedRepeatable
	}
	if hasDetails {
		first |= packedDetails
	}
	b = binary.AppendUvarint(append(b, first), r.start-before)
	if hasDetails {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(r.timeout)), uint64(r.textBytes))
	}
	return b
}

// unpackNext replaces r by its successor, which is at the start of b, and returns the length of that.
func (r *request) unpackNext(b []byte) (n int) {
	n = 1
	number := func() uint64 {
		value, length := binary.Uvarint(b[n:])
		n += length
		return value
	}
	*r = request{
		start: r.start + number(), kind: kind(b[0] &^ (packedRepeatable | packedDetails)),
		isRepeatable: b[0]&packedRepeatable != 0,
	}
	if b[0]&packedDetails != 0 {
		r.timeout = time.Duration(number())
		r.textBytes = int32(number())
	}
	return n
}

// pending is the queue of the requests that await their replies.
type pending struct {
	head request
	// packed has the requests behind head, from the offset answered on. lastStart is the start of the newest.
	packed    []byte
	answered  int
	lastStart uint64
	texts     bytequeue.Queue

	// all counts the requests. own are the adapter's, which are always at the front.
	all, own, repeatable, blocking int
	// firstSince is when the server could begin the first request.
	firstSince time.Duration
}

func (p *pending) count() int          { return p.all }
func (p *pending) isEmpty() bool       { return p.all == 0 }
func (p *pending) first() *request     { return &p.head }
func (p *pending) areRepeatable() bool { return p.repeatable == p.all }

func (p *pending) tally(r *request, delta int) {
	p.all += delta
	switch r.kind {
	case showsScript:
		p.own += delta
	case blocks:
		p.blocking += delta
	default:
	}
	if r.isRepeatable {
		p.repeatable += delta
	}
}

func (p *pending) add(s *Shared, r request, text []byte, now time.Duration) {
	r.textBytes = int32(len(text))
	p.texts.Push(&s.blocks, text)
	if p.isEmpty() {
		p.head, p.firstSince = r, now
	} else {
		if p.answered > len(p.packed)/2 {
			p.packed, p.answered = p.packed[:copy(p.packed, p.packed[p.answered:])], 0
		}
		p.packed = r.pack(p.packed, p.lastStart)
	}
	p.lastStart = r.start
	p.tally(&r, 1)
}

// takeText returns the copy of the first request, which is valid until the next call.
func (p *pending) takeText(s *Shared) []byte {
	n := int(p.head.textBytes)
	if n == 0 {
		return nil
	}
	s.text = p.texts.AppendNext(s.text[:0], n)
	p.texts.Retain(&s.blocks, 0)
	return s.text
}

func (p *pending) removeFirst(now time.Duration) {
	p.tally(&p.head, -1)
	p.firstSince = now
	if p.isEmpty() {
		p.packed, p.answered = emptied(p.packed), 0
	} else {
		p.answered += p.head.unpackNext(p.packed[p.answered:])
	}
}

// emptied returns an empty slice, which keeps the memory of b only if an idle session may.
func emptied(b []byte) []byte {
	if cap(b) > idleBytesMax {
		return nil
	}
	return b[:0]
}
