package repl

import "sync/atomic"

// Reader is one replica's cursor in the stream. It implements netloop.Source. Next and Sent belong to one goroutine;
// the methods that only report the position may be called from any.
type Reader struct {
	// at is the offset of the next byte to send.
	at atomic.Int64
	// block holds the next byte that is in the backlog, or ends just before it.
	block *block
	tail  *atomic.Pointer[block]
	ended atomic.Bool
	// catchUp is nil if the reader has begun in the backlog.
	catchUp *catchUp
}

// Next returns up to limit bytes from the reader's offset on, or nothing if it has caught up.
func (r *Reader) Next(limit int) []byte {
	at := r.at.Load()
	for !r.ended.Load() {
		if c := r.catchUp; c != nil && at < c.backlogAt {
			return c.next(at, limit)
		}
		b := r.block
		// Load next before used: a block with a successor is closed, so used is then final and no byte is skipped.
		next := b.next.Load()
		from, used := at-b.start, b.used.Load()
		if from < used {
			return b.data[from:min(used, from+int64(limit))]
		}
		if next == nil {
			return nil
		}
		r.block = next
	}
	return nil
}

// Sent advances the reader by n bytes.
func (r *Reader) Sent(n int) { r.at.Add(int64(n)) }

// Offset returns the reader's position: the number of stream bytes before it.
func (r *Reader) Offset() int64 { return r.at.Load() }

// Behind returns how many bytes the reader has yet to send, and about how many blocks they take. The caller holds the
// engine lock. What precedes the goal of a catch-up does not count, just as the snapshot of a full sync does not.
func (r *Reader) Behind() (bytes, blocks int) {
	t := r.tail.Load()
	if t == nil {
		return 0, 0
	}
	at := r.at.Load()
	if r.catchUp != nil {
		at = max(at, r.catchUp.goal)
	}
	if bytes = int(t.end() - at); bytes > 0 {
		blocks = 1 + bytes/len(t.data)
	}
	return bytes, blocks
}
