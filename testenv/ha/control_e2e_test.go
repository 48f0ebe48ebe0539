//go:build e2e

package ha_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/traffic"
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
	front := testenv.Spawn(t, c)
	t.Cleanup(func() {
		if code := front.Stop(t); code != 0 {
			t.Errorf("the front port ends with %d", code)
		}
	})
	return &ha.Node{Name: "front", Addr: "127.0.0.1:" + port, PID: c.Process.Pid}
}

// says waits until a node's reply or error for command contains text.
func says(t *testing.T, n *ha.Node, text string, command ...any) {
	t.Helper()
	testenv.Eventually(t, time.Minute, fmt.Sprint(n.Name, command, " says ", text), func() bool {
		return strings.Contains(fmt.Sprint(ha.Ask(n, testenv.Patience, command...)), text)
	})
}

// holds is like says for acknowledged data: it reports a mismatch as lost data.
func holds(t *testing.T, n *ha.Node, text string, command ...any) {
	t.Helper()
	testenv.Holds(t, fmt.Sprint(n.Name, command), text, func() any {
		reply, err := ha.Ask(n, testenv.Patience, command...)
		switch {
		case err != nil:
			return err
		case strings.Contains(fmt.Sprint(reply), text):
			return text
		}
		return reply
	})
}

// keeps checks that a server has every write that was acknowledged to w, which must be stopped.
func keeps(t *testing.T, n *ha.Node, w *traffic.Writer, event string) {
	t.Helper()
	lost, err := w.Lost(n.Get)
	if err != nil {
		t.Fatalf("after %s: %v", event, err)
	}
	if lost > 0 {
		testenv.Lost(t, "after %s, %s lacks %d of %d acknowledged writes", event, n.Name, lost, len(w.Acked()))
	}
}

// TestOperatedFleet takes a fleet through a targeted failover, a crash during a pause, and a crash beyond its failover
// budget, with a client of the front port. down-after is never reached, so only evidence of a crash can mark a primary
// as down.
func TestOperatedFleet(t *testing.T) {
	t.Parallel()
	for name, strict := range map[string]bool{"asynchronous": false, "strict": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			operate(t, ha.Start(t, ha.Options{
				User: user, Password: password, Strict: strict,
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
	for _, n := range f.Sentinels { // A change of priority would otherwise take ten seconds to be seen.
		says(t, n, "OK", "SENTINEL", "DEBUG", "info-period", "500")
	}
	first, sentinel := f.Settle(t), f.Sentinels[0]
	others := slices.DeleteFunc(slices.Clone(f.Servers), func(n *ha.Node) bool { return n == first })
	best, target := others[0], others[1]
	says(t, best, "OK", "CONFIG", "SET", "replica-priority", "1")
	leadsTo(first)

	host, port, _ := net.SplitHostPort(target.Addr)
	says(t, sentinel, "it is not among the known replicas", "SENTINEL", "FAILOVER", ha.Name, "TO", host, "1")
	says(t, sentinel, "OK", "SENTINEL", "FAILOVER", ha.Name, "COORDINATED", "TO", host, port)
	leadsTo(target)
	f.Settle(t)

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
