package shell

import (
	"bytes"
	"math"
	"os"
	"runtime/metrics"
	"sync"

	"golang.org/x/sys/unix"
)

// The Go runtime aborts the process if the system refuses it memory, so a share of each limit is reserved for it.
const (
	// The runtime's share is runtimeShare plus 1/runtimeShareParts of the limit, but at most a quarter of the limit.
	runtimeShare      = 48 << 20
	runtimeShareParts = 16
	// runtimeAddresses is an additional reserve for the Go runtime when address space is limited: the heap reserves 64 MiB
	// at a time, and twice that to align it.
	runtimeAddresses = 128 << 20
)

// DataAllowance returns how many more bytes the data set may map under the system's limits: ulimit -d, ulimit -v and
// strict overcommit. It is math.MaxInt without a limit, and may be negative.
func DataAllowance() int { return allowance(1) }

// BufferAllowance is like DataAllowance, but for request buffers, which may also use half of the memory reserved for
// the Go runtime.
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

// heapIdle returns the bytes that the Go heap has mapped but does not use. They count toward the runtime's share.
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

// strictOvercommit reports whether vm.overcommit_memory is 2 (never overcommit). The setting is read only once.
var strictOvercommit = sync.OnceValue(func() bool {
	text, err := os.ReadFile("/proc/sys/vm/overcommit_memory")
	return err == nil && string(bytes.TrimSpace(text)) == "2"
})

// commitLimit parses /proc/meminfo. It returns how many bytes the machine can commit, and how many of them are already
// committed or reserved.
func commitLimit(meminfo []byte) (limit, used int) {
	// The kernel holds this much back for the administrator and for other processes, by default.
	const reserves = (8 + 128) << 20
	return figure(meminfo, "CommitLimit:") << 10, figure(meminfo, "Committed_AS:")<<10 + reserves
}
