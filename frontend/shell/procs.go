package shell

import (
	"os"
	"runtime"
)

// FitProcs gives the runtime one P more than there are event loops: without an idle P it takes a loop's away at nearly
// every wait, which is slow. It does so only where nothing limits the process but the CPUs that it runs on: the
// environment variable GOMAXPROCS and a container's CPU limit stand.
func FitProcs(loops int) {
	if os.Getenv("GOMAXPROCS") != "" {
		return
	}
	runtime.SetDefaultGOMAXPROCS() // which follows a container's limit, also when that changes
	if n, raise := wantedProcs(runtime.GOMAXPROCS(0), runtime.NumCPU(), loops); raise {
		runtime.GOMAXPROCS(n)
	}
}

// wantedProcs decides by the runtime's default, which is below the number of CPUs under a container's limit.
func wantedProcs(byDefault, cpus, loops int) (n int, raise bool) {
	return loops + 1, byDefault >= cpus && byDefault <= loops
}
