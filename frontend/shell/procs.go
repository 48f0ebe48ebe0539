package shell

import (
	"os"
	"runtime"

	"golang.org/x/sys/unix"

	"valkey/frontend/netloop"
)

// FitProcs raises GOMAXPROCS to one more than the number of event loops. Without an idle P, the runtime takes a loop's
// P away at nearly every wait, which is slow. The environment variable GOMAXPROCS and a container's CPU limit take
// precedence. pinned is nil if no thread is pinned.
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

// fixProcs sets GOMAXPROCS to the runtime's default for the union of all threads' CPUs, and returns the number of those
// CPUs. It also turns off automatic updates, which would count only the CPUs of whichever thread happens to check.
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

// wantedProcs returns the GOMAXPROCS that the loops need, and whether to raise it to that. A byDefault below cpus
// indicates a container's limit, which is respected.
func wantedProcs(byDefault, cpus, loops int) (n int, raise bool) {
	return loops + 1, byDefault >= cpus && byDefault <= loops
}
