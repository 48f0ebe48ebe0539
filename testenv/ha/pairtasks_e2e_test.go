//go:build e2e

package ha_test

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"valkey/protocol/syncset"
	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

// operatePair starts two servers and three sentinels on three addresses, and a front port.
func operatePair(t *testing.T, o ha.Options) *operator {
	t.Helper()
	o.Strict = true
	o.Pair = true
	o.Shipped = true
	op := newOperator(t, o, onSeparateMachines)
	op.succeeds("wait-healthy", "--servers", addressList(op.Servers...))
	return op
}

// runQueue starts a client of the front port that repeats nothing, and so sees every error.
func (op *operator) runQueue() *traffic.Application {
	application := traffic.NewApplication(op.t.Context(), traffic.TestPace)
	op.t.Cleanup(application.Stop)
	client := op.ClientWithoutRetries(ha.ByFront)
	application.Queue("the queue", client, client, 1, popMax)
	op.check(application.AwaitService(time.Now(), testenv.Patience))
	return application
}

// leaveAlone stops the replica of a pair, and returns when the primary serves alone.
func (op *operator) leaveAlone() (lone, stopped *ha.Node) {
	op.t.Helper()
	lone = op.Settle(op.t)
	stopped = op.Servers[1-slices.Index(op.Servers, lone)]
	op.check(op.Kill(syscall.SIGTERM, stopped))
	for _, s := range op.Sentinels {
		op.awaitReply(s, "[sync-alone]", "SENTINEL", "MASTER", ha.Name)
	}
	return lone, stopped
}

// empty leaves a stopped server only its log, and a file with which it follows primary.
func (op *operator) empty(n, primary *ha.Node) {
	op.t.Helper()
	files, err := filepath.Glob(op.file(n, "*"))
	op.check(err)
	for _, name := range files {
		if name != op.file(n, "node.conf") && name != op.Log(n) {
			op.check(os.RemoveAll(name))
		}
	}
	op.check(op.Configure(n, "replicaof "+primary.HostAndPort()))
}

// findsGap runs check until it names a gap, since the sentinels read the servers' settings only now and then.
func (op *operator) findsGap(gap string) {
	op.t.Helper()
	testenv.Eventually(op.t, testenv.Patience, "check naming "+gap, func() bool {
		out, err := op.command("check").CombinedOutput()
		return err != nil && strings.Contains(string(out), gap)
	})
}

func (op *operator) awaitServed(path, want string) {
	op.t.Helper()
	testenv.Eventually(op.t, testenv.Patience, path+" having "+want, func() bool {
		_, body := ha.Get(op.Sentinels[0].URL(path))
		return strings.Contains(body, want)
	})
}

func TestRollingRestartsAPair(t *testing.T) {
	t.Parallel()
	op := operatePair(t, ha.Options{})
	application := op.runQueue()
	op.prints("the other serves alone", "rolling", "--exec", "true {host}", "--dry-run")
	var visited []string
	op.rollMachines(func(host string) {
		visited = append(visited, host)
		isElsewhere := func(n *ha.Node) bool { return !strings.HasPrefix(n.Addr, host+":") }
		nodes := slices.DeleteFunc(slices.Concat(op.Servers, op.Sentinels), isElsewhere)
		if primary := op.namedPrimary(); slices.Contains(nodes, primary) {
			t.Errorf("the command runs for the primary %s", primary.Name)
		}
		op.check(op.Kill(syscall.SIGTERM, nodes...))
		op.check(application.AwaitService(time.Now(), testenv.Patience))
		op.check(op.Start(nodes...))
	})
	if want := []string{"127.0.0.3", "127.0.0.2", "127.0.0.1"}; !slices.Equal(visited, want) {
		t.Errorf("the order is %v, and should be the tie-breaker, the replica and the primary", visited)
	}
	op.succeeds("hand-over", op.Settle(t).Addr, "--timeout", "60")
	application.Check(t, "the restarts")
}

