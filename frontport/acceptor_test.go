package frontport

import (
	"errors"
	"io"
	"math"
	"net"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"valkey/internal/sockets"
	"valkey/testenv"
)

// From the second client on, the primary is known to keep sessions, and the acceptor admits clients by itself.
func TestAcceptorCountsItsClientsAndCloses(t *testing.T) {
	const most = 4
	l, orders := listen(t), make(chan Order, 1)
	server := &linkless{takes: math.MaxUint64}
	start(t, l, serve(t, server.handle), func(o *Options) {
		o.KeepSessions, o.MaxClients = true, most
		o.Orders = orders
	})
	var c net.Conn
	for range most {
		c = connect(t, l)
		_, _ = io.WriteString(c, "hello") // A failure shows in the echo.
		expect(t, c, "hello")
	}
	if got := lastWords(t, l); !strings.Contains(got, string(errMaxClients)) {
		t.Errorf("one more client gets %q", got)
	}
	orders <- Retire
	testenv.Eventually(t, patience, "the port is closed", func() bool {
		late, err := net.Dial("tcp", l.Addr().String())
		if err == nil {
			late.Close()
		}
		return err != nil
	})
	_, _ = io.WriteString(c, "still")
	expect(t, c, "still")
}

func TestClientsInheritTheOptionsOfATunedListener(t *testing.T) {
	l := listen(t)
	listener, err := sockets.Duplicate(l.(*net.TCPListener))
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(int(listener))
	if err := errors.Join(tune(int(listener)), unix.SetNonblock(int(listener), false)); err != nil {
		t.Fatal(err)
	}
	connect(t, l)
	fd, _, err := unix.Accept(int(listener))
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	for name, o := range map[string]struct{ level, option, want int }{
		"TCP_NODELAY":  {unix.IPPROTO_TCP, unix.TCP_NODELAY, 1},
		"SO_KEEPALIVE": {unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1},
		"TCP_KEEPIDLE": {unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, 15},
	} {
		if got, err := unix.GetsockoptInt(fd, o.level, o.option); got != o.want || err != nil {
			t.Errorf("%s is %d: %v", name, got, err)
		}
	}
}
