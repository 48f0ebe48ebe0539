//go:build e2e

package ha_test

import (
	"slices"
	"strings"
	"syscall"
	"testing"

	"valkey/testenv/ha"
)

// TestRunningOnOneServer follows docs/guide/repair.md from three machines to one and back. The survivor is down
// when the others return.
func TestRunningOnOneServer(t *testing.T) {
	t.Parallel()
	for role, machine := range map[string]int{"primary": 0, "replica": 1} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			f := following(t, ha.Start(t, ha.Options{Lines: "appendonly yes\nmin-sync-replicas 1\n"}), "guide/repair.md")
			survivor, sentinel := f.Servers[machine], f.Sentinels[machine]
			steps := f.blocks("Running on one server", survivor)
			f.write(f.Servers[0], "before")
			f.awaitCopies("before")
			away := slices.DeleteFunc(slices.Concat(f.Sentinels, f.Servers), func(n *ha.Node) bool {
				return n == survivor || n == sentinel
			})
			f.Crash(t, away...)

			f.must(f.send(steps[0], survivor))
			f.await("the survivor is the primary", func() bool {
				seen := f.ask(sentinel, "SENTINEL", "LOCAL", "MASTER", ha.Name)
				if f.named(sentinel) != survivor && strings.Contains(seen, "s_down") {
					_ = f.send(steps[1], sentinel) // Refused until the sentinel sees the effect of steps[0].
				}
				return f.named(sentinel) == survivor
			})
			f.write(survivor, "alone")
			f.must(f.Kill(syscall.SIGTERM, survivor))
			f.must(f.Start(away...))
			f.await("the sentinels wait for the survivor", func() bool {
				// Without FORCE, the group may not have agreed yet that strict mode has ended.
				verdict := f.ask(sentinel, "SENTINEL", "CKQUORUM", ha.Name)
				return strings.Contains(verdict, "missed the end of strict mode") || strings.Contains(verdict, "[sync-waits]")
			})
			f.must(f.Start(survivor))
			f.awaitCopies("before", "alone")

			// The sentinels still find the survivor down, so they may promote a replica that has just synced from it. Any server
			// may end up as the primary.
			f.must(f.send("CONFIG SET min-sync-replicas 1", survivor))
			primary, _ := f.whole()
			f.write(primary, "after")
			f.awaitCopies("before", "alone", "after")
		})
	}
}

// TestWritesAfterAPromotionByHand replaces a dead primary by hand while the sentinels are down. The other replica is
// still in sync but lacks the new writes, so the sentinels leave the choice to the operator.
func TestWritesAfterAPromotionByHand(t *testing.T) {
	t.Parallel()
	f := following(t, ha.Start(t, ha.Options{Lines: "appendonly yes\nmin-sync-replicas 1\n"}), "guide/repair.md")
	old, promoted := f.Servers[0], f.Servers[1]
	f.write(old, "before")
	f.awaitCopies("before")
	f.Crash(t, append(slices.Clone(f.Sentinels), old)...)
	f.ask(promoted, "CONFIG", "SET", "min-sync-replicas", "0")
	f.ask(promoted, "REPLICAOF", "NO", "ONE")
	f.write(promoted, "by hand")

	f.must(f.Start(append(slices.Clone(f.Sentinels), old)...))
	f.await("CKQUORUM names the promoted server", func() bool {
		verdict := f.ask(f.Sentinels[0], "SENTINEL", "CKQUORUM", ha.Name)
		return strings.Contains(verdict, "[sync-unfit]") && strings.Contains(verdict, promoted.Addr)
	})
	f.ask(promoted, "CONFIG", "SET", "min-sync-replicas", "1")
	primary, _ := f.whole()
	f.write(primary, "after")
	f.awaitCopies("before", "by hand", "after")
}
