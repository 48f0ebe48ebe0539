package frontport

import (
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"

	"valkey/frontport/core"
	"valkey/frontport/core/paths"
	"valkey/testenv"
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

// forEachFlow runs test on a relayed connection, and on that of a kept session whose server takes no links. The front
// port has the shortest timeouts.
func forEachFlow(t *testing.T, test func(t *testing.T, client, server *net.TCPConn, primary *net.TCPListener)) {
	t.Helper()
	t.Parallel()
	for name, keepsSessions := range map[string]bool{"relayed": false, "own link": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			client, server, primary := forwarded(t, keepsSessions, core.LocalWaiters)
			test(t, client, server, primary)
		})
	}
}

// forwarded returns both ends of a connection through a front port, and the server's listener.
func forwarded(
	t *testing.T, keepsSessions bool, waiters core.Waiters,
) (client, server *net.TCPConn, primary *net.TCPListener) {
	t.Helper()
	l, primary := listen(t), filterableListener(t)
	start(t, l, primary.Addr().(*net.TCPAddr), func(o *Options) {
		o.Wait, o.KeepSessions = 2*time.Second, keepsSessions
		o.Waiters = waiters
	})
	client = connect(t, l)
	_, _ = io.WriteString(client, "!")
	for { // With kept sessions, the front port first finds out what the server supports.
		server = accept(t, primary)
		if keepsSessions && !new(linkless).greet(server) {
			continue
		}
		if _, err := server.Read(make([]byte, 1)); err == nil {
			return client, server, primary
		}
	}
}

func filterableListener(t *testing.T) *net.TCPListener {
	t.Helper()
	var plain net.ListenConfig
	plain.SetMultipathTCP(false) // Such a listener takes no filter.
	listener, err := plain.Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	return listener.(*net.TCPListener)
}

func accept(t *testing.T, l *net.TCPListener) *net.TCPConn {
	t.Helper()
	_ = l.SetDeadline(time.Now().Add(patience))
	c, err := l.AcceptTCP()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	_ = c.SetDeadline(time.Now().Add(patience))
	return c
}

func TestConnectionOutlastsAnOutage(t *testing.T) {
	forEachFlow(t, func(t *testing.T, client, server *net.TCPConn, primary *net.TCPListener) {
		healServer, healPrimary := deafen(t, server), deafen(t, primary)
		_, _ = io.WriteString(client, "request")
		_ = client.SetReadDeadline(time.Now().Add(4 * time.Second))
		if _, err := client.Read(make([]byte, 1)); !os.IsTimeout(err) {
			t.Fatalf("in the outage the client gets %v", err)
		}
		healServer()
		healPrimary()
		expect(t, server, "request")
	})
}

func TestClientThatWaitsOutNoOutageIsClosed(t *testing.T) {
	t.Parallel()
	for name, keepsSessions := range map[string]bool{"relayed": false, "own link": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			client, server, primary := forwarded(t, keepsSessions, core.NoWaiters)
			deafen(t, server)
			deafen(t, primary)
			_, _ = io.WriteString(client, "request")
			expectEnd(t, client)
		})
	}
}

func takesPortRange(conn net.Conn) (takes bool) {
	onSocket(conn, func(fd int32) {
		_, err := unix.GetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_LOCAL_PORT_RANGE)
		takes = err == nil
	})
	return takes
}

func TestServerLearnsAfterTheOutageThatItsClientIsGone(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		undelivered string
		leaves      bool
		losesReset  bool
	}{
		"it has left":                  {leaves: true},
		"it was closed":                {},
		"the first reset is lost":      {leaves: true, losesReset: true},
		"it has left with a request":   {undelivered: "request", leaves: true},
		"it was closed with a request": {undelivered: "request"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			client, server, primary := forwarded(t, false, core.NoWaiters)
			if (c.undelivered != "" || c.losesReset) && !takesPortRange(server) {
				t.Skip("before Linux 6.3, any other connection with the same source port prevents the reset")
			}
			_ = server.SetKeepAlive(false)         // That would find it out too.
			_, _ = io.WriteString(server, "reply") // It acknowledges the request.
			expect(t, client, "reply")
			healServer, healPrimary := deafen(t, server), deafen(t, primary)
			_, _ = io.WriteString(client, c.undelivered)
			if c.leaves {
				_ = client.CloseWrite()
			}
			expectEnd(t, client)
			if c.losesReset {
				healPrimary()
				accept(t, primary) // The first reset follows this probe within a round.
				<-time.After(3 * watchEvery)
			}
			healServer()
			healPrimary()
			_ = server.SetDeadline(time.Now().Add(patience))
			if _, err := server.Read(make([]byte, 1)); err == nil || os.IsTimeout(err) {
				t.Errorf("the server reads %v", err)
			}
		})
	}
}

