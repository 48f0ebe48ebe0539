//go:build e2e

package ha_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

func TestMain(m *testing.M) { os.Exit(testenv.Main(m)) }

// TestFailover kills the primary under a writer, and checks that a replica takes over and that the old primary returns
// as a replica. It runs with our programs, and with Valkey's if they are installed.
func TestFailover(t *testing.T) {
	t.Parallel()
	for _, program := range []testenv.Program{testenv.Ours, testenv.Valkey} {
		t.Run(program.String(), func(t *testing.T) {
			t.Parallel()
			bin := filepath.Dir(program.Tool(t, "valkey-sentinel"))
			f := ha.Start(t, ha.Options{Servers: bin, Sentinels: bin})
			old := f.Settle(t)
			w, err := f.StartWriter(old)
			if err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			testenv.Eventually(t, time.Minute, "writes are taken", func() bool { return w.Last().At.After(began) })
			at := time.Now()
			f.Crash(t, old)
			testenv.Eventually(t, time.Minute, "every sentinel names another primary", func() bool {
				for _, s := range f.Sentinels {
					if p, err := f.Primary(s, testenv.Patience); err != nil || p == old {
						return false
					}
				}
				return true
			})
			switched := time.Now()
			testenv.Eventually(t, time.Minute, "the new primary takes writes", func() bool {
				return w.Last().At.After(switched)
			})
			w.Stop()
			if err := f.Start(old); err != nil {
				t.Fatal(err)
			}
			if primary := f.Settle(t); primary == old {
				t.Fatalf("the primary is %v", primary)
			}
			if gap := w.Gap(at); gap < 500*time.Millisecond {
				t.Errorf("writes went on after %v, before anybody could know of the failure", gap)
			}
		})
	}
}

// TestRebornPrimary kills the primary and restarts it before a sentinel notices, as a supervisor does: once with
// nothing saved, and once with a dump that is older than the replicas' data. A replica must take over at once with all
// of its data, whether the servers are ours or Valkey's.
func TestRebornPrimary(t *testing.T) {
	t.Parallel()
	for _, program := range []testenv.Program{testenv.Ours, testenv.Valkey} {
		for _, saved := range []bool{false, true} {
			t.Run(fmt.Sprintf("%v saved %t", program, saved), func(t *testing.T) {
				t.Parallel()
				servers := filepath.Dir(program.Tool(t, "valkey-server"))
				f := ha.Start(t, ha.Options{Servers: servers})
				reborn(t, f, saved)
			})
		}
	}
}

func reborn(t *testing.T, f *ha.Fleet, saved bool) {
	t.Helper()
	old := f.Settle(t)
	ask := func(n *ha.Node, words ...any) any {
		v, err := ha.Ask(n, testenv.Patience, words...)
		if err != nil {
			return err.Error()
		}
		return v
	}
	// Valkey's replicas do not refuse a full sync from an empty primary, so delay it until the sentinels have acted.
	for _, n := range f.Servers {
		ask(n, "CONFIG", "SET", "repl-diskless-sync-delay", 5)
		ask(n, "CONFIG", "REWRITE")
	}
	ask(old, "SET", "early", "v")
	if saved {
		ask(old, "SAVE")
	}
	ask(old, "SET", "k", "v")
	if n := ask(old, "WAIT", 2, 0); n != int64(2) {
		t.Fatalf("%v replicas have the write", n)
	}
	if err := f.Kill(syscall.SIGKILL, old); err != nil {
		t.Fatal(err)
	}
	if err := f.Start(old); err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, time.Minute, "a replica has taken over", func() bool {
		primary, err := f.Healthy()
		return err == nil && primary != old
	})
	for _, n := range f.Servers {
		holds(t, n, "v", "GET", "k")
	}
}

// TestPowerCut kills everything, and restarts all but the primary. A replica must take over, although the replicas'
// append-only files hold no replication id.
func TestPowerCut(t *testing.T) {
	t.Parallel()
	for _, program := range []testenv.Program{testenv.Ours, testenv.Valkey} {
		t.Run(program.String(), func(t *testing.T) {
			t.Parallel()
			servers := filepath.Dir(program.Tool(t, "valkey-server"))
			o := ha.Options{Servers: servers, Lines: "appendonly yes\n"}
			f := ha.Start(t, o)
			old := f.Settle(t)
			if _, err := ha.Ask(old, testenv.Patience, "SET", "k", "v"); err != nil {
				t.Fatal(err)
			}
			if n, err := ha.Ask(old, testenv.Patience, "WAITAOF", 1, 2, 0); err != nil || fmt.Sprint(n) != "[1 2]" {
				t.Fatalf("WAITAOF: %v, %v", n, err)
			}
			testenv.Eventually(t, time.Minute, "the first rewrites are over", func() bool {
				return !slices.ContainsFunc(f.Servers, func(n *ha.Node) bool {
					info, err := ha.Info(n, "persistence")
					return err != nil || info["aof_rewrite_in_progress"] != "0" || info["aof_rewrite_scheduled"] != "0"
				})
			})
			rest(t, f)
			f.Crash(t, f.All()...)
			var others []*ha.Node
			for _, n := range f.All() {
				if n != old {
					others = append(others, n)
				}
			}
			if err := f.Start(others...); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() {
				if t.Failed() {
					v, err := ha.Ask(f.Sentinels[0], testenv.Patience, "SENTINEL", "HISTORY", ha.Name)
					t.Logf("decided was %v, %v", v, err)
				}
			})
			var primary *ha.Node
			testenv.Eventually(t, time.Minute, "a replica is the primary", func() bool {
				if primary, _ = f.Primary(f.Sentinels[0], testenv.Patience); primary == nil || primary == old {
					return false
				}
				info, err := ha.Info(primary, "replication")
				return err == nil && info["role"] == "master"
			})
			holds(t, primary, "v", "GET", "k")
		})
	}
}

