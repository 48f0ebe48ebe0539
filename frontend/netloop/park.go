package netloop

import (
	"fmt"
	"os"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// parker lets a loop wait in the Go runtime's poller, like any goroutine that reads a socket. A loop that blocks in
// epoll_wait itself answers sooner, but keeps the runtime's monitor thread awake, at a hundred wake-ups a second.
type parker struct {
	epfd   int
	events []unix.EpollEvent
	// timerfd is in the loop's epoll, and ends a wait. A runtime timer would also wake the runtime's monitor thread.
	timerfd int
	// due is the time to which timerfd is set.
	due time.Time
	// file is a duplicate of the loop's epoll descriptor, which is readable while the epoll has events; see enter.
	file *os.File
	raw  syscall.RawConn
	// poll is the callback for raw.Read. It is built once, so that a wait allocates nothing.
	poll func(uintptr) bool
	// ready is the number of events that poll has found.
	ready int
	// yielding makes the next poll park the goroutine even if events are ready.
	yielding bool
	// parked says that the current wait has parked the goroutine.
	parked bool
	// resumed is when the loop last woke from being parked.
	resumed time.Time
}

func newParker(epfd, eventfd int, events []unix.EpollEvent) (*parker, error) {
	timerfd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create a timer: %w", err)
	}
	if err := epollAdd(epfd, timerfd, unix.EPOLLIN|unix.EPOLLET, timerEvent); err != nil {
		_ = unix.Close(timerfd)
		return nil, fmt.Errorf("watch a timer: %w", err)
	}
	p := &parker{epfd: epfd, events: events, timerfd: timerfd}
	p.poll = func(uintptr) bool {
		if p.yielding {
			p.yielding = false
			one := [8]byte{1}
			_, _ = unix.Write(eventfd, one[:]) // The new event wakes the loop at the poller's next check.
		} else {
			p.ready = sockets.Poll(epfd, events)
		}
		p.parked = p.parked || p.ready == 0
		return p.ready > 0
	}
	return p, nil
}

const (
	// parkMax bounds a wait under Config.Park, so that the loop's own periodic work is done.
	parkMax = 2 * time.Second
	// busyMax is the longest that a loop runs without parking. The runtime polls other goroutines' sockets only when a P
	// has nothing to run, and there may be a single P.
	busyMax = time.Millisecond
	// idleTurns is the most iterations that a loop may make between two of its periodic sweeps and still count as idle.
	// For a busier loop, parking its goroutine in the runtime's poller costs more than it saves.
	idleTurns = 8
)

// wait waits up to timeout for events, and returns their number.
func (p *parker) wait(timeout time.Duration) int {
	now := time.Now()
	p.ready = 0
	p.parked = false
	p.yielding = now.Sub(p.resumed) > busyMax
	if p.yielding {
		// If the loop is ready again at once, parking wakes no other thread. Without this yield, the timers of an idle P
		// would then not fire.
		runtime.Gosched()
	}
	if due := now.Add(timeout); timeout > 0 && (!now.Before(p.due) || due.Before(p.due)) {
		p.due = due
		sockets.SetTimer(p.timerfd, timeout)
	}
	if timeout == 0 && !p.yielding {
		p.poll(0)
	} else {
		_ = p.raw.Read(p.poll) // cannot fail: the file is open and has no deadline
		if p.parked {
			p.resumed = time.Now()
		}
	}
	onlyTimer := p.ready == 1 && eventKind(p.events[0].Pad) == timerEvent
	if p.ready > 0 && !onlyTimer {
		wakeMonitor() // A request may start long work, which must be preemptible so that others are served.
	}
	return p.ready
}

// enter registers the loop's epoll with the runtime's poller, if it is not yet registered, and reports whether wait may
// be called. It fails if no descriptor is free.
func (p *parker) enter() bool {
	if p.file != nil {
		return true
	}
	fd, err := unix.FcntlInt(uintptr(p.epfd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return false
	}
	err = unix.SetNonblock(fd, true) // os.NewFile registers only non-blocking descriptors.
	p.file = os.NewFile(uintptr(fd), "epoll")
	if err == nil {
		err = p.file.SetReadDeadline(time.Time{}) // fails unless the poller has registered the file
	}
	if err == nil {
		p.raw, err = p.file.SyscallConn()
	}
	if err != nil {
		p.leave()
	}
	return err == nil
}

// leave undoes enter: it removes the loop's epoll from the runtime's poller. While it is registered there, each request
// also wakes a runtime thread, which adds a quarter to a busy loop's cost.
func (p *parker) leave() {
	if p == nil || p.file == nil {
		return
	}
	_ = p.file.Close() // nothing was written, so the error does not matter
	p.file = nil
}

func (p *parker) close() {
	if p != nil {
		p.leave()
		_ = unix.Close(p.timerfd)
	}
}
