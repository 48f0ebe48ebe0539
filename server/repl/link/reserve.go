package link

import (
	"io"
	"sync/atomic"
)

// reserve buffers the stream while the snapshot of a dual-channel sync is being loaded. One goroutine at a time owns
// it: first the one that fills it, and then the one that drives the link, which empties it.
type reserve struct {
	// blocks are all full, except for the last.
	blocks [][]byte
	// taken is how many bytes of the first block have been read.
	taken int
	// held is the total size of the blocks, and peak is its maximum so far. Any goroutine may read them.
	held, peak atomic.Int64
}

// fill reads once from from. It returns full instead if another block is needed and the reserve already exceeds limit.
// A limit of 0 means none.
func (r *reserve) fill(from io.Reader, limit int64) (full bool, err error) {
	last := len(r.blocks) - 1
	if last < 0 || len(r.blocks[last]) == cap(r.blocks[last]) {
		if limit > 0 && r.held.Load() > limit {
			return true, nil
		}
		r.blocks = append(r.blocks, make([]byte, 0, ReserveBlock))
		last++
	}
	b := r.blocks[last]
	n, err := from.Read(b[len(b):cap(b)])
	if n > 0 && len(b) == 0 { // A block counts from its first byte on.
		r.peak.Store(max(r.peak.Load(), r.held.Add(ReserveBlock)))
	}
	r.blocks[last] = b[:len(b)+n]
	return false, err
}

// Read returns the buffered bytes, and frees each block that it has emptied. It returns errDrained when nothing is
// left.
func (r *reserve) Read(p []byte) (int, error) {
	for len(r.blocks) > 0 {
		b := r.blocks[0]
		if n := copy(p, b[r.taken:]); n > 0 {
			r.taken += n
			return n, nil
		}
		if len(b) > 0 {
			r.held.Add(-ReserveBlock)
		}
		r.blocks[0], r.taken = nil, 0
		r.blocks = r.blocks[1:]
	}
	return 0, errDrained
}
