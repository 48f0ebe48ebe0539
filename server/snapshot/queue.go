package snapshot

import (
	"slices"
	"sync"
	"sync/atomic"

	"valkey/store"
	"valkey/store/rdb"
)

// queue stands between the engine lock's side of a job, which fills drafts, and its goroutines, which empty them. The
// order of drafts of whole keys does not matter: each names its databases itself, and no key is in two. A value that
// comes in pieces stands together: once its first draft is taken, nothing else is until its last.
type queue struct {
	mu struct {
		sync.Mutex
		keys    line    // whole keys
		values  []*line // values in pieces, in the order in which the cut finishes them
		inside  bool    // the first of values has been begun
		free    []*rdb.Draft
		pins    []*store.Pinned // of drafts that are done with: unpinned under the engine lock
		closed  bool            // the walk is over: no more come
		cleared bool            // The job is over. What the worker still saves is dropped.
	}
	worker   store.OpaqueWorker // It may be nil.
	version  rdb.Version
	rewrites bool
	kept     kept
	bytes    atomic.Int64 // copied bytes that wait or are being encoded
	opaque   atomic.Int64 // the part of them that libraries have written
	pinned   atomic.Int64 // bytes of pinned values, likewise
}

// line is chunks that are taken one after the other, oldest first.
type line struct {
	chunks        []*chunk
	bytes, pinned int64 // in memory, of what waits or is being encoded
	ended         bool  // of a value: no more come
}

// chunk is a filled draft, or where it lies in the spill file.
type chunk struct {
	line          *line
	draft         *rdb.Draft // nil once it was spilled
	keys          int
	bytes, pinned int64
	spilling      bool  // the spiller has it
	at, size      int64 // in the spill file
}

// begin opens a line for a value that comes in pieces.
func (q *queue) begin() *line {
	q.mu.Lock()
	defer q.mu.Unlock()
	l := &line{}
	q.mu.values = append(q.mu.values, l)
	return l
}

// push adds a draft of whole keys, or of a value's line, which may be the last one there.
func (q *queue) push(d *rdb.Draft, keys int, l *line, last bool) {
	c := &chunk{draft: d, keys: keys}
	for _, p := range d.Pins() {
		c.pinned += int64(len(p.Bytes()))
	}
	c.bytes = int64(d.Len()) - c.pinned
	q.countOpaque(int64(d.OpaqueLen()))
	q.bytes.Add(c.bytes)
	q.pinned.Add(c.pinned)
	q.mu.Lock()
	defer q.mu.Unlock()
	if l == nil {
		l = &q.mu.keys
	}
	c.line = l
	l.chunks = append(l.chunks, c)
	l.bytes += c.bytes
	l.pinned += c.pinned
	l.ended = last
	if q.mu.cleared {
		q.recycle(c)
	}
}

func (q *queue) countOpaque(bytes int64) {
	q.opaque.Add(bytes)
	if q.worker != nil {
		q.worker.Drafted(bytes)
	}
}

// close says that no more drafts come.
func (q *queue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.mu.closed = true
}

// next takes the chunk that is to be written next. over reports that there is none and that none will come.
func (q *queue) next() (c *chunk, over bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	l := &q.mu.keys
	if q.mu.inside || len(l.chunks) == 0 && len(q.mu.values) > 0 {
		l = q.mu.values[0]
	}
	if len(l.chunks) == 0 {
		return nil, q.mu.closed
	}
	if c = l.chunks[0]; c.spilling {
		return nil, false
	}
	l.chunks[0] = nil
	l.chunks = l.chunks[1:]
	if l == &q.mu.keys {
		return c, false
	}
	if q.mu.inside = len(l.chunks) > 0 || !l.ended; !q.mu.inside {
		q.mu.values[0] = nil
		q.mu.values = q.mu.values[1:]
	}
	return c, false
}

// ahead is how much waits that next can give: what has to wait for a value's end must not keep the walk from that end.
func (q *queue) ahead() (bytes, pinned int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.mu.values) > 0 {
		bytes, pinned = q.mu.values[0].bytes, q.mu.values[0].pinned
	}
	if !q.mu.inside {
		bytes, pinned = bytes+q.mu.keys.bytes, pinned+q.mu.keys.pinned
	}
	return bytes, pinned
}

// newest gives the chunk in memory that would wait longest, to be spilled. It keeps its place.
func (q *queue) newest() *chunk {
	q.mu.Lock()
	defer q.mu.Unlock()
	c := q.mu.keys.newest()
	for i := len(q.mu.values) - 1; c == nil && i >= 0; i-- {
		c = q.mu.values[i].newest()
	}
	if c != nil {
		c.spilling = true
	}
	return c
}

func (l *line) newest() *chunk {
	if l.bytes == 0 && l.pinned == 0 {
		return nil
	}
	for _, c := range slices.Backward(l.chunks) {
		if c.draft != nil {
			return c
		}
	}
	return nil
}

// done takes back the draft of a chunk that was encoded, or never will be.
func (q *queue) done(c *chunk) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.recycle(c)
}

// spilled notes where a chunk lies now.
func (q *queue) spilled(c *chunk, at, size int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.recycle(c)
	c.spilling = false
	c.at = at
	c.size = size
}

// clear takes back everything, when neither goroutine runs any more.
func (q *queue) clear() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, l := range append(q.mu.values, &q.mu.keys) {
		for _, c := range l.chunks {
			q.recycle(c)
		}
		l.chunks = nil
	}
	q.mu.values = nil
	q.mu.cleared = true
}

func (q *queue) recycle(c *chunk) {
	if c.draft == nil {
		return
	}
	q.mu.pins = append(q.mu.pins, c.draft.Pins()...)
	opaque := int64(c.draft.OpaqueLen())
	c.draft.Reset()
	if len(q.mu.free) < freeDraftsMax && opaque < QueueBytesMax {
		q.mu.free = append(q.mu.free, c.draft)
	}
	q.bytes.Add(-c.bytes)
	q.countOpaque(-opaque)
	q.pinned.Add(-c.pinned)
	c.line.bytes -= c.bytes
	c.line.pinned -= c.pinned
	c.draft = nil
	c.bytes = 0
	c.pinned = 0
}

// empty gives a draft to fill.
func (q *queue) empty() *rdb.Draft {
	q.mu.Lock()
	defer q.mu.Unlock()
	n := len(q.mu.free)
	if n == 0 {
		return &rdb.Draft{Version: q.version, Changing: q.kept.changing, Rewrites: q.rewrites}
	}
	d := q.mu.free[n-1]
	q.mu.free = q.mu.free[:n-1]
	return d
}

// takePins takes the values that nobody reads any more.
func (q *queue) takePins() []*store.Pinned {
	q.mu.Lock()
	defer q.mu.Unlock()
	p := q.mu.pins
	q.mu.pins = nil
	return p
}
