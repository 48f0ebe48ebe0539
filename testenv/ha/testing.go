package ha

import (
	"cmp"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/shipped"
)

// A test's fleet detects failures slowly until the test causes one, so that a stall of the machine triggers no
// failover.
const (
	calmDownAfter  = time.Hour
	hastyDownAfter = time.Second
)

// Prepare creates a fleet whose processes the test watches, without starting it. Unless o says otherwise, the fleet
// runs our programs from the packages' files, a strict one with exactly once. Failures go unnoticed until Hasten.
func Prepare(t testing.TB, o Options) *Fleet {
	t.Helper()
	ours := filepath.Dir(testenv.Ours.Tool(t, "valkey-sentinel"))
	o.Servers = cmp.Or(o.Servers, ours)
	o.Sentinels = cmp.Or(o.Sentinels, ours)
	o.DownAfter = cmp.Or(o.DownAfter, calmDownAfter)
	if o.Servers == ours && o.Sentinels == ours {
		var err error
		o.base, err = shipped.Current()
		must(t, err)
	}
	f, err := Create(t.TempDir(), o)
	must(t, err)
	f.test = t
	return f
}

// Launch starts a prepared fleet, and returns when it is healthy.
func (f *Fleet) Launch(t testing.TB) {
	t.Helper()
	must(t, f.StartServers(t.Context()))
	must(t, f.Start(f.All()[len(f.Servers):]...))
	f.Settle(t)
}

// Start prepares and launches a fleet.
func Start(t testing.TB, o Options) *Fleet {
	t.Helper()
	f := Prepare(t, o)
	f.Launch(t)
	return f
}

// Settle waits until the fleet is healthy, and returns the primary. It undoes Hasten.
func (f *Fleet) Settle(t testing.TB) *Node {
	t.Helper()
	primary, err := f.AwaitHealthy(t.Context())
	must(t, err)
	if !f.hastened {
		return primary
	}
	must(t, f.SetDownAfter(t.Context(), f.Options.DownAfter))
	f.setRecoveryTime(t, 0)
	f.hastened = false
	return f.Settle(t) // A stall may have caused a failover meanwhile.
}

// Hasten shortens down-after, so that the sentinels detect the failure that the test is about to cause. A strict fleet
// also gets the shipped recovery time.
func (f *Fleet) Hasten(t testing.TB) {
	t.Helper()
	must(t, f.SetDownAfter(t.Context(), hastyDownAfter))
	f.setRecoveryTime(t, f.Options.base.RecoveryTime)
	f.hastened = true
}

func (f *Fleet) setRecoveryTime(t testing.TB, d time.Duration) {
	t.Helper()
	if f.Options.Strict {
		must(t, f.SetTimeout(t.Context(), "recover-within-milliseconds", d))
	}
}

// Crash calls Hasten, and then kills nodes with SIGKILL.
func (f *Fleet) Crash(t testing.TB, nodes ...*Node) {
	t.Helper()
	f.Hasten(t)
	must(t, f.Kill(syscall.SIGKILL, nodes...))
}

// StartStrictCluster starts shards with equal ranges of slots, and returns when the cluster is healthy.
func StartStrictCluster(t testing.TB, o Options, shards int) *StrictCluster {
	t.Helper()
	o.Strict, o.Sharded = true, true
	c := &StrictCluster{Shards: []*Fleet{Prepare(t, o)}}
	must(t, c.Extend(shards))
	must(t, c.Launch(t.Context()))
	return c
}

// StartSpare starts the servers of an additional shard, which no sentinel monitors and which has no slot map. The first
// server is their primary. The new shard is appended to Shards.
func (c *StrictCluster) StartSpare(t testing.TB, name string) *Fleet {
	t.Helper()
	f, err := c.addShard(name)
	must(t, err)
	must(t, f.StartServers(t.Context()))
	for _, replica := range f.Servers[1:] { // The task refuses a server that is still loading its first sync.
		testenv.Eventually(t, testenv.Patience, replica.Name+" having synchronized", func() bool {
			info, err := Info(replica, "replication")
			return err == nil && info["master_link_status"] == "up"
		})
	}
	return f
}

// Settle waits until the cluster is healthy. It undoes each shard's Hasten.
func (c *StrictCluster) Settle(t testing.TB) {
	t.Helper()
	for _, f := range c.Shards {
		f.Settle(t)
	}
	must(t, c.AwaitWhole(t.Context()))
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
