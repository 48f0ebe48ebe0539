package client_test

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"valkey/cli/client"
	"valkey/frontend/resp"
	"valkey/testenv"
)

func TestURI(t *testing.T) {
	local := client.Local()
	with := func(change func(*client.Target)) client.Target {
		want := local
		change(&want)
		return want
	}
	tests := []struct {
		uri  string
		want client.Target
	}{
		{"valkey://", local},
		{"REDIS://h", with(func(t *client.Target) { t.Host = "h" })},
		{"valkeys://h:1/3", with(func(t *client.Target) {
			t.Host = "h"
			t.Port = 1
			t.DB = 3
			t.TLS = true
		})},
		{"redis://:7/", with(func(t *client.Target) { t.Port = 7 })},
		{"redis://[::1]:7", with(func(t *client.Target) { t.Host, t.Port = "::1", 7 })},
		{"redis://p%40ss+@h", with(func(t *client.Target) {
			t.Host = "h"
			t.Password = "p@ss+"
			t.Auth = true
		})},
		{"redis://u%3a:p:q@h", with(func(t *client.Target) {
			t.Host = "h"
			t.User = "u:"
			t.Password = "p:q"
			t.Auth = true
		})},
	}
	parts := func(t client.Target) client.Target {
		return client.Target{
			Host: t.Host, Port: t.Port, User: t.User, Password: t.Password, Auth: t.Auth, DB: t.DB, TLS: t.TLS,
		}
	}
	for _, tt := range tests {
		got := client.Local()
		if err := got.ParseURI(tt.uri); err != nil || parts(got) != parts(tt.want) {
			t.Errorf("%s: %v, %+v", tt.uri, err, got)
		}
	}
	for uri, want := range map[string]string{"http://h": "scheme", "h:1": "scheme", "redis://h:70000": "port",
		"redis://h:x": "port", "redis://%4@h": "encoding", "redis://%zz@h": "encoding"} {
		if err := new(client.Target).ParseURI(uri); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", uri, err)
		}
	}
}

// serve accepts one connection on l in the background and passes it to talk.
func serve(t *testing.T, l net.Listener, talk func(net.Conn)) client.Target {
	t.Helper()
	go func() { // The goroutine ends with its one connection.
		if conn, err := l.Accept(); err == nil {
			talk(conn)
			conn.Close()
		}
	}()
	t.Cleanup(func() { l.Close() })
	target := client.Local()
	target.Port = l.Addr().(*net.TCPAddr).Port
	return target
}

func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestRepliesPushesAndInterruptions(t *testing.T) {
	more := make(chan struct{})
	target := serve(t, listen(t), func(conn net.Conn) {
		r := resp.NewReader(conn)
		_, _ = r.Read()
		_, _ = conn.Write([]byte("|1\r\n+a\r\n+b\r\n>1\r\n+news\r\n+PONG\r\n"))
		<-more
		_, _ = conn.Write([]byte("+late\r\n"))
	})
	conn, err := client.Dial(&target)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	pushes := 0
	conn.OnPush = func(resp.Value) { pushes++ }
	if v, err := conn.Do("PING"); err != nil || v.Str != "PONG" || pushes != 1 {
		t.Errorf("%+v, %v, %d pushes", v, err, pushes)
	}
	stop := make(chan os.Signal, 1)
	stop <- os.Interrupt
	if got := conn.Wait(stop); got != os.Interrupt {
		t.Errorf("the wait ended with %v", got)
	}
	close(more)
	if got := conn.Wait(stop); got != nil {
		t.Errorf("the wait ended with %v", got)
	}
	if v, err := conn.Read(); err != nil || v.Str != "late" {
		t.Errorf("after an interruption: %+v, %v", v, err)
	}
	if _, err := conn.Read(); client.Explain(err) != "Server closed the connection" {
		t.Errorf("at the end: %v", err)
	}
}

func TestCertificatesAreVerified(t *testing.T) {
	authority, err := testenv.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	cert, err := authority.Issue("server", testenv.Identity{})
	if err != nil {
		t.Fatal(err)
	}
	for _, trust := range []struct {
		file     string
		insecure bool
		ok       bool
	}{{authority.CAFile(), false, true}, {"", false, false}, {"", true, true}} {
		l := tls.NewListener(listen(t), &tls.Config{Certificates: []tls.Certificate{cert}})
		target := serve(t, l, func(conn net.Conn) { _ = conn.(*tls.Conn).Handshake() })
		target.TLS = true
		target.Certs.CAFile = trust.file
		target.Insecure = trust.insecure
		target.Timeout = 10 * time.Second
		conn, err := client.Dial(&target)
		if (err == nil) != trust.ok {
			t.Errorf("%+v: %v", trust, err)
		}
		if conn != nil {
			conn.Close()
		}
	}
}

func TestKindsOfAddressesArePreferences(t *testing.T) {
	target := serve(t, listen(t), func(net.Conn) {})
	target.Network = "tcp6"
	conn, err := client.Dial(&target)
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
}

func TestRefusedConnectionsAreExplained(t *testing.T) {
	l := listen(t)
	target := client.Local()
	target.Port = l.Addr().(*net.TCPAddr).Port
	l.Close()
	if _, err := client.Dial(&target); client.Explain(err) != "Connection refused" {
		t.Errorf("%v", err)
	}
	if got := client.Explain(errors.New("anything")); got != "anything" {
		t.Error(got)
	}
}

// TestPatienceEndsAStalledDump uses a server that begins a dump and then stalls without closing the connection.
func TestPatienceEndsAStalledDump(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	target := client.Local()
	target.Host, target.Port = client.SplitAddress(listener.Addr().String())
	conn, err := client.Dial(&target)
	if err != nil {
		t.Fatal(err)
	}
	server, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	if _, err := io.WriteString(server, "\n$100\r\nREDIS"); err != nil {
		t.Fatal(err)
	}
	snapshot, err := conn.AwaitSnapshot(func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	conn.SetPatience(50 * time.Millisecond)
	if _, err := snapshot.CopyTo(io.Discard, conn.Raw()); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the copy ends with %v", err)
	}
	if _, err := conn.Do("PING"); !errors.Is(err, net.ErrClosed) {
		t.Errorf("the next command ends with %v", err)
	}
}
