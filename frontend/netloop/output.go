package netloop

import (
	"slices"

	"golang.org/x/sys/unix"
)

// outQueue holds what a socket has not taken, as chunks in order. The first one, nearly always the only one, has a
// field of its own, so that most connections have no list.
type outQueue struct {
	first   chunk
	sent    int // bytes of first that are written
	rest    []chunk
	bytes   int // unsent in all
	shared  int // of them in shared chunks
	offered int // of these what the last write offered to the socket
}

// chunk is a buffer that the connection owns, or a piece of a reply, which has no room behind it.
type chunk struct {
	bytes   []byte
	done    func() // ends the use of a piece that is not on the heap
	piece   bool   // it is not recycled
	shared  bool   // others hold the same bytes
	message bool   // see resp.Shared
}

// append copies a short buffer behind the last chunk if that has room, so that a slow reader of many small messages
// costs what they hold and not a chunk each.
func (q *outQueue) append(buf []byte) bool {
	last := &q.first.bytes
	if len(q.rest) > 0 {
		last = &q.rest[len(q.rest)-1].bytes
	}
	if len(*last) == 0 || len(buf) > coalesceMax || len(buf) > cap(*last)-len(*last) {
		return false
	}
	*last = append(*last, buf...)
	q.bytes += len(buf)
	return true
}

// tighten copies the last chunk into a smaller buffer if most of its own is unused. A short reply may come in a large
// recycled buffer, which a slow reader would keep without its being counted.
func (q *outQueue) tighten(recycle func(chunk)) {
	last := &q.first
	if len(q.rest) > 0 {
		last = &q.rest[len(q.rest)-1]
	}
	size := len(last.bytes)
	if size <= coalesceMax {
		size = coalesceBytes
	}
	if last.piece || cap(last.bytes) <= max(size+size/4, coalesceBytes) {
		return
	}
	loose := *last
	last.bytes = append(make([]byte, 0, size), loose.bytes...)
	recycle(loose)
}

func (q *outQueue) push(c chunk) {
	if c.shared {
		q.shared += len(c.bytes)
	}
	if q.bytes == 0 {
		q.first, q.sent = c, 0
	} else {
		q.rest = append(q.rest, c)
	}
	q.bytes += len(c.bytes)
}

func (q *outQueue) chunks() int {
	if q.bytes == 0 {
		return 0
	}
	return 1 + len(q.rest)
}

// vectors fills iov with the unsent bytes, in order, and returns the used part.
func (q *outQueue) vectors(iov []unix.Iovec) []unix.Iovec {
	iov = append(iov[:0], vector(q.first.bytes[q.sent:]))
	for _, c := range q.rest[:min(len(q.rest), cap(iov)-1)] {
		iov = append(iov, vector(c.bytes))
	}
	return iov
}

// offer notes that the first n chunks are offered to the socket.
func (q *outQueue) offer(n int) {
	q.offered = 0
	if q.shared == 0 {
		return
	}
	if q.first.shared {
		q.offered = len(q.first.bytes) - q.sent
	}
	for _, c := range q.rest[:n-1] {
		if c.shared && !c.message {
			q.offered += len(c.bytes)
		}
	}
}

func vector(b []byte) unix.Iovec {
	v := unix.Iovec{Base: &b[0]}
	v.SetLen(len(b))
	return v
}

// advance takes n written bytes off the front and gives the chunks that are done with to recycle.
func (q *outQueue) advance(n int, recycle func(chunk)) {
	q.bytes -= n
	for n >= len(q.first.bytes)-q.sent {
		n -= len(q.first.bytes) - q.sent
		q.took(len(q.first.bytes) - q.sent)
		recycle(q.first)
		q.first, q.sent = chunk{}, 0
		if len(q.rest) == 0 {
			return
		}
		q.first = q.rest[0]
		q.shift()
	}
	q.took(n)
	q.sent += n
}

// shift takes the first chunk off rest. A list that just holds a reply with one large value stays for the next.
func (q *outQueue) shift() {
	const chunksKept = 2
	if cap(q.rest) <= chunksKept {
		q.rest = slices.Delete(q.rest, 0, 1)
		return
	}
	q.rest[0] = chunk{}
	q.rest = q.rest[1:]
	if len(q.rest) == 0 {
		q.rest = nil
	} else if cap(q.rest) <= chunksKept { // The end of a long list would keep all of its memory.
		q.rest = slices.Clone(q.rest)
	}
}

// took counts n bytes of the first chunk as sent.
func (q *outQueue) took(n int) {
	if q.first.shared {
		q.shared -= n
		q.offered = max(q.offered-n, 0)
	}
}

// drop gives up all chunks.
func (q *outQueue) drop(recycle func(chunk)) {
	if q.bytes > 0 {
		recycle(q.first)
		for _, c := range q.rest {
			recycle(c)
		}
	}
	*q = outQueue{}
}
