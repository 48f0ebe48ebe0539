package lab

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// clockTick is the unit of the times in /proc, which Linux fixes for user space.
const clockTick = 10 * time.Millisecond

// CPUTime returns the time for which a process has run, in user space and in the kernel.
func CPUTime(pid int) (time.Duration, error) {
	// These count from the field behind the program's name, which may contain blanks and brackets.
	const userField, kernelField = 11, 12
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	text := string(stat)
	fields := strings.Fields(text[strings.LastIndexByte(text, ')')+1:])
	if len(fields) <= kernelField {
		return 0, fmt.Errorf("process %d has the status %q", pid, text)
	}
	user, err1 := strconv.Atoi(fields[userField])
	kernel, err2 := strconv.Atoi(fields[kernelField])
	return time.Duration(user+kernel) * clockTick, errors.Join(err1, err2)
}
