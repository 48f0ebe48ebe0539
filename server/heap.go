package server

import (
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"time"

	"valkey/frontend/shell"
	"valkey/internal/clock"
)

// The collector runs when the Go heap has grown, and commands allocate next to nothing on it. So what a big reply, a
// script or a load has left there would stay resident for minutes. A trim collects it and gives it back to the system.
const (
	heapPeriod = time.Second
	// trimGrowth is by how much the heap must have grown since the last trim.
	trimGrowth = 2 << 20
	// trimLive is how much must have survived a trim for it to be repeated, as those buffers may have been let go since.
	trimLive = collectorFloor + 16<<20
	// The heap is quiet after quietPeriods in which less than one part in quietParts of it was allocated each.
	quietPeriods = 3
	quietParts   = 16
	// repeatPeriods lie between trims that are repeated.
	repeatPeriods = 10
	// A trim is followed by a rest of so many times its duration.
	trimRest = 100

	// Under maxmemory the data takes the place of what clients let go, so that cannot wait for a quiet heap. It is trimmed
	// once it is leftMin bytes, and one part in leftParts of maxmemory. The rest is leftRest times the trim's duration.
	leftMin   = 8 << 20
	leftParts = 64
	leftRest  = 4
)

// heapReading is the state of the Go heap, in bytes.
type heapReading struct {
	held      uint64 // from the system
	allocated uint64 // since the process began
}

func readHeap() heapReading {
	s := []metrics.Sample{
		{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/memory/classes/heap/unused:bytes"},
		{Name: "/memory/classes/heap/free:bytes"}, {Name: "/gc/heap/allocs:bytes"},
	}
	metrics.Read(s)
	return heapReading{s[0].Value.Uint64() + s[1].Value.Uint64() + s[2].Value.Uint64(), s[3].Value.Uint64()}
}

// trimPolicy decides when the heap is trimmed: never while it is being reused.
type trimPolicy struct {
	trimmed   uint64 // held after the last trim, or the least since
	allocated uint64 // at the last reading
	quiet     int    // periods in a row
}

// due takes the reading at the end of a period.
func (t *trimPolicy) due(r heapReading) bool {
	t.quiet++
	if r.allocated-t.allocated > r.held/quietParts {
		t.quiet = 0
	}
	t.allocated, t.trimmed = r.allocated, min(t.trimmed, r.held)
	return t.quiet >= quietPeriods && r.held > t.trimmed+trimGrowth || t.quiet >= repeatPeriods && r.held > trimLive
}

// done takes the reading after a trim.
func (t *trimPolicy) done(r heapReading) { *t = trimPolicy{trimmed: r.held, allocated: r.allocated} }

// leavers decides when the heap is trimmed for what clients have let go.
type leavers struct {
	// peak is the most bytes that they have held outside the arena, less half of what each trim was for. Connections close
	// after their clients have gone, so one trim may come too early.
	peak int
	// rested is when the next trim may begin.
	rested clock.Instant
}

// due takes what clients hold outside the arena.
func (l *leavers) due(now clock.Instant, clients, maxmemory int) bool {
	l.peak = max(l.peak, clients)
	left := l.peak - clients
	if left < max(leftMin, maxmemory/leftParts) || now < l.rested {
		return false
	}
	l.peak -= left / 2
	return true
}

// heapTrimmer trims the heap when that is due. The server's tick asks it: a timer of its own would be much of an idle
// server's cost.
type heapTrimmer struct {
	headroom shell.Headroom
	trimming atomic.Bool // meanwhile the fields below are the trimming goroutine's
	policy   trimPolicy
	next     clock.Instant // of the next reading
	leavers  leavers
}

// tend runs under the engine lock.
func (h *heapTrimmer) tend(now clock.Instant) {
	if h.trimming.Load() || now < h.next {
		return
	}
	h.next = now.Add(heapPeriod)
	if !h.headroom.Age() && !h.policy.due(readHeap()) {
		return
	}
	h.trim()
}

// follow trims the heap once the clients' bytes outside the arena have fallen far below their peak. It runs after a
// batch, under the engine lock.
func (h *heapTrimmer) follow(now clock.Instant, clients, maxmemory int) {
	if !h.trimming.Load() && h.leavers.due(now, clients, maxmemory) && readHeap().held > trimLive {
		h.trim()
	}
}

func (h *heapTrimmer) trim() {
	h.trimming.Store(true)
	go func() { // ends by itself
		defer h.trimming.Store(false)
		began := time.Now()
		debug.FreeOSMemory()
		h.policy.done(readHeap())
		now, took := clock.Now(), time.Since(began)
		h.next = now.Add(max(heapPeriod, trimRest*took))
		h.leavers.rested = now.Add(leftRest * took)
	}()
}
