package repl

import "sync/atomic"

// block is a piece of the backlog. The writer, under the engine lock, copies bytes into data and then raises used;
// readers in other goroutines never read beyond used. Setting next closes the block. That happens once, while the
// successor is still empty.
type block struct {
	// start is the stream offset of data[0].
	start int64
	data  []byte
	used  atomic.Int64
	next  atomic.Pointer[block]
	// isShared is set if data must never be reused: it belongs to another, or an ended reader may still send from it.
	isShared bool
}

func (b *block) end() int64  { return b.start + b.used.Load() }
func (b *block) memory() int { return len(b.data) + blockOverhead }

// fill appends as much of p as fits, and returns the number of bytes copied.
func (b *block) fill(p []byte) int {
	used := b.used.Load()
	n := copy(b.data[used:], p)
	b.used.Store(used + int64(n))
	return n
}
