package frontport

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"go.uber.org/goleak"

	"valkey/frontend/resp"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const patience = 30 * time.Second

func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// serve listens on a new port and calls handle for each connection until the test ends. It returns the port's address.
func serve(t *testing.T, handle func(net.Conn)) *net.TCPAddr {
	t.Helper()
	l := listen(t)
	var running sync.WaitGroup
	running.Go(func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			context.AfterFunc(t.Context(), func() { c.Close() })
			running.Go(func() {
				defer c.Close()
				handle(c)
			})
		}
	})
	t.Cleanup(func() {
		l.Close()
		running.Wait()
	})
	return l.Addr().(*net.TCPAddr)
}

// echo starts a server that sends its name and then echoes its input.
func echo(t *testing.T, name string) *net.TCPAddr {
	t.Helper()
	return serve(t, func(c net.Conn) {
		_, _ = io.WriteString(c, name)
		_, _ = io.Copy(c, c)
	})
}

// sentinel is a fake sentinel whose password is "secret".
type sentinel struct {
	primary  atomic.Pointer[net.TCPAddr]
	epoch    atomic.Int64
	isMoving atomic.Bool
}

func (s *sentinel) name(primary *net.TCPAddr) {
	s.primary.Store(primary)
	s.epoch.Add(1)
}

func (s *sentinel) handle(c net.Conn) {
	in, admitted := resp.NewReader(c), false
	for v, err := in.Read(); err == nil; v, err = in.Read() {
		primary, reply := s.primary.Load(), ""
		switch command, last := v.Elems[0].Str, v.Elems[len(v.Elems)-1].Str; {
		case command == "AUTH" && last == "secret":
			admitted, reply = true, "+OK\r\n"
		case command == "AUTH":
			reply = "-WRONGPASS invalid username-password pair\r\n"
		case !admitted:
			reply = "-NOAUTH Authentication required.\r\n"
		case command == "SUBSCRIBE":
			reply = "-NOPERM No permissions to access a channel\r\n"
		case primary == nil:
			reply = "-ERR No such master with that name\r\n"
		case v.Elems[1].Str == "MASTER" && s.isMoving.Load():
			reply = string(resp.AppendCommand(nil, "move-from", "old:6379", "config-epoch", fmt.Sprint(s.epoch.Load())))
		case v.Elems[1].Str == "MASTER":
			reply = string(resp.AppendCommand(nil, "name", "m", "config-epoch", fmt.Sprint(s.epoch.Load())))
		default:
			reply = string(resp.AppendCommand(nil, primary.IP.String(), fmt.Sprint(primary.Port)))
		}
		_, _ = io.WriteString(c, reply)
	}
}

