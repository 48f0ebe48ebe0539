package shell

import (
	"bytes"
	"math"
	"os"
	"runtime/metrics"
	"sync"

	"golang.org/x/sys/unix"
)

// The Go runtime ends the process if the system refuses it memory, so a share of each limit is left to it.
const (
	// runtimeShare, and one part in runtimeShareParts of the limit, but no more than a quarter of it.
	runtimeShare      = 48 << 20
	runtimeShareParts = 16
	// runtimeAddresses more of a limit on address space: the heap reserves 64 MiB at a time, and twice that to align it.
	runtimeAddresses = 128 << 20
)

// DataAllowance returns how many more bytes the data set may map under the system's limits: ulimit -d, ulimit -v and
// strict overcommit. It is math.MaxInt without a limit, and may be negative.
func DataAllowance() int { return allowance(1) }

// BufferAllowance is DataAllowance for requests, which may take half of what is left to the runtime.
func BufferAllowance() int { return allowance(2) }

func allowance(divisor int) int {
	left := math.MaxInt
	under := func(limit, used int) {
		share := min(runtimeShare+limit/runtimeShareParts, limit/4)
		share = max(share-heapIdle(), share/3)
		left = min(left, limit-used-share/divisor)
	}
	if limit, ok := resourceLimit(unix.RLIMIT_DATA); ok {
		under(limit, int(statm(statmData)))
	}
	if limit, ok := resourceLimit(unix.RLIMIT_AS); ok {
		under(limit, int(statm(statmSize))+runtimeAddresses)
	}
	if strictOvercommit() {
		if text, err := os.ReadFile("/proc/meminfo"); err == nil {
			under(commitLimit(text))
		}
	}
	return left
}

// heapIdle returns the bytes that the Go heap has mapped and does not use: a part of its share that it has already.
func heapIdle() int {
	s := []metrics.Sample{{Name: "/memory/classes/heap/free:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(s)
	return int(s[0].Value.Uint64() + s[1].Value.Uint64())
}

func resourceLimit(resource int) (bytes int, limited bool) {
	var l unix.Rlimit
	if unix.Getrlimit(resource, &l) != nil || l.Cur >= math.MaxInt {
		return 0, false
	}
	return int(l.Cur), true
}

// strictOvercommit reports whether the machine refused to overcommit when the process first asked.
var strictOvercommit = sync.OnceValue(func() bool {
	text, err := os.ReadFile("/proc/sys/vm/overcommit_memory")
	return err == nil && string(bytes.TrimSpace(text)) == "2"
})

// commitLimit reads from /proc/meminfo how much the machine can commit, and how much of that a process cannot have.
func commitLimit(meminfo []byte) (limit, used int) {
	// The kernel holds this much back for the administrator and for other processes, by default.
	const reserves = (8 + 128) << 20
	return figure(meminfo, "CommitLimit:") << 10, figure(meminfo, "Committed_AS:")<<10 + reserves
}
