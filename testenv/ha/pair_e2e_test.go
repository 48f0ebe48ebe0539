//go:build e2e

package ha_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

// pairFleet is two servers with sync-serve-alone, and three sentinels.
type pairFleet struct{ strictFleet }

func startPair(t *testing.T, lines string) pairFleet {
	t.Helper()
	return pairFleet{strictFleet{ha.Start(t, ha.Options{Strict: true, Pair: true, Lines: lines}), t}}
}

// roles waits until both servers are in the in-sync set.
func (f pairFleet) roles() (primary, replica *ha.Node) {
	f.t.Helper()
	primary = f.Settle(f.t)
	if primary == f.Servers[0] {
		return primary, f.Servers[1]
	}
	return primary, f.Servers[0]
}

// awaitAlone waits until server takes writes as the only member of its set.
func (f pairFleet) awaitAlone(server *ha.Node) {
	f.t.Helper()
	says(f.t, server, "sync_members:"+server.Addr+"\r", "INFO", "replication")
	says(f.t, server, "OK", "SET", "probe", 1)
	says(f.t, f.Sentinels[0], server.Addr+" serves alone", "SENTINEL", "CKQUORUM", ha.Name)
}

func (f pairFleet) awaitWrites(w *traffic.Writer) {
	f.t.Helper()
	since := time.Now().Add(100 * time.Millisecond)
	testenv.Eventually(f.t, time.Minute, "writes are taken", func() bool { return w.Last().At.After(since) })
}

// wipe deletes the data files of a server that is down.
func (f pairFleet) wipe(server *ha.Node) {
	f.t.Helper()
	for _, name := range []string{"appendonlydir", "dump.rdb", "dump.rdb.stopped"} {
		f.must(os.RemoveAll(filepath.Join(f.Dir, server.Name, name)))
	}
}

func TestPairOutlastsEachProcess(t *testing.T) {
	t.Parallel()
	for _, policy := range []string{"everysec", "always", "no"} {
		t.Run(policy, func(t *testing.T) {
			t.Parallel()
			f := startPair(t, "appendfsync "+policy+"\n")
			primary, replica := f.roles()
			w, err := f.StartWriter(primary)
			f.must(err)
			f.awaitWrites(w)

			f.Crash(t, primary)
			f.awaitAlone(replica)
			f.awaitWrites(w)
			f.must(f.Start(primary))
			primary, replica = f.roles()

			f.Crash(t, replica)
			f.awaitAlone(primary)
			for _, signal := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM, syscall.SIGKILL} {
				f.awaitWrites(w)
				f.must(f.Kill(signal, primary))
				f.must(f.Start(primary))
			}
			f.awaitWrites(w)
			w.Stop()
			f.must(f.Start(replica))
			primary, _ = f.roles()
			keeps(t, primary, w, "crashes of a pair")
			if history := f.ask(f.Sentinels[0], "SENTINEL", "HISTORY", ha.Name); strings.Contains(history, "doubt") {
				t.Errorf("HISTORY doubts the data: %s", history)
			}
		})
	}
}

// A replica that has joined the set can take over at once. Here it could not if it first had to rewrite its AOF.
func TestFreshReplicaOfAPairCanServeAlone(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"repl-diskless-load disabled", "repl-diskless-load on-empty-db", "repl-diskless-load swapdb",
		"aof-use-rdb-preamble no",
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			f := startPair(t, line+"\n")
			primary, replica := f.roles()
			for key := range 600 {
				f.ask(primary, "SET", key, "kept")
			}
			f.Crash(t, replica)
			f.wipe(replica)
			f.must(f.Configure(replica, "rdb-key-save-delay 1000000"))
			f.awaitAlone(primary)
			f.must(f.Start(replica))
			f.roles()
			if info := f.ask(replica, "INFO", "persistence"); !strings.Contains(info, "aof_rewrite_in_progress:0") {
				t.Fatalf("the replica has joined while it rewrites its AOF:\n%s", info)
			}
			f.Crash(t, primary)
			f.awaitAlone(replica)
			holds(t, replica, "kept", "GET", 599)
		})
	}
}

