package snapshot

import (
	"container/list"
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
		keys      line    // whole keys
		values    []*line // values in pieces, in the order in which the cut finishes them
		inside    bool    // the first of values has been begun
		free      []*rdb.Draft
		spillable list.List // of *chunk: in memory and not taken, with the one that would wait longest last
		current   *chunk    // that is being encoded, or nil
		released  []release // left for the engine lock's side
		closed    bool      // the walk is over: no more come
		cleared   bool      // The job is over. What the worker still saves is dropped.
	}
	worker   store.OpaqueWorker // It may be nil.
	version  rdb.Version
	rewrites bool
	room     int // of a new draft, in bytes
	changing store.Changing
	kept     kept
	releases atomic.Bool  // there are some in mu.released
	bytes    atomic.Int64 // of drafts and orphans that wait or are being encoded
	opaque   atomic.Int64 // the part of them that libraries have written
	pinned   atomic.Int64 // bytes of pinned values that their keys still have, likewise
}

// release is a pinned value that is done with in one respect, or in both.
type release struct {
	pin   *store.Pinned
	unpin bool // it is no longer read in place
	drop  bool // its kept pieces are not read either
}

// line is chunks that are taken one after the other, oldest first.
type line struct {
	chunks        []*chunk
	bytes, pinned int64 // in memory, of what waits or is being encoded
	ended         bool  // of a value: no more come
}

// chunk is a filled draft, or where it lies in the spill file. A spilled one is small, as there may be millions.
type chunk struct {
	*resident       // nil once it was spilled or encoded
	at, size  int64 // in the spill file
}

// resident is a chunk while it is in memory.
type resident struct {
	line          *line
	draft         *rdb.Draft
	keys          int
	bytes, pinned int64
	place         *list.Element   // in spillable, or nil
	orphans       []*store.Pinned // its pinned values that no key has any more
	moved         []*store.Pinned // former orphans, of which all pieces are kept
	spilling      bool            // the spiller has it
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
func (q *queue) push(d *rdb.Draft, keys int, l *line, last bool) *chunk {
	pinned := 0
	for _, p := range d.Pins() {
		pinned += len(p.Bytes())
	}
	q.countOpaque(int64(d.OpaqueLen()))
	q.mu.Lock()
	defer q.mu.Unlock()
	if l == nil {
		l = &q.mu.keys
	}
	c := &chunk{resident: &resident{line: l, draft: d, keys: keys}}
	q.count(c, int64(max(d.Copied(), min(d.Cap(), freeDraftBytesMax))), int64(pinned))
	l.chunks = append(l.chunks, c)
	l.ended = last
	q.offer(c)
	if q.mu.cleared {
		q.recycle(c)
	}
	return c
}

// count adds to what a chunk has in memory.
func (q *queue) count(c *chunk, bytes, pinned int64) {
	c.bytes += bytes
	c.line.bytes += bytes
	q.bytes.Add(bytes)
	c.pinned += pinned
	c.line.pinned += pinned
	q.pinned.Add(pinned)
}

// offer makes a chunk the next to be spilled, unless that would mostly copy values that their keys still have.
func (q *queue) offer(c *chunk) {
	q.withdraw(c)
	if c != q.mu.current && !c.spilling && c.pinned <= c.bytes*spillWasteMax {
		c.place = q.mu.spillable.PushBack(c)
	}
}

func (q *queue) withdraw(c *chunk) {
	if c.resident != nil && c.place != nil {
		q.mu.spillable.Remove(c.place)
		c.place = nil
	}
}

// orphan notes that a pinned value of a chunk is in memory for that chunk alone.
func (q *queue) orphan(c *chunk, p *store.Pinned) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if c.resident == nil {
		return
	}
	size := int64(len(p.Bytes()))
	q.count(c, size, -size)
	c.orphans = append(c.orphans, p)
	q.offer(c)
}

