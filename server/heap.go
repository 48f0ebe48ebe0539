package server

import (
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"time"

	"valkey/frontend/shell"
	"valkey/internal/clock"
)

// The garbage collector runs when the Go heap has grown, and commands allocate next to nothing on it. So garbage from a
// big reply, a script or a load would stay resident for minutes. A trim collects it and returns the memory to the
// system.
const (
	heapPeriod = time.Second
	// trimGrowth is how many bytes the heap must have grown since the last trim before it is trimmed again.
	trimGrowth = 2 << 20
	// trimLive is the heap size above which a trim is repeated even without growth, since buffers that survived the last
	// trim may have been released since.
	trimLive = collectorFloor + 16<<20
	// The heap counts as quiet after quietPeriods periods in a row, in each of which at most 1/quietParts of its size was
	// allocated.
	quietPeriods = 3
	quietParts   = 16
	// repeatPeriods is the number of quiet periods before a trim is repeated without growth; see trimLive.
	repeatPeriods = 10
	// trimRest is the pause after a trim, as a multiple of the trim's duration.
	trimRest = 100

	// Under maxmemory, data fills the memory that clients release, so a trim cannot wait for a quiet heap. It runs once
	// clients have released at least leftMin bytes and 1/leftParts of maxmemory. The pause after it is leftRest times its
	// duration.
	leftMin   = 8 << 20
	leftParts = 64
	leftRest  = 4
)

// heapReading is the state of the Go heap, in bytes.
type heapReading struct {
	// held is the heap memory that has not been returned to the system.
	held uint64
	// allocated is the total of all allocations since the process began.
	allocated uint64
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
	// trimmed is the size of the heap after the last trim, or its smallest size since.
	trimmed uint64
	// allocated is heapReading.allocated of the last reading.
	allocated uint64
	// quiet counts the consecutive periods with little allocation.
	quiet int
}

// due records r, the reading at the end of a period, and reports whether to trim now.
func (t *trimPolicy) due(r heapReading) bool {
	t.quiet++
	if r.allocated-t.allocated > r.held/quietParts {
		t.quiet = 0
	}
	t.allocated, t.trimmed = r.allocated, min(t.trimmed, r.held)
	return t.quiet >= quietPeriods && r.held > t.trimmed+trimGrowth || t.quiet >= repeatPeriods && r.held > trimLive
}

// done resets the policy to r, the reading after a trim.
func (t *trimPolicy) done(r heapReading) { *t = trimPolicy{trimmed: r.held, allocated: r.allocated} }

// leavers decides when to trim the heap because clients have released their buffers.
type leavers struct {
	// peak is the most bytes that clients have held outside the arena. Each trim lowers it by only half of the released
	// bytes, so that another trim follows: connections close after their clients have gone, and one trim may come too
	// early.
	peak int
	// rested is the earliest time at which the next trim may begin.
	rested clock.Instant
}

// due reports whether to trim now. clients is the number of bytes that clients hold outside the arena.
func (l *leavers) due(now clock.Instant, clients, maxmemory int) bool {
	l.peak = max(l.peak, clients)
	left := l.peak - clients
	if left < max(leftMin, maxmemory/leftParts) || now < l.rested {
		return false
	}
	l.peak -= left / 2
	return true
}

// heapTrimmer trims the heap when a trim is due. The server's tick polls it, because a separate timer would be much of
// an idle server's CPU cost.
type heapTrimmer struct {
	headroom shell.Headroom
	// trimming is set while the trimming goroutine runs, which then owns the fields below.
	trimming atomic.Bool
	policy   trimPolicy
	// next is when the heap is read next.
	next    clock.Instant
	leavers leavers
}

// tend reads the heap once per heapPeriod, and trims it if the policy says so or memory has been short. It runs under
// the engine lock.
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
	go func() { // The goroutine ends by itself after one trim.
		defer h.trimming.Store(false)
		began := time.Now()
		debug.FreeOSMemory()
		h.policy.done(readHeap())
		now, took := clock.Now(), time.Since(began)
		h.next = now.Add(max(heapPeriod, trimRest*took))
		h.leavers.rested = now.Add(leftRest * took)
	}()
}
