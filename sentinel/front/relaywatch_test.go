package front

import (
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// deafen makes a socket drop all packets, until the result is called.
func deafen(t *testing.T, socket syscall.Conn) (heal func()) {
	t.Helper()
	filter := func(bytesKept uint32) {
		program := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: bytesKept}}
		raw, err := socket.SyscallConn()
		if err == nil {
			_ = raw.Control(func(fd uintptr) { // The socket is open.
				err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, program)
			})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	filter(0)
	return func() { filter(1 << 20) }
}

// relayed returns both ends of a connection through a front port with the shortest timeouts, and the server's listener.
func relayed(t *testing.T) (client, server *net.TCPConn, primary *net.TCPListener) {
	t.Helper()
	var plain net.ListenConfig
	plain.SetMultipathTCP(false) // Such a listener takes no filter.
	listener, err := plain.Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l, primary := listen(t), listener.(*net.TCPListener)
	t.Cleanup(func() { primary.Close() })
	start(t, l, primary.Addr().(*net.TCPAddr), func(o *Options) { o.Wait = 2 * time.Second })
	client = connect(t, l)
	_ = primary.SetDeadline(time.Now().Add(patience))
	server, err = primary.AcceptTCP()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	_ = server.SetDeadline(time.Now().Add(patience))
	return client, server, primary
}

func TestRelayedConnectionOutlastsAnOutage(t *testing.T) {
	t.Parallel()
	client, server, primary := relayed(t)
	healServer, healPrimary := deafen(t, server), deafen(t, primary)
	_, _ = io.WriteString(client, "request")
	_ = client.SetReadDeadline(time.Now().Add(4 * time.Second))
	if _, err := client.Read(make([]byte, 1)); !os.IsTimeout(err) {
		t.Fatalf("in the outage the client gets %v", err)
	}
	healServer()
	healPrimary()
	expect(t, server, "request")
}

func TestForgottenRelayedConnectionIsClosed(t *testing.T) {
	t.Parallel()
	client, server, _ := relayed(t)
	deafen(t, server)
	_, _ = io.WriteString(client, "request")
	expectEnd(t, client)
}

func TestRelayGivesUpWithItsClient(t *testing.T) {
	t.Parallel()
	client, server, primary := relayed(t)
	deafen(t, server)
	deafen(t, primary)
	_, _ = io.WriteString(client, "request")
	_ = client.CloseWrite()
	expectEnd(t, client)
}