func TestStaleServerOfAPairNeedsForce(t *testing.T) {
	t.Parallel()
	f := startPair(t, "")
	sentinel := f.Sentinels[0]
	lone, stale := f.roles()
	says(t, lone, "OK", "SET", "key", "paired")
	f.must(f.Kill(syscall.SIGTERM, stale))
	f.awaitAlone(lone)
	says(t, lone, "OK", "SET", "key", "alone")

	f.Crash(t, lone)
	f.must(f.Start(stale))
	says(t, sentinel, "waits for "+lone.Addr, "SENTINEL", "CKQUORUM", ha.Name)
	says(t, sentinel, "NOGOODSLAVE", "SENTINEL", "FAILOVER", ha.Name)

	f.wipe(lone)
	f.must(f.Start(lone))
	says(t, sentinel, "[sync-lone-lost]", "SENTINEL", "CKQUORUM", ha.Name)
	for _, server := range f.Servers {
		if got := f.ask(server, "SET", "key", "unforced"); got == "OK" {
			t.Fatalf("%s takes a write without FORCE", server.Name)
		}
	}
	says(t, sentinel, "OK", "SENTINEL", "FAILOVER", ha.Name, "FORCE")
	primary, _ := f.roles()
	holds(t, primary, "paired", "GET", "key")
}

