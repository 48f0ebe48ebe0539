package shell

import (
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
)

const (
	// Between two readings of the system's figures a Headroom hands out creditUsual bytes, but at most a quarter of what
	// is free. Where one part in creditParts of that is more, it hands that out, up to creditMax.
	creditUsual = 8 << 20
	creditParts = 32
	creditMax   = 256 << 20
	// One part in reserveParts of a limit is never handed out, but at least reserveMin and at most reserveMax bytes.
	reserveParts = 64
	reserveMin   = 3 << 20
	reserveMax   = 64 << 20
	// The heap may always grow by garbageMin bytes, and by one part in garbageParts, which the runtime keeps in hand. With
	// less it would collect without a pause.
	garbageMin   = 2 << 20
	garbageParts = 32
)

// Headroom says whether the process can take more memory for the work of a request: a script, a query, a reply. The
// kernel ends a process that exceeds its cgroup's limit, and the Go runtime one whose mapping is refused, so such work
// asks first. The answers rest on the kernel's figures, so nothing has to be given back. Any goroutine may use it.
type Headroom struct {
	heapCredit, pageCredit atomic.Int64 // bytes that can be granted without a new reading
	strained               atomic.Bool
	tight                  atomic.Bool // see Tight; the collector then has a limit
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

// Age forgets the last reading, as the data may have grown since. It reports whether memory has been short since the
// last call, so that garbage should not wait.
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

// confine has the collector keep the heap's garbage within a room that has become tight, as nobody asks for garbage.
// GOMEMLIMIT takes precedence.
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

// limitCredit lowers both credits, which draw on the same memory.
func (h *Headroom) limitCredit(most int64) {
	h.heapCredit.Store(min(h.heapCredit.Load(), most))
	h.pageCredit.Store(min(h.pageCredit.Load(), most))
}

// grant collects garbage before it refuses. It then wants the reserve twice, so that work at the limit does not collect
// for every allocation.
func (h *Headroom) grant(credit *atomic.Int64, n int, read func() room) bool {
	if credit.Add(-int64(n)) >= 0 {
		return true
	}
	credit.Store(0)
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

// within returns the tighter of two rooms.
func (r room) within(other room) room {
	if other.free-other.reserve() < r.free-r.reserve() {
		return other
	}
	return r
}

// residentRoom is the room under the machine's memory and the limits of the process's cgroups.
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

// MemoryLimit returns the most bytes that the machine and the cgroups let the process have resident; 0 if unknown.
func MemoryLimit() int {
	text, _ := os.ReadFile("/proc/meminfo") // without it the machine sets no limit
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

// heapRoom is the room under the limits on mappings. The runtime never unmaps its heap, so the heap gets at most half
// of what the data has left: one script must not take the rest from the data for good.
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