// TestToolsShowAndSpareALoneServer ends with an empty server in place of the stopped one.
func TestToolsShowAndSpareALoneServer(t *testing.T) {
	t.Parallel()
	op := operatePair(t, ha.Options{HTTP: true, SentinelLines: "sentinel recover-within-milliseconds mymaster 60000\n"})
	application := op.runQueue()
	isGreen := func() {
		op.prints("No gap was found", "check")
		op.succeeds("status", "--check")
		op.prints("exactly once through any single fault", "status")
		op.awaitServed("/topology", `"word":"healthy"`)
		op.awaitServed("/metrics", `redis_sentinel_sync_alone{master_name="mymaster"} 0`)
		op.awaitServed("/metrics", `redis_sentinel_failover_possible{master_name="mymaster"} 1`)
	}
	isGreen()

	lone, stopped := op.leaveAlone()
	says(t, op.Sentinels[0], "OK 3 usable", "SENTINEL", "CKQUORUM", ha.Name)
	op.fails("serves alone", "status", "--check")
	op.fails(`"failover-possible":false`, "status", "--check", "--json")
	op.prints("missing for exactly once: a spare in-sync replica", "status")
	op.fails("[sync-alone]", "check")
	op.awaitServed("/topology", "but writes are on one disk")
	op.awaitServed("/metrics", `redis_sentinel_sync_alone{master_name="mymaster"} 1`)
	op.fails("no replica that could take over", "hand-over", lone.Addr)
	op.fails("[sync-alone]", "wait-healthy", "--timeout", "2")
	op.fails("Nothing was changed", "rolling", "--exec", "true {host}", "--timeout", "2")
	op.fails("would stop serving", "configure", "sync-serve-alone", "no", "--yes")
	op.succeeds("check-ready", lone.Addr)

	op.empty(stopped, lone)
	op.check(op.Start(stopped))
	op.succeeds("wait-healthy", "--servers", addressList(op.Servers...))
	isGreen()
	op.prints("The primary is "+stopped.Addr, "hand-over", lone.Addr)
	application.Check(t, "the replacement")
}

// TestBackupKeepsTheOnlyCopyOfLoneWrites replaces one file again and again. Only the stale server's dump lacks writes.
func TestBackupKeepsTheOnlyCopyOfLoneWrites(t *testing.T) {
	t.Parallel()
	op := operatePair(t, ha.Options{})
	file := filepath.Join(t.TempDir(), "nightly.rdb")
	backUp := func(wantKept int) {
		t.Helper()
		op.succeeds("backup", file, "--yes")
		if kept, _ := filepath.Glob(file + ".until-*"); len(kept) != wantKept {
			t.Fatalf("kept %q, want %d files", kept, wantKept)
		}
	}
	op.ask(op.Settle(t), "SET", "key", "paired")
	lone, stale := op.leaveAlone()
	backUp(0)
	backUp(0)
	op.check(op.Start(stale))
	op.succeeds("wait-healthy", "--servers", addressList(op.Servers...))
	backUp(0)

	op.leaveAlone()
	op.ask(lone, "SET", "key", "alone")
	backUp(0)
	op.check(op.Kill(syscall.SIGKILL, lone))
	op.check(op.Start(stale))
	for _, s := range op.Sentinels {
		op.awaitReply(s, "[sync-waits]", "SENTINEL", "MASTER", ha.Name)
	}
	backUp(1)
	backUp(1)

	op.empty(lone, stale)
	op.check(op.Configure(lone, "replicaof no one"))
	op.check(op.Start(lone))
	for _, s := range op.Sentinels {
		op.awaitReply(s, "[sync-lone-lost]", "SENTINEL", "MASTER", ha.Name)
	}
	op.fails("--yes", "backup", file+".new")
	op.prints("from "+stale.Addr, "backup", file+".new", "--yes")
}

func TestCheckFindsWhatDefeatsAPair(t *testing.T) {
	t.Parallel()
	op := operatePair(t, ha.Options{})
	for _, n := range op.Servers {
		op.ask(n, "CONFIG", "SET", "sync-serve-alone", "no")
		op.findsGap(n.Addr + " lacks sync-serve-alone")
		for _, s := range op.Sentinels { // rolling goes by their view, which follows the servers' next report.
			says(t, s, "without the machine of", "SENTINEL", "MASTER", ha.Name)
		}
		if n != op.namedPrimary() {
			says(t, op.Sentinels[0], "[sync-no-spare]", "SENTINEL", "CKQUORUM", ha.Name)
		}
		op.fails("Nothing was changed", "rolling", "--exec", "true {host}", "--timeout", "2")
		op.succeeds("configure", "sync-serve-alone", "yes")
		op.succeeds("wait-healthy")
	}
	primary := op.namedPrimary()
	op.ask(primary, "CONFIG", "SET", "replica-priority", 0)
	op.findsGap(primary.Addr + " has replica-priority 0")
	op.ask(primary, "CONFIG", "SET", "replica-priority", 100)
	for i, s := range op.Sentinels {
		op.ask(s, "SENTINEL", "SET", ha.Name, "recover-within-milliseconds", min(i, 1)*60000)
	}
	op.findsGap(op.Sentinels[0].Addr + " lacks recover-within-milliseconds")
	op.fails("takes no writes without the other", "configure", "min-replicas-to-write", "1")
	op.succeeds("configure", "min-replicas-to-write", "1", "--yes")
	op.findsGap("has min-replicas-to-write, so it takes no writes alone")
}

