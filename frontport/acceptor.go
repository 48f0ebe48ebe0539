package frontport

import (
	"errors"
	"net"
	"net/netip"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"valkey/frontport/core"
	"valkey/internal/sockets"
)

// acceptor is a listening socket on which an event loop accepts clients itself. A client that needs no wait, as is
// usual, then becomes a session without a goroutine and with fewer system calls. It implements core.Owner.
type acceptor struct {
	socket *wire
	isUnix bool
	// isReadable is set from an event until the loop accepts.
	isReadable bool
	// isTuned is set once the clients that came before tune have been accepted.
	isTuned bool
}

// tune sets the options that package net gives a connection. Accepted sockets inherit them.
func tune(listener int) error {
	const probeSeconds, probes = 15, 9
	return errors.Join(
		unix.SetsockoptInt(listener, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1),
		unix.SetsockoptInt(listener, unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1),
		unix.SetsockoptInt(listener, unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, probeSeconds),
		unix.SetsockoptInt(listener, unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, probeSeconds),
		unix.SetsockoptInt(listener, unix.IPPROTO_TCP, unix.TCP_KEEPCNT, probes),
	)
}

// openAcceptor takes over a listener for the first loop, and reports whether it has. Clients with TLS need a goroutine
// for their handshake anyway.
func (d *dispatcher) openAcceptor(listener net.Listener) bool {
	a := &acceptor{isUnix: isUnix(listener.Addr())}
	raw, ok := listener.(syscall.Conn)
	if !ok || d.port.options.SessionTLS != nil && !a.isUnix {
		return false
	}
	fd, err := sockets.Duplicate(raw)
	if err != nil {
		return false
	}
	a.socket = &wire{fd: fd}
	l := d.loops[0]
	open := func() {
		l.acceptors = append(l.acceptors, a)
		l.add(a.socket, a)
		a.socket.Watch(true)
	}
	if !a.isUnix && tune(int(fd)) != nil || !l.post(d.ctx, open) {
		a.socket.Close()
		return false
	}
	_ = listener.Close() // The duplicate keeps the socket open.
	return true
}

// closeAcceptors returns once no more clients are accepted, or the front port stops.
func (d *dispatcher) closeAcceptors() {
	l, closed := d.loops[0], make(chan struct{})
	l.post(d.ctx, func() {
		for _, a := range l.acceptors {
			a.socket.Close()
		}
		l.acceptors = nil
		close(closed)
	})
	select {
	case <-closed:
	case <-d.ctx.Done():
	}
}

func (a *acceptor) Serve(bool) { a.isReadable = true }

// accept takes up to acceptMax of the clients that are waiting.
func (a *acceptor) accept() {
	a.isReadable = false
	for range acceptMax {
		fd, remote, err := unix.Accept4(int(a.socket.fd), unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC)
		if err == nil {
			err = a.welcome(fd, remote)
		}
		if errors.Is(err, unix.EAGAIN) {
			a.isTuned = true
			return
		}
		if err != nil && !errors.Is(err, unix.ECONNABORTED) {
			a.rest(err)
			return
		}
	}
}

// rest stops watching the socket for acceptPause, or the clients that cannot be accepted would keep the loop spinning.
func (a *acceptor) rest(cause error) {
	w, d := a.socket, a.socket.loop.dispatcher
	d.port.warnOfAccept(cause)
	w.Watch(false)
	d.port.running.Go(func() {
		<-time.After(acceptPause)
		w.loop.post(d.ctx, func() {
			if !w.dropped {
				w.Watch(true)
			}
		})
	})
}

// welcome begins a session for a new client at once if it can, and otherwise leaves the client to port.welcome.
func (a *acceptor) welcome(fd int, remote unix.Sockaddr) error {
	l := a.socket.loop
	d := l.dispatcher
	address, from, ok := a.identify(fd, remote)
	if ok && l.route.keepsSessions() && d.port.seat() {
		d.begin(l, &wire{fd: int32(fd)}, address, from, 0)
		return nil
	}
	client, err := connOf(fd)
	switch {
	case err != nil:
		return err
	case client.RemoteAddr() == nil: // The client has reset the connection.
		return client.Close()
	}
	d.port.welcome(d.ctx, client)
	return nil
}

// identify returns a new client's address and entry. ok is false if its socket needs package net.
func (a *acceptor) identify(fd int, remote unix.Sockaddr) (address netip.AddrPort, from core.Entry, ok bool) {
	if a.isUnix {
		return unixAddress, unixEntry, true
	}
	local, err := unix.Getsockname(fd)
	address, isPlain := plainAddress(remote)
	entered, isPlainToo := plainAddress(local)
	from = core.Entry{Local: entered, IsRemote: !address.Addr().IsLoopback()}
	return address, from, err == nil && isPlain && isPlainToo && a.isTuned
}

// plainAddress converts an IP address that has no zone.
func plainAddress(a unix.Sockaddr) (address netip.AddrPort, ok bool) {
	switch a := a.(type) {
	case *unix.SockaddrInet4:
		return netip.AddrPortFrom(netip.AddrFrom4(a.Addr), uint16(a.Port)), true
	case *unix.SockaddrInet6:
		return netip.AddrPortFrom(netip.AddrFrom16(a.Addr).Unmap(), uint16(a.Port)), a.ZoneId == 0
	}
	return address, false
}
