package slotmove

import "valkey/internal/clock"

const (
	// chunkBytes is the size from which a queue begins a new chunk, so that none grows by copying much.
	chunkBytes = 64 << 10
	// lagMs is how long bytes wait before their connection counts as lagging. A younger queue is only what the last
	// batches have written, and under steady writes there always is one.
	lagMs = 10
)

// queue is the commands that wait for an export's connection. The engine lock guards it.
type queue struct {
	chunks []chunk
	bytes  int           // of the chunks, and of those that are being written
	sentMs clock.Instant // when the first of those that are being written was begun; 0 while there are none
}

type chunk struct {
	wire    []byte
	begunMs clock.Instant
}

// add appends what a function appends to a buffer.
func (q *queue) add(nowMs clock.Instant, write func([]byte) []byte) {
	if n := len(q.chunks); n == 0 || len(q.chunks[n-1].wire) >= chunkBytes {
		q.chunks = append(q.chunks, chunk{begunMs: nowMs})
	}
	last := &q.chunks[len(q.chunks)-1]
	q.bytes -= len(last.wire)
	last.wire = write(last.wire)
	q.bytes += len(last.wire)
}

// takeChunks is how many chunks are written between two looks at the queue, which keep its size up to date.
const takeChunks = 16

// take returns the next chunks. They count until written is called.
func (q *queue) take() (taken []chunk) {
	n := min(len(q.chunks), takeChunks)
	taken = append(taken, q.chunks[:n]...)
	clear(q.chunks[:n])
	q.chunks = q.chunks[n:]
	if n > 0 {
		q.sentMs = taken[0].begunMs
	}
	return taken
}

func (q *queue) written(bytes int) { q.bytes, q.sentMs = q.bytes-bytes, 0 }

// lag is the bytes that wait, or 0 if none has waited for lagMs.
func (q *queue) lag(nowMs clock.Instant) int {
	oldest := q.sentMs
	if oldest == 0 && len(q.chunks) > 0 {
		oldest = q.chunks[0].begunMs
	}
	if oldest == 0 || nowMs-oldest < lagMs {
		return 0
	}
	return q.bytes
}