func TestCheckFindsAMisplacedTieBreaker(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{Strict: true, Pair: true}, func(f *ha.Fleet, n *ha.Node, conf string) string {
		if n == f.Sentinels[2] {
			return conf
		}
		return onSeparateMachines(f, n, conf)
	})
	op.findsGap("127.0.0.1 has a server and 2 of the 3 sentinels")
}

func TestCheckFindsAPairWithoutATieBreaker(t *testing.T) {
	t.Parallel()
	f := ha.Prepare(t, ha.Options{Strict: true, Pair: true})
	f.Sentinels = f.Sentinels[:2]
	op := &operator{Fleet: f, t: t, cli: testenv.Ours.Tool(t, "valkey-cli")}
	op.check(f.StartServers(t.Context()))
	op.check(f.Start(f.Sentinels...))
	op.findsGap("has 2 sentinels, and so no tie-breaker")
}

func TestCheckFindsAStockTieBreaker(t *testing.T) {
	t.Parallel()
	stock := testenv.Valkey.Tool(t, "valkey-sentinel")
	f := ha.Prepare(t, ha.Options{Strict: true, Pair: true})
	f.Sentinels[2].Program = stock
	op := &operator{Fleet: f, t: t, cli: testenv.Ours.Tool(t, "valkey-cli")}
	name := op.file(f.Sentinels[2], "node.conf")
	isOurs := func(line string) bool {
		return strings.HasPrefix(line, "sentinel close-when-isolated") || strings.HasPrefix(line, "sentinel recover-within")
	}
	lines := slices.DeleteFunc(strings.Split(op.read(name), "\n"), isOurs)
	op.check(os.WriteFile(name, []byte(strings.Join(lines, "\n")), 0o600))
	op.check(f.StartServers(t.Context()))
	op.check(f.Start(f.Sentinels...))
	op.findsGap("2 of the 3 sentinels of " + ha.Name + " vote")
}

func TestThreeCopiesBecomeTwoAndThreeAgain(t *testing.T) {
	t.Parallel()
	// forget-retired waits until the sentinels find the stopped server down.
	o := ha.Options{Strict: true, Shipped: true, Lines: "appendonly yes\n", DownAfter: 5 * time.Second}
	op := newOperator(t, o, onSeparateMachines)
	application := op.runQueue()
	leaving, two := op.Servers[0], addressList(op.Servers[1:]...)

	op.succeeds("configure", "sync-serve-alone", "yes")
	op.succeeds("hand-over", leaving.Addr)
	op.succeeds("wait-healthy")
	op.check(op.Kill(syscall.SIGTERM, leaving))
	op.succeeds("forget-retired", "--servers", two)
	op.succeeds("wait-healthy", "--servers", two)
	op.prints("No gap was found", "check")

	op.empty(leaving, op.namedPrimary())
	op.check(op.Start(leaving))
	op.succeeds("wait-healthy", "--servers", addressList(op.Servers...))
	op.succeeds("configure", "sync-serve-alone", "no")
	op.succeeds("wait-healthy", "--servers", addressList(op.Servers...))
	op.prints("No gap was found", "check")
	application.Check(t, "three copies again")
}

// releaseWithoutPairs returns the folder of the programs of release 0.8.0.
func releaseWithoutPairs(t *testing.T) string {
	t.Helper()
	dir := cmp.Or(os.Getenv("FROM"), "bin/last-release")
	if !filepath.IsAbs(dir) {
		dir = filepath.Join("..", "..", dir)
	}
	program, err := os.ReadFile(filepath.Join(dir, "valkey-server"))
	if err != nil || strings.Contains(string(program), "sync-serve-alone") {
		t.Skip("SKIPPED: no release without sync-serve-alone here; run make last-release, or name one with FROM=<folder>")
	}
	return dir
}

