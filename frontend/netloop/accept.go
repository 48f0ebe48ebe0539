package netloop

import (
	"time"

	"golang.org/x/sys/unix"
)

// accept takes new connections from a listener, a bounded number per loop iteration, and gives them to the loops in
// rotation.
func (s *Server) accept(l *Loop, fd int) {
	ln, ok := s.listenerOf(fd)
	if !ok {
		return
	}
	turn := s.acceptMax.Load()
	if ln.secure {
		turn = s.acceptTLSMax.Load()
	}
	for range turn {
		conn, sa, err := unix.Accept4(fd, unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC)
		switch err {
		case nil:
		case unix.EINTR, unix.ECONNABORTED:
			continue
		case unix.EMFILE, unix.ENFILE, unix.ENOBUFS, unix.ENOMEM:
			s.rest(l, err)
			return
		default: // EAGAIN: no more pending connections
			return
		}
		s.accepted.Add(1)
		c := s.newConn(conn, sa, ln)
		active := int(s.active.Load())
		c.loop = s.Loops()[s.nextLoop%active]
		s.nextLoop = (s.nextLoop + 1) % active
		if ln.secure {
			s.shake(c)
		} else if c.loop == l {
			l.open(c)
		} else {
			c.loop.inbox.adopt(c)
		}
	}
}

func (s *Server) newConn(fd int, sa unix.Sockaddr, ln listener) *Conn {
	c := &Conn{fd: int32(fd), bufferPos: -1}
	c.limits.Store(s.limits)
	if ln.path != "" {
		c.unix = true
		c.remote, c.local = ln.addr, ln.addr
		return c
	}
	c.remote = tcpAddress(sa)
	c.local = ln.addr
	if ln.isWildcard {
		if bound, err := unix.Getsockname(fd); err == nil {
			c.local = tcpAddress(bound)
		}
	}
	ln.options.ensure(fd, time.Duration(s.keepAlive.Load()))
	return c
}

// rest stops watching the listeners for acceptPause, after accept has run out of descriptors or memory. Otherwise epoll
// would keep reporting the pending connections, and the loop would spin.
func (s *Server) rest(l *Loop, cause error) {
	s.resting = true
	s.restUntil = l.now + acceptPause
	s.warn("connections cannot be accepted for now", cause)
	s.eachListener(func(ln listener) { _ = unix.EpollCtl(l.epfd, unix.EPOLL_CTL_DEL, ln.fd, nil) })
}

// retryAccept watches the listeners again once the pause begun by rest is over.
func (s *Server) retryAccept(l *Loop) {
	if l.Index != 0 || !s.resting || l.now < s.restUntil {
		return
	}
	s.resting = false
	// A listener opened during the pause is already watched, so the error is ignored.
	s.eachListener(func(ln listener) { _ = epollAdd(l.epfd, ln.fd, unix.EPOLLIN, listenerEvent) })
}

func (s *Server) eachListener(f func(listener)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, ln := range s.mu.listeners {
		f(ln)
	}
}
