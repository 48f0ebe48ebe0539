package shell

import (
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
)

const (
	// A Headroom's credit is what it may grant before it reads the system's figures again. The credit is creditUsual
	// bytes, but at most a quarter of the free memory. If 1/creditParts of the free memory is more, it is that, up to
	// creditMax.
	creditUsual = 8 << 20
	creditParts = 32
	creditMax   = 256 << 20
	// 1/reserveParts of each memory limit, clamped between reserveMin and reserveMax bytes, is kept in reserve: no
	// allocation may use it.
	reserveParts = 64
	reserveMin   = 3 << 20
	reserveMax   = 64 << 20
	// The garbage collector's limit always lets the heap grow by garbageMin bytes, plus 1/garbageParts of its size, which
	// the runtime keeps as its own margin. With less it would collect continuously.
	garbageMin   = 2 << 20
	garbageParts = 32
)

// Headroom says whether the process can take more memory for the work of a request: a script, a query, a reply. The
// kernel kills a process that exceeds its cgroup's limit, and the Go runtime aborts if a mapping is refused, so such
// work asks first. The answers are based on the kernel's figures, so callers need not report what they free. Any
// goroutine may use it.
type Headroom struct {
	// heapCredit and pageCredit are the bytes that Heap and Pages can grant without a new reading.
	heapCredit, pageCredit atomic.Int64
	strained               atomic.Bool
	// tight is the result of Tight. While it is set, the garbage collector has a memory limit.
	tight atomic.Bool
	// dispensable releases the memory that Guard watches over, or is nil.
	dispensable atomic.Pointer[func()]
}

// Heap reports whether n more bytes may be allocated on the Go heap.
func (h *Headroom) Heap(n int) bool {
	return h.grant(&h.heapCredit, n, func() room { return h.read().within(heapRoom()) })
}

// Pages reports whether n more bytes that are mapped already may become resident.
func (h *Headroom) Pages(n int) bool { return h.grant(&h.pageCredit, n, h.read) }

// Tight reports whether less than a quarter of the limit was free at the last reading.
func (h *Headroom) Tight() bool { return h.tight.Load() }

// Mappable returns how many more bytes may be mapped outside the heap; math.MaxInt without a limit.
func (*Headroom) Mappable() int { return BufferAllowance() }

// Age discards the credit (the bytes that may be granted without reading the kernel's figures again), as the data set
// may have grown since the last reading. It reports whether memory has been short since the last call, in which case
// garbage should be collected soon.
func (h *Headroom) Age() (strained bool) {
	h.limitCredit(0)
	if h.Tight() {
		h.read()
	}
	return h.strained.Swap(false)
}

func (h *Headroom) read() room {
	r := residentRoom()
	h.confine(r)
	return r
}

// confine sets the garbage collector's memory limit while r shows that free memory is short, and lifts the limit
// afterwards. It is needed because garbage accumulates without the Headroom's permission. GOMEMLIMIT takes precedence.
func (h *Headroom) confine(r room) {
	tight := r.free < r.limit/4
	if was := h.tight.Swap(tight); !was && !tight || os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	if !tight {
		debug.SetMemoryLimit(math.MaxInt64)
		return
	}
	s := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(s)
	held := int(s[0].Value.Uint64() - s[1].Value.Uint64())
	debug.SetMemoryLimit(int64(held + max(r.free-r.reserve(), garbageMin+held/garbageParts)))
}

// limitCredit caps heapCredit and pageCredit at most bytes each, since they draw on the same memory.
func (h *Headroom) limitCredit(most int64) {
	h.heapCredit.Store(min(h.heapCredit.Load(), most))
	h.pageCredit.Store(min(h.pageCredit.Load(), most))
}

// grant takes n bytes from credit, refilling it from a new reading if necessary. Before it refuses, it collects
// garbage. It then requires twice the reserve, so that work near the limit does not trigger a collection for every
// allocation.
func (h *Headroom) grant(credit *atomic.Int64, n int, read func() room) bool {
	if credit.Add(-int64(n)) >= 0 {
		return true
	}
	credit.Store(0)
	h.makeRoom(n)
	r := read()
	if r.free-n < r.limit/4 {
		h.strained.Store(true)
	}
	if r.free-r.reserve() < n {
		h.limitCredit(0)
		if _, garbage := heapUse(); r.free+garbage-2*r.reserve() < n {
			return false
		}
		debug.FreeOSMemory()
		r = read()
		if r.free-2*r.reserve() < n {
			return false
		}
	}
	left := r.free - r.reserve() - n
	next := int64(min(max(min(left/4, creditUsual), left/creditParts), creditMax))
	h.limitCredit(next)
	credit.Store(next)
	return true
}

// room is a limit on memory and the bytes that are free under it.
type room struct{ limit, free int }

var unlimited = room{math.MaxInt / 2, math.MaxInt / 2}

func (r room) reserve() int { return min(max(r.limit/reserveParts, reserveMin), reserveMax) }

// within returns whichever of r and other has less free memory above its reserve.
func (r room) within(other room) room {
	if other.free-other.reserve() < r.free-r.reserve() {
		return other
	}
	return r
}

// residentRoom returns the tightest limit on resident memory, among the machine's memory and the process's cgroups.
func residentRoom() room {
	r := unlimited
	if text, err := os.ReadFile("/proc/meminfo"); err == nil {
		r = machineRoom(text)
	}
	for _, group := range memoryGroups() {
		r = r.within(group.room(r.free))
	}
	return r
}

// MemoryRoom returns the tightest limit on resident memory, and the bytes that are free under it.
func MemoryRoom() (limit, free int) {
	r := residentRoom()
	return r.limit, r.free
}

// MemoryLimit returns the most bytes that the machine and the cgroups let the process have resident; 0 if unknown.
func MemoryLimit() int {
	text, _ := os.ReadFile("/proc/meminfo") // Without the file the machine sets no limit.
	limit := machineRoom(text).limit
	for _, group := range memoryGroups() {
		limit = min(limit, group.room(0).limit)
	}
	if limit == unlimited.limit {
		return 0
	}
	return limit
}

// machineRoom reads the text of /proc/meminfo.
func machineRoom(meminfo []byte) room {
	available := figure(meminfo, "MemAvailable:")
	if available == 0 { // some sandboxes do not report it
		return unlimited
	}
	return room{figure(meminfo, "MemTotal:") << 10, (available + figure(meminfo, "SwapFree:")) << 10}
}

// heapRoom returns the Go heap's budget under the limits on mappings. The runtime never unmaps its heap, so the heap
// gets at most half of what the data set has left: one script must not permanently take the rest.
func heapRoom() room {
	unmapped := BufferAllowance()
	if unmapped == math.MaxInt {
		return unlimited
	}
	inUse, _ := heapUse()
	share := (inUse + heapIdle() + unmapped) / 2
	return room{share, min(share-inUse+heapBase/2, unmapped)}
}

// heapBase is about what the heap of an empty server maps.
const heapBase = 24 << 20

// heapUse returns the bytes of the heap's objects, live or not, and the most that a collection could give back.
func heapUse() (inUse, garbage int) {
	s := []metrics.Sample{
		{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/memory/classes/heap/unused:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
	}
	metrics.Read(s)
	inUse = int(s[0].Value.Uint64() + s[1].Value.Uint64())
	return inUse, inUse + int(s[2].Value.Uint64())
}
