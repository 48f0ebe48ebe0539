//go:build e2e

package e2e

import (
	"context"
	"net"
	"strconv"
	"strings"
	"testing"

	"valkey/protocol/syncset"
	"valkey/server/repl/link"
	"valkey/server/strict/core"
	"valkey/testenv"
)

// outlastLease waits longer than a primary would keep serving, or keep replies waiting, without a lease renewal.
func outlastLease(t *testing.T, primary *strictNode) {
	t.Helper()
	seconds := (2*syncset.Lease + core.Patience).Seconds()
	if reply, isError := primary.Client(t).Do("BLPOP", "nothing", seconds).(error); isError {
		t.Fatal(reply)
	}
}

func TestStrictServesWhileAMemberIsSlow(t *testing.T) {
	a, _, c := strictTrio(t)
	begins(t, a.Client(t).Do("SET", "old", "v"), "OK")
	begins(t, c.admin.Do("CLIENT", "PAUSE", 600_000, "WRITE"), "OK")
	held := a.sendHeld("SET k v\r\n")
	outlastLease(t, a)
	kept(t, a.Client(t).Do("GET", "old"), "v")
	begins(t, c.admin.Do("CLIENT", "UNPAUSE"), "OK")
	begins(t, next(t, held), "OK")
}

func TestStrictFailoverOutwaitsASlowMember(t *testing.T) {
	a, b, c := strictTrio(t, "--appendonly", "yes", "--appendfsync", "always", "--enable-debug-command", "yes")
	begins(t, c.admin.Do("DEBUG", "AOF-FLUSH-SLEEP", 2*core.ProbePeriod.Microseconds()), "OK")
	outlastLease(t, a) // After this wait, lease probes are in flight to the slow member.
	host, port, _ := strings.Cut(b.Addr, ":")
	begins(t, a.admin.Do("FAILOVER", "TO", host, port), "OK")
	testenv.Eventually(t, deadline, "the target takes over", func() bool {
		return testenv.Info(t, b.admin, "role") == "master"
	})
}

func TestStrictMemberWaitsOutTheBeatsThatItHasAnswered(t *testing.T) {
	a, b, c := strictTrio(t)
	begins(t, b.admin.Do("CLIENT", "PAUSE", 600_000, "WRITE"), "OK")
	a.sendHeld("SET k v\r\n")
	outlastLease(t, a)
	b.lead(2, c)
	testenv.Eventually(t, deadline, "the member leads", func() bool { return b.ask().State == syncset.Leading })
	if r := a.ask(); r.Leased {
		testenv.Lost(t, "the old primary still has the lease: %v", r)
		t.FailNow()
	}
}

// hint tells the primary to use the shortest lease, and waits until no longer lease remains.
func (n *strictNode) hint() {
	n.t.Helper()
	testenv.Eventually(n.t, deadline, "the lease is short", func() bool {
		n.order(syncset.Order{Verb: syncset.Ask, Hint: syncset.LeaseMin})
		return n.leaseMs() <= syncset.LeaseMin.Milliseconds()
	})
}

func (n *strictNode) leaseMs() int64 {
	n.t.Helper()
	ms, err := strconv.ParseInt(testenv.Info(n.t, n.admin, "sync_lease_ms"), 10, 64)
	if err != nil {
		n.t.Fatal(err)
	}
	return ms
}

func TestStrictShortLeaseEndsBeforeTheSuccessorLeads(t *testing.T) {
	a, b, c := strictTrio(t)
	a.hint()
	begins(t, a.Client(t).Do("SET", "k", "v"), "OK") // The acknowledgements of a write renew the lease too.
	b.lead(2, c)
	testenv.Eventually(t, deadline, "the member leads", func() bool { return b.ask().State == syncset.Leading })
	if ms := a.leaseMs(); ms > 1 {
		testenv.Lost(t, "the old primary still has the lease for %d ms", ms)
	}
}

func TestStrictMemberKeepsWhatAnotherLacks(t *testing.T) {
	a, b, c := strictTrio(t, "--repl-backlog-size", "16kb")
	outlastLease(t, a) // Give the members time to learn the committed offset.
	c.stall()
	a.sendHeld(string(testenv.AppendCommand(nil, "SET", "k", strings.Repeat("v", 1<<20))))
	reader := b.reader()
	testenv.Eventually(t, deadline, "one member has the write", func() bool { return reader.Do("DBSIZE") == int64(1) })
	a.Kill()
	b.lead(2, c)
	c.follow(b)
	b.awaitLease()
	begins(t, testenv.Info(t, b.admin, "sync_full"), "0")
	testenv.Eventually(t, deadline, "the backlog shrinks again", func() bool {
		return len(testenv.Info(t, b.admin, "repl_backlog_histlen")) < len("1048576")
	})
}

func TestStrictSuccessorMakesNoSnapshotBeforeItLeads(t *testing.T) {
	a, b, _ := strictTrio(t, "--repl-diskless-sync-delay", "0")
	b.stall()
	a.sendHeld("SET k v\r\n")
	b.lead(2, a)
	a.follow(b)
	b.awaitLease()
	kept(t, b.Client(t).Do("EXISTS", "k"), "0")
	begins(t, testenv.Info(t, b.admin, "sync_full"), "1")
}

func TestStrictHandshakeAsksForTheShortLease(t *testing.T) {
	a, _, _ := strictTrio(t, "--repl-diskless-sync-delay", "0")
	who := link.Introduction{Users: true, Version: "9.1.2", Offset: link.NoOffset}
	var limits link.Limits
	limits.Timeout.Store(int64(deadline))
	a.hint()
	l, err := link.Dial(t.Context(), link.Options{
		Dial: func(context.Context) (net.Conn, error) { return net.Dial("tcp", a.Addr) },
		Note: func(string) {}, Limits: &limits,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if _, err := l.Ask(who); err != nil || l.Offer().Lease != syncset.LeaseMin {
		t.Fatalf("the handshake asks for %v: %v", l.Offer().Lease, err)
	}
}