// currentOrphan returns an orphan of at least so many bytes from the chunk that is being encoded, or nil.
func (q *queue) currentOrphan(bytesMin int64) (*chunk, *store.Pinned) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if c := q.mu.current; c != nil && c.resident != nil {
		for _, p := range c.orphans {
			if int64(len(p.Bytes())) >= bytesMin {
				return c, p
			}
		}
	}
	return nil, nil
}

// orphanMoved has an orphan unpinned, as all its pieces are kept.
func (q *queue) orphanMoved(c *chunk, p *store.Pinned) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if c.resident == nil {
		return
	}
	if at := slices.Index(c.orphans, p); at >= 0 {
		c.orphans, c.moved = slices.Delete(c.orphans, at, at+1), append(c.moved, p)
		q.count(c, -int64(len(p.Bytes())), 0)
		q.release(release{pin: p, unpin: true})
	}
}

func (q *queue) release(r release) {
	q.mu.released = append(q.mu.released, r)
	q.releases.Store(true)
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
	if c = l.chunks[0]; c.resident != nil && c.spilling {
		return nil, false
	}
	q.withdraw(c)
	q.mu.current = c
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

// ahead is how many bytes the walk is ahead of the encoder. What has to wait for a value's end does not count, as it
// must not keep the walk from that end.
func (q *queue) ahead() int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.mu.values) == 0 || q.mu.values[0].ended {
		return q.bytes.Load() + q.pinned.Load()
	}
	bytes := q.mu.values[0].bytes + q.mu.values[0].pinned
	if !q.mu.inside {
		bytes += q.mu.keys.bytes + q.mu.keys.pinned
	}
	return bytes
}

// newest gives the chunk in memory that would wait longest, to be spilled, or nil. It keeps its place in its line.
func (q *queue) newest() *chunk {
	q.mu.Lock()
	defer q.mu.Unlock()
	last := q.mu.spillable.Back()
	if last == nil {
		return nil
	}
	c, _ := last.Value.(*chunk)
	q.withdraw(c)
	c.spilling = true
	return c
}

// unspilled takes back a chunk that stays in memory after all.
func (q *queue) unspilled(c *chunk) {
	q.mu.Lock()
	defer q.mu.Unlock()
	c.spilling = false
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
	if c == q.mu.current {
		q.mu.current = nil
	}
	if c.resident == nil {
		return
	}
	for _, p := range c.draft.Pins() {
		q.release(release{pin: p, unpin: !slices.Contains(c.moved, p), drop: true})
	}
	q.countOpaque(-int64(c.draft.OpaqueLen()))
	q.count(c, -c.bytes, -c.pinned)
	q.withdraw(c)
	if len(q.mu.free) < freeBytesMax/draftRoom && reusable(c.draft) {
		c.draft.Reset()
		q.mu.free = append(q.mu.free, c.draft)
	}
	c.resident = nil
}

// reusable reports whether a draft is worth keeping. One that has grown is, for as long as it is put to use.
func reusable(d *rdb.Draft) bool {
	return d.Cap() >= draftRoom && d.Cap() <= min(2*max(draftRoom, d.Copied()), freeDraftBytesMax)
}

// fresh gives a draft without any memory, for what may stay short for a long time.
func (q *queue) fresh() *rdb.Draft {
	return &rdb.Draft{Version: q.version, Changing: q.changing, Rewrites: q.rewrites}
}

// empty gives a draft to fill.
func (q *queue) empty() *rdb.Draft {
	q.mu.Lock()
	defer q.mu.Unlock()
	n := len(q.mu.free)
	if n == 0 {
		d := q.fresh()
		d.Grow(q.room)
		return d
	}
	d := q.mu.free[n-1]
	q.mu.free = q.mu.free[:n-1]
	return d
}

// takeReleased takes the values that are done with.
func (q *queue) takeReleased() []release {
	if !q.releases.Load() {
		return nil
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	released := q.mu.released
	q.mu.released = nil
	q.releases.Store(false)
	return released
}
