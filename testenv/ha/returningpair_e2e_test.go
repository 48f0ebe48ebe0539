//go:build e2e

package ha_test

import (
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// TestReturningPairFollowsTheSurvivor runs a strict fleet on one machine, which has missed a write. The other two then
// start while that machine is off, and elect a primary of their own.
func TestReturningPairFollowsTheSurvivor(t *testing.T) {
	t.Parallel()
	for name, wasPrimary := range map[string]bool{"primary": true, "replica": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// The servers return from their dumps.
			strictFleet{ha.Start(t, ha.Options{Strict: true, Lines: "appendonly no\n"}), t}.outlastsThePair(wasPrimary)
		})
	}
}

// TestReturningSurvivorFollowsThePair is the same, except that the two take a write before that machine returns.
func TestReturningSurvivorFollowsThePair(t *testing.T) {
	t.Parallel()
	f := strictFleet{ha.Start(t, ha.Options{Strict: true, Lines: "appendonly no\n"}), t}
	survivor, _ := f.resumeWithoutSurvivor(false)
	f.pairAnswers("OK", "SET", "k", "resumed")
	f.must(f.Start(survivor, f.Sentinels[0]))
	f.awaitReply(survivor, "set-aside", "SETASIDE", "LIST")
	f.awaitReply(survivor, "OK", "CONFIG", "SET", "min-sync-replicas", 1)
	if primary, _ := f.whole(); f.ask(primary, "GET", "k") != "resumed" {
		testenv.Lost(t, "%s serves without the pair's write", primary.Name)
	}
}

func (f strictFleet) pairAnswers(want string, words ...any) {
	testenv.Eventually(f.t, time.Minute, "the pair serves", func() bool {
		p, err := f.Primary(f.Sentinels[1], testenv.Patience)
		return err == nil && f.ask(p, words...) == want
	})
}

// resumeWithoutSurvivor runs one server alone with the first sentinel, stops the two, and starts all the others.
func (f strictFleet) resumeWithoutSurvivor(wasPrimary bool) (survivor *ha.Node, others []*ha.Node) {
	primary, survivor := f.whole()
	if wasPrimary {
		survivor = primary
	}
	for _, n := range f.Servers {
		f.awaitReply(n, "OK", "CONFIG", "SET", "save", "3600 1")
		f.awaitReply(n, "OK", "CONFIG", "REWRITE")
	}
	f.awaitReply(primary, "OK", "SET", "k", "shared")
	f.awaitReply(survivor, "OK", "SAVE")
	sentinel := f.Sentinels[0]
	others = slices.DeleteFunc(slices.Clone(f.Servers), func(n *ha.Node) bool { return n == survivor })
	pair := slices.Concat(f.Sentinels[1:], others)
	f.Crash(f.t, sentinel, survivor)
	f.pairAnswers("OK", "SET", "k", "late")
	f.must(f.Kill(syscall.SIGTERM, pair...))

	f.must(f.Configure(survivor, "min-sync-replicas 0"))
	f.must(f.Start(survivor, sentinel))
	f.awaitReply(sentinel, "OK", "SENTINEL", "FAILOVER", ha.Name, "FORCE")
	f.awaitReply(survivor, ".0 offset=", "SLAVEOF", "SYNC", "ask") // The data's last record is the choice.
	f.awaitReply(survivor, "OK", "SET", "k", "alone")
	f.must(f.Kill(syscall.SIGTERM, sentinel, survivor))

	f.must(f.Start(pair...))
	f.pairAnswers("late", "GET", "k")
	return survivor, others
}

func (f strictFleet) outlastsThePair(wasPrimary bool) {
	survivor, others := f.resumeWithoutSurvivor(wasPrimary)
	f.must(f.Configure(survivor, "key-load-delay 600000")) // The pair's sentinels meet it while it loads.
	f.must(f.Start(survivor))
	f.awaitReply(f.Sentinels[1], "sync-diverged", "SENTINEL", "CKQUORUM", ha.Name)
	f.must(f.Start(f.Sentinels[0]))
	for _, n := range others {
		f.awaitReply(n, "diverged", "SETASIDE", "LIST")
	}
	f.awaitReply(survivor, "OK", "CONFIG", "SET", "min-sync-replicas", 1)
	if primary, _ := f.whole(); f.ask(primary, "GET", "k") != "alone" {
		testenv.Lost(f.t, "%s serves without the write of %s", primary.Name, survivor.Name)
	}
}

// awaitReply repeats a command until its reply contains want.
func (f strictFleet) awaitReply(n *ha.Node, want string, words ...any) {
	f.t.Helper()
	testenv.Eventually(f.t, time.Minute, n.Name+" answers with "+want, func() bool {
		return strings.Contains(f.ask(n, words...), want)
	})
}
