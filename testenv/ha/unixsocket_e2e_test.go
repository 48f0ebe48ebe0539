//go:build e2e

package ha_test

import (
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// socketClient waits until a front port serves the Unix socket at path, and plays script there.
func socketClient(t *testing.T, path string, script ...string) talk {
	t.Helper()
	testenv.Eventually(t, testenv.Patience, "the socket answers", func() bool {
		probe, err := testenv.Dial(path)
		if err != nil {
			return false
		}
		defer probe.Close()
		reply, _ := probe.Call("PING")
		return fmt.Sprint(reply) == "PONG"
	})
	c := talk{testenv.Connect(t, path), t}
	c.play(script...)
	return c
}

// hasPermissions takes a missing file for one without any.
func hasPermissions(t *testing.T, path string, want fs.FileMode) {
	t.Helper()
	var got fs.FileMode
	if info, err := os.Stat(path); err == nil {
		got = info.Mode().Perm()
	}
	if got != want {
		t.Errorf("%s has the permissions %o, want %o", path, got, want)
	}
}

func TestFrontSocketOutlastsReloads(t *testing.T) {
	t.Parallel()
	f := ha.Start(t, ha.Options{})
	path, other := filepath.Join(t.TempDir(), "s"), filepath.Join(t.TempDir(), "s")
	s := startService(t, f, "--keep-sessions", "--unixsocket", path, "--unixsocketperm", "666")
	first := socketClient(t, path, "SELECT 1 => OK", "INCR n => 1")
	says(t, f.Settle(t), "origin=127.0.0.1:0", "CLIENT", "LIST")
	before, _ := os.Stat(path)
	s.reload("")
	s.reload("")
	s.awaitEnd(s.children()[0])
	s.reload("ended before it was ready", "--unixsocketperm", "600",
		"--http-port", strings.TrimPrefix(f.Sentinels[0].Addr, "127.0.0.1:"))
	hasPermissions(t, path, 0o666)
	keptFleet{Fleet: f, t: t}.failOver()
	first.play("INCR n => 2")
	socketClient(t, path, "SELECT 1 => OK", "INCR n => 3")

	s.reload("", "--unixsocketperm", "600")
	hasPermissions(t, path, 0o600)
	if after, err := os.Stat(path); err != nil || !os.SameFile(before, after) {
		t.Errorf("the reloads have replaced the socket: %v", err)
	}
	s.reload("", "--unixsocket", other)
	hasPermissions(t, path, 0)
	socketClient(t, other)
	s.reload("", "--unixsocket", "")
	hasPermissions(t, other, 0)
	s.reload("")
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	s.reload("")
	socketClient(t, path)

	s.Kill()
	s.awaitEnd(s.children()...)
	hasPermissions(t, path, 0o666)
	s.Process = testenv.Spawn(t, exec.Command(s.link, append([]string{"front"}, s.options...)...))
	socketClient(t, path)
	s.Stop(t)
	hasPermissions(t, path, 0)
}

// The servers with TLS demand a certificate.
func TestFrontSocketIsPlain(t *testing.T) {
	t.Parallel()
	ca, err := testenv.NewAuthority(t.TempDir())
	if err == nil {
		_, err = ca.Issue("node", testenv.Identity{})
	}
	if err != nil {
		t.Fatal(err)
	}
	authority, cert, key := ca.CAFile(), ca.CertFile("node"), ca.KeyFile("node")
	serverPort, sentinelPort := freePort(t), freePort(t)
	server := testenv.Start(t, "--tls-port", serverPort,
		"--tls-ca-cert-file", authority, "--tls-cert-file", cert, "--tls-key-file", key)
	sentinel := testenv.Ours.StartSentinel(t, "sentinel monitor m "+strings.Replace(server.Addr, ":", " ", 1)+" 1")
	testenv.Ours.StartSentinel(t, "sentinel monitor tls 127.0.0.1 "+serverPort+" 1", "tls-port "+sentinelPort,
		"tls-replication yes", "tls-ca-cert-file "+authority, "tls-cert-file "+cert, "tls-key-file "+key)
	plain := []string{"--name", "m", "--sentinels", sentinel.Addr}
	secure := []string{
		"--name", "tls", "--sentinels", "127.0.0.1:" + sentinelPort, "--tls", "--cacert", authority, "--cert", cert,
		"--key", key,
	}
	kept := []string{"--keep-sessions"}
	for mode, options := range map[string][]string{
		"relay": plain, "kept": slices.Concat(plain, kept), "TLS relay": secure, "TLS kept": slices.Concat(secure, kept),
	} {
		t.Run(mode, func(t *testing.T) {
			path, httpPort := filepath.Join(t.TempDir(), "s"), freePort(t)
			args := append([]string{"front", "--unixsocket", path, "--http-port", httpPort}, options...)
			front := testenv.Spawn(t, exec.Command(testenv.Ours.Tool(t, "valkey-sentinel"), args...))
			idle := socketClient(t, path, "PING => PONG")
			echoesAfterHalfClose(t, path)
			blocked := socketClient(t, path, "BLPOP nothing 0 => ")
			says(t, &ha.Node{Addr: server.Addr}, "blocked_clients:1", "INFO", "clients")
			blocked.Close()
			says(t, &ha.Node{Addr: server.Addr}, "blocked_clients:0", "INFO", "clients")
			testenv.Eventually(t, testenv.Patience, "one client is left", func() bool {
				metrics, _ := fetchPage("127.0.0.1:"+httpPort, "/metrics")
				return strings.Contains(metrics, "\nredis_front_clients 1\n")
			})
			if code := front.Stop(t); code != 0 {
				t.Errorf("the front port ends with %d", code)
			}
			idle.play("=> CLOSED")
		})
	}
}

// echoesAfterHalfClose sends more than the sockets hold, and ends its output before it reads.
func echoesAfterHalfClose(t *testing.T, path string) {
	t.Helper()
	const size = 4 << 20
	c := testenv.Connect(t, path).Conn().(*net.UnixConn)
	defer c.Close()
	value := fmt.Sprintf("$%d\r\n%s\r\n", size, strings.Repeat("x", size))
	_ = c.SetDeadline(time.Now().Add(testenv.Patience))
	_, _ = io.WriteString(c, "*2\r\n$4\r\nECHO\r\n"+value) // A failure shows in the reply.
	_ = c.CloseWrite()
	if got, err := io.ReadAll(c); err != nil || string(got) != value {
		t.Errorf("%d of %d bytes come back: %v", len(got), len(value), err)
	}
}
