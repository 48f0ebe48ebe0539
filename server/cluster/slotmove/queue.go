package slotmove

import "valkey/internal/clock"

const (
	// chunkBytes is the size at which a queue starts a new chunk, so that growing a chunk never copies much.
	chunkBytes = 64 << 10
	// lagMs is how long queued bytes must have waited to be sent before the export counts as lagging. Under steady writes
	// the queue always holds the last few batches, which is not lag.
	lagMs = 10
)

// queue holds the commands that a slot export has yet to send to the target node. The engine lock guards it.
type queue struct {
	chunks []chunk
	// bytes is the total size of chunks and of the chunks that are being written.
	bytes int
	// sentMs is when the oldest chunk that is being written got its first bytes, or 0 if no chunk is being written.
	sentMs clock.Instant
}

type chunk struct {
	wire    []byte
	begunMs clock.Instant
}

// add calls write to append bytes to the queue's last chunk.
func (q *queue) add(nowMs clock.Instant, write func([]byte) []byte) {
	if n := len(q.chunks); n == 0 || len(q.chunks[n-1].wire) >= chunkBytes {
		q.chunks = append(q.chunks, chunk{begunMs: nowMs})
	}
	last := &q.chunks[len(q.chunks)-1]
	q.bytes -= len(last.wire)
	last.wire = write(last.wire)
	q.bytes += len(last.wire)
}

// takeChunks is the most chunks that take returns at once, so that the queue's size is updated often.
const takeChunks = 16

// take removes the next chunks for writing. They still count toward bytes until written is called.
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

// lag returns the number of unsent bytes, or 0 if none has waited for lagMs.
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
