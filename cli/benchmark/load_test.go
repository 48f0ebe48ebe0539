package benchmark_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

func TestMain(m *testing.M) { os.Exit(testenv.Main(m)) }

// load runs the program against a server and returns what it writes.
func load(t *testing.T, addr string, args ...string) (string, error) {
	t.Helper()
	host, port, _ := strings.Cut(addr, ":")
	tool := testenv.Ours.Tool(t, "valkey-benchmark")
	out, err := exec.Command(tool, append([]string{"-h", host, "-p", port}, args...)...).CombinedOutput()
	return string(out), err
}

func TestEveryRequestIsSentOnce(t *testing.T) {
	server := testenv.Start(t)
	c := server.Client(t)
	tests := []struct {
		args string
		want int64
	}{
		{"-n 1000 -c 7", 1000}, {"-n 1000 -P 10 -c 3", 1000}, {"-n 300 --threads 3", 300}, {"-n 30 -k 0 -c 4", 30},
		{"-n 300 --rps 10000", 300}, {"-n 10 -d 200000 -P 5 -c 2", 10}, {"-n 5 -3 --dbnum 4", 5},
	}
	for _, tt := range tests {
		c.Do("CONFIG", "RESETSTAT")
		out, err := load(t, server.Addr, append(strings.Fields(tt.args), "-t", "set", "--csv")...)
		if err != nil || !strings.Contains(out, `"SET","`) {
			t.Errorf("%s: %v\n%s", tt.args, err, out)
		}
		stats, want := fmt.Sprint(c.Do("INFO", "commandstats")), fmt.Sprintf("cmdstat_set:calls=%d,", tt.want)
		if !strings.Contains(stats, want) {
			t.Errorf("%s: not %s\n%s", tt.args, want, stats)
		}
	}
}

func TestRefusalsEndTheRun(t *testing.T) {
	server := testenv.Start(t)
	out, err := load(t, server.Addr, "-n", "10", "nosuchcommand")
	if err == nil || !strings.Contains(out, "Error from server: ERR unknown") {
		t.Errorf("%v\n%s", err, out)
	}
	if out, err := load(t, "127.0.0.1:1", "-q"); err == nil || !strings.Contains(out, "Connection refused") {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestLoadOverTLS(t *testing.T) {
	authority, err := testenv.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := authority.Issue("server", testenv.Identity{}); err != nil {
		t.Fatal(err)
	}
	port, err := testenv.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	testenv.Start(t, "--tls-port", port, "--tls-cert-file", authority.CertFile("server"), "--tls-key-file",
		authority.KeyFile("server"), "--tls-ca-cert-file", authority.CAFile(), "--tls-auth-clients", "no")
	out, err := load(t, "127.0.0.1:"+port, "--tls", "--cacert", authority.CAFile(), "-n", "500", "-P", "5", "-d", "5000",
		"-t", "set,get", "--csv")
	if err != nil || !strings.Contains(out, `"GET","`) {
		t.Errorf("%v\n%s", err, out)
	}
}

// TestFuzzing checks that the server survives random commands, both valid and malformed.
func TestFuzzing(t *testing.T) {
	server := testenv.Start(t)
	out, err := load(t, server.Addr, "--fuzz", "-n", "3000", "-c", "4", "--seed", "1", "--fuzz-mode", "malformed-commands")
	if err != nil || !strings.Contains(out, "Total commands sent: 3000") {
		t.Errorf("%v\n%s", err, out)
	}
	if got := fmt.Sprint(server.Client(t).Do("PING")); got != "PONG" {
		t.Errorf("the server says %v", got)
	}
}

// TestLoadOnACluster runs against a cluster whose only node is a real Valkey. Every key must hash to a slot that the
// node owns.
func TestLoadOnACluster(t *testing.T) {
	port, err := testenv.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	node := testenv.Valkey.Start(t, "--cluster-enabled", "yes", "--cluster-port", port, "--save", "")
	c := node.Client(t)
	c.Do("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
	testenv.Eventually(t, 10*time.Second, "the cluster serves", func() bool {
		return strings.Contains(fmt.Sprint(c.Do("CLUSTER", "INFO")), "cluster_state:ok")
	})
	out, err := load(t, node.Addr, "--cluster", "-n", "500", "-P", "5", "-r", "100", "-t", "set,mset,lpush,xadd")
	if err != nil || !strings.Contains(out, "cluster mode: yes (1 primary)") {
		t.Errorf("%v\n%s", err, out)
	}
	if out, err := load(t, node.Addr, "--cluster", "--rfr", "yes"); err == nil || !strings.Contains(out, "no node") {
		t.Errorf("%v\n%s", err, out)
	}
}