func TestServingAloneWaitsForTheUpgrade(t *testing.T) {
	t.Parallel()
	release := releaseWithoutPairs(t)
	o := ha.Options{Strict: true, Lines: "appendonly yes\n"}
	op := newOperator(t, o, func(f *ha.Fleet, n *ha.Node, conf string) string {
		switch n {
		case f.Servers[1]:
			n.Program = filepath.Join(release, "valkey-server")
		case f.Sentinels[2]:
			n.Program = filepath.Join(release, "valkey-sentinel")
		}
		return conf
	})
	switchOn := []string{"configure", "sync-serve-alone", "yes", "--yes"}
	refuses := func(op *operator, cause string) {
		op.fails(cause, switchOn...)
		says(t, op.Servers[2], "no", "CONFIG", "GET", "sync-serve-alone")
	}
	upgrade := func(n *ha.Node) {
		op.check(op.Kill(syscall.SIGTERM, n))
		refuses(op, n.Addr+" does not answer, and may be too old")
		n.Program = ""
		op.check(op.Start(n))
		op.settle()
	}
	refuses(op, op.Servers[1].Addr+` has no directive "sync-serve-alone": upgrade`)
	upgrade(op.Servers[1])
	refuses(op, op.Sentinels[2].Addr+" does not know sync-serve-alone")
	partial := &ha.Fleet{Dir: op.Dir, Servers: op.Servers, Sentinels: op.Sentinels[:2]}
	refuses(&operator{Fleet: partial, t: t, cli: op.cli}, "add it to --sentinel")
	upgrade(op.Sentinels[2])
	op.succeeds(switchOn...)
	holds(t, op.Sentinels[2], "sync-serve-alone yes", "SENTINEL", "MASTER", ha.Name)
}

func TestArchiveAndRestoreWhileAlone(t *testing.T) {
	t.Parallel()
	op, a := operatePair(t, ha.Options{}), inFolder(t)
	a.start(op.Fleet)
	op.ask(op.Settle(t), "SET", "order", "paired")
	a.await(op.Fleet)

	lone, stopped := op.leaveAlone()
	op.ask(lone, "SET", "order", "alone")
	for _, user := range []string{"ann", "bob"} { // The archiver may see the first just as the replica leaves.
		op.ask(lone, "ACL", "SETUSER", user)
		testenv.Eventually(t, testenv.Patience, "the archive has the new user", func() bool {
			file := filepath.Join(t.TempDir(), "users.acl")
			_, err := a.try("dump", "--users="+file, file+".rdb")
			users, _ := os.ReadFile(file) // A failed dump leaves none.
			return err == nil && strings.Contains(string(users), "user "+user)
		})
	}
	op.succeeds("backup", "alone.rdb")
	second := a.await(op.Fleet)
	testenv.Eventually(t, testenv.Patience, "the next second", func() bool { return a.await(op.Fleet) != second })
	op.ask(lone, "SET", "order", "mistaken")
	a.await(op.Fleet)
	a.read("restore", sentinelsOf(op.Fleet), "--yes", "--keys", "order", "--at", second)
	holds(t, lone, "alone", "GET", "order")

	op.ask(lone, "SET", "order", "replaced")
	op.succeeds("restore", "alone.rdb", "--yes", "--save-to", "replaced.rdb")
	holds(t, lone, "alone", "GET", "order")
	op.succeeds("restore", "replaced.rdb", "--yes", "--no-save")
	holds(t, lone, "replaced", "GET", "order")

	op.check(op.Start(stopped))
	op.succeeds("wait-healthy")
	holds(t, stopped, "replaced", "GET", "order")
	op.succeeds("restore", "alone.rdb", "--yes", "--no-save")
	op.succeeds("wait-healthy")
	op.succeeds("hand-over", lone.Addr)
	says(t, stopped, "OK", "SET", "later", "paired")
	a.await(op.Fleet)
	if got := a.open().Do("MGET", "order", "later"); !slices.Equal(got.([]any), []any{"alone", "paired"}) {
		testenv.Lost(t, "the archive has %v", got)
	}
}

