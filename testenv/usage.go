package testenv

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// CPUTime is the user and system time that a process has used, all of its threads together.
func CPUTime(pid int) (time.Duration, error) {
	// As in clock_getcpuclockid(3), the clock id is the bitwise complement of the pid, shifted above three bits for the
	// clock type. Type 2 is the scheduler's clock.
	const scheduled = 2
	var ts unix.Timespec
	if err := unix.ClockGettime(int32(^pid<<3|scheduled), &ts); err != nil {
		return 0, fmt.Errorf("CPU time of process %d: %w", pid, err)
	}
	return time.Duration(ts.Nano()), nil
}

// EndedChildrenCPUTime is the user and system time of the children that a process has waited for.
func EndedChildrenCPUTime(pid int) (time.Duration, error) {
	const tick = 10 * time.Millisecond // USER_HZ is 100 on Linux.
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	// The fields follow the program's name, which may contain spaces and parentheses.
	fields := strings.Fields(string(b[bytes.LastIndexByte(b, ')')+1:]))
	const cutime, cstime = 13, 14
	if len(fields) <= cstime {
		return 0, fmt.Errorf("too few fields in /proc/%d/stat", pid)
	}
	user, errUser := strconv.Atoi(fields[cutime])
	system, errSystem := strconv.Atoi(fields[cstime])
	return time.Duration(user+system) * tick, errors.Join(errUser, errSystem)
}

// ResidentBytes returns the resident set size of a process.
func ResidentBytes(pid int) (int, error) { return statusBytes(pid, "VmRSS:") }

// PeakResidentBytes returns the highest resident set size that a process has reached.
func PeakResidentBytes(pid int) (int, error) { return statusBytes(pid, "VmHWM:") }

// PeakAnonymousBytes is PeakResidentBytes without mapped files, such as the program, whose share depends on how the
// kernel has cached them. The kernel keeps no such peak, so the pages that are mapped now are subtracted.
func PeakAnonymousBytes(pid int) (int, error) {
	files, err := statusBytes(pid, "RssFile:")
	if err != nil {
		return 0, err
	}
	peak, err := PeakResidentBytes(pid)
	return peak - files, err
}

func statusBytes(pid int, row string) (int, error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	for l := range strings.Lines(string(b)) {
		if f := strings.Fields(l); len(f) == 3 && f[0] == row {
			kb, err := strconv.Atoi(f[1])
			return kb << 10, err
		}
	}
	return 0, fmt.Errorf("no %s in /proc/%d/status", row, pid)
}
