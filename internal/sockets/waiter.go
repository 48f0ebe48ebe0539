package sockets

import (
	"runtime"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The runtime preempts a goroutine after 10 ms. Preempting one that is in a system call takes its P away, after which
// the monitor thread polls every 20 µs, some sixty times: at a light load that costs more than the requests do.
const (
	// yieldEvery is how often a loop yields before that.
	yieldEvery = 8 * time.Millisecond
	// activeFor is for how long after an event waits are cut short to yield. In a longer silence, a preemption is cheaper.
	activeFor = 50 * time.Millisecond
)

// Waiter is how a loop waits for its epoll. The zero value is ready for use.
type Waiter struct {
	yielded   time.Time
	active    time.Time // The first wait after the last events began then.
	hadEvents bool
}

// Wait fills events and returns how many; 0 after the timeout, or earlier. The scheduler knows of the wait, and
// gets a turn every few milliseconds, so other goroutines, timers and the runtime's poller run beside a busy loop.
func (w *Waiter) Wait(epfd int, events []unix.EpollEvent, timeout time.Duration) int {
	running := time.Since(w.yielded)
	if running >= yieldEvery {
		runtime.Gosched()
		w.yielded, running = time.Now(), 0
	}
	now := w.yielded.Add(running)
	if w.hadEvents {
		w.active = now
	}
	if now.Sub(w.active) < activeFor {
		timeout = min(timeout, yieldEvery-running)
	}
	ms := (timeout + time.Millisecond - 1) / time.Millisecond
	n := ready(unix.Syscall6(unix.SYS_EPOLL_PWAIT, uintptr(epfd), uintptr(unsafe.Pointer(&events[0])),
		uintptr(len(events)), uintptr(ms), uintptr(unsafe.Pointer(&otherMask)), unsafe.Sizeof(otherMask)))
	w.hadEvents = n > 0
	return n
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
