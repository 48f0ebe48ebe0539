//go:build e2e

package ha_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

// rounds name the failures: an operator's SENTINEL FAILOVER, SIGKILL of the primary, and SIGKILL of both the primary
// and the leading sentinel.
var rounds = []string{"operator", "crash", "leader too"}

// TestClients writes through several Sentinel-aware libraries at once while the primary fails. Servers and sentinels
// require a user name and password. Each library must keep writing and read from replicas, and the operator's failover
// must lose no acknowledged write. Afterwards all sentinels must report the same history.
func TestClients(t *testing.T) {
	t.Parallel()
	f := ha.Start(t, ha.Options{User: user, Password: password})
	clients := libraries(t, f)
	for _, round := range rounds {
		t.Run(round, func(t *testing.T) { failUnder(t, f, clients, round) })
	}
}

func failUnder(t *testing.T, f *ha.Fleet, clients []library, round string) {
	old := f.Settle(t)
	writers := map[string]*traffic.Writer{}
	stop := sync.OnceFunc(func() {
		for _, w := range writers {
			w.Stop()
		}
	})
	defer stop()
	for _, c := range clients {
		if !c.lonely || round != "leader too" {
			writers[c.name] = traffic.StartWriter(c.name+":"+strings.Fields(round)[0], traffic.TestPace, c.append)
		}
	}
	allWrite := func() {
		t.Helper()
		now := time.Now()
		for name, w := range writers {
			testenv.Eventually(t, time.Minute, name+" writes", func() bool { return w.Last().At.After(now) })
		}
	}
	allWrite()
	at, victims := fail(t, f, old, round)
	testenv.Eventually(t, time.Minute, "every sentinel names another primary", func() bool {
		for _, s := range f.Sentinels {
			if p, err := f.Primary(s, testenv.Patience); f.Alive(s) && (err != nil || p == old) {
				return false
			}
		}
		return true
	})
	allWrite()
	if err := f.Start(victims...); err != nil {
		t.Fatal(err)
	}
	now := f.Settle(t)
	if now == old {
		t.Fatalf("the primary is %s again", now.Name)
	}
	allWrite()
	stop()
	for _, c := range clients {
		if w := writers[c.name]; w != nil {
			judge(t, f, now, c, w, at, round)
		}
	}
	sameHistory(t, f)
}

// fail causes the round's failure, and returns when it did so and which processes it killed.
func fail(t *testing.T, f *ha.Fleet, old *ha.Node, round string) (at time.Time, victims []*ha.Node) {
	t.Helper()
	if round == "operator" {
		at = time.Now()
		if _, err := ha.Ask(f.Sentinels[0], testenv.Patience, "SENTINEL", "FAILOVER", ha.Name); err != nil {
			t.Fatal(err)
		}
		return at, nil
	}
	victims = append(victims, old)
	if round == "leader too" {
		leader, ok := f.Leader()
		if !ok {
			t.Fatal("no sentinel leads")
		}
		victims = append(victims, leader)
	}
	at = time.Now()
	f.Crash(t, victims...)
	return at, victims
}

// judge checks a library's acknowledged writes after a failure. An operator's failover must lose none; for a crash,
// losses are only logged.
func judge(t *testing.T, f *ha.Fleet, primary *ha.Node, c library, w *traffic.Writer, at time.Time, round string) {
	t.Helper()
	lost, err := w.Lost(primary.Get)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%-16s %6d writes, %d lost, longest gap %v", c.name, len(w.Acked()), lost, w.Gap(at))
	if lost > 0 && round == "operator" {
		testenv.Lost(t, "%d writes of %s were acknowledged and lost", lost, c.name)
	}
	read(t, f, primary, c, w.Key)
}

// read checks that the library reads what it has written, from a replica.
func read(t *testing.T, f *ha.Fleet, primary *ha.Node, c library, key string) {
	t.Helper()
	v, err := ha.Ask(primary, testenv.Patience, "STRLEN", key)
	if err != nil {
		t.Fatal(err)
	}
	var got int64
	testenv.Eventually(t, time.Minute, c.name+" reads from a replica", func() bool {
		got, err = c.length(key)
		if err != nil || got != v {
			return false
		}
		for _, n := range f.Servers {
			if n != primary && readsFrom(n, c.name) || c.anywhere {
				return true
			}
		}
		return false
	})
}

func sameHistory(t *testing.T, f *ha.Fleet) {
	t.Helper()
	testenv.Eventually(t, time.Minute, "all tell the same history", func() bool {
		first, ok := agreed(f.Sentinels[0])
		for _, s := range f.Sentinels[1:] {
			next, answered := agreed(s)
			ok = ok && answered && next == first
		}
		return ok
	})
}

// agreed returns a sentinel's HISTORY without its local remarks, such as that it reached no server when it started.
func agreed(s *ha.Node) (text string, ok bool) {
	reply, err := ha.Ask(s, testenv.Patience, "SENTINEL", "HISTORY", ha.Name)
	entries, ok := reply.([]any)
	for _, e := range entries {
		if line := fmt.Sprint(e); !strings.Contains(line, "what remark ") {
			text += line + "\n"
		}
	}
	return text, err == nil && ok
}
