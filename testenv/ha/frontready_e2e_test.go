//go:build e2e

package ha_test

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

func TestReadyFailsWhileThePrimaryServesNoNewClient(t *testing.T) {
	t.Parallel()
	f := ha.Start(t, ha.Options{Strict: true})
	primary := f.Settle(t)
	s := startService(t, f, "--keep-sessions", "--wait-milliseconds", "3000", "--wait-out-outages", "none")
	s.awaitPage("/ready", "200")

	admin := s.connect("CONFIG SET maxclients 1 => OK")
	s.awaitPage("/accepting", "refuses new clients: ERR max number of clients")
	s.awaitPage("/ready", "200") // A load balancer would cut the client that it has.
	admin.play("CONFIG SET maxclients 1000 => OK")
	s.awaitPage("/accepting", "200")

	for _, n := range f.All() {
		if n != primary {
			if err := f.Kill(syscall.SIGKILL, n); err != nil {
				t.Fatal(err)
			}
		}
	}
	s.awaitPage("/ready", "does not serve: it has no lease")
}

func TestReadyFailsWithAnExpiredCertificate(t *testing.T) {
	t.Parallel()
	ca, err := testenv.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	issue := func(name string, notAfter time.Time) {
		if _, err := ca.Issue(name, testenv.Identity{NotAfter: notAfter}); err != nil {
			t.Fatal(err)
		}
	}
	valid, expired := time.Time{}, time.Now().Add(-time.Minute)
	for _, name := range []string{"server", "sentinel", "front"} {
		issue(name, valid)
	}
	serverPort, sentinelPort := freePort(t), freePort(t)
	secured := func(name, port string) []string {
		return []string{
			"--tls-port", port, "--tls-cert-file", ca.CertFile(name), "--tls-key-file", ca.KeyFile(name),
			"--tls-ca-cert-file", ca.CAFile(), "--tls-replication", "yes",
		}
	}
	server := &ha.Node{Name: "server", Addr: testenv.Start(t, secured("server", serverPort)...).Addr}
	config := filepath.Join(t.TempDir(), "sentinel.conf")
	text := fmt.Sprintf("port 0\nsentinel monitor m 127.0.0.1 %s 1\nsentinel bootstrap-expect 1\n", serverPort)
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	arguments := append([]string{config}, secured("sentinel", sentinelPort)...)
	testenv.Spawn(t, exec.Command(testenv.Ours.Tool(t, "valkey-sentinel"), arguments...))
	start := func(options ...string) *service {
		httpPort := freePort(t)
		options = append(options, "--name", "m", "--sentinels", "127.0.0.1:"+sentinelPort, "--http-port", httpPort)
		front := startFront(t, "", append(options,
			"--tls", "--cacert", ca.CAFile(), "--cert", ca.CertFile("front"), "--key", ca.KeyFile("front"))...)
		s := &service{t: t, addr: front.Addr, http: "127.0.0.1:" + httpPort}
		s.awaitPage("/ready", "200")
		return s
	}
	s, relaying := start("--keep-sessions"), start()
	unused := start("--keep-sessions") // Its first client has it ask the primary, as after a failover.

	admin, err := testenv.Dial(server.Addr)
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	admin.Do("CONFIG", "SET", "maxclients", 1)
	relaying.awaitPage("/accepting", "refuses new clients")
	admin.Do("CONFIG", "SET", "maxclients", 1000)
	s.awaitPage("/ready", "200")

	issue("former", expired)
	for _, c := range []struct{ name, want string }{{"former", "fails on a certificate"}, {"server", "200"}} {
		says(t, server, "OK", "CONFIG", "SET", "tls-cert-file", ca.CertFile(c.name), "tls-key-file", ca.KeyFile(c.name))
		s.awaitPage("/ready", c.want)
		relaying.awaitPage("/accepting", c.want)
		relaying.awaitPage("/ready", "200") // Its clients may not verify the server.
	}

	issue("front", expired)
	s.awaitPage("/ready", "the front port's certificate has expired")
	for _, need := range []string{"optional", "no"} {
		says(t, server, "OK", "CONFIG", "SET", "tls-auth-clients", need)
		s.awaitPage("/accepting", "the front port's certificate has expired")
		s.awaitPage("/ready", "200")
		unused.awaitPage("/accepting", "the front port's certificate has expired")
		expectPongWithoutCertificate(t, unused.addr)
	}
	if _, err := tls.Dial("tcp", s.addr, nil); err == nil {
		t.Fatal("a client accepts the expired certificate")
	}
	s.awaitPage("/ready", "the front port's certificate has expired")
	trusting, err := tls.Dial("tcp", s.addr, &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	s.awaitPage("/ready", "200")
	_ = trusting.Close()
	issue("front", valid)
	says(t, server, "OK", "CONFIG", "SET", "tls-auth-clients", "yes")
	s.awaitPage("/accepting", "200")

	says(t, server, "OK", "CONFIG", "SET", "tls-ca-cert-file", ca.CertFile("sentinel"))
	s.awaitPage("/ready", "fails on a certificate")
}

func expectPongWithoutCertificate(t *testing.T, address string) {
	t.Helper()
	client, err := tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if _, err := io.WriteString(client, "PING\r\n"); err != nil {
		t.Fatal(err)
	}
	if answer, err := bufio.NewReader(client).ReadString('\n'); answer != "+PONG\r\n" {
		t.Errorf("a client without a certificate gets %q: %v", answer, err)
	}
}
