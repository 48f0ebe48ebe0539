package netloop

import (
	"slices"

	"golang.org/x/sys/unix"
)

// outQueue holds a connection's unwritten output, as a sequence of chunks. The first chunk, nearly always the only one,
// has a separate field, so that most connections need no slice.
type outQueue struct {
	first  chunk
	sent   int // bytes of first that are already written
	rest   []chunk
	bytes  int // total unsent bytes
	shared int // unsent bytes in shared chunks
	// offered is how many bytes of shared chunks the last write passed to the socket.
	offered int
}

// chunk is a run of output: either a whole buffer that the connection owns, or a piece of a reply, which must not be
// appended to.
type chunk struct {
	bytes []byte
	done  func() // releases a piece that is not on the heap
	// piece marks a piece of a reply rather than a whole buffer. It is not recycled.
	piece  bool
	shared bool // others hold the same bytes
	// message marks a Pub/Sub message, which output limits count only when it is next to be sent.
	message bool
}

// append copies a short buf into the spare capacity of the last chunk, and reports whether it did. A slow reader of
// many small messages then costs only their bytes, not a chunk each.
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

// tighten copies the last chunk into a smaller buffer if much of its capacity is unused. Otherwise a slow reader could
// pin a large recycled buffer that holds a short reply, and output limits would not count it.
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

// offer sets q.offered before the first n chunks are written. It counts their bytes that are shared with other holders,
// rather than owned by this connection.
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

// advance removes n written bytes from the front of the queue, and passes each finished chunk to recycle.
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

// shift removes the first chunk of rest. It keeps a small backing array, enough for a reply with one large value, for
// reuse.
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
	} else if cap(q.rest) <= chunksKept { // The tail of a long slice would pin its whole array.
		q.rest = slices.Clone(q.rest)
	}
}

// took updates the counts of shared bytes after n bytes of the first chunk were written.
func (q *outQueue) took(n int) {
	if q.first.shared {
		q.shared -= n
		q.offered = max(q.offered-n, 0)
	}
}

// drop empties the queue, passing each chunk to recycle.
func (q *outQueue) drop(recycle func(chunk)) {
	if q.bytes > 0 {
		recycle(q.first)
		for _, c := range q.rest {
			recycle(c)
		}
	}
	*q = outQueue{}
}
