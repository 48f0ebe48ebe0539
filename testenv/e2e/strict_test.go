//go:build e2e

package e2e

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/protocol/syncset"
	"valkey/testenv"
	"valkey/testenv/proxy"
)

// strictNode is a server in strict mode. The test acts as its sentinel.
type strictNode struct {
	*testenv.Server
	t *testing.T
	// admin is a client that never runs commands on data.
	admin *testenv.Client
	// wire is the proxy through which the server replicates from its primary.
	wire *proxy.Proxy
}

func startStrict(t *testing.T, args ...string) *strictNode {
	t.Helper()
	s := testenv.Start(t, append([]string{"--min-sync-replicas", "1", "--repl-diskless-sync-delay", "0"}, args...)...)
	return &strictNode{Server: s, t: t, admin: s.Client(t)}
}

func (n *strictNode) order(o syncset.Order) syncset.Report {
	n.t.Helper()
	var r syncset.Report
	testenv.Eventually(n.t, deadline, "the server reports", func() bool { // The server does not report while it loads.
		var err error
		r, err = syncset.ParseReport(fmt.Sprint(n.admin.Do("SLAVEOF", "SYNC", o.String())))
		return err == nil
	})
	return r
}

func (n *strictNode) ask() syncset.Report { return n.order(syncset.Order{Verb: syncset.Ask}) }

func (n *strictNode) follow(primary *strictNode) {
	n.wire = proxy.New(n.t, primary.Addr)
	testenv.Follow(n.t, n.admin, n.wire.Addr)
}

// reader returns a client that has sent READONLY, so that a replica serves it.
func (n *strictNode) reader() *testenv.Client {
	c := n.Client(n.t)
	begins(n.t, c.Do("READONLY"), "OK")
	return c
}

// stall discards everything that the primary sends to this replica, both the replication stream and the heartbeats.
func (n *strictNode) stall() {
	n.t.Helper()
	testenv.Eventually(n.t, deadline, "both connections are open", func() bool { return n.wire.Open() >= 2 })
	n.wire.BreakNow(proxy.Fault{Kind: proxy.Lose, Dir: proxy.Down})
}

func (n *strictNode) restart() {
	n.Kill()
	n.Launch(n.t)
	n.admin = n.Client(n.t)
}

// lead makes the server the primary of an in-sync set with the given replicas. count is the set's sequence number.
func (n *strictNode) lead(count uint64, replicas ...*strictNode) syncset.Report {
	x := syncset.Set{Number: syncset.Number{Round: 1, Group: 1, Count: count}}
	for _, m := range append([]*strictNode{n}, replicas...) {
		r := m.ask()
		x.Members = append(x.Members, syncset.Member{Address: m.Addr, Run: r.Run, Data: r.Data})
	}
	return n.order(syncset.Order{Verb: syncset.Lead, Set: x})
}

func (n *strictNode) awaitLease() {
	n.t.Helper()
	testenv.Eventually(n.t, deadline, "the primary has the lease", func() bool { return n.ask().Leased })
}

// strictTrio returns a serving primary a, and its two in-sync replicas b and c.
func strictTrio(t *testing.T, args ...string) (a, b, c *strictNode) {
	t.Helper()
	t.Parallel()
	a = startStrict(t, args...)
	b = startStrict(t, args...)
	c = startStrict(t, args...)
	b.follow(a)
	c.follow(a)
	testenv.Linked(t, b.admin)
	testenv.Linked(t, c.admin)
	a.lead(1, b, c)
	a.awaitLease()
	return a, b, c
}

func begins(t *testing.T, got any, prefix string) {
	t.Helper()
	if !strings.HasPrefix(fmt.Sprint(got), prefix) {
		t.Fatalf("got %v, want %s", got, prefix)
	}
}

// kept is like begins for a read of acknowledged data: it reports a mismatch as lost data.
func kept(t *testing.T, got any, prefix string) {
	t.Helper()
	if !strings.HasPrefix(fmt.Sprint(got), prefix) {
		testenv.Mismatch(t, "the read", got, prefix)
	}
}

