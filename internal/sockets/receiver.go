package sockets

import (
	"cmp"
	"io"
	"runtime"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Receiver reads a Gated connection, on one goroutine at a time. While input is rare it waits in the runtime's poller,
// which lets an idle process sleep. While input is frequent it is brisk: it waits in the kernel, so that a message
// costs two system calls and wakes one thread.
type Receiver struct {
	// MayBeBrisk suits a reader that makes ordinary system calls between its reads, each of which would otherwise wake
	// the runtime's monitor thread. It needs a P of its own.
	MayBeBrisk bool

	conn *Gated
	// waits is called with true before a wait, and with false before any byte is consumed.
	waits  func(bool)
	waiter Waiter
	// streak counts the reads in a row that have come within briskGap of the one before, at readAt.
	streak  int
	readAt  time.Time
	isBrisk bool

	// The state of one Read, and its callbacks, which are bound once so that it allocates nothing.
	room     []byte
	n        int
	errno    unix.Errno
	onGate   func(uintptr) bool
	onSocket func(uintptr)
}

// Input is frequent after briskAfter reads at gaps below briskGap, and until a wait has lasted briskFor.
const (
	briskAfter = 16
	briskGap   = 4 * time.Millisecond
	briskFor   = 20 * time.Millisecond
)

// NewReceiver returns the reader of conn. It tells waits when it begins and ends a wait.
func NewReceiver(conn *Gated, waits func(bool)) *Receiver {
	r := &Receiver{conn: conn, waits: waits}
	r.onSocket = r.receive
	r.onGate = func(uintptr) bool {
		if conn.rawSocket.Control(r.onSocket) != nil {
			r.errno = unix.EBADF
		}
		return r.errno != unix.EAGAIN || r.isBrisk
	}
	return r
}

// Read implements io.Reader for a b that is not empty. It includes HonorStop.
func (r *Receiver) Read(b []byte) (int, error) {
	r.room = b[:min(len(b), StepMax)]
	err := r.conn.rawGate.Read(r.onGate)
	if fellSilent := err == nil && r.errno == unix.EAGAIN; fellSilent {
		r.isBrisk, r.streak = false, 0
		if err = r.conn.setGate(unix.EPOLL_CTL_ADD); err == nil {
			err = r.conn.rawGate.Read(r.onGate)
		}
	}
	r.room = nil
	switch {
	case err != nil || r.errno != 0:
		return 0, r.conn.failed("read", cmp.Or(err, error(r.errno)))
	case r.n == 0:
		return 0, io.EOF
	case r.MayBeBrisk && !r.isBrisk:
		r.countRead()
	}
	return r.n, nil
}

func (r *Receiver) countRead() {
	now := time.Now()
	if now.Sub(r.readAt) >= briskGap {
		r.streak = 0
	}
	r.streak, r.readAt = r.streak+1, now
	// A wait in the kernel keeps its P for a while, so it would stall the other goroutines if there were only one.
	r.isBrisk = r.streak == briskAfter && runtime.GOMAXPROCS(0) > 1 && r.conn.setGate(unix.EPOLL_CTL_DEL) == nil
}

// receive reads once. If the reader is brisk it waits first, for briskFor at most.
func (r *Receiver) receive(fd uintptr) {
	if r.isBrisk && !r.awaitInput(fd) {
		r.errno = unix.EAGAIN
		return
	}
	r.waits(false)
	r.n, r.errno = Read(int32(fd), r.room)
	if r.errno == unix.EAGAIN {
		r.waits(true)
	} else if !r.isBrisk {
		HonorStop()
	}
}

func (r *Receiver) awaitInput(fd uintptr) bool {
	r.waits(true)
	for left := briskFor; left > 0; {
		timeout := r.waiter.yield(left)
		if r.waiter.hadEvents = await(fd, unix.POLLIN, timeout); r.waiter.hadEvents {
			return true
		}
		left -= timeout
	}
	return false
}

// await waits in the kernel until fd has one of events or has failed, and reports whether it has. It may return early,
// and includes HonorStop.
func await(fd uintptr, events int16, timeout time.Duration) bool {
	poll, limit := unix.PollFd{Fd: int32(fd), Events: events}, unix.NsecToTimespec(int64(timeout))
	return ready(unix.Syscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(&poll)), 1, uintptr(unsafe.Pointer(&limit)),
		uintptr(unsafe.Pointer(&otherMask)), unsafe.Sizeof(otherMask), 0)) > 0
}
