package rdb

import "slices"

// blocks is a pool of the blockBytes buffers that an input has finished with. Without reuse, a load would touch as much
// fresh memory as the garbage collector lets the heap grow by.
type blocks struct {
	// left holds the retired buffers, oldest first.
	left []leftBlock
	// released is the stream offset up to which the caller has released all items.
	released int64
}

type leftBlock struct {
	bytes []byte
	// at is the stream offset at which the buffer was retired; only items that begin before it refer to the buffer.
	at int64
}

// leave retires a buffer at the stream offset at. It is kept for reuse if it has the standard size and the pool is not
// full.
func (b *blocks) leave(bytes []byte, at int64) {
	if cap(bytes) == blockBytes && len(b.left) < leftBlocksMax {
		b.left = append(b.left, leftBlock{bytes[:blockBytes], at})
	}
}

// take returns a buffer of n bytes with unspecified content, from the pool if possible.
func (b *blocks) take(n int) []byte {
	if n != blockBytes || len(b.left) == 0 || b.left[0].at > b.released {
		return make([]byte, n)
	}
	bytes := b.left[0].bytes
	b.left = slices.Delete(b.left, 0, 1)
	return bytes
}

// Release tells the Reader that all items up to the one whose End is end are no longer in use, so that their memory can
// be reused.
func (r *Reader) Release(end int64) { r.in.blocks.released = max(r.in.blocks.released, end) }
