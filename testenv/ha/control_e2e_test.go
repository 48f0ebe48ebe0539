//go:build e2e

package ha_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// startFront runs a front port with a password for the sentinels, and returns it as a node without credentials.
func startFront(t *testing.T, sentinelPassword string, args ...string) *ha.Node {
	t.Helper()
	port, err := testenv.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	c := exec.Command(testenv.Ours.Tool(t, "valkey-sentinel"), append([]string{"front", "--port", port}, args...)...)
	c.Env = append(os.Environ(), "VALKEY_FRONT_SENTINEL_AUTH="+sentinelPassword)
	c.Stdout, c.Stderr = t.Output(), t.Output()
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = c.Process.Signal(syscall.SIGTERM)
		if err := c.Wait(); err != nil {
			t.Errorf("the front port ends with %v", err)
		}
	})
	return &ha.Node{Name: "front", Addr: "127.0.0.1:" + port}
}

// says waits until a node's reply or error has a text.
func says(t *testing.T, n *ha.Node, text string, command ...any) {
	t.Helper()
	testenv.Eventually(t, time.Minute, fmt.Sprint(n.Name, command, " says ", text), func() bool {
		return strings.Contains(fmt.Sprint(ha.Ask(n, 10*time.Second, command...)), text)
	})
}

// TestOperatedFleet takes a fleet through a targeted failover, a crash during a pause, and a crash beyond its budget,
// with a client of the front port. down-after is so long that only crash evidence can find a primary down.
func TestOperatedFleet(t *testing.T) {
	for name, strict := range map[string]bool{"asynchronous": false, "strict": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bin := filepath.Dir(testenv.Ours.Tool(t, "valkey-sentinel"))
			operate(t, start(t, ha.Options{
				Servers: bin, Sentinels: bin, DownAfter: time.Hour, User: user, Password: password, Strict: strict,
				SentinelLines: "sentinel crash-after-milliseconds mymaster 200\nsentinel failover-budget mymaster 1 3600\n",
			}))
		})
	}
}

func operate(t *testing.T, f *ha.Fleet) {
	front := startFront(t, password, "--sentinels", strings.Join(f.SentinelAddrs(), ","), "--name", ha.Name,
		"--sentinel-user", user, "--wait-milliseconds", "300")
	front.User, front.Password = user, password
	leadsTo := func(n *ha.Node) {
		t.Helper()
		_, port, _ := net.SplitHostPort(n.Addr)
		says(t, front, "tcp_port:"+port+"\r", "INFO", "server")
		says(t, front, "OK", "SET", "k", "v")
	}
	for _, n := range f.Sentinels { // one that has asked before the replicas came would wait ten seconds
		says(t, n, "OK", "SENTINEL", "DEBUG", "info-period", "500")
	}
	first, sentinel := healthy(t, f), f.Sentinels[0]
	others := slices.DeleteFunc(slices.Clone(f.Servers), func(n *ha.Node) bool { return n == first })
	best, target := others[0], others[1]
	says(t, best, "OK", "CONFIG", "SET", "replica-priority", "1")
	leadsTo(first)

	host, port, _ := net.SplitHostPort(target.Addr)
	says(t, sentinel, "it is not among the known replicas", "SENTINEL", "FAILOVER", ha.Name, "TO", host, "1")
	says(t, sentinel, "OK", "SENTINEL", "FAILOVER", ha.Name, "COORDINATED", "TO", host, port)
	leadsTo(target)
	healthy(t, f)

	says(t, f.Sentinels[1], "OK", "SENTINEL", "PAUSE", ha.Name, "new kernel")
	if err := f.Kill(syscall.SIGKILL, target); err != nil {
		t.Fatal(err)
	}
	says(t, sentinel, "o_down", "SENTINEL", "PRIMARY", ha.Name)
	says(t, front, "MASTERDOWN The front port has reached no primary", "PING")
	says(t, best, "slave", "ROLE")
	cli := exec.Command(testenv.Ours.Tool(t, "valkey-cli"), "--sentinel", sentinel.Addr, "--user", user, "-a", password,
		"topology")
	if out, err := cli.CombinedOutput(); !strings.Contains(string(out), "until SENTINEL RESUME") {
		t.Errorf("topology: %v\n%s", err, out)
	}
	says(t, f.Sentinels[2], "OK", "SENTINEL", "RESUME", ha.Name)
	leadsTo(best)

	says(t, sentinel, "[budget-spent]", "SENTINEL", "CKQUORUM", ha.Name)
	for _, text := range []string{
		"coordinated, to " + target.Addr, "until it is resumed: new kernel", "refuses connections",
		"resumes automatic failover", "the failover budget of 1 in 3600 s is spent",
	} {
		says(t, sentinel, text, "SENTINEL", "HISTORY", ha.Name)
	}
}

func TestFrontPortAsksOverTLS(t *testing.T) {
	t.Parallel()
	ca, err := testenv.NewAuthority(t.TempDir())
	if err == nil {
		_, err = ca.Issue("node", testenv.Identity{})
	}
	tlsPort, portErr := testenv.FreePort()
	if err != nil || portErr != nil {
		t.Fatal(err, portErr)
	}
	host, port, _ := net.SplitHostPort(testenv.Start(t).Addr)
	testenv.Ours.StartSentinel(t, "sentinel monitor m "+host+" "+port+" 1", "tls-port "+tlsPort,
		"tls-ca-cert-file "+ca.CAFile(), "tls-cert-file "+ca.CertFile("node"), "tls-key-file "+ca.KeyFile("node"))
	args := []string{"--sentinels", "127.0.0.1:" + tlsPort, "--name", "m", "--wait-milliseconds", "100", "--tls",
		"--cert", ca.CertFile("node"), "--key", ca.KeyFile("node")}
	says(t, startFront(t, "", args...), "certificate signed by unknown authority", "PING")
	says(t, startFront(t, "", append(args, "--cacert", ca.CAFile())...), "PONG", "PING")
}