func TestForgottenConnectionIsClosed(t *testing.T) {
	forEachFlow(t, func(t *testing.T, client, server *net.TCPConn, _ *net.TCPListener) {
		deafen(t, server)
		_, _ = io.WriteString(client, "request")
		expectEnd(t, client)
	})
}

func TestConnectionIsGivenUpWithItsClient(t *testing.T) {
	forEachFlow(t, func(t *testing.T, client, server *net.TCPConn, primary *net.TCPListener) {
		deafen(t, server)
		deafen(t, primary)
		_, _ = io.WriteString(client, "request")
		_ = client.CloseWrite()
		expectEnd(t, client)
	})
}

// Both clients end their input long after their last request, while TCP repeats a packet.
func TestOnlyAClientWithoutRepliesHasGivenUp(t *testing.T) {
	t.Parallel()
	for name, isAnswered := range map[string]bool{"an import": true, "a timeout": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l, primary := listen(t), filterableListener(t)
			start(t, l, primary.Addr().(*net.TCPAddr), func(o *Options) { o.Wait = 2 * patience })
			client := connect(t, l)
			_, _ = io.WriteString(client, "first")
			server := accept(t, primary)
			expect(t, server, "first")
			heal := deafen(t, server)
			_, _ = io.WriteString(client, "rest")
			<-time.After(probeLag)
			if isAnswered {
				_, _ = io.WriteString(server, "reply")
				expect(t, client, "reply")
			}
			_ = client.CloseWrite()
			<-time.After(probeLag)
			heal()
			if got, _ := io.ReadAll(server); (string(got) == "rest") != isAnswered {
				t.Errorf("the server gets %q", got)
			}
		})
	}
}

func TestPendingResetsKeepOnlySpareFiles(t *testing.T) {
	f := &port{options: Options{Log: zerolog.Nop(), MaxClients: 10, Threads: 1}, follower: new(follower)}
	f.prober = newProber(t.Context(), f)
	r, primary := &relay{port: f, clientsPeak: 2, filesMax: filesFor(4) + 1}, filterableListener(t)
	for range 2 {
		for _, wantKept := range []bool{true, false} {
			fd, err := duplicate(connect(t, primary))
			if err != nil {
				t.Fatal(err)
			}
			r.postponeReset(&end{fd: fd, peer: new(end)})
			if _, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); (err == nil) != wantKept {
				t.Errorf("want the socket kept: %v; asking for it gives %v", wantKept, err)
			}
		}
		r.sendLastResets()
	}
}

func TestOutageIsDatedByTheConnectionAndByTheProbes(t *testing.T) {
	for name, c := range map[string]struct {
		awaitsAck                  bool
		silence, unreachable, want time.Duration
	}{
		"a request is lost":              {awaitsAck: true, silence: 2, unreachable: 60, want: 2},
		"a request follows a rest":       {awaitsAck: true, silence: 6, unreachable: 1, want: 1},
		"an idle connection":             {silence: 12, unreachable: 3, want: 7},
		"messages have come in one half": {silence: 7, unreachable: 20, want: 20},
	} {
		f := flow{awaitsAck: c.awaitsAck}
		got := f.outage(c.silence*time.Second, c.unreachable*time.Second)
		if got.Truncate(time.Second) != c.want*time.Second {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// Quick probes prove a forgotten flow soon, but the kernel would run out of them in a long outage.
func TestProbesAreQuickExceptInAnOutage(t *testing.T) {
	t.Parallel()
	primary := filterableListener(t)
	conn := connect(t, primary)
	server := accept(t, primary)
	fd, err := duplicate(conn)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(int(fd))
	f := &port{follower: new(follower), stats: new(stats), started: time.Now()}
	f.follower.timeouts.Store(new(core.Timeouts))
	f.prober = newProber(t.Context(), f)
	f.prober.follow(paths.Scene{Primary: primary.Addr().String()})
	t.Cleanup(f.running.Wait)

	watch, state := flowWatch{port: f}, flow{}
	await := func(what string, want time.Duration) {
		testenv.Eventually(t, patience, what, func() bool {
			watch.nextRound()
			watch.look(fd, &state)
			seconds, err := unix.GetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_KEEPINTVL)
			return err == nil && time.Duration(seconds)*time.Second == want
		})
	}
	await("a healthy connection is probed quickly", quickKeepAliveEvery)
	deafen(t, server)
	heal := deafen(t, primary)
	_, _ = io.WriteString(conn, "request")
	await("the probes slow down in an outage", keepAliveEvery)
	heal()
	await("they speed up when new connections work", quickKeepAliveEvery)
}
