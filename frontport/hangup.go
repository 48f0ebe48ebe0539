package frontport

import (
	"net"

	"golang.org/x/sys/unix"

	"valkey/frontport/core"
)

// This file finds out whether a client that waits for a primary is still there, without reading its requests.

// hasHungUp reports whether a socket's peer has closed its side, even if unread input precedes the EOF.
func hasHungUp(fd int32) bool {
	polls := []unix.PollFd{{Fd: fd, Events: unix.POLLRDHUP}}
	_, _ = unix.Poll(polls, 0) // The call can fail with EINTR only if there is no event.
	return polls[0].Revents != 0
}

// widenWindow lets a socket receive as much unread input as the kernel allows, half of the maximum in tcp_rmem, so that
// an EOF behind a large request arrives. The kernel also bounds the sum for all clients, who have not logged in yet.
// A failure only leaves the window as it was.
func widenWindow(fd int32) {
	// A high low-water mark grows the buffer for good. SO_RCVBUF has a far lower cap, and would end autotuning.
	_ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVLOWAT, core.DetachedAheadMax)
	_ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVLOWAT, 1)
	_, _, _ = unix.Recvfrom(int(fd), make([]byte, 1), unix.MSG_PEEK|unix.MSG_DONTWAIT) // This announces the new window.
}

// hasLeft is hasHungUp for a client that no event loop has taken yet.
func hasLeft(client net.Conn) bool {
	left := true
	onSocket(client, func(fd int32) { left = hasHungUp(fd) })
	return left
}

// onSocket calls use with the descriptor of client, unless that is closed.
func onSocket(client net.Conn, use func(fd int32)) {
	if raw, err := client.(socket).SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { use(int32(fd)) })
	}
}
