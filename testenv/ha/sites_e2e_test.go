//go:build e2e

package ha_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/testenv/ha"
)

type site struct{ servers, sentinels []*ha.Node }

// twoSites is a fleet spread over two sites, as in docs/reference/sites.md.
type twoSites struct {
	manual
	first, second site
}

func TestTwoSites(t *testing.T) {
	t.Parallel()
	for mode, lines := range map[string]string{"async": "", "strict": "min-sync-replicas 1\n"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			f := startSites(t, lines)
			f.move(f.first, f.second)
			f.move(f.second, f.first)

			f.write(f.first.servers[0], "before")
			f.awaitCopies("before")
			f.Crash(t, slices.Concat(f.first.sentinels, f.first.servers)...)
			primary := f.takeOver()
			f.write(primary, "after")

			f.bringBack(primary)
			f.awaitCopies("before", "after")
			f.move(f.second, f.first)
			f.awaitCopies("before", "after")
		})
	}
}

func startSites(t *testing.T, serverLines string) twoSites {
	t.Helper()
	const firstSize, total = 3, 5
	fleet := ha.Prepare(t, ha.Options{Size: total, Lines: "appendonly yes\n" + serverLines})
	f := twoSites{manual: following(t, fleet, "reference/sites.md")}
	f.first = site{f.Servers[:firstSize], f.Sentinels[:firstSize]}
	f.second = site{f.Servers[firstSize:], f.Sentinels[firstSize:]}
	for _, n := range f.second.servers {
		f.must(f.Configure(n, "replica-priority 0"))
	}
	f.Launch(t)
	f.awaitPrimary(f.Servers[0])
	return f
}

func (f twoSites) awaitPrimary(primary *ha.Node) {
	f.t.Helper()
	f.await("all servers follow "+primary.Name, func() bool {
		return strings.Count(f.ask(primary, "INFO", "replication"), "state=online") == len(f.Servers)-1
	})
	for _, s := range f.Sentinels {
		f.await(s.Name+" names "+primary.Name+" and has its quorum", func() bool {
			return f.named(s) == primary && strings.HasPrefix(f.ask(s, "SENTINEL", "CKQUORUM", ha.Name), "OK 5 ")
		})
	}
}

// move hands the primary role to the other site while a client writes. No write may be lost.
func (f twoSites) move(from, to site) {
	f.t.Helper()
	target := to.servers[0]
	sentinel := to.sentinels[0]
	steps := f.blocks("Move to the other site", target)
	f.write(f.named(sentinel), "ready")
	w, err := f.StartWriter(f.named(sentinel))
	f.must(err)
	f.must(f.send(steps[0], to.servers...))
	f.await(target.Name+" is the primary", func() bool {
		_ = f.send(steps[1], sentinel) // The page says to repeat the command.
		return f.named(sentinel) == target
	})
	f.awaitPrimary(target)
	f.must(f.send(steps[2], from.servers...))
	f.await("the former site has left the in-sync set", func() bool {
		info, err := ha.Info(target, "replication")
		return err == nil && strings.Count(info["sync_members"], ",") < len(to.servers)
	})
	moved := time.Now()
	f.await("the writer has moved", func() bool { return w.Last().At.After(moved) })
	w.Stop()
	keeps(f.t, target, w, "the move")
}

func (f twoSites) takeOver() (primary *ha.Node) {
	f.t.Helper()
	sentinel := f.second.sentinels[0]
	steps := f.blocks("The first site is lost", f.second.servers[0])
	f.must(f.send(steps[0], f.second.servers...))
	f.await("the sentinel sees the loss and the priorities", func() bool {
		return strings.Contains(f.ask(sentinel, "SENTINEL", "LOCAL", "MASTER", ha.Name), "s_down") &&
			strings.Contains(f.ask(sentinel, "SENTINEL", "QUORUM", "STATUS"), "in-contact no") &&
			!strings.Contains(f.ask(sentinel, "SENTINEL", "LOCAL", "REPLICAS", ha.Name), "slave-priority 0")
	})
	f.await("the forced failover begins", func() bool {
		err := f.send(steps[1], sentinel)
		if err != nil && !strings.Contains(err.Error(), "INPROG") { // The page says to repeat the command after INPROG.
			f.t.Fatal(err)
		}
		return err == nil
	})
	f.await("both sentinels name a server of the second site", func() bool {
		primary = f.named(sentinel)
		return slices.Contains(f.second.servers, primary) && f.named(f.second.sentinels[1]) == primary
	})
	return primary
}

func (f twoSites) bringBack(primary *ha.Node) {
	f.t.Helper()
	for _, n := range f.first.servers {
		f.must(f.Configure(n, f.blocks("The first site returns", primary)[0]))
	}
	f.must(f.Start(f.first.servers...))
	f.must(f.Start(f.first.sentinels...))
	f.Settle(f.t)
	f.awaitPrimary(primary)
}
