package shell

import (
	"bytes"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/internal/integer"
)

// Usage returns the process's CPU time; a figure that is unavailable is zero. ThreadCPU is that of the calling thread,
// normally the event loop that executes INFO.
func Usage() session.Usage {
	return session.Usage{
		CPU: cpuTime(unix.RUSAGE_SELF), ThreadCPU: cpuTime(unix.RUSAGE_THREAD), ChildrenCPU: cpuTime(unix.RUSAGE_CHILDREN),
	}
}

// ResidentBytes is the process's resident memory now; 0 if the system does not tell.
func ResidentBytes() uint64 { return statm(statmResident) }

// MachineBytes is the machine's memory. It is read once, as in Valkey.
func MachineBytes() uint64 { return machineBytes() }

var machineBytes = sync.OnceValue(func() uint64 {
	var info unix.Sysinfo_t
	if unix.Sysinfo(&info) != nil {
		return 0
	}
	return info.Totalram * uint64(info.Unit)
})

// Traffic adds up the counters of the event loops.
func Traffic(loops *netloop.Server) session.Traffic {
	t := loops.Stats()
	return session.Traffic{
		In: t.NetIn, Out: t.NetOut, Reads: t.Reads, Writes: t.Writes, Handshakes: t.Handshakes,
		ThreadReads: t.ThreadReads, ThreadWrites: t.ThreadWrites, ThreadPolls: t.ThreadPolls,
	}
}

func cpuTime(who int) session.CPUTime {
	var r unix.Rusage
	if unix.Getrusage(who, &r) != nil {
		return session.CPUTime{}
	}
	return session.CPUTime{System: time.Duration(r.Stime.Nano()), User: time.Duration(r.Utime.Nano())}
}

// The column indexes of /proc/self/statm.
const (
	statmSize     = 0
	statmResident = 1
	statmData     = 5
)

// statmFile returns a descriptor of /proc/self/statm, or a negative number without /proc. It stays open: opening costs
// several times as much as reading, and would fail when clients have taken all descriptors.
var statmFile = sync.OnceValue(func() int {
	fd, _ := unix.Open("/proc/self/statm", unix.O_RDONLY|unix.O_CLOEXEC, 0)
	return fd
})

// statm returns the column figure of /proc/self/statm, in bytes.
func statm(figure int) uint64 {
	var text [160]byte // enough for seven numbers
	n, err := unix.Pread(statmFile(), text[:], 0)
	if err != nil {
		return 0
	}
	for field := range bytes.FieldsSeq(text[:n]) {
		if figure == 0 {
			pages, _ := integer.Parse(field)
			return uint64(pages) * uint64(os.Getpagesize())
		}
		figure--
	}
	return 0
}

// SystemName is the system's name, release and machine, as uname has them.
func SystemName() string {
	var u unix.Utsname
	if unix.Uname(&u) != nil {
		return ""
	}
	return unix.ByteSliceToString(u.Sysname[:]) + " " + unix.ByteSliceToString(u.Release[:]) + " " +
		unix.ByteSliceToString(u.Machine[:])
}
