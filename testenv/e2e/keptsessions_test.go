//go:build e2e

package e2e

import (
	"crypto/tls"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"valkey/protocol/keep"
	"valkey/testenv"
)

func TestKeptSessionsOverTLS(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	ca, err := testenv.NewAuthority(dir)
	must(err)
	own, err := ca.Issue("node", testenv.Identity{Subject: pkix.Name{CommonName: "node"}})
	must(err)
	var ports [4]string
	for i := range ports {
		ports[i], err = testenv.FreePort()
		must(err)
	}
	secured := func(port, more string) []string {
		return append([]string{
			"--tls-port", port, "--tls-cert-file", ca.CertFile("node"), "--tls-key-file", ca.KeyFile("node"),
			"--tls-ca-cert-file", ca.CAFile(), "--tls-replication", "yes",
		}, strings.Fields(more)...)
	}
	const server = "--repl-diskless-sync-delay 0 --tls-auth-clients-user CN --user node on nopass ~* &* +@all"
	testenv.Start(t, secured(ports[0], server)...)
	successor := testenv.Start(t, secured(ports[1], server+" --replicaof 127.0.0.1 "+ports[0])...).Client(t)
	testenv.Linked(t, successor)
	config := filepath.Join(dir, "sentinel.conf")
	must(os.WriteFile(config, []byte("sentinel monitor m 127.0.0.1 "+ports[0]+" 1\nsentinel bootstrap-expect 1\n"), 0o600))
	for _, args := range [][]string{append([]string{config}, secured(ports[2], "--port 0")...), {
		"front", "--keep-sessions", "--name", "m", "--sentinels", "127.0.0.1:" + ports[2], "--port", ports[3],
		"--tls", "--cacert", ca.CAFile(), "--cert", ca.CertFile("node"), "--key", ca.KeyFile("node"),
	}} {
		testenv.Spawn(t, exec.Command(testenv.Ours.Tool(t, "valkey-sentinel"), args...))
	}
	connect := func(port string, shown ...tls.Certificate) (c *testenv.Client) {
		testenv.Eventually(t, deadline, "the port answers", func() bool {
			c, err = testenv.DialTLS(net.JoinHostPort("127.0.0.1", port), &tls.Config{RootCAs: ca.Pool, Certificates: shown})
			return err == nil
		})
		t.Cleanup(c.Close)
		return c
	}
	sentinel := connect(ports[2], own)
	client := connect(ports[3], own)
	stranger := connect(ports[3])
	answer := func(c *testenv.Client, args ...any) any {
		t.Helper()
		reply, err := c.Call(args...)
		must(err)
		return reply
	}
	large := strings.Repeat("v", 1<<20)
	begins(t, answer(client, "ACL", "WHOAMI"), "default")
	begins(t, answer(client, "SELECT", 1), "OK")
	begins(t, answer(client, "SET", "k", large), "OK")
	testenv.Eventually(t, deadline, "the failover begins", func() bool {
		return fmt.Sprint(answer(sentinel, "SENTINEL", "FAILOVER", "m")) == "OK"
	})
	testenv.Eventually(t, deadline, "the session has moved", func() bool {
		return strings.Contains(fmt.Sprint(answer(client, "CONFIG", "GET", "tls-port")), ports[1])
	})
	kept(t, answer(client, "GET", "k"), large)
	begins(t, answer(stranger, "PING"), "MASTERDOWN") // The servers require a client certificate.
}

// resumeSession acts as a front port that resumes a session on s. It sends commands, which rebuild the session's state,
// and residue, the state that no command can set. It returns the server's answer.
func resumeSession(t *testing.T, s *testenv.Server, commands, residue string) (*testenv.Client, any) {
	t.Helper()
	c := s.Client(t)
	begins(t, c.Do(keep.Command, keep.Version, keep.Resume), "OK")
	if err := c.Send(testenv.AppendCommand([]byte(commands), keep.Command, residue)); err != nil {
		t.Fatal(err)
	}
	return c, next(t, c)
}

func TestResumedCommandWaitsOnlyItsRemainingTime(t *testing.T) {
	t.Parallel()
	c, answer := resumeSession(t, testenv.Start(t), "", `{"id":99999999999999,"wait_ms":20}`)
	begins(t, answer, "OK")
	if err := c.Send([]byte("BLPOP list 3600\r\nQUIT\r\n")); err != nil {
		t.Fatal(err)
	}
	frames, err := c.ReadAll()
	if replies, _ := new(keep.Decoder).Decode(frames); string(replies) != "*-1\r\n+OK\r\n" {
		t.Errorf("got %q, %v", replies, err)
	}
}

func TestRefusedSessionRunsNoQueuedCommand(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, "--user", "app", "on", ">pw", "~*", "+@all", "-multi")
	_, answer := resumeSession(t, s, "AUTH app pw\r\nMULTI\r\nSET k v\r\n", `{"id":99999999999999}`)
	begins(t, answer, keep.ErrCommand.Error())
	begins(t, s.Client(t).Do("EXISTS", "k"), "0")
}
