package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"valkey/testenv"
)

// Repair ends a fault. It must be called once.
type Repair func() error

// Freeze stops a process. The kernel keeps accepting connections and data for it.
func Freeze(pid int) (Repair, error) {
	return func() error { return unlessGone(syscall.Kill(pid, syscall.SIGCONT)) }, syscall.Kill(pid, syscall.SIGSTOP)
}

// Starve lets a process run for about a hundredth of the time, as a CPU quota does that others have used up.
func Starve(pid int) (Repair, error) {
	const stopped, running = 200 * time.Millisecond, 2 * time.Millisecond
	ctx, cancel := context.WithCancel(context.Background())
	var throttle sync.WaitGroup
	throttle.Go(func() { // It ends with the repair, or with the process.
		for ctx.Err() == nil && syscall.Kill(pid, syscall.SIGSTOP) == nil {
			_ = testenv.Pause(ctx, stopped)
			_ = syscall.Kill(pid, syscall.SIGCONT)
			_ = testenv.Pause(ctx, running)
		}
	})
	return func() error {
		cancel()
		throttle.Wait()
		return nil
	}, syscall.Kill(pid, 0)
}

// RefuseMemory lets a process keep the memory that it has mapped, and refuses it more, as strict overcommit does.
func RefuseMemory(pid int) (Repair, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return nil, err
	}
	_, rest, _ := strings.Cut(string(status), "VmData:")
	var mappedKiB uint64
	if _, err := fmt.Sscan(rest, &mappedKiB); err != nil {
		return nil, fmt.Errorf("read VmData of process %d: %w", pid, err)
	}
	return lowerLimit(pid, unix.RLIMIT_DATA, mappedKiB<<10)
}

// RefuseDescriptors lets a process keep its files and connections, and refuses it new ones.
func RefuseDescriptors(pid int) (Repair, error) {
	const standardStreams = 3
	return lowerLimit(pid, unix.RLIMIT_NOFILE, standardStreams)
}

// RefuseWrites fails every write of a process to a file. Unlike [Disk.Fill], it needs no disk of its own.
func RefuseWrites(pid int) (Repair, error) { return lowerLimit(pid, unix.RLIMIT_FSIZE, 0) }

func lowerLimit(pid, resource int, value uint64) (Repair, error) {
	var old unix.Rlimit
	if err := unix.Prlimit(pid, resource, nil, &old); err != nil {
		return nil, err
	}
	restore := func() error { return unlessGone(unix.Prlimit(pid, resource, &old, nil)) }
	return restore, unix.Prlimit(pid, resource, &unix.Rlimit{Cur: value, Max: old.Max}, nil)
}

// unlessGone drops the error of a repair that comes too late for its process.
func unlessGone(err error) error {
	if errors.Is(err, syscall.ESRCH) {
		return nil
	}
	return err
}
