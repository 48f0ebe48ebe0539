package sockets

import (
	"fmt"
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Ticker is a periodic kernel timer (timerfd) that is waited for like a socket. It replaces time.Ticker, each expiry of
// which also wakes the runtime's monitor thread, which then polls for a while; in an idle process that costs more than
// the tick's own work.
type Ticker struct {
	file *os.File
	raw  syscall.RawConn
}

// NewTicker starts a Ticker with the given period.
func NewTicker(period time.Duration) (*Ticker, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create a timer: %w", err)
	}
	t := &Ticker{file: os.NewFile(uintptr(fd), "timer")}
	every := unix.NsecToTimespec(int64(period))
	if err = unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Interval: every, Value: every}, nil); err == nil {
		t.raw, err = t.file.SyscallConn()
	}
	if err != nil {
		t.Stop()
		return nil, fmt.Errorf("set a timer: %w", err)
	}
	return t, nil
}

// Wait waits for the next tick, and reports false once the ticker is stopped. Ticks that were missed count as one.
func (t *Ticker) Wait() bool { return t.raw.Read(Drain) == nil }

// SetTimer arms the timerfd fd to expire once, after the given duration.
func SetTimer(fd int, after time.Duration) {
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(after))}
	_, _, _ = unix.RawSyscall6(unix.SYS_TIMERFD_SETTIME, uintptr(fd), 0, uintptr(unsafe.Pointer(&spec)), 0, 0, 0)
}

// Drain reads the counter of a non-blocking timerfd or eventfd, and reports whether it was non-zero.
func Drain(fd uintptr) bool {
	var count uint64
	_, _, errno := unix.RawSyscall(unix.SYS_READ, fd, uintptr(unsafe.Pointer(&count)), unsafe.Sizeof(count))
	return errno == 0
}

// Stop stops the ticker, and makes Wait return false. Any goroutine may call it.
func (t *Ticker) Stop() { _ = t.file.Close() } // A timer has no data that Close could lose.
