//go:build e2e

package ha_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

func TestOlderReplicaIsReportedBeforeItBypassesTheFrontPort(t *testing.T) {
	t.Parallel()
	const promise, cause = "exactly once through any single fault", "too old for --cluster"
	release, err := filepath.Abs(releaseWithoutPairs(t))
	noError(t, err)
	o := ha.Options{Strict: true, Sharded: true, Shipped: true, NoFront: true}
	c := &ha.StrictCluster{Shards: []*ha.Fleet{ha.Prepare(t, o)}}
	noError(t, c.Extend(2))
	target, source := c.Shards[0], c.Shards[1]
	old := target.Servers[2]
	old.Program = filepath.Join(release, "valkey-server")
	noError(t, c.Launch(t.Context()))
	for _, f := range c.Shards { // The promise needs a recovery time. With a long one, a stall causes no failover.
		noError(t, f.SetTimeout(t.Context(), "recover-within-milliseconds", 30*time.Second))
	}
	c.Settle(t)
	if target.Settle(t) == old {
		t.Fatal("the older server is the primary")
	}
	op := &operator{Fleet: target, t: t, cli: testenv.Ours.Tool(t, "valkey-cli")}
	awaitOutput := func(want string, words ...string) {
		t.Helper()
		noError(t, testenv.Poll(t.Context(), testenv.Patience, func() error {
			if out, _ := op.command(words...).CombinedOutput(); !strings.Contains(string(out), want) {
				return fmt.Errorf("%s does not print %q:\n%s", words, want, out)
			}
			return nil
		}))
	}
	awaitOutput(ha.Name+": "+promise, "status") // No front port needs more of the replica yet.
	awaitOutput("cluster clients need it to have --cluster", "status")
	awaitOutput("No gap was found", "check")

	startClusterFront(t, target, reservePorts(t))
	for _, n := range target.Sentinels {
		says(t, n, cause+" ("+old.Addr+"); upgrade", "SENTINEL", "CKQUORUM", ha.Name)
	}
	op.fails("[front-bypassed]", "check")
	if out := op.succeeds("status"); strings.Contains(out, ha.Name+": "+promise) ||
		!strings.Contains(out, source.Name()+": "+promise) {
		t.Error("status has to promise exactly once for the other shard alone")
	}
	remove := []string{"shard", "remove", source.Name(), "--dry-run"}
	op.fails(cause+": "+old.Addr, append(remove, "--timeout", "3")...)
	op.prints("which --skip accepts", append(remove, "--skip", "127.0.0.1")...)
	leaving := op.succeeds("shard", "remove", ha.Name, "--dry-run", "--skip", "127.0.0.1") // It has the first port.
	if strings.Contains(leaving, "which --skip accepts") {
		t.Errorf("slots may leave the shard of the older replica, but the plan warns:\n%s", leaving)
	}

	noError(t, target.Kill(syscall.SIGTERM, old))
	old.Program = ""
	noError(t, target.Start(old))
	c.Settle(t)
	awaitOutput(ha.Name+": "+promise, "status")
	awaitOutput("No gap was found", "check")
	op.prints("Dry run", remove...)
}