func TestLoneServerMovesToANewAddress(t *testing.T) {
	t.Parallel()
	f := startPair(t, "")
	sentinel := f.Sentinels[0]
	lone, stale := f.roles()
	f.must(f.Kill(syscall.SIGTERM, stale))
	f.awaitAlone(lone)
	says(t, lone, "OK", "SET", "key", "alone")
	f.Crash(t, lone)

	port, err := testenv.FreePort()
	f.must(err)
	f.must(f.Configure(lone, "port "+port))
	lone.Addr = "127.0.0.1:" + port
	f.must(f.Start(lone, stale))
	for _, n := range f.Sentinels {
		says(t, n, "OK", "SENTINEL", "REMOVE", ha.Name)
	}
	says(t, stale, "OK", "REPLICAOF", "127.0.0.1", port)
	for _, n := range f.Sentinels {
		says(t, n, "OK", "SENTINEL", "MONITOR", ha.Name, "127.0.0.1", port, 2)
	}
	says(t, sentinel, "[sync-lone-lost]", "SENTINEL", "CKQUORUM", ha.Name)
	says(t, sentinel, "OK", "SENTINEL", "FAILOVER", ha.Name, "FORCE")
	says(t, sentinel, port, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", ha.Name)
	says(t, lone, "OK", "SET", "probe", 2)
	holds(t, lone, "alone", "GET", "key")
}

// TestLoneServerRemembersItsFleetsHistory checks what an archive needs to see that two of its chains are of one fleet.
func TestLoneServerRemembersItsFleetsHistory(t *testing.T) {
	t.Parallel()
	f := startPair(t, "")
	first, lone := f.roles()
	says(t, first, "OK", "SET", "key", "paired")
	info, err := ha.Info(first, "replication")
	f.must(err)
	f.Crash(t, first)
	f.awaitAlone(lone)
	f.Crash(t, lone)
	f.must(f.Start(lone))
	f.awaitAlone(lone)
	says(t, lone, "OK", "CONFIG", "SET", "rdbcompression", "no")
	says(t, lone, "OK", "SAVE")
	dump, err := os.ReadFile(filepath.Join(f.Dir, lone.Name, "dump.rdb"))
	f.must(err)
	if !strings.Contains(string(dump), info["master_replid"]+"@") {
		t.Errorf("its dump does not descend from the history %s", info["master_replid"])
	}
}

func TestLoneServerKeepsItsIDThroughARewrite(t *testing.T) {
	t.Parallel()
	f := startPair(t, "no-appendfsync-on-rewrite yes\n")
	lone, other := f.roles()
	f.Crash(t, other)
	f.awaitAlone(lone)
	w, err := f.StartWriter(lone)
	f.must(err)
	says(t, lone, "started", "BGREWRITEAOF")
	says(t, lone, "aof_rewrite_in_progress:0", "INFO", "persistence")
	f.awaitWrites(w)
	f.Crash(t, lone)
	f.must(f.Start(lone))
	f.awaitWrites(w)
	w.Stop()
	keeps(t, lone, w, "a rewrite and a crash")
	if got := f.ask(lone, "CONFIG", "SET", "appendonly", "no"); !strings.Contains(got, "needs appendonly yes") {
		t.Errorf("the AOF of a lone server can be turned off: %s", got)
	}
}

// TestPairAndTheLastRelease switches sync-serve-alone on beside a sentinel of a release that does not know it, and
// later takes the way back that docs/reference/pair.md gives.
func TestPairAndTheLastRelease(t *testing.T) {
	t.Parallel()
	older := releaseWithoutPairs(t)
	f := pairFleet{strictFleet{ha.Prepare(t, ha.Options{Strict: true, Pair: true}), t}}
	sentinel, tieBreaker := f.Sentinels[0], f.Sentinels[2]
	tieBreaker.Program = filepath.Join(older, "valkey-sentinel")
	f.Launch(t)
	primary, replica := f.roles()
	says(t, sentinel, "sync-serve-alone has no effect", "SENTINEL", "CKQUORUM", ha.Name)
	f.Crash(t, replica)
	says(t, sentinel, "[sync-stalled]", "SENTINEL", "CKQUORUM", ha.Name)

	f.must(f.Kill(syscall.SIGTERM, tieBreaker))
	tieBreaker.Program = ""
	f.must(f.Start(tieBreaker))
	f.awaitAlone(primary)
	says(t, primary, "OK", "SET", "key", "alone")
	f.must(f.Start(replica))
	f.roles()

	for _, server := range f.Servers {
		says(t, server, "OK", "CONFIG", "SET", "sync-serve-alone", "no")
		says(t, server, "OK", "CONFIG", "REWRITE")
	}
	f.must(f.Kill(syscall.SIGTERM, f.Sentinels...))
	for _, n := range f.Sentinels {
		f.must(os.RemoveAll(filepath.Join(f.Dir, n.Name, "node.conf.quorum")))
		n.Program = filepath.Join(older, "valkey-sentinel")
	}
	says(t, primary, "OK", "SET", "served", "without sentinels")
	f.must(f.Start(f.Sentinels...))
	f.roles()
	for _, server := range f.Servers {
		f.must(f.Kill(syscall.SIGTERM, server))
		server.Program = filepath.Join(older, "valkey-server")
		f.must(f.Start(server))
		f.Hasten(t)
		primary, _ = f.roles()
	}
	holds(t, primary, "alone", "GET", "key")
}

// A sentinel of the last release would promote a stale server, so it must find no way back into a pair's group.
func TestPairKeepsOutASentinelThatIsRolledBack(t *testing.T) {
	t.Parallel()
	older := filepath.Join(releaseWithoutPairs(t), "valkey-sentinel")
	for name, missesSwitch := range map[string]bool{"after the switch": false, "down during the switch": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := startPair(t, "sync-serve-alone no\n")
			f.roles()
			tieBreaker := f.Sentinels[2]
			if missesSwitch {
				f.must(f.Kill(syscall.SIGTERM, tieBreaker))
			}
			for _, server := range f.Servers {
				says(t, server, "OK", "CONFIG", "SET", "sync-serve-alone", "yes")
			}
			says(t, f.Sentinels[0], "sync-serve-alone", "SENTINEL", "MASTER", ha.Name)
			if !missesSwitch {
				says(t, tieBreaker, "sync-serve-alone", "SENTINEL", "MASTER", ha.Name)
				f.must(f.Kill(syscall.SIGTERM, tieBreaker))
			}
			tieBreaker.Program = older
			f.must(f.Start(tieBreaker))
			testenv.Eventually(t, testenv.Patience, "the older sentinel refuses the log", func() bool {
				log, err := os.ReadFile(f.Log(tieBreaker))
				return err == nil && strings.Contains(string(log), "the snapshot is of version 4, this one reads 3")
			})
		})
	}
}
