package netloop

import (
	"net"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestConnectionsHaveTheirOptions changes tcp-keepalive between connections. Each must get the value of its own time,
// whether it inherits that from the listener or not.
func TestConnectionsHaveTheirOptions(t *testing.T) {
	for _, seconds := range [][]int{{300, 300, 60, 0, 300}, {0, 0, 2, 0}} {
		h := &echo{}
		s := start(t, Config{KeepAlive: time.Duration(seconds[0]) * time.Second}, h)
		for _, keepAlive := range seconds {
			s.SetKeepAlive(time.Duration(keepAlive) * time.Second)
			conn := dial(t, s)
			conn.send("PING\r\n")
			conn.expect("+PONG")
			checkTCPOptions(t, theOnly(t, h).FD(), keepAlive)
			conn.Close()
			eventually(t, "the connection is closed", func() bool { return h.opened() == 0 })
		}
	}
}

// TestOptionsThatAreNotInherited stands for a kernel whose connections do not copy the listener's options, and for a
// Multipath TCP listener of whose connections only some do.
func TestOptionsThatAreNotInherited(t *testing.T) {
	newSocket := func() int {
		fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { unix.Close(fd) })
		return fd
	}
	options := newTCPOptions(newSocket(), time.Minute, false)
	multipath, heir := newTCPOptions(newSocket(), time.Minute, true), newSocket()
	setTCPOptions(heir, 60)
	multipath.ensure(heir, time.Minute)
	for _, listener := range []*tcpOptions{options, options, multipath} {
		fd := newSocket()
		listener.ensure(fd, time.Minute)
		checkTCPOptions(t, fd, 60)
	}
}

func checkTCPOptions(t *testing.T, fd, keepAlive int) {
	t.Helper()
	check := func(level, name, want int) {
		t.Helper()
		if got, err := unix.GetsockoptInt(fd, level, name); err != nil || got != want {
			t.Errorf("with tcp-keepalive %d, option %d is %d (%v), want %d", keepAlive, name, got, err, want)
		}
	}
	check(unix.IPPROTO_TCP, unix.TCP_NODELAY, 1)
	check(unix.SOL_SOCKET, unix.SO_KEEPALIVE, min(keepAlive, 1))
	if keepAlive > 0 {
		check(unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, keepAlive)
		check(unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, max(keepAlive/3, 1))
		check(unix.IPPROTO_TCP, unix.TCP_KEEPCNT, 3)
	}
}

func TestLocalAddressOnAWildcardListener(t *testing.T) {
	h := &echo{}
	s := start(t, Config{}, h)
	if err := s.Listen([]string{"*"}, 0); err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(s.Addrs()[1])
	to := net.JoinHostPort("127.0.0.2", port)
	conn, err := net.Dial("tcp", to)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if got := theOnly(t, h).Local(); got != to {
		t.Errorf("got %s, want %s", got, to)
	}
}
