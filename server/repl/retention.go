package repl

import (
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Retention holds the part of the stream that precedes the backlog, for replicas that are away. It takes over the
// blocks that the backlog trims, so it ends where the backlog begins. Unlike the backlog it may vanish at any moment,
// and counts in no figure by which keys are evicted. Any goroutine may use it.
type Retention struct {
	mu sync.Mutex
	// from is the offset before which nothing is needed.
	from   int64
	pieces []piece
	// isReleased changes only under mu.
	isReleased atomic.Bool
}

// piece is the content of a block that has left the backlog.
type piece struct {
	start int64
	data  []byte
	// isShared is set if something outside the Retention may still read data.
	isShared bool
}

func (p piece) end() int64 { return p.start + int64(len(p.data)) }

// Retain makes a new Retention take over what the backlog trims after offset. An earlier one gets no more blocks, and
// is the caller's to release.
func (h *History) Retain(offset int64) *Retention {
	h.retention = &Retention{from: offset}
	return h.retention
}

// CatchingUp reports whether a reader that began in a Retention has yet to reach its goal.
func (h *History) CatchingUp() bool { return slices.ContainsFunc(h.readers, (*Reader).catchesUp) }

// reaches reports whether a reader can begin at offset, in the backlog or in the Retention.
func (h *History) reaches(offset int64) bool {
	return h.holds(offset) || h.retention != nil && h.retention.has(offset)
}

// endRetention must be called when the backlog no longer continues the blocks that it has trimmed.
func (h *History) endRetention() {
	if h.retention != nil {
		h.retention.Release()
		h.retention = nil
	}
}

// take appends p, and reports whether it has.
func (r *Retention) take(p piece) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.IsReleased() || p.end() <= r.from {
		return false
	}
	r.pieces = append(r.pieces, p)
	return true
}

// Len returns how many bytes of the stream are retained.
func (r *Retention) Len() int64 {
	start, end := r.span()
	return end - start
}

func (r *Retention) has(offset int64) bool {
	start, end := r.span()
	return start <= offset && offset < end
}

func (r *Retention) span() (start, end int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.pieces) == 0 {
		return 0, 0
	}
	return r.pieces[0].start, r.pieces[len(r.pieces)-1].end()
}

// copyAt copies some of the stream from offset on into buf, and returns how much; 0 if offset is not retained.
func (r *Retention) copyAt(buf []byte, offset int64) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	i := r.before(offset)
	if i == len(r.pieces) || offset < r.pieces[i].start {
		return 0
	}
	return copy(buf, r.pieces[i].data[offset-r.pieces[i].start:])
}

// before returns how many pieces end at or before offset. The caller holds mu.
func (r *Retention) before(offset int64) int {
	return sort.Search(len(r.pieces), func(i int) bool { return r.pieces[i].end() > offset })
}

// Need moves the offset before which nothing is needed, in either direction. The returned function gives the memory of
// what has been dropped back to the system.
func (r *Retention) Need(offset int64) (free func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.from = offset
	n := r.before(offset)
	gone := r.pieces[:n]
	r.pieces = slices.Clone(r.pieces[n:])
	return func() { discard(gone) }
}

// Release returns all memory to the system, and ends the Retention.
func (r *Retention) Release() {
	r.mu.Lock()
	gone := r.pieces
	r.pieces = nil
	r.isReleased.Store(true)
	r.mu.Unlock()
	discard(gone)
}

// IsReleased reports whether Release has been called.
func (r *Retention) IsReleased() bool { return r.isReleased.Load() }

// discard frees the pages of the pieces at once. The garbage collector could come too late: it has to stop the world,
// and so waits for the very copy that is filling the memory. The runtime just finds zeros there afterwards.
func discard(pieces []piece) {
	page := unix.Getpagesize()
	for _, p := range pieces {
		skip := int(-uintptr(unsafe.Pointer(unsafe.SliceData(p.data))) % uintptr(page))
		if whole := (len(p.data) - skip) / page * page; whole > 0 && !p.isShared {
			_ = unix.Madvise(p.data[skip:skip+whole], unix.MADV_DONTNEED) // After a refusal the collector frees the pages.
		}
	}
}
