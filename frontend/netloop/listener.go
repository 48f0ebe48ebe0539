package netloop

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"os/user"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// listener is a listening socket.
type listener struct {
	fd int
	// host is the address as written in `bind`, without the dash. With port, it identifies the listener.
	host string
	port int
	// path is set for a Unix socket.
	path string
	// addr is the address to which the socket is actually bound.
	addr string
	// isWildcard says that addr stands for all addresses of a family, so that each connection has its own.
	isWildcard bool
	// options is nil for a Unix socket.
	options *tcpOptions
	// secure says that every connection begins with a TLS handshake.
	secure bool
}

// Listen opens a TCP socket for each word of a `bind` list and starts accepting. After an error none of them is open. A
// word is an IPv4 or IPv6 address, a host name, or `*` or `::*` for every address of a family; a leading dash allows
// the address to be missing. Families that the kernel lacks are skipped. Port 0 lets the kernel choose.
func (s *Server) Listen(binds []string, port int) error { return s.listen(binds, port, false) }

func (s *Server) listen(binds []string, port int, secure bool) error {
	opened, err := s.openAll(binds, port, nil, secure)
	if err != nil {
		return err
	}
	return s.install(opened)
}

// Rebind changes the TCP listeners to binds and port. It keeps those that match, opens the new ones, and then closes
// the rest. After an error the listeners are unchanged.
func (s *Server) Rebind(binds []string, port int) error { return s.rebind(binds, port, false) }

func (s *Server) rebind(binds []string, port int, secure bool) error {
	s.mu.Lock()
	current := slices.Clone(s.mu.listeners)
	s.mu.Unlock()
	var keep, drop []listener
	for _, ln := range current {
		wanted := slices.ContainsFunc(binds, func(w string) bool { return parseBind(w).host == ln.host })
		switch {
		case ln.path != "" || ln.secure != secure:
		case wanted && ln.port == port:
			keep = append(keep, ln)
		default:
			drop = append(drop, ln)
		}
	}
	opened, err := s.openAll(binds, port, keep, secure)
	if err == nil {
		s.remove(drop)
		return s.install(opened)
	}
	onPort := func(ln listener) bool { return ln.port == port }
	if !errors.Is(err, unix.EADDRINUSE) || !slices.ContainsFunc(drop, onPort) {
		return err
	}
	// An old listener may be in the way, since `*` and 127.0.0.1 cannot share a port. Close the old ones first, and retry.
	s.remove(drop)
	if opened, err = s.openAll(binds, port, keep, secure); err == nil {
		return s.install(opened)
	}
	for _, ln := range drop {
		if again := s.listen([]string{ln.host}, ln.port, secure); again != nil {
			s.warn("a listener that was closed for another cannot be opened again", again)
		}
	}
	return err
}

// ListenUnix listens on a Unix socket at path, replacing any file there. perm 0 leaves the mode to the umask; group may
// be empty.
func (s *Server) ListenUnix(path string, perm fs.FileMode, group string) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cannot replace the Unix socket: %w", err)
	}
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return fmt.Errorf("cannot create a Unix socket: %w", err)
	}
	if err := s.bindUnix(fd, path, perm, group); err != nil {
		_ = unix.Close(fd)
		return fmt.Errorf("cannot listen on %s: %w", path, err)
	}
	return s.install([]listener{{fd: fd, path: path, addr: unixAddress(path)}})
}

func (s *Server) bindUnix(fd int, path string, perm fs.FileMode, group string) error {
	if err := unix.Bind(fd, &unix.SockaddrUnix{Name: path}); err != nil {
		return err
	}
	if perm != 0 {
		if err := unix.Chmod(path, uint32(perm)); err != nil {
			return fmt.Errorf("unixsocketperm: %w", err)
		}
	}
	if group != "" {
		if err := setGroup(path, group); err != nil {
			return fmt.Errorf("unixsocketgroup: %w", err)
		}
	}
	return unix.Listen(fd, int(s.backlog.Load()))
}

// setGroup changes a file's group. A sandbox may forbid any chown, so it does nothing if the group is already right.
func setGroup(path, group string) error {
	g, err := user.LookupGroup(group)
	if err != nil {
		return err
	}
	gid, err := strconv.Atoi(g.Gid)
	if err != nil {
		return err
	}
	var stat unix.Stat_t
	if unix.Stat(path, &stat) == nil && int(stat.Gid) == gid {
		return nil
	}
	if err := unix.Chown(path, -1, gid); err != nil {
		return fmt.Errorf("%w; the server's user must be a member of %s, and its service must allow chown", err, group)
	}
	return nil
}

// CloseListeners stops accepting and removes Unix sockets from the file system. Connections live on.
func (s *Server) CloseListeners() {
	s.mu.Lock()
	all := slices.Clone(s.mu.listeners)
	s.mu.Unlock()
	s.remove(all)
}

// Addrs returns the addresses that are listened on. Any goroutine may call it.
func (s *Server) Addrs() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var addrs []string
	for _, ln := range s.mu.listeners {
		addrs = append(addrs, ln.addr)
	}
	return addrs
}