// start runs a front port on l, with a fake sentinel that names primary. change, unless nil, adjusts the options.
func start(t *testing.T, l net.Listener, primary *net.TCPAddr, change func(*Options)) *sentinel {
	t.Helper()
	s := &sentinel{}
	s.name(primary)
	o := Options{
		Name:   "m",
		Access: Access{Sentinels: []Address{{Host: "127.0.0.1", Port: serve(t, s.handle).Port}}, Password: "secret"},
		Wait:   patience, MaxClients: 100, Threads: 2, Log: zerolog.Nop(),
	}
	if change != nil {
		change(&o)
	}
	done := make(chan error, 1)
	go func() { done <- Serve(t.Context(), o, l) }()
	t.Cleanup(func() {
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	return s
}

func connect(t *testing.T, l net.Listener) *net.TCPConn {
	t.Helper()
	c, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	_ = c.SetDeadline(time.Now().Add(patience))
	return c.(*net.TCPConn)
}

func expect(t *testing.T, c net.Conn, want string) {
	t.Helper()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(c, got); err != nil || string(got) != want {
		t.Fatalf("got %q, %v; want %q", got, err, want)
	}
}

// lastWords sends PING on a new connection, and returns everything received until the connection closes cleanly.
func lastWords(t *testing.T, l net.Listener) string {
	t.Helper()
	c := connect(t, l)
	defer c.Close()
	_, _ = io.WriteString(c, "PING\r\n")
	text, err := io.ReadAll(c)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// The client sends more than the socket buffers hold, and starts reading only after they are full.
func TestBytesSurviveBackPressureAndHalfClose(t *testing.T) {
	l := listen(t)
	start(t, l, echo(t, "a"), nil)
	c, sent := connect(t, l), make([]byte, 48<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(sent)
	expect(t, c, "a")
	_ = c.SetWriteDeadline(time.Now().Add(200 * time.Millisecond))
	n, _ := c.Write(sent)
	_ = c.SetWriteDeadline(time.Now().Add(patience))
	go func() {
		_, _ = c.Write(sent[n:])
		_ = c.CloseWrite()
	}()
	if got, err := io.ReadAll(c); err != nil || !bytes.Equal(got, sent) {
		t.Fatalf("%d of %d bytes came back: %v", len(got), len(sent), err)
	}
}

func TestClientsOfADemotedPrimaryAreClosed(t *testing.T) {
	l := listen(t)
	s := start(t, l, echo(t, "a"), nil)
	clients := []net.Conn{connect(t, l), connect(t, l), connect(t, l)}
	for _, c := range clients {
		expect(t, c, "a")
	}
	s.name(echo(t, "b"))
	for _, c := range clients {
		if _, err := c.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
	}
	expect(t, connect(t, l), "b")
}

// gone returns an address that refuses connections. No other test can bind it, because it is the local end of an open
// connection.
func gone(t *testing.T) *net.TCPAddr {
	t.Helper()
	l := listen(t)
	t.Cleanup(func() { l.Close() })
	return connect(t, l).LocalAddr().(*net.TCPAddr)
}

func TestClientWaitsForAPrimary(t *testing.T) {
	for _, first := range []*net.TCPAddr{nil, gone(t)} {
		l := listen(t)
		s := start(t, l, first, nil)
		c := connect(t, l)
		_, _ = io.WriteString(c, "early")
		_ = c.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
		if _, err := c.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatal(err)
		}
		_ = c.SetReadDeadline(time.Now().Add(patience))
		s.name(echo(t, "b"))
		expect(t, c, "bearly")
	}
}

func TestClientThatLeavesWithoutAPrimaryIsRefused(t *testing.T) {
	for _, keeps := range []bool{false, true} {
		l := listen(t)
		start(t, l, gone(t), func(o *Options) { o.KeepSessions, o.Wait = keeps, time.Hour })
		c := connect(t, l)
		_, _ = c.Write(make([]byte, 1<<20)) // more than a new socket holds
		_ = c.CloseWrite()
		expect(t, c, "-MASTERDOWN")
	}
}

func TestClientIsToldWhyItIsTurnedAway(t *testing.T) {
	for want, c := range map[string]struct {
		primary  *net.TCPAddr
		password string
	}{
		"No such master": {nil, "secret"}, "WRONGPASS": {nil, "other"}, "NOAUTH": {nil, ""},
		"connection refused": {gone(t), "secret"},
	} {
		l := listen(t)
		start(t, l, c.primary, func(o *Options) { o.Wait, o.Password = 20*time.Millisecond, c.password })
		for end, got := time.Now().Add(patience), ""; !strings.Contains(got, want); {
			got = lastWords(t, l)
			if !strings.HasPrefix(got, `-MASTERDOWN The front port has reached no primary of "m"`) || time.Now().After(end) {
				t.Fatalf("got %q, want %s", got, want)
			}
		}
	}
}

func TestClientsAreLimited(t *testing.T) {
	l := listen(t)
	start(t, l, echo(t, "a"), func(o *Options) { o.MaxClients = 1 })
	first := connect(t, l)
	expect(t, first, "a")
	if got := lastWords(t, l); got != "-"+string(errMaxClients)+"\r\n" {
		t.Fatal(got)
	}
	first.Close()
	for end, got := time.Now().Add(patience), []byte{0}; got[0] != 'a'; {
		c := connect(t, l)
		if _, err := c.Read(got); err != nil || time.Now().After(end) {
			t.Fatalf("the place of a client that has left stays taken: %v", err)
		}
		c.Close()
	}
}

func TestFrontPortDoesNotForwardToItself(t *testing.T) {
	l := listen(t)
	start(t, l, l.Addr().(*net.TCPAddr), func(o *Options) { o.MaxClients = 4 })
	if got := lastWords(t, l); got != "-"+string(errLoop)+"\r\n" {
		t.Fatal(got)
	}
}

// remote is a listener whose clients appear to be on another machine, and to have connected to the IP address at.
type remote struct {
	net.Listener
	at net.IP
}

type remoteConn struct {
	*net.TCPConn
	at net.IP
}

func (l remote) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return remoteConn{c.(*net.TCPConn), l.at}, nil
}

func (c remoteConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP("192.0.2.1"), Port: 1} }
func (c remoteConn) LocalAddr() net.Addr  { return &net.TCPAddr{IP: c.at, Port: 1} }

func TestRemoteClientIsNeverMadeLocal(t *testing.T) {
	primary := serve(t, func(c net.Conn) {
		if _, err := c.Read(make([]byte, 64)); err == nil {
			fmt.Fprint(c, "a command from ", c.RemoteAddr())
		}
	})
	for at, want := range map[string]string{
		"127.0.0.1": "-DENIED", "2001:db8::1": "-DENIED",
		// The source address shows in the server's reply, or in the error if this machine lacks that address.
		"203.0.113.2": "203.0.113.2:",
	} {
		l := listen(t)
		start(t, remote{l, net.ParseIP(at)}, primary, func(o *Options) { o.Wait = 50 * time.Millisecond })
		for end, got := time.Now().Add(patience), ""; !strings.Contains(got, want); {
			if got = lastWords(t, l); time.Now().After(end) || strings.Contains(got, "a command from 127.") {
				t.Fatalf("%s: got %q", at, got)
			}
		}
	}
}

func TestEachDialAsksForTheCertificates(t *testing.T) {
	l := listen(t)
	var dials atomic.Int64
	start(t, l, echo(t, "a"), func(o *Options) {
		o.TLS = func() (*tls.Config, error) {
			if dials.Add(1) == 1 {
				return &tls.Config{ServerName: "outdated"}, nil
			}
			return nil, nil // A nil configuration means no TLS, which the fake sentinel lacks.
		}
	})
	expect(t, connect(t, l), "a")
}

func TestServerWithoutSessionsGetsPlainConnections(t *testing.T) {
	older := serve(t, func(c net.Conn) {
		for r := resp.NewReader(c); ; {
			request, err := r.Read()
			if err != nil {
				return
			}
			fmt.Fprintf(c, "-ERR unknown command of %d words\r\n", len(request.Elems))
		}
	})
	l := listen(t)
	start(t, l, older, func(o *Options) { o.KeepSessions = true })
	c := connect(t, l)
	fmt.Fprint(c, "*1\r\n$1\r\nX\r\n")
	expect(t, c, "-ERR unknown command of 1 words\r\n")
}
