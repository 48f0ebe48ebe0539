//go:build e2e

package e2e

import (
	"fmt"
	"testing"
	"time"

	"valkey/frontend/timers"
	"valkey/protocol/outlook"
	"valkey/protocol/syncset"
	"valkey/testenv"
	"valkey/testenv/proxy"
)

// askAlive asks on a liveness connection, and returns how long the server's disk has hung.
func askAlive(t *testing.T, c *testenv.Client) time.Duration {
	t.Helper()
	reply := c.Do("SLAVEOF", "SYNC", outlook.LivenessOrder)
	life, ok := outlook.ParseLife(fmt.Sprint(reply))
	if !ok {
		t.Fatalf("the answer is %v", reply)
	}
	return life.Blocked
}

func TestServerShowsLifeWhileItsEngineStandsStill(t *testing.T) {
	t.Parallel()
	n := startStrict(t, "--min-sync-replicas", "0", "--appendonly", "yes", "--enable-debug-command", "yes")
	defer n.Kill()
	liveness := n.Client(t)
	askAlive(t, liveness)
	begins(t, n.admin.Do("DEBUG", "AOF-FLUSH-SLEEP", (10*time.Minute).Microseconds()), "OK")
	if _, err := n.admin.Conn().Write([]byte("SET k v\r\n")); err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, deadline, "the server tells of its disk", func() bool {
		return askAlive(t, liveness) > 100*time.Millisecond
	})
}

func TestStrictReplicaReplacesDeadConnections(t *testing.T) {
	for _, direction := range []proxy.Direction{proxy.Up, proxy.Down} {
		t.Run(direction.String(), func(t *testing.T) {
			a, _, c := strictTrio(t, "--repl-timeout", "3600")
			hint := syncset.Order{Verb: syncset.Ask, Hint: syncset.LeaseMin, Silence: timers.SilenceMin}
			testenv.Eventually(t, deadline, "both connections are open", func() bool { return c.wire.Open() >= 2 })
			c.order(hint)
			a.hint()
			c.wire.BreakNow(proxy.Fault{Kind: proxy.Stall, Dir: direction})
			testenv.Eventually(t, deadline, "a new link takes the place of the dead one", func() bool {
				c.order(hint)
				return testenv.Info(t, a.admin, "sync_partial_ok") != "0" && testenv.Info(t, a.admin, "connected_slaves") == "2"
			})
			a.awaitLease()
			begins(t, a.Client(t).Do("SET", "k", "v"), "OK")
			begins(t, testenv.Info(t, a.admin, "sync_full"), "2")
		})
	}
}
