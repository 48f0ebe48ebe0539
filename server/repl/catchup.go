package repl

// catchUpBytes is how much of a Retention a reader copies at a time. It cannot send from there, since the pages may be
// discarded during the write.
const catchUpBytes = 256 << 10

// catchUp is the extra state of a Reader that begins in a Retention.
type catchUp struct {
	from *Retention
	// backlogAt is where the backlog began, and goal where the stream ended, when the reader was made. The reader keeps
	// the backlog from being trimmed until it gets there.
	backlogAt, goal int64

	// copied holds the stream from copiedAt on. Both belong to the reader's goroutine.
	copied   []byte
	copiedAt int64
}

// next returns up to limit bytes from offset on, or nothing if they are no longer retained.
func (c *catchUp) next(offset int64, limit int) []byte {
	if offset >= c.copiedAt+int64(len(c.copied)) {
		buf := c.copied[:cap(c.copied)]
		c.copied, c.copiedAt = buf[:c.from.copyAt(buf, offset)], offset
	}
	rest := c.copied[offset-c.copiedAt:]
	return rest[:min(len(rest), limit)]
}

func (r *Reader) catchesUp() bool { return r.catchUp != nil && r.Offset() < r.catchUp.goal }

// IsLost reports whether the reader has lost its Retention, or the part that it needs, before reaching its goal. It
// must then be ended.
func (r *Reader) IsLost() bool {
	if !r.catchesUp() {
		return false
	}
	c, at := r.catchUp, r.Offset()
	return c.from.IsReleased() || at < c.backlogAt && !c.from.has(at)
}
