package shell

import (
	"os"
	"runtime"

	"golang.org/x/sys/unix"

	"valkey/frontend/netloop"
)

// FitProcs gives the runtime one P more than there are event loops: without an idle P it takes a loop's away at nearly
// every wait, which is slow. It does so only where nothing limits the process but the CPUs that it runs on: the
// environment variable GOMAXPROCS and a container's CPU limit stand. The affinity is nil if no thread is pinned.
func FitProcs(loops int, pinned *netloop.Affinity) {
	if os.Getenv("GOMAXPROCS") != "" {
		return
	}
	cpus := runtime.NumCPU()
	if pinned == nil {
		runtime.SetDefaultGOMAXPROCS() // This follows a container's limit, also when that changes.
	} else {
		cpus = fixProcs(pinned)
	}
	if n, raise := wantedProcs(runtime.GOMAXPROCS(0), cpus, loops); raise {
		runtime.GOMAXPROCS(n)
	}
}

// fixProcs sets the runtime's default for the CPUs of all threads together, and returns their number. The runtime
// counts the CPUs of whichever thread asks, so it must not ask again by itself.
func fixProcs(pinned *netloop.Affinity) (cpus int) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var own, all unix.CPUSet
	for i := range all {
		all[i] = pinned.Loops[i] | pinned.Others[i]
	}
	if unix.SchedGetaffinity(0, &own) == nil && unix.SchedSetaffinity(0, &all) == nil {
		runtime.SetDefaultGOMAXPROCS()
		_ = unix.SchedSetaffinity(0, &own) // The loops pin every thread again within a second.
	}
	runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	return all.Count()
}

// wantedProcs decides by the runtime's default, which is below the number of CPUs under a container's limit.
func wantedProcs(byDefault, cpus, loops int) (n int, raise bool) {
	return loops + 1, byDefault >= cpus && byDefault <= loops
}
