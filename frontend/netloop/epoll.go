package netloop

import (
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
)

type eventKind int32

const (
	connEvent eventKind = iota
	listenerEvent
	wakeEvent
	timerEvent  // edge-triggered, so the timer need not be read
	mergedEvent // The event carries the index of a loop that loop 0 now runs.
)

// newPoller creates an epoll instance, and an eventfd that it watches for wake-ups.
func newPoller() (epfd, eventfd int, err error) {
	if epfd, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		return 0, 0, fmt.Errorf("create epoll: %w", err)
	}
	eventfd, err = unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
	if err != nil {
		_ = unix.Close(epfd)
		return 0, 0, fmt.Errorf("create eventfd: %w", err)
	}
	if err := epollAdd(epfd, eventfd, unix.EPOLLIN, wakeEvent); err != nil {
		_ = unix.Close(epfd)
		_ = unix.Close(eventfd)
		return 0, 0, fmt.Errorf("watch eventfd: %w", err)
	}
	return epfd, eventfd, nil
}

// rawWritev calls writev as a raw system call, bypassing the Go scheduler like the calls of package sockets.
func rawWritev(fd int32, iov []unix.Iovec) (n int, errno unix.Errno) {
	r, _, errno := unix.RawSyscall(unix.SYS_WRITEV, uintptr(fd), uintptr(unsafe.Pointer(&iov[0])), uintptr(len(iov)))
	return int(r), errno
}

func epollAdd(epfd, fd int, events uint32, kind eventKind) error {
	ev := unix.EpollEvent{Events: events, Fd: int32(fd), Pad: int32(kind)}
	return unix.EpollCtl(epfd, unix.EPOLL_CTL_ADD, fd, &ev)
}