func next(t *testing.T, c *testenv.Client) any {
	t.Helper()
	v, err := c.Read()
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// sendHeld sends commands, and waits until the server is holding back a reply to them until the replicas acknowledge.
func (n *strictNode) sendHeld(lines string) *testenv.Client {
	n.t.Helper()
	c := n.Client(n.t)
	if err := c.Send([]byte(lines)); err != nil {
		n.t.Fatal(err)
	}
	testenv.Eventually(n.t, deadline, "a reply is held", func() bool {
		return testenv.Info(n.t, n.admin, "sync_held_clients") == "1"
	})
	return c
}

func TestStrictSaysWhyItCannotServe(t *testing.T) {
	t.Parallel()
	a, b := startStrict(t), startStrict(t, "--min-sync-replicas", "0")
	c := a.Client(t)
	begins(t, c.Do("GET", "k"), "NOSYNCREPLICAS min-sync-replicas is set, but no sentinel")
	b.follow(a)
	testenv.Linked(t, b.admin)
	before := a.ask().Position()
	begins(t, c.Do("SET", "k", "v"), "NOSYNCREPLICAS Too few replicas")
	begins(t, c.Do("PUBLISH", "channel", "message"), "0")
	if after := a.ask().Position(); after != before {
		t.Fatalf("without a set the position went from %v to %v", before, after)
	}
	begins(t, b.admin.Do("CONFIG", "SET", "min-sync-replicas", "1"), "OK")
	testenv.Eventually(t, deadline, "only the set is missing", func() bool {
		return strings.Contains(testenv.Info(t, a.admin, "sync_obstacle"), "no set")
	})
	a.lead(1, b)
	a.awaitLease()
	begins(t, c.Do("SET", "k", "v"), "OK")
	begins(t, c.Do("CONFIG", "SET", "repl-diskless-load", "flush-before-load"), "ERR")

	b.stall()
	held := a.sendHeld("INCR n\r\n")
	begins(t, a.admin.Do("CONFIG", "SET", "min-sync-replicas", "0"), "OK")
	begins(t, next(t, held), "1")
	b.wire.Sever()
	testenv.Eventually(t, deadline, "the replica hears that strict mode is off", func() bool {
		return len(b.ask().Last.Members) == 0
	})
}

func TestStrictWaitsUntilALateMemberHasLeft(t *testing.T) {
	a, b, c := strictTrio(t)
	c.stall()
	held := a.sendHeld("PING\r\nSET k v\r\nGET k\r\nQUIT\r\n")
	begins(t, next(t, held), "PONG")
	a.lead(2, b)
	for _, want := range []string{"OK", "v", "OK"} {
		begins(t, next(t, held), want)
	}
}

func TestStrictProtocolErrorWaitsBehindHeldReplies(t *testing.T) {
	a, b, c := strictTrio(t)
	c.stall()
	held := a.sendHeld("INCR n\r\n*x\r\n")
	a.lead(2, b)
	begins(t, next(t, held), "1")
	begins(t, next(t, held), "ERR Protocol error")
}

func TestStrictPrimaryThatIsCutOff(t *testing.T) {
	a, b, c := strictTrio(t)
	old := a.Client(t)
	begins(t, old.Do("SET", "k", "acknowledged"), "OK")
	b.stall()
	c.stall()
	held := a.sendHeld("SET k lost\r\nPING\r\nGET k\r\n")

	b.lead(2, c)
	c.follow(b)
	b.awaitLease()
	if r := a.ask(); r.Leased {
		testenv.Lost(t, "two primaries have the lease: %v", r)
		t.FailNow()
	}
	kept(t, b.Client(t).Do("GET", "k"), "acknowledged")
	for _, want := range []string{"UNCOMMITTED", "PONG", "UNCOMMITTED"} {
		begins(t, next(t, held), want)
	}
	refused := a.Client(t)
	begins(t, refused.Do("GET", "other"), "NOSYNCREPLICAS A replica in the set")
	for _, c := range []*testenv.Client{held, refused} {
		if rest, err := c.ReadAll(); len(rest) > 0 || err != nil {
			t.Fatalf("instead of the end of its connection a client got %q, %v", rest, err)
		}
	}

	c.follow(a) // A stray REPLICAOF points c at the old primary.
	testenv.Eventually(t, deadline, "the older copy is refused", func() bool {
		return strings.Contains(c.Log(), "Strict mode refuses a full sync")
	})
	kept(t, c.reader().Do("GET", "k"), "acknowledged")

	testenv.Follow(t, a.admin, c.Addr) // c's link is down, so it serves no full sync.
	begins(t, a.reader().Do("GET", "k"), "READONLY This former primary")
	a.follow(b)
	testenv.Linked(t, a.admin)
	begins(t, old.Do("GET", "k"), misled)
	kept(t, a.reader().Do("GET", "k"), "acknowledged")
}

func TestStrictHandOverSkipsTheLease(t *testing.T) {
	a, b, _ := strictTrio(t)
	begins(t, a.Client(t).Do("SET", "k", "v"), "OK")
	host, port, _ := strings.Cut(b.Addr, ":")
	begins(t, a.admin.Do("FAILOVER", "TO", host, port), "OK")
	testenv.Eventually(t, deadline, "the target has taken over", func() bool { return b.ask().State == syncset.Idle })
	if r := b.lead(2, a); r.State != syncset.Leading {
		t.Fatalf("the target waits: %v", r)
	}
	b.awaitLease()
	kept(t, b.Client(t).Do("GETSET", "k", "w"), "v")
}

func TestStrictPositionOutlivesARestart(t *testing.T) {
	t.Parallel()
	for name, args := range map[string][]string{
		"always":   {"--appendonly", "yes", "--appendfsync", "always"},
		"everysec": {"--appendonly", "yes"},
		"dump":     {},
	} {
		t.Run(name, func(t *testing.T) {
			a, b, c := strictTrio(t, args...)
			begins(t, a.Client(t).Do("SET", "k", "v", "PX", "1"), "OK")
			written := a.ask()
			begins(t, a.Client(t).Do("SET", "last", "v"), "OK")
			c.Kill()
			for _, n := range []*strictNode{b, a} {
				if name == "dump" {
					begins(t, n.admin.Do("SAVE"), "OK")
				}
				before := n.ask()
				n.restart()
				r := n.ask()
				if !r.Last.Equal(written.Last) || r.Offset <= written.Offset || r.State != syncset.Idle {
					t.Errorf("%v became %v", before, r)
				}
				if r.Run == before.Run || (r.Data == before.Data) != (name == "always") {
					t.Errorf("the ids of %v became those of %v", before, r)
				}
			}
			b.follow(a)
			a.lead(2, b)
			a.awaitLease()
			kept(t, a.Client(t).Do("GET", "last"), "v")
		})
	}
}

// TestStrictHoldsLargeReplies checks that large values, which are sent without being copied, stay in order among held
// replies.
func TestStrictHoldsLargeReplies(t *testing.T) {
	a, b, c := strictTrio(t, "--io-threads", "2")
	big := strings.Repeat("x", 300<<10)
	begins(t, a.Client(t).Do("SET", "big", big), "OK")
	c.stall()
	const pairs = 20
	held := a.sendHeld(strings.Repeat("GET big\r\nINCR n\r\n", pairs))
	a.lead(2, b)
	for i := range pairs {
		if next(t, held) != big {
			testenv.Lost(t, "value %d is damaged", i)
			t.FailNow()
		}
		begins(t, next(t, held), fmt.Sprint(i+1))
	}
}

// TestStrictMemberThatMissesACommand checks that an in-sync replica that cannot apply a command takes a full sync by
// itself, and acknowledges the command only through that sync.
func TestStrictMemberThatMissesACommand(t *testing.T) {
	a, b, _ := strictTrio(t)
	before, c := b.ask(), a.Client(t)
	begins(t, c.Do("EVAL", "redis.set_repl(redis.REPL_NONE) return redis.call('SET', 'scratch', 'v')", "0"), "OK")
	// The reply is an error if the replicas' full sync outlasts the primary's lease.
	if reply := fmt.Sprint(c.Do("RENAME", "scratch", "k")); reply != "OK" {
		begins(t, reply, "UNCOMMITTED")
		a.awaitLease()
	}
	kept(t, b.reader().Do("GET", "k"), "v")
	if now := b.ask(); now.Run != before.Run || now.Last.Number != before.Last.Number {
		t.Errorf("the member was %v, and is %v", before, now)
	}
}

// TestStrictPositionOutlivesAZeroTail checks that a server keeps its replication position when a power cut has left
// zeros at the end of its AOF, in place of a write that was never fsynced.
func TestStrictPositionOutlivesAZeroTail(t *testing.T) {
	a, b, _ := strictTrio(t, "--appendonly", "yes", "--appendfsync", "always")
	begins(t, a.Client(t).Do("SET", "k", "v"), "OK")
	a.Kill()
	before := b.ask()
	b.Kill()
	parts, _ := filepath.Glob(filepath.Join(b.Dir, "appendonlydir", "*.incr.aof"))
	last := slices.Max(parts)
	data, err := os.ReadFile(last)
	if err == nil {
		data = append(data, "*1\r\n$5\r\nMULTI\r\n*3\r\n$3\r\nSET\r\n$1\r\nk"...)
		err = os.WriteFile(last, append(data, make([]byte, 70)...), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	b.Launch(t)
	b.admin = b.Client(t)
	if r := b.ask(); r.Data != before.Data || r.Last.Number != before.Last.Number || r.Offset < before.Offset {
		testenv.Lost(t, "before the power cut %v, after it %v", before, r)
		t.FailNow()
	}
	begins(t, testenv.Info(t, b.admin, "db0"), "keys=1,")
}

// TestStrictNewerSetReplacesLongerData checks that a replica refuses a full sync from a primary that has restarted
// empty. It accepts the sync once that primary leads a newer in-sync set, or its first one if strict mode was off.
func TestStrictNewerSetReplacesLongerData(t *testing.T) {
	t.Parallel()
	for mode, refusal := range map[string]string{"1": "Strict mode refuses a full sync", "0": "Ours is kept for"} {
		t.Run("min-sync-replicas "+mode, func(t *testing.T) {
			t.Parallel()
			a, b := startStrict(t, "--min-sync-replicas", mode), startStrict(t)
			b.follow(a)
			testenv.Linked(t, b.admin)
			if mode == "1" {
				a.lead(1, b)
			}
			begins(t, a.Client(t).Do("SET", "k", strings.Repeat("v", 1<<20)), "OK")
			testenv.Eventually(t, deadline, "the replica has it", func() bool { return b.ask().Offset > 1<<20 })
			a.restart()
			b.wire.SetTarget(a.Addr)
			testenv.Eventually(t, deadline, "the empty copy is refused", func() bool {
				return strings.Contains(b.Log(), refusal)
			})
			begins(t, a.admin.Do("CONFIG", "SET", "min-sync-replicas", "1"), "OK")
			a.lead(2, b)
			a.awaitLease()
		})
	}
}

const misled = "READONLY This server is not the primary"

// TestStrictReplicaThatMayBeNamed checks that a replica which a sentinel may have named as the primary serves only
// clients that have sent READONLY.
func TestStrictReplicaThatMayBeNamed(t *testing.T) {
	t.Parallel()
	a := startStrict(t)
	host, port, _ := strings.Cut(a.Addr, ":")
	b := startStrict(t, "--replicaof", host, port)
	early := b.Client(t)
	begins(t, early.Do("PING"), "PONG")
	b.ask()
	testenv.Linked(t, b.admin)
	plain := b.Client(t)
	begins(t, plain.Do("EXISTS", "k"), "0")
	begins(t, early.Do("EXISTS", "k"), misled) // This client connected before any sentinel had contacted the server.

	b.order(syncset.Order{Verb: syncset.Named})
	b.ask()
	begins(t, plain.Do("EXISTS", "k"), misled)
	begins(t, b.Client(t).Do("EXISTS", "k"), misled)
	begins(t, b.reader().Do("EXISTS", "k"), "0")

	b.lead(1, a)
	a.follow(b)
	testenv.Linked(t, a.admin)
	begins(t, a.Client(t).Do("EXISTS", "k"), misled)
	testenv.Eventually(t, deadline, "the former primary is a replica like any other", func() bool {
		c := a.Client(t)
		defer c.Close()
		return fmt.Sprint(c.Do("EXISTS", "k")) == "0"
	})
}

func TestStrictAnswersAHalfClosedClient(t *testing.T) {
	a, b, c := strictTrio(t)
	c.stall()
	conn, err := net.Dial("tcp", a.Addr)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprint(conn, "INCR n\r\nGET n\r\n")
	if err := errors.Join(conn.(*net.TCPConn).CloseWrite(), conn.SetDeadline(time.Now().Add(deadline))); err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, deadline, "a reply is held", func() bool {
		return testenv.Info(t, a.admin, "sync_held_clients") == "1"
	})
	a.lead(2, b)
	if got, err := io.ReadAll(conn); string(got) != ":1\r\n$1\r\n1\r\n" || err != nil {
		t.Fatalf("the client got %q, %v", got, err)
	}
}

// TestStrictRecordIsWrittenBeforeItIsSent checks that the record of a new in-sync set reaches the primary's AOF before
// it reaches a replica, even from an event loop that does not wait for the disk.
func TestStrictRecordIsWrittenBeforeItIsSent(t *testing.T) {
	t.Parallel()
	a, b := startStrict(t, "--io-threads", "4", "--appendonly", "yes", "--appendfsync", "always",
		"--enable-debug-command", "yes"), startStrict(t)
	b.follow(a)
	testenv.Linked(t, b.admin)
	a.lead(1, b)
	a.awaitLease()
	x := a.ask().Last
	begins(t, a.admin.Do("DEBUG", "AOF-FLUSH-SLEEP", "100000"), "OK")
	for range 4 { // Send the order from each event loop.
		x.Number = x.Number.Next()
		order := syncset.Order{Verb: syncset.Lead, Set: x}
		if err := a.Client(t).Send(testenv.AppendCommand(nil, "SLAVEOF", "SYNC", order.String())); err != nil {
			t.Fatal(err)
		}
		testenv.Eventually(t, deadline, "the replica has the record", func() bool { return b.ask().Last.Equal(x) })
		if !a.hasLogged(x.String()) {
			testenv.Lost(t, "the replica has set %v before the primary's log", x.Number)
			t.FailNow()
		}
	}
}

// TestStrictWriteIsInEveryLogBeforeItsReply slows down the primary's disk and a replica's disk in turn. The slow
// server's AOF must have each write before the client gets the reply.
func TestStrictWriteIsInEveryLogBeforeItsReply(t *testing.T) {
	a, b, _ := strictTrio(t, "--appendonly", "yes", "--appendfsync", "always", "--enable-debug-command", "yes")
	c := a.Client(t)
	for i, slow := range []*strictNode{a, b, a, b} {
		value := fmt.Sprint("value-", i)
		begins(t, slow.admin.Do("DEBUG", "AOF-FLUSH-SLEEP", "100000"), "OK")
		begins(t, c.Do("SET", "k", value), "OK")
		if !slow.hasLogged(value) {
			testenv.Lost(t, "%s is acknowledged before the log of %s has it", value, slow.Addr)
			t.FailNow()
		}
		begins(t, slow.admin.Do("DEBUG", "AOF-FLUSH-SLEEP", "0"), "OK")
	}
}

// hasLogged reports whether a text is in the append-only file. It does not ask the server.
func (n *strictNode) hasLogged(text string) bool {
	parts, _ := filepath.Glob(filepath.Join(n.Dir, "appendonlydir", "*.incr.aof")) // the pattern is valid
	return slices.ContainsFunc(parts, func(name string) bool {
		log, _ := os.ReadFile(name) // A file that has been removed reads as empty.
		return strings.Contains(string(log), text)
	})
}

func TestRunningNodeDoesNotTurnStrict(t *testing.T) {
	t.Parallel()
	const why = "cannot be switched on or off in a running node"
	c := testenv.Start(t, "--cluster-enabled", "yes").Client(t)
	if got := fmt.Sprint(c.Do("CONFIG", "SET", "min-sync-replicas", "1")); !strings.Contains(got, why) {
		t.Errorf("CONFIG SET answers %s", got)
	}
	begins(t, c.Do("CONFIG", "GET", "min-sync-replicas"), "[min-sync-replicas 0]")
}
