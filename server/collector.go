package server

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

// By default the garbage collector lets the heap double. Most of this heap is buffers without pointers, such as the
// backlog, which cost nothing to scan; doubling them would leave as much garbage resident, outside used_memory. So only
// the part with pointers may double, and the further allowance for garbage depends on the allocation rate.
const (
	// collectorFloor is the size of the ballast, a block that is never touched and so costs address space but no memory.
	// It lets the collector's goal be several times a tiny heap without a GOGC above 100, which would multiply a sudden
	// growth of the heap.
	collectorFloor = 16 << 20

	// Beyond the ballast, the heap may hold as much garbage as is allocated in garbagePeriod. That amount is clamped
	// between garbageMin and garbageMax bytes, but is at least 1/garbageParts of the live heap.
	garbageMin    = 2 << 20
	garbageMax    = 8 << 20
	garbageParts  = 16
	garbagePeriod = 250 * time.Millisecond
)

// collection describes the heap after a garbage collection, in bytes.
type collection struct {
	// live is the live heap, and scanned is the part of it that contains pointers.
	live, scanned int
	// perSecond is the allocation rate since the previous collection.
	perSecond int
}

// percent is the GOGC for the next collection.
func (c collection) percent() int {
	byRate := min(int(float64(c.perSecond)*garbagePeriod.Seconds()), garbageMax)
	live := max(c.live, collectorFloor)
	return min(100*(c.scanned+max(byRate, garbageMin, live/garbageParts))/live, 100)
}

// paceCollector sets GOGC after each collection, for the rest of the process, unless the environment sets it.
var paceCollector = sync.OnceFunc(func() {
	if os.Getenv("GOGC") == "" {
		new(collectorPace).adjust()
	}
})

// collectorPace is the state that is kept from one GOGC adjustment to the next.
type collectorPace struct {
	at        time.Time
	allocated uint64
	percent   int
}

func (p *collectorPace) adjust() {
	s := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}, {Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(s)
	allocated := s[2].Value.Uint64()
	percent := collection{
		live: int(s[0].Value.Uint64()), scanned: int(s[1].Value.Uint64()),
		perSecond: int(float64(allocated-p.allocated) / max(time.Since(p.at), time.Microsecond).Seconds()),
	}.percent()
	p.at, p.allocated = time.Now(), allocated
	// Small changes are skipped, since SetGCPercent stops the world.
	if differs := percent > p.percent*5/4 || percent < p.percent*4/5; differs {
		p.percent = percent
		debug.SetGCPercent(percent)
	}
	// The next collection frees this dummy object, which runs adjust again.
	runtime.AddCleanup(new(*int), (*collectorPace).adjust, p)
}
