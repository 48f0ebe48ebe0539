package frontport

import (
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// beatsBegin is the origin of the grids on which the timers of all ports end, so that one wake-up serves them all.
var beatsBegin = time.Now()

// untilBeat returns the time until the next multiple of period.
func untilBeat(period time.Duration) time.Duration { return period - time.Since(beatsBegin)%period }

// loopWaiter waits for the events of a loop. A busy loop blocks its thread in epoll, which is fastest. For a quiet loop
// that costs far more than its pings do, and a cluster has a loop for each shard. So a quiet one is parked: it waits in
// the runtime's poller, where one thread serves all of them. It must leave that when it is busy, or each event would
// wake that thread too.
type loopWaiter struct {
	epoll   int
	mayPark bool

	busy sockets.Waiter
	// parked is a copy of epoll that the runtime watches, or nil.
	parked *os.File
	raw    syscall.RawConn
	// turns counts the waits with events since countedFrom.
	turns       int
	countedFrom time.Time
}

// wait fills events and returns their number. It returns 0 after the timeout, or up to parkedBeat later.
func (w *loopWaiter) wait(events []unix.EpollEvent, timeout time.Duration) (n int) {
	if w.mayPark {
		w.review()
	}
	if w.parked == nil || timeout == 0 {
		n = w.busy.Wait(w.epoll, events, timeout)
	} else {
		n = w.waitParked(events, timeout)
	}
	w.turns += min(n, 1)
	return n
}

func (w *loopWaiter) waitParked(events []unix.EpollEvent, timeout time.Duration) (n int) {
	deadline := time.Now().Add(timeout)
	if timeout > 2*parkedBeat {
		deadline = deadline.Add(parkedBeat - deadline.Sub(beatsBegin)%parkedBeat)
	}
	_ = w.parked.SetReadDeadline(deadline) // park has tried that.
	_ = w.raw.Read(func(uintptr) bool {    // The only error is the timeout.
		n = sockets.Poll(w.epoll, events)
		return n > 0
	})
	return n
}

func (w *loopWaiter) review() {
	isBusy := w.turns >= quietTurnsMax
	if isBusy {
		w.unpark()
	}
	if time.Since(w.countedFrom) < time.Second {
		return
	}
	w.turns, w.countedFrom = 0, time.Now()
	if !isBusy && w.parked == nil {
		w.park()
	}
}

// park does nothing if there is no descriptor to spare.
func (w *loopWaiter) park() {
	fd, err := unix.FcntlInt(uintptr(w.epoll), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return
	}
	_ = unix.SetNonblock(fd, true) // The runtime watches only such files. If it does not, the deadline fails below.
	w.parked = os.NewFile(uintptr(fd), "epoll")
	if w.raw, err = w.parked.SyscallConn(); err != nil || w.parked.SetReadDeadline(time.Time{}) != nil {
		w.unpark()
	}
}

func (w *loopWaiter) unpark() {
	if w.parked != nil {
		_ = w.parked.Close() // It is only a copy.
		w.parked = nil
	}
}
