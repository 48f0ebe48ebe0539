//go:build e2e

package ha_test

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// strictFleet is a fleet in strict mode with a writer.
type strictFleet struct {
	*ha.Fleet
	t *testing.T
}

// ask returns the reply or the error as text.
func (f strictFleet) ask(n *ha.Node, words ...any) string {
	v, err := ha.Ask(n, testenv.Patience, words...)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(v)
}

func (f strictFleet) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// whole waits until all three servers are in the in-sync set, and returns the primary and a replica.
func (f strictFleet) whole() (primary, replica *ha.Node) {
	f.t.Helper()
	testenv.Eventually(f.t, time.Minute, "all servers are in sync", func() bool {
		record := f.ask(f.Sentinels[0], "SENTINEL", "MASTER", ha.Name)
		_, members, _ := strings.Cut(record, "sync-members ")
		members, _, _ = strings.Cut(members, " ")
		return strings.Count(members, ",") == 2 && strings.Contains(record, "sync-lease held") &&
			!strings.Contains(record, "failover_in_progress")
	})
	primary = f.Settle(f.t)
	return primary, f.Servers[(slices.Index(f.Servers, primary)+1)%len(f.Servers)]
}

// survives runs fault under a writer, and checks that writes resume and none is lost. fault returns the nodes that must
// be restarted afterwards.
func (f strictFleet) survives(name string, fault func(primary, replica *ha.Node) (ended []*ha.Node)) {
	f.t.Helper()
	primary, replica := f.whole()
	w, err := f.StartWriter(primary)
	f.must(err)
	writes := func() {
		since := time.Now().Add(300 * time.Millisecond)
		testenv.Eventually(f.t, time.Minute, name+": writes are taken", func() bool { return w.Last().At.After(since) })
	}
	writes()
	began := time.Now()
	ended := fault(primary, replica)
	writes()
	w.Stop()
	f.must(f.Start(ended...))
	primary, _ = f.whole()
	keeps(f.t, primary, w, name)
	f.t.Logf("%s: writes stalled for %v", name, w.Gap(began).Round(time.Millisecond))
}

// TestStrictFleet switches strict mode on in a running fleet, takes it through the faults that need no operator and
// through one that does, and switches it off.
func TestStrictFleet(t *testing.T) {
	t.Parallel()
	f := strictFleet{ha.Start(t, ha.Options{}), t}
	primary, sentinel := f.Settle(t), f.Sentinels[0]
	for _, n := range append(slices.Clone(f.Servers[1:]), primary) {
		f.ask(n, "CONFIG", "SET", "min-sync-replicas", 1)
		f.ask(n, "CONFIG", "REWRITE")
	}
	kill := func(nodes ...*ha.Node) []*ha.Node {
		f.Crash(t, nodes...)
		return nodes
	}
	f.survives("the primary dies", func(primary, _ *ha.Node) []*ha.Node { return kill(primary) })
	f.survives("a replica dies", func(_, replica *ha.Node) []*ha.Node { return kill(replica) })
	f.survives("the primary restarts", func(primary, _ *ha.Node) []*ha.Node {
		f.must(f.Start(kill(primary)...))
		return nil
	})
	f.survives("a coordinated failover", func(primary, _ *ha.Node) []*ha.Node {
		testenv.Eventually(t, time.Minute, "the primary is another", func() bool {
			f.ask(sentinel, "SENTINEL", "FAILOVER", ha.Name, "COORDINATED")
			now, err := f.Primary(sentinel, testenv.Patience)
			return err == nil && now != primary
		})
		return nil
	})

	primary, _ = f.whole()
	kill(f.Servers...)
	f.must(f.Start(slices.DeleteFunc(slices.Clone(f.Servers), func(n *ha.Node) bool { return n == primary })...))
	testenv.Eventually(t, time.Minute, "CKQUORUM names the missing server", func() bool {
		return strings.Contains(f.ask(sentinel, "SENTINEL", "CKQUORUM", ha.Name), "waits for "+primary.Addr+", which")
	})
	testenv.Eventually(t, time.Minute, "FORCE is taken", func() bool {
		return f.ask(sentinel, "SENTINEL", "FAILOVER", ha.Name, "FORCE") == "OK"
	})
	testenv.Eventually(t, time.Minute, "the rest serves", func() bool {
		now, err := f.Primary(sentinel, testenv.Patience)
		return err == nil && f.ask(now, "SET", "k", "v") == "OK"
	})
	if history := f.ask(sentinel, "SENTINEL", "HISTORY", ha.Name); !strings.Contains(history, "FORCE has voided") {
		t.Errorf("HISTORY does not say that the promise is void: %s", history)
	}

	f.must(f.Start(primary))
	primary, _ = f.whole()
	for _, n := range append([]*ha.Node{primary}, f.Servers...) {
		f.ask(n, "CONFIG", "SET", "min-sync-replicas", 0)
	}
	testenv.Eventually(t, time.Minute, "the set is released", func() bool {
		return !strings.Contains(f.ask(sentinel, "SENTINEL", "MASTER", ha.Name), "sync-set")
	})
}

// TestStrictRestarts restarts servers in ways that the sentinels must detect without a timeout, since down-after is
// never reached.
func TestStrictRestarts(t *testing.T) {
	t.Parallel()
	// key-load-delay needs a dump with many keys.
	f := strictFleet{ha.Start(t, ha.Options{Strict: true, Lines: "appendonly no\n"}), t}
	old, _ := f.whole()
	sentinel := f.Sentinels[0]
	out, err := exec.Command(testenv.Ours.Tool(t, "valkey-cli"), "--sentinel", sentinel.Addr, "topology").Output()
	_, row, _ := strings.Cut(string(out), "in sync")
	row, _, _ = strings.Cut(row, "\n")
	if words := strings.Fields(row); len(words) != 7 || words[0] != old.Addr || !strings.HasSuffix(row, "lease held") {
		t.Errorf("topology (%v) shows no set of three:\n%s", err, out)
	}

	f.ask(old, "EVAL", "for i = 1, 1000 do redis.call('SET', i, i) end", 0)
	f.ask(old, "SAVE")
	f.must(f.Kill(syscall.SIGKILL, old))
	f.must(f.Configure(old, "key-load-delay 1000000"))
	f.must(f.Start(old))
	var primary *ha.Node
	testenv.Eventually(t, time.Minute, "a primary that is still loading is replaced", func() bool {
		primary, err = f.Primary(sentinel, testenv.Patience)
		return err == nil && primary != old && f.ask(primary, "INCR", 1000) == "1001"
	})
	if !strings.Contains(f.ask(old, "INFO", "persistence"), "\nloading:1") {
		t.Error("the old primary is not loading")
	}

	f.must(f.Kill(syscall.SIGKILL, f.Servers...))
	f.must(f.Configure(primary, "min-sync-replicas 0"))
	f.must(f.Start(primary))
	testenv.Eventually(t, time.Minute, "the group waits for the others", func() bool {
		return strings.Contains(f.ask(sentinel, "SENTINEL", "CKQUORUM", ha.Name), "sync-waits")
	})
	testenv.Eventually(t, time.Minute, "FORCE is taken", func() bool {
		return f.ask(sentinel, "SENTINEL", "FAILOVER", ha.Name, "FORCE") == "OK"
	})
	if history := f.ask(sentinel, "SENTINEL", "HISTORY", ha.Name); !strings.Contains(history, "release") {
		t.Errorf("FORCE has not ended the mode: %s", history)
	}
}
