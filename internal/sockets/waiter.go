package sockets

import (
	"runtime"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The runtime preempts a goroutine after 10 ms. Preempting one that is in a system call takes its P away, after which
// the monitor thread polls every 20 µs, some sixty times. Under light load that costs more than the requests do.
const (
	// yieldEvery is how often a loop yields voluntarily, so that it is not preempted.
	yieldEvery = 8 * time.Millisecond
	// activeFor is how long after an event Wait keeps shortening its timeout in order to yield. In a longer idle period, a
	// preemption is cheaper.
	activeFor = 50 * time.Millisecond
)

// Waiter waits on an epoll descriptor for an event loop, and yields in time to avoid preemption. The zero value is
// ready for use.
type Waiter struct {
	yielded time.Time
	// active approximates the time of the latest events: it is when the first Wait after them began.
	active    time.Time
	hadEvents bool
}

// Wait fills events and returns their number. It returns 0 after the timeout, and possibly earlier. The system call is
// not raw, and Wait yields every few milliseconds, so other goroutines, timers and the runtime's poller can run
// alongside a busy loop.
func (w *Waiter) Wait(epfd int, events []unix.EpollEvent, timeout time.Duration) int {
	timeout = w.yield(timeout)
	ms := (timeout + time.Millisecond - 1) / time.Millisecond
	n := ready(unix.Syscall6(unix.SYS_EPOLL_PWAIT, uintptr(epfd), uintptr(unsafe.Pointer(&events[0])),
		uintptr(len(events)), uintptr(ms), uintptr(unsafe.Pointer(&otherMask)), unsafe.Sizeof(otherMask)))
	w.hadEvents = n > 0
	return n
}

// yield lets other goroutines run if that is due, and shortens timeout to end when it is due again.
func (w *Waiter) yield(timeout time.Duration) time.Duration {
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
	return timeout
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
