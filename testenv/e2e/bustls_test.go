//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

func TestTheBusIsSwitchedToTLSWhileItRuns(t *testing.T) {
	t.Parallel()
	a, err := testenv.NewAuthority(t.TempDir())
	must(t, err)
	_, err = a.Issue("node", testenv.Identity{})
	must(t, err)
	c := testenv.StartCluster(t, 2, []testenv.Program{testenv.Ours, testenv.Ours}, "--tls-replication", "yes",
		"--tls-cert-file", a.CertFile("node"), "--tls-key-file", a.KeyFile("node"), "--tls-ca-cert-file", a.CAFile())
	log, err := os.ReadFile(c[0].LogFile)
	if err != nil || !strings.Contains(string(log), "Set tls-cluster yes") {
		t.Errorf("the log has no warning (%v):\n%s", err, log)
	}
	hearsPeer := func() bool { return strings.Contains(fmt.Sprint(c[0].Do(t, "CLUSTER", "LINKS")), "from") }
	c[0].Do(t, "CONFIG", "SET", "tls-cluster", "yes")
	if hearsPeer() {
		t.Error("a plain link has stayed open")
	}
	c[1].Do(t, "CONFIG", "SET", "tls-cluster", "yes")
	testenv.Eventually(t, time.Minute, "the nodes meet again", func() bool {
		return hearsPeer() && isError(c[0].Do(t, "GET", "a"), "MOVED 15495 "+c[1].Addr)
	})
}