// rest waits until the sentinels have had nothing to agree on for two seconds.
func rest(t *testing.T, f *ha.Fleet) {
	t.Helper()
	var last any
	since := time.Now()
	testenv.Eventually(t, time.Minute, "the sentinels have agreed on all", func() bool {
		v, err := ha.Ask(f.Sentinels[0], testenv.Patience, "SENTINEL", "QUORUM", "STATUS")
		words, ok := v.([]any)
		if i := slices.Index(words, any("ledger-index")); err == nil && ok && words[i+1] != last {
			last, since = words[i+1], time.Now()
		}
		return time.Since(since) > 2*time.Second
	})
}

// TestStoppedSentinel freezes a sentinel while the others agree on a new primary. A query that waited in its socket
// must be answered with the new address. If the sentinel can ask no peer whether it is behind, it answers with what it
// knows, after a short delay.
func TestStoppedSentinel(t *testing.T) {
	t.Parallel()
	f := ha.Start(t, ha.Options{})
	old := f.Settle(t)
	signal := func(s syscall.Signal, nodes ...*ha.Node) {
		t.Helper()
		for _, n := range nodes {
			if err := syscall.Kill(n.PID, s); err != nil {
				t.Fatal(err)
			}
		}
	}
	sleeper := f.Sentinels[2]
	asked := testenv.AppendCommand(nil, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", ha.Name)
	ask := func() *testenv.Client {
		t.Helper()
		c, err := testenv.Dial(sleeper.Addr)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		if _, err := c.Call("PING"); err != nil {
			t.Fatal(err)
		}
		return c
	}
	c, info := ask(), ask()
	f.Hasten(t)
	signal(syscall.SIGSTOP, sleeper)
	stands(t, sleeper)
	if err := errors.Join(c.Send(asked), info.Send(testenv.AppendCommand(nil, "INFO", "sentinel"))); err != nil {
		t.Fatal(err)
	}
	if err := f.Kill(syscall.SIGKILL, old); err != nil {
		t.Fatal(err)
	}
	var primary *ha.Node
	testenv.Eventually(t, time.Minute, "the others name another primary", func() bool {
		p, err := f.Primary(f.Sentinels[0], testenv.Patience)
		primary = p
		return err == nil && p != old
	})
	signal(syscall.SIGCONT, sleeper)
	if got := readAddress(t, c); got != primary.Addr {
		t.Errorf("the sentinel that was stopped answers %s, the primary is %s", got, primary.Addr)
	}
	if got, err := info.Read(); err != nil || !strings.Contains(fmt.Sprint(got), "address="+primary.Addr) {
		t.Errorf("its INFO does not name %s: %v, %v", primary.Addr, got, err)
	}

	c = ask()
	signal(syscall.SIGSTOP, f.Sentinels...)
	stands(t, f.Sentinels...)
	stopped := time.Now()
	if err := c.Send(asked); err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, time.Minute, "the stop can be noticed", func() bool {
		return time.Since(stopped) > time.Second
	})
	signal(syscall.SIGCONT, sleeper)
	if got := readAddress(t, c); got != primary.Addr {
		t.Errorf("a sentinel without the others answers %s", got)
	}
	signal(syscall.SIGCONT, f.Sentinels...)
}

// stands waits until every thread of the nodes has stopped after SIGSTOP, because a thread that still runs could
// answer.
func stands(t *testing.T, nodes ...*ha.Node) {
	t.Helper()
	for _, n := range nodes {
		testenv.Eventually(t, time.Minute, "the process stands still", func() bool {
			threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", n.PID))
			if err != nil || len(threads) == 0 {
				return false
			}
			for _, thread := range threads {
				stat, err := os.ReadFile(thread)
				if _, state, ok := strings.Cut(string(stat), ") "); err != nil || !ok || state[0] != 'T' {
					return false
				}
			}
			return true
		})
	}
}

// readAddress reads the reply to `SENTINEL GET-MASTER-ADDR-BY-NAME`.
func readAddress(t *testing.T, c *testenv.Client) string {
	t.Helper()
	v, err := c.Read()
	words, ok := v.([]any)
	if err != nil || !ok || len(words) != 2 {
		t.Fatalf("the answer is %v, %v", v, err)
	}
	return net.JoinHostPort(fmt.Sprint(words[0]), fmt.Sprint(words[1]))
}
