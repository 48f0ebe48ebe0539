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
	// trimGrowth is how many bytes the heap must have grown before its free memory is returned to the system (trimmed)
	// again.
	trimGrowth = 2 << 20
	// trimLive is the heap size above which free memory is returned to the system (trimmed) again even without growth,
	// since buffers that survived the last trim may have been released since.
	trimLive = collectorFloor + 16<<20
	// The heap counts as quiet after quietPeriods periods in a row, in each of which at most 1/quietParts of its size was
	// allocated.
	quietPeriods = 3
	quietParts   = 16
	// repeatPeriods is the number of heapPeriods with little allocation after which free memory is returned to the system
	// again, even if the heap has not grown; see trimLive.
	repeatPeriods = 10
	// trimRest is the pause after a trim (a forced collection that returns memory to the system), as a multiple of the
	// trim's duration.
	trimRest = 100

	// Under maxmemory, data fills the memory that clients release, so a trim (a return of free heap to the system) cannot
	// wait until allocation has calmed down. It runs once clients have released at least leftMin bytes and 1/leftParts of
	// maxmemory. The pause after it is leftRest times its duration.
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

// trimPolicy decides when the Go heap's free memory is returned to the system (trimmed): never while that memory is
// being reused.
type trimPolicy struct {
	// trimmed is the size of the heap after its free memory was last returned to the system, or its smallest size since.
	trimmed uint64
	// allocated is heapReading.allocated of the last reading.
	allocated uint64
	// quiet counts the consecutive periods with little allocation.
	quiet int
}

// due records r, the heap's statistics at the end of a heapPeriod, and reports whether to trim now: to collect garbage
// and return the memory to the system.
func (t *trimPolicy) due(r heapReading) bool {
	t.quiet++
	if r.allocated-t.allocated > r.held/quietParts {
		t.quiet = 0
	}
	t.allocated, t.trimmed = r.allocated, min(t.trimmed, r.held)
	return t.quiet >= quietPeriods && r.held > t.trimmed+trimGrowth || t.quiet >= repeatPeriods && r.held > trimLive
}

// done resets the policy to r, the heap's statistics after its free memory has been returned to the system.
func (t *trimPolicy) done(r heapReading) { *t = trimPolicy{trimmed: r.held, allocated: r.allocated} }

// leavers decides when to return the Go heap's free memory to the system because clients have released their buffers.
type leavers struct {
	// peak is the most bytes that clients have held outside the store's arena. Each trim (a return of free memory to the
	// system) lowers it by only half of the released bytes, so that another trim follows: connections close after their
	// clients have gone, and one trim may come too early.
	peak int
	// rested is the earliest time at which the heap's free memory may next be returned to the system.
	rested clock.Instant
}

// due reports whether to return the heap's free memory to the system now. clients is the number of bytes that clients
// hold outside the store's arena.
func (l *leavers) due(now clock.Instant, clients, maxmemory int) bool {
	l.peak = max(l.peak, clients)
	left := l.peak - clients
	if left < max(leftMin, maxmemory/leftParts) || now < l.rested {
		return false
	}
	l.peak -= left / 2
	return true
}

// heapTrimmer trims the heap when that is due: it collects garbage and returns the memory to the system. The server's
// tick polls it, because a separate timer would be much of an idle server's CPU cost.
type heapTrimmer struct {
	headroom shell.Headroom
	// trimming is set while the trimming goroutine runs, which then owns the fields below.
	trimming atomic.Bool
	policy   trimPolicy
	// next is when the heap is read next.
	next    clock.Instant
	leavers leavers
}

// tend reads the heap's statistics once per heapPeriod, and returns its free memory to the system if the policy says so
// or memory has been short. It runs under the engine lock.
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

// follow returns the heap's free memory to the system once clients, the bytes that clients hold outside the store's
// arena, has fallen far below its peak. It runs after a batch, under the engine lock.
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