// listensOn reports whether a new connection to a local TCP address would be accepted, with or without TLS.
func (s *Server) listensOn(local string, secure bool) bool {
	to, _ := netip.ParseAddrPort(local) // On an error, the zero address matches no listener.
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.mu.listeners, func(ln listener) bool {
		at, err := netip.ParseAddrPort(ln.addr)
		onAll := at.Addr().IsUnspecified() && at.Addr().Is4() == to.Addr().Is4() && at.Port() == to.Port()
		return err == nil && ln.secure == secure && (at == to || onAll)
	})
}

// openAll opens a socket for each of binds that is not already in have. After an error it leaves none of them open.
func (s *Server) openAll(binds []string, port int, have []listener, secure bool) (opened []listener, err error) {
	for _, word := range binds {
		b := parseBind(word)
		if slices.ContainsFunc(have, func(ln listener) bool { return ln.host == b.host && ln.port == port }) {
			continue
		}
		ln, err := s.openTCP(b, port)
		ln.secure = secure
		if err == nil {
			opened = append(opened, ln)
			continue
		}
		err = fmt.Errorf("cannot listen on %s:%d: %w", b.host, port, err)
		if b.optional && errors.Is(err, unix.EADDRNOTAVAIL) || isUnsupported(err) {
			s.warn("Skipping an address that is not available", err)
			continue
		}
		for _, ln := range opened {
			_ = unix.Close(ln.fd)
		}
		return nil, err
	}
	return opened, nil
}

func isUnsupported(err error) bool {
	for _, errno := range []unix.Errno{unix.ENOPROTOOPT, unix.EPROTONOSUPPORT, unix.ESOCKTNOSUPPORT,
		unix.EPFNOSUPPORT, unix.EAFNOSUPPORT} {
		if errors.Is(err, errno) {
			return true
		}
	}
	return false
}

func (s *Server) openTCP(b bindAddress, port int) (listener, error) {
	sa, err := b.resolve(port)
	if err != nil {
		return listener{}, err
	}
	family, proto := unix.AF_INET, 0
	if b.isV6() {
		family = unix.AF_INET6
	}
	if s.mptcp {
		proto = unix.IPPROTO_MPTCP
	}
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, proto)
	if err != nil {
		return listener{}, fmt.Errorf("socket: %w", err)
	}
	options := newTCPOptions(fd, time.Duration(s.keepAlive.Load()), s.mptcp)
	if err := s.bindTCP(fd, sa, b.isV6()); err != nil {
		_ = unix.Close(fd)
		return listener{}, err
	}
	ln := listener{fd: fd, host: b.host, port: port, addr: "?:0", options: options}
	if bound, err := unix.Getsockname(fd); err == nil {
		ln.addr = tcpAddress(bound)
	}
	at, err := netip.ParseAddrPort(ln.addr)
	ln.isWildcard = err != nil || at.Addr().Unmap().IsUnspecified()
	return ln, nil
}

func (s *Server) bindTCP(fd int, sa unix.Sockaddr, v6 bool) error {
	if v6 {
		if err := unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, 1); err != nil {
			return fmt.Errorf("set IPV6_V6ONLY: %w", err)
		}
	}
	if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1); err != nil {
		return fmt.Errorf("set SO_REUSEADDR: %w", err)
	}
	if err := unix.Bind(fd, sa); err != nil {
		return err
	}
	if err := unix.Listen(fd, int(s.backlog.Load())); err != nil {
		return err
	}
	if s.mark != 0 {
		if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_MARK, s.mark); err != nil {
			s.warn("socket mark cannot be set", err)
		}
	}
	return nil
}

// install registers the opened listeners with loop 0, which accepts all connections.
func (s *Server) install(opened []listener) error {
	s.mu.Lock()
	s.mu.listeners = append(s.mu.listeners, opened...)
	s.mu.Unlock()
	for _, ln := range opened {
		if err := epollAdd(s.Loops()[0].epfd, ln.fd, unix.EPOLLIN, listenerEvent); err != nil {
			s.remove(opened)
			return fmt.Errorf("watch %s: %w", ln.addr, err)
		}
	}
	return nil
}

func (s *Server) remove(gone []listener) {
	s.mu.Lock()
	s.mu.listeners = slices.DeleteFunc(s.mu.listeners, func(ln listener) bool { return slices.Contains(gone, ln) })
	s.mu.Unlock()
	for _, ln := range gone {
		_ = unix.Close(ln.fd) // Closing also removes it from epoll.
		if ln.path != "" {
			_ = os.Remove(ln.path) // it may be gone already
		}
	}
}

// listenerOf returns the listener with descriptor fd. ok is false if it was closed after epoll reported it.
func (s *Server) listenerOf(fd int) (ln listener, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(s.mu.listeners, func(ln listener) bool { return ln.fd == fd })
	if i < 0 {
		return listener{}, false
	}
	return s.mu.listeners[i], true
}
