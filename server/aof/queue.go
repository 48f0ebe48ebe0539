package aof

import "slices"

// queue holds the bytes that have been appended and not written. It grows by blocks, because megabytes can gather
// during one sync, and a single buffer would be copied into fresh pages again and again. The log's lock guards it.
type queue struct {
	// full holds the filled blocks that precede buf.
	full [][]byte
	// buf is the block being appended to. It starts small, so a log with small batches never allocates a whole block.
	buf []byte

	// spares are empty blocks for reuse, the most recently used last.
	spares [][]byte
	// sparesIdle is how many of the spare blocks have gone unused since the last call of queue.age. The next call drops
	// them.
	sparesIdle int
	// list is an empty slice that replaces full while those blocks are being written, to save an allocation.
	list [][]byte
}

// room returns how many more bytes of commands fit in buf. Annotations may exceed it.
func (q *queue) room() int { return max(blockBytes-blockSlack-len(q.buf), 0) }

// closeBlock begins a new block after a full one.
func (q *queue) closeBlock() {
	q.full = append(q.full, q.buf)
	q.buf = q.spare()
	if cap(q.buf) < blockBytes {
		q.buf = make([]byte, 0, blockBytes)
	}
}

// spare returns an empty block, or nil.
func (q *queue) spare() []byte {
	last := len(q.spares) - 1
	if last < 0 {
		return nil
	}
	block := q.spares[last]
	q.spares = slices.Delete(q.spares, last, last+1)
	q.sparesIdle = min(q.sparesIdle, last)
	return block
}

func (q *queue) empty() bool { return len(q.full) == 0 && len(q.buf) == 0 }

// take empties the queue and returns its blocks in order.
func (q *queue) take() blocks {
	q.full = append(q.full, q.buf)
	taken := q.full
	q.full, q.list = q.list, nil
	q.buf = q.spare()
	return taken
}

// putBack returns blocks from take to the head of the queue, after a failed write.
func (q *queue) putBack(b blocks) { q.full = append(b, q.full...) }

// recycle keeps the blocks that take returned for reuse, once they are written.
func (q *queue) recycle(b blocks) {
	for _, block := range b {
		if cap(block) > 0 && len(q.spares) < bufferMax/blockBytes {
			q.spares = append(q.spares, block[:0])
		}
	}
	clear(b)
	q.list = b[:0]
}

// age drops the spares that have not been needed since its last call.
func (q *queue) age() {
	q.spares = slices.Delete(q.spares, 0, q.sparesIdle)
	q.sparesIdle = len(q.spares)
}

// memory is the capacity of all blocks, in bytes.
func (q *queue) memory() int { return blocks(q.full).memory() + cap(q.buf) + blocks(q.spares).memory() }

// blocks is a run of the log's bytes, split into blocks.
type blocks [][]byte

func (b blocks) bytes() (n int) {
	for _, block := range b {
		n += len(block)
	}
	return n
}

func (b blocks) memory() (n int) {
	for _, block := range b {
		n += cap(block)
	}
	return n
}

// skip drops the first n bytes, in place.
func (b blocks) skip(n int) blocks {
	for len(b) > 0 && n >= len(b[0]) {
		n -= len(b[0])
		b = b[1:]
	}
	if len(b) > 0 {
		b[0] = b[0][n:]
	}
	return b
}
