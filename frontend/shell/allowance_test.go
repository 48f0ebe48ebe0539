package shell

import (
	"testing"

	"golang.org/x/sys/unix"
)

func TestAllowanceFollowsTheResourceLimits(t *testing.T) {
	if strictOvercommit() {
		t.Skip("the machine has a limit of its own")
	}
	const room = 8 << 30
	for resource, figure := range map[int]int{unix.RLIMIT_DATA: statmData, unix.RLIMIT_AS: statmSize} {
		var was unix.Rlimit
		if err := unix.Getrlimit(resource, &was); err != nil || was.Cur != unix.RLIM_INFINITY {
			t.Skipf("resource %d is limited already: %v", resource, err)
		}
		limit := statm(figure) + room
		if err := unix.Setrlimit(resource, &unix.Rlimit{Cur: limit, Max: was.Max}); err != nil {
			t.Fatal(err)
		}
		data, buffers := DataAllowance(), BufferAllowance()
		if err := unix.Setrlimit(resource, &was); err != nil {
			t.Fatal(err)
		}
		if least := room - int(limit/8); data < least || data >= buffers || buffers >= room {
			t.Errorf("resource %d: of %d bytes, data may have %d and buffers %d", resource, room, data, buffers)
		}
	}
}

func TestCommitLimit(t *testing.T) {
	limit, used := commitLimit([]byte("MemTotal: 9 kB\nCommitLimit:    2097152 kB\nCommitted_AS:     524288 kB\n"))
	if limit != 2<<30 || used != (512+136)<<20 {
		t.Errorf("limit %d, used %d", limit, used)
	}
}
