// Package sockets reads and writes non-blocking sockets with raw system calls, which bypass the Go scheduler. Notifying
// the scheduler wakes the runtime's monitor thread (sysmon), which costs more than a small message. A call that can
// block is never raw. A program that waits in the runtime's poller between raw calls must bound the monitor's sleep, as
// netloop does.
//
// Linux only.
package sockets

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// otherMask is a signal mask whose only purpose is to differ from the thread's own: see HonorStop. It blocks SIGWINCH,
// which other threads can take.
var otherMask uint64 = 1 << (unix.SIGWINCH - 1)

// HonorStop stops the calling thread if the process has been sent SIGSTOP. Called between a read and its use, it keeps
// the process from answering what was sent after kill(2) had returned. Waiter.Wait and Poll include it.
//
// Linux hands the signal to the main thread, and the others keep running until that one is scheduled: milliseconds on
// a busy machine. But a thread that changes its signal mask checks the signals pending for the whole process, and
// ppoll(2) and epoll_pwait(2) restore the mask as they return.
func HonorStop() {
	var timeout unix.Timespec
	_, _, _ = unix.RawSyscall6(unix.SYS_PPOLL, 0, 0, uintptr(unsafe.Pointer(&timeout)),
		uintptr(unsafe.Pointer(&otherMask)), unsafe.Sizeof(otherMask), 0) // The only possible error is EINTR.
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
