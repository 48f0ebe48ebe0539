package frontport

import (
	"runtime"
	"runtime/debug"
	"sync"
)

// The collector's tables are sized by primingRounds collections of objects of up to primingObjectBytes.
const (
	primingRounds      = 3
	primingObjectBytes = 32 << 10
)

// primeCollector makes the Go runtime map the tables that its first collections need. It would otherwise do so while
// clients are connected, and end the process if the system had no memory left by then.
var primeCollector = sync.OnceFunc(func() {
	for range primingRounds {
		var objects [][]byte
		for size := 64; size <= primingObjectBytes; size += size / 8 {
			for range primingObjectBytes / size {
				objects = append(objects, make([]byte, size))
			}
		}
		runtime.GC()
		runtime.KeepAlive(objects)
	}
	debug.FreeOSMemory()
})