// TestRestoreLeavesOutTheReplicaOfAPair keeps the replica from its full sync, so the primary goes on alone.
func TestRestoreLeavesOutTheReplicaOfAPair(t *testing.T) {
	t.Parallel()
	op := operatePair(t, ha.Options{})
	primary := op.Settle(t)
	op.ask(primary, "SET", "order", "saved")
	op.succeeds("backup", "b.rdb")
	op.ask(primary, "SET", "order", "mistaken")
	op.ask(primary, "ACL", "SETUSER", "default", "-psync", "-sync")
	op.prints(op.Servers[1].Addr+" is left out", "restore", "b.rdb", "--yes", "--no-save", "--timeout", "15")
	holds(t, primary, "saved", "GET", "order")
	says(t, primary, "OK", "SET", "later", 1)
}

// TestPairOutlastsACrashInARestore kills the primary while its replica waits for the restored data.
func TestPairOutlastsACrashInARestore(t *testing.T) {
	t.Parallel()
	op := operatePair(t, ha.Options{})
	primary := op.Settle(t)
	replica := op.Servers[1-slices.Index(op.Servers, primary)]
	op.ask(primary, "SET", "order", "saved")
	op.succeeds("backup", "b.rdb")
	op.ask(primary, "SET", "order", "former")
	op.ask(primary, "CONFIG", "SET", "rdb-key-save-delay", time.Minute.Microseconds())
	for _, s := range op.Sentinels {
		op.ask(s, "SENTINEL", "SET", ha.Name, "down-after-milliseconds", 3000)
	}
	var restoring sync.WaitGroup
	restoring.Go(func() { op.fails("run it again", "restore", "b.rdb", "--yes", "--no-save", "--timeout", "15") })
	says(t, replica, "master_sync_in_progress:1", "INFO", "replication")
	<-time.After(syncset.Lease + time.Second) // The primary has reported the replica as silent by then.
	op.check(op.Kill(syscall.SIGKILL, primary))
	restoring.Wait()
	says(t, replica, "OK", "SET", "later", 1)
	holds(t, replica, "former", "GET", "order")
}

func TestMoveFromAStockPair(t *testing.T) {
	t.Parallel()
	stock := filepath.Dir(testenv.Valkey.Tool(t, "valkey-sentinel"))
	former := newOperator(t, ha.Options{Pair: true, Servers: stock, Sentinels: stock},
		func(_ *ha.Fleet, _ *ha.Node, conf string) string {
			return strings.Replace(conf, "sync-serve-alone yes\n", "", 1)
		})
	old := former.Settle(t)
	former.ask(old, "SET", "order", "paid")

	f := ha.Prepare(t, ha.Options{
		Pair: true, Lines: "replica-priority 0\nreplica-announced no\n",
		SentinelLines: "sentinel move-from mymaster " + old.HostAndPort() +
			"\nsentinel recover-within-milliseconds mymaster 60000\n",
	})
	op := &operator{Fleet: f, t: t, cli: former.cli}
	for _, n := range f.Servers {
		op.check(f.Configure(n, "replicaof "+old.HostAndPort()))
	}
	for _, s := range f.Sentinels {
		conf := strings.Replace(op.read(op.file(s, "node.conf")), f.Servers[0].HostAndPort(), old.HostAndPort(), 1)
		op.check(os.WriteFile(op.file(s, "node.conf"), []byte(conf), 0o600))
	}
	op.check(f.Start(f.All()...))
	op.succeeds("--primary-name", ha.Name, "wait-healthy", "--servers", addressList(f.Servers...))
	op.fails("other sentinels still watch", "cut-over", "--yes")
	op.check(former.Kill(syscall.SIGTERM, former.Sentinels...))
	op.prints("exactly once is on", "cut-over", "--yes")
	op.check(former.Kill(syscall.SIGTERM, former.Servers...))
	op.succeeds("wait-healthy", "--servers", addressList(f.Servers...))
	op.prints("exactly once through any single fault", "status")

	first := op.namedPrimary()
	other := f.Servers[1-slices.Index(f.Servers, first)]
	op.check(f.Kill(syscall.SIGTERM, first))
	op.awaitReply(other, "OK", "SET", "later", 1)
	holds(t, other, "paid", "GET", "order")
}
