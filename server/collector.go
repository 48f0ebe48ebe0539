package server

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

// By default the collector lets the heap double. Most of this heap is buffers without pointers, such as the backlog,
// which cost nothing to collect; doubling them would leave as much garbage resident, outside used_memory. So only the
// part with pointers may double, and the rest of the garbage follows the rate of allocation.
const (
	// collectorFloor is the size of a block that is never touched, so it costs address space and no memory. It lets the
	// collector's goal be several times a tiny heap without GOGC above 100, which a sudden growth would multiply.
	collectorFloor = 16 << 20

	// The rest is what is allocated in garbagePeriod, between garbageMin and garbageMax bytes, and at least one part in
	// garbageParts of the heap.
	garbageMin    = 2 << 20
	garbageMax    = 8 << 20
	garbageParts  = 16
	garbagePeriod = 250 * time.Millisecond
)

// collection is the heap after a collection, in bytes.
type collection struct {
	live, scanned int // scanned is the part with pointers
	perSecond     int // allocated since the collection before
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

// collectorPace is what one adjustment leaves for the next.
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
	if differs := percent > p.percent*5/4 || percent < p.percent*4/5; differs { // a change stops the world
		p.percent = percent
		debug.SetGCPercent(percent)
	}
	runtime.AddCleanup(new(*int), (*collectorPace).adjust, p) // the next collection frees this object
}
