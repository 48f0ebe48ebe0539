package sockets

import (
	"runtime"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// yieldEvery is below the 10 ms after which the runtime preempts a goroutine. Preempting one that is in a system call
// takes its P away, after which the monitor thread polls every 20 µs: that doubles the cost of a request at light load.
const yieldEvery = 8 * time.Millisecond

// Waiter is how a loop waits for its epoll. The zero value is ready for use.
type Waiter struct{ yielded time.Time }

// Wait fills events and returns how many; 0 after the timeout or an interruption. The scheduler knows of the wait, and
// gets a turn every few milliseconds, so other goroutines, timers and the runtime's poller run beside a busy loop.
func (w *Waiter) Wait(epfd int, events []unix.EpollEvent, timeout time.Duration) int {
	if time.Since(w.yielded) >= yieldEvery {
		runtime.Gosched()
		w.yielded = time.Now()
	}
	ms := (timeout + time.Millisecond - 1) / time.Millisecond
	return ready(unix.Syscall6(unix.SYS_EPOLL_PWAIT, uintptr(epfd), uintptr(unsafe.Pointer(&events[0])),
		uintptr(len(events)), uintptr(ms), uintptr(unsafe.Pointer(&otherMask)), unsafe.Sizeof(otherMask)))
}

// Poll fills events with what is ready now, and returns how many.
func Poll(epfd int, events []unix.EpollEvent) int {
	return ready(unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(epfd), uintptr(unsafe.Pointer(&events[0])),
		uintptr(len(events)), 0, uintptr(unsafe.Pointer(&otherMask)), unsafe.Sizeof(otherMask)))
}

// ready turns the result of epoll_pwait into a number of events.
func ready(n, _ uintptr, errno unix.Errno) int {
	if errno != 0 {
		return 0
	}
	return int(n)
}
