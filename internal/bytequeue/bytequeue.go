// Package bytequeue is a byte queue for event loops. It grows without moving its content, so an operation takes time
// only for the bytes that it handles, and an empty queue holds no memory.
package bytequeue

import "sync"

// The two block sizes. Most queues hold one short request, and need only a small block.
const smallBytes, largeBytes = 1 << 10, 64 << 10

type block struct {
	next  *block
	bytes []byte
}

// Pool holds the unused blocks of many queues. The zero value is ready for use.
type Pool struct{ small, large sync.Pool }

func (p *Pool) take(wanted int) *block {
	from, size := &p.large, largeBytes
	if wanted <= smallBytes {
		from, size = &p.small, smallBytes
	}
	if b, ok := from.Get().(*block); ok {
		return b
	}
	return &block{bytes: make([]byte, 0, size)}
}

func (p *Pool) give(b *block) {
	b.next, b.bytes = nil, b.bytes[:0]
	if cap(b.bytes) == smallBytes {
		p.small.Put(b)
	} else {
		p.large.Put(b)
	}
}

// Queue holds unread bytes, preceded by retained ones: bytes that have been read but not yet dropped, so that Rewind
// can replay them. The zero value is empty.
type Queue struct {
	first, last *block
	// cursor is the block in which the unread bytes begin, or the one before if that is fully read.
	cursor *block
	// start is the offset in first at which the retained bytes begin.
	start int32
	// at is the offset in cursor at which the unread bytes begin.
	at     int32
	read   int
	unread int
}

// Unread is the number of bytes that are yet to be read.
func (q *Queue) Unread() int { return q.unread }

// Retained is the number of bytes that have been read and not dropped.
func (q *Queue) Retained() int { return q.read }

// Push adds a copy of b at the end.
func (q *Queue) Push(p *Pool, b []byte) {
	for len(b) > 0 {
		switch {
		case q.last == nil:
			q.first = p.take(len(b))
			q.last, q.cursor = q.first, q.first
		case len(q.last.bytes) == cap(q.last.bytes):
			q.last.next = p.take(len(b))
			q.last = q.last.next
		}
		n := min(len(b), cap(q.last.bytes)-len(q.last.bytes))
		q.last.bytes, b = append(q.last.bytes, b[:n]...), b[n:]
		q.unread += n
	}
}

// Peek returns the next contiguous unread bytes, which may not be all of them. They are valid until they are dropped.
func (q *Queue) Peek() []byte {
	if q.unread == 0 {
		return nil
	}
	if int(q.at) == len(q.cursor.bytes) {
		q.cursor, q.at = q.cursor.next, 0
	}
	return q.cursor.bytes[q.at:]
}

// Advance marks the first n bytes that Peek has returned as read.
func (q *Queue) Advance(n int) {
	q.at += int32(n)
	q.read += n
	q.unread -= n
}

// AppendNext reads up to limit bytes and appends them to b.
func (q *Queue) AppendNext(b []byte, limit int) []byte {
	for limit > 0 && q.unread > 0 {
		next := q.Peek()
		n := min(limit, len(next))
		b = append(b, next[:n]...)
		q.Advance(n)
		limit -= n
	}
	return b
}

// Retain drops all but the last n of the bytes that have been read.
func (q *Queue) Retain(p *Pool, n int) {
	if n >= q.read {
		return
	}
	if n == 0 && q.unread == 0 {
		q.Clear(p)
		return
	}
	dropped := int(q.start) + q.read - n
	for q.first != q.cursor && dropped >= len(q.first.bytes) {
		b := q.first
		dropped -= len(b.bytes)
		q.first = b.next
		p.give(b)
	}
	q.start, q.read = int32(dropped), n
}

// Rewind makes the retained bytes unread again.
func (q *Queue) Rewind() {
	q.cursor, q.at = q.first, q.start
	q.read, q.unread = 0, q.unread+q.read
}

// Clear drops everything.
func (q *Queue) Clear(p *Pool) {
	for b := q.first; b != nil; {
		next := b.next
		p.give(b)
		b = next
	}
	*q = Queue{}
}
