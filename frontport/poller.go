package frontport

import (
	"fmt"
	"net"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
)

// poller holds an event loop's epoll descriptor, and bell, an eventfd through which other goroutines wake the loop.
type poller struct{ epoll, bell int }

func newPoller() (p poller, err error) {
	if p.epoll, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		return p, fmt.Errorf("epoll_create: %w", err)
	}
	if p.bell, err = unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK); err == nil {
		err = unix.EpollCtl(p.epoll, unix.EPOLL_CTL_ADD, p.bell, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(p.bell)})
	}
	if err != nil {
		p.closePoller()
		return p, fmt.Errorf("eventfd: %w", err)
	}
	return p, nil
}

// wake interrupts the loop's epoll wait. Any goroutine may call it.
func (p poller) wake() {
	// If the write fails because the eventfd is full, the loop wakes anyway.
	_, _ = unix.Write(p.bell, []byte{1, 0, 0, 0, 0, 0, 0, 0})
}

// hasRung reports whether events include a wake-up through bell, and if so resets the eventfd.
func (p poller) hasRung(events []unix.EpollEvent) bool {
	if !slices.ContainsFunc(events, func(e unix.EpollEvent) bool { return e.Fd == int32(p.bell) }) {
		return false
	}
	var count [8]byte
	_, _ = unix.Read(p.bell, count[:]) // The read only resets the counter; its value is irrelevant.
	return true
}

func (p poller) closePoller() { _, _ = unix.Close(p.epoll), unix.Close(p.bell) }

// duplicate returns a copy of a connection's file descriptor.
func duplicate(conn net.Conn) (int32, error) { return sockets.Duplicate(conn.(socket)) }

// connOf turns a socket into a connection. It always closes fd.
func connOf(fd int) (net.Conn, error) {
	file := os.NewFile(uintptr(fd), "client")
	defer file.Close()
	return net.FileConn(file)
}
