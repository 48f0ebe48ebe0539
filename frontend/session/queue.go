package session

import (
	"encoding/binary"
	"slices"
)

// Queue holds the commands of a transaction. They are packed into chunks without pointers, which the garbage collector
// need not scan, and which may lie outside the heap. A command is encoded as its number of arguments, then each
// argument's length and bytes.
type Queue struct {
	chunks []queueChunk
	// bytes is the memory of all chunks.
	bytes int
	// run is the size of the commands queued since the last long one. It sizes the next chunk, so that little stays
	// unused.
	run int
}

type queueChunk struct {
	packed []byte
	// argv replaces packed for a huge request that stays in the buffer where it was received.
	argv [][]byte
	// free is nil for a chunk on the heap.
	free func()
}

// Allocator allocates n bytes, or returns nil if the process has no memory. free releases them, and is nil for heap
// memory.
type Allocator func(n int) (buf []byte, free func())

const (
	// A chunk for short commands has between queueChunkMin and queueChunkMax bytes.
	queueChunkMin = 256
	queueChunkMax = 64 << 10
	// queueLong is the length from which a command gets a chunk of its own.
	queueLong = queueChunkMax / 16
)

// Push appends a copy of a command. It reports false if there is no memory for it.
func (q *Queue) Push(argv [][]byte, alloc Allocator) bool {
	need := packedLen(argv)
	last := len(q.chunks) - 1
	if last < 0 || cap(q.chunks[last].packed)-len(q.chunks[last].packed) < need {
		size := need
		if need < queueLong {
			size = max(need, min(q.run, queueChunkMax), queueChunkMin)
		}
		buf, free := alloc(size)
		if buf == nil {
			return false
		}
		q.chunks = append(q.chunks, queueChunk{packed: buf[:0], free: free})
		q.bytes += size
		last++
	}
	q.run += need
	if need >= queueLong {
		q.run = 0
	}
	b := binary.AppendUvarint(q.chunks[last].packed, uint64(len(argv)))
	for _, arg := range argv {
		b = append(binary.AppendUvarint(b, uint64(len(arg))), arg...)
	}
	q.chunks[last].packed = b
	return true
}

// PushInPlace appends a command without copying its arguments. They must stay valid until the queue calls release.
func (q *Queue) PushInPlace(argv [][]byte, release func()) {
	q.chunks = append(q.chunks, queueChunk{argv: slices.Clone(argv), free: release})
	q.bytes += ArgvBytes(argv) + len(argv)*sliceBytes
	q.run = 0
}

func packedLen(argv [][]byte) int {
	var scratch [binary.MaxVarintLen64]byte
	n := binary.PutUvarint(scratch[:], uint64(len(argv)))
	for _, arg := range argv {
		n += binary.PutUvarint(scratch[:], uint64(len(arg))) + len(arg)
	}
	return n
}

// All yields the commands in order. The slice of arguments is reused; their bytes last as long as the queue.
func (q *Queue) All(yield func(argv [][]byte) bool) {
	var scratch [][]byte
	for i := range q.chunks {
		if !q.chunks[i].each(&scratch, yield) {
			return
		}
	}
}

// Drain is like All, but frees each chunk once its commands have been yielded, so that the data they store can reuse
// the memory. It leaves the queue empty, even if it is stopped early.
func (q *Queue) Drain(yield func(argv [][]byte) bool) {
	defer q.Free()
	var scratch [][]byte
	for len(q.chunks) > 0 && q.chunks[0].each(&scratch, yield) {
		q.chunks[0].end()
		q.chunks = q.chunks[1:]
	}
}

// Free empties the queue.
func (q *Queue) Free() {
	for i := range q.chunks {
		q.chunks[i].end()
	}
	*q = Queue{}
}

func (c *queueChunk) end() {
	if c.free != nil {
		c.free()
	}
	*c = queueChunk{}
}

// each yields the chunk's commands, and reports whether the caller wants more.
func (c *queueChunk) each(scratch *[][]byte, yield func(argv [][]byte) bool) bool {
	if c.argv != nil {
		return yield(c.argv)
	}
	b := c.packed
	number := func() int {
		n, width := binary.Uvarint(b)
		b = b[width:]
		return int(n)
	}
	for len(b) > 0 {
		count := number()
		argv := slices.Grow((*scratch)[:0], count)[:count]
		for i := range argv {
			n := number()
			argv[i], b = b[:n:n], b[n:]
		}
		*scratch = argv
		if !yield(argv[:count:count]) {
			return false
		}
	}
	return true
}
