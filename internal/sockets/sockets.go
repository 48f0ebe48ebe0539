// Package sockets reads and writes non-blocking sockets, and waits for them, without telling the Go scheduler: it would
// take the P away and give it back, which costs more than the call. So each call must be short or bounded, and its
// caller is a loop that has little beside it.
//
// Linux only.
package sockets

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// otherMask is a signal mask whose only purpose is to differ from the thread's own: see HonorStop. It holds back
// SIGWINCH, which other threads can take.
var otherMask uint64 = 1 << (unix.SIGWINCH - 1)

// HonorStop stops the calling thread if the process has been sent SIGSTOP. Called between a read and its use, it keeps
// the process from answering what was sent after kill(2) had returned. Wait and WaitYielding include it.
//
// Linux hands the signal to the main thread, and the others keep running until that one is scheduled: milliseconds on
// a busy machine. But a thread that changes its signal mask checks the signals pending for the whole process, and
// ppoll(2) and epoll_pwait(2) restore the mask as they return.
func HonorStop() {
	var timeout unix.Timespec
	_, _, _ = unix.RawSyscall6(unix.SYS_PPOLL, 0, 0, uintptr(unsafe.Pointer(&timeout)),
		uintptr(unsafe.Pointer(&otherMask)), unsafe.Sizeof(otherMask), 0) // it can only be interrupted
}

// Wait fills events and returns how many; 0 after the timeout or an interruption, such as the scheduler's own signal
// when it wants to stop the world.
func Wait(epfd int, events []unix.EpollEvent, timeout time.Duration) int {
	return ready(unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(epfd), uintptr(unsafe.Pointer(&events[0])),
		uintptr(len(events)), ceilMs(timeout), uintptr(unsafe.Pointer(&otherMask)), unsafe.Sizeof(otherMask)))
}

// WaitYielding is Wait for a caller whose P is needed meanwhile. It is the one call here that tells the scheduler.
func WaitYielding(epfd int, events []unix.EpollEvent, timeout time.Duration) int {
	return ready(unix.Syscall6(unix.SYS_EPOLL_PWAIT, uintptr(epfd), uintptr(unsafe.Pointer(&events[0])),
		uintptr(len(events)), ceilMs(timeout), uintptr(unsafe.Pointer(&otherMask)), unsafe.Sizeof(otherMask)))
}

func ceilMs(d time.Duration) uintptr { return uintptr((d + time.Millisecond - 1) / time.Millisecond) }

// ready turns the result of epoll_pwait into a number of events.
func ready(n, _ uintptr, errno unix.Errno) int {
	if errno != 0 {
		return 0
	}
	return int(n)
}

// Read receives into b, which must not be empty.
func Read(fd int32, b []byte) (n int, errno unix.Errno) {
	r, _, errno := unix.RawSyscall6(unix.SYS_RECVFROM, uintptr(fd), uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)),
		0, 0, 0)
	return int(r), errno
}

// Write sends b, which must not be empty.
func Write(fd int32, b []byte) (n int, errno unix.Errno) {
	r, _, errno := unix.RawSyscall6(unix.SYS_SENDTO, uintptr(fd), uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)),
		unix.MSG_NOSIGNAL, 0, 0)
	return int(r), errno
}
