package sockets

import "golang.org/x/sys/unix"

// Endpoints are the two addresses of a TCP connection.
type Endpoints struct{ local, remote unix.Sockaddr }

// EndpointsOf returns those of an open connection.
func EndpointsOf(fd int32) (e Endpoints) {
	// A connection that has ended has no peer, and needs no reset.
	e.local, _ = unix.Getsockname(int(fd))
	e.remote, _ = unix.Getpeername(int(fd))
	return e
}

// Reset ends the peer's side of a connection that is closed here, and whose reset may have been lost. It sends a SYN
// between the same addresses. A peer that still has the connection answers with an acknowledgement, to which the kernel
// replies with a reset (RFC 9293, section 3.5.1). It does not wait, and a failure leaves the peer as it was.
func (e Endpoints) Reset() {
	if e.local == nil || e.remote == nil {
		return
	}
	family := unix.AF_INET6
	if _, is4 := e.remote.(*unix.SockaddrInet4); is4 {
		family = unix.AF_INET
	}
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return
	}
	defer unix.Close(fd) //nolint:errcheck // The descriptor is gone either way.
	DiscardOnClose(int32(fd))
	if bindShared(fd, e.local) == nil {
		_ = unix.Connect(fd, e.remote) // The SYN has left by the time that this reports EINPROGRESS.
	}
}

// bindShared gives a socket its source address. A plain bind fails if a connection to any other peer has that port. So
// from Linux 6.3 on, the port is left to connect, with a range that has no other.
func bindShared(fd int, local unix.Sockaddr) error {
	var port *int
	switch a := local.(type) {
	case *unix.SockaddrInet4:
		a = new(*a)
		local, port = a, &a.Port
	case *unix.SockaddrInet6:
		a = new(*a)
		local, port = a, &a.Port
	default:
		return unix.EAFNOSUPPORT
	}
	if unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_LOCAL_PORT_RANGE, *port<<16|*port) == nil &&
		unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_BIND_ADDRESS_NO_PORT, 1) == nil {
		*port = 0
	}
	return unix.Bind(fd, local)
}
