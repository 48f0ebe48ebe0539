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

// parker lets a loop wait in the Go runtime's poller, like any goroutine that reads a socket. A loop that waits in a
// system call of its own answers sooner, but keeps the runtime's monitor thread awake: a hundred wake-ups a second.
type parker struct {
	epfd     int
	events   []unix.EpollEvent
	timerfd  int       // in the loop's epoll, and ends a wait: a timer of the runtime would wake its monitor thread too
	due      time.Time // the timer is set to
	file     *os.File  // a second descriptor of the loop's epoll, which is readable while that has events; see enter
	raw      syscall.RawConn
	poll     func(uintptr) bool // made once, so that a wait allocates nothing
	ready    int                // events that poll has found
	yielding bool               // the next poll is to park the loop, whatever is ready
	parked   bool               // the wait under way has
	resumed  time.Time          // the loop last came back from being parked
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
			_, _ = unix.Write(eventfd, one[:]) // a new event, which ends the wait at the poller's next look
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
	// busyMax is how long a loop runs without parking. The runtime looks at other goroutines' sockets only when a P has
	// nothing to run, and there may be a single P.
	busyMax = time.Millisecond
	// idleTurns is how many turns an idle loop has between two sweeps. Beyond that, parking costs more than it saves.
	idleTurns = 8
)

// wait returns the number of events. If there are none it waits, for the timeout at most.
func (p *parker) wait(timeout time.Duration) int {
	now := time.Now()
	p.ready = 0
	p.parked = false
	p.yielding = now.Sub(p.resumed) > busyMax
	if p.yielding {
		// A loop that is ready again at once wakes no other thread by parking, so the timers of an idle P would not fire.
		runtime.Gosched()
	}
	if due := now.Add(timeout); timeout > 0 && (!now.Before(p.due) || due.Before(p.due)) {
		p.due = due
		sockets.SetTimer(p.timerfd, timeout)
	}
	if timeout == 0 && !p.yielding {
		p.poll(0)
	} else {
		_ = p.raw.Read(p.poll) // it has no deadline, and the file is open
		if p.parked {
			p.resumed = time.Now()
		}
	}
	onlyTimer := p.ready == 1 && eventKind(p.events[0].Pad) == timerEvent
	if p.ready > 0 && !onlyTimer {
		wakeMonitor() // a request may start long work, beside which others are to be served without delay
	}
	return p.ready
}

// enter has the runtime's poller watch the loop's epoll, unless it does, and reports whether wait may be called. That
// fails without a free descriptor.
func (p *parker) enter() bool {
	if p.file != nil {
		return true
	}
	fd, err := unix.FcntlInt(uintptr(p.epfd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return false
	}
	err = unix.SetNonblock(fd, true) // which has os.NewFile register it
	p.file = os.NewFile(uintptr(fd), "epoll")
	if err == nil {
		err = p.file.SetReadDeadline(time.Time{}) // fails unless it is registered
	}
	if err == nil {
		p.raw, err = p.file.SyscallConn()
	}
	if err != nil {
		p.leave()
	}
	return err == nil
}

// leave undoes enter. While the poller watches, each request wakes a thread of the runtime, which costs a busy loop a
// quarter more.
func (p *parker) leave() {
	if p == nil || p.file == nil {
		return
	}
	_ = p.file.Close() // nothing was written
	p.file = nil
}

func (p *parker) close() {
	if p != nil {
		p.leave()
		_ = unix.Close(p.timerfd)
	}
}
