package rdb

import "slices"

// blocks are buffers of blockBytes that an input has left behind. Without them a load would touch as much fresh memory
// as the collector lets the heap grow by.
type blocks struct {
	left     []leftBlock // oldest first
	released int64       // the offset up to which all items are done with
}

type leftBlock struct {
	bytes []byte
	at    int64 // only items that begin before this offset refer to it
}

// leave takes a buffer of any size, and keeps it if it can serve again.
func (b *blocks) leave(bytes []byte, at int64) {
	if cap(bytes) == blockBytes && len(b.left) < leftBlocksMax {
		b.left = append(b.left, leftBlock{bytes[:blockBytes], at})
	}
}

// take returns n bytes of unspecified content.
func (b *blocks) take(n int) []byte {
	if n != blockBytes || len(b.left) == 0 || b.left[0].at > b.released {
		return make([]byte, n)
	}
	bytes := b.left[0].bytes
	b.left = slices.Delete(b.left, 0, 1)
	return bytes
}

// Release says that no item is used any more up to one with this End. Their memory then serves again.
func (r *Reader) Release(end int64) { r.in.blocks.released = max(r.in.blocks.released, end) }
