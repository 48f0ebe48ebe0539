package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"valkey/quorum/core"
)

// firstSite is how many of the five machines are at the site that is lost.
const firstSite = 3

// loseFirstSite returns a fleet whose second site serves after FORCE, while the first is off and out of reach.
func loseFirstSite(t *testing.T, seed uint64) *Fleet {
	t.Helper()
	f := begin(t, Shape{
		Seed: seed, Sentinels: 5, Primaries: 1, Replicas: 4, Quorum: 3, DownAfter: time.Second, Timeout: 10 * time.Second,
		MinSync: 1,
	})
	f.check.only = writesResume // The other checks assume that a replaced group never returns.
	for _, s := range f.Servers[firstSite:] {
		s.priority = 0
	}
	f.Run(15 * time.Second)
	for i := range firstSite {
		for k := firstSite; k < len(f.Servers); k++ {
			for _, lost := range []string{f.Servers[i].addr(), f.Nodes[i].addr()} {
				f.sever(lost, f.Servers[k].addr(), false, time.Hour)
				f.sever(lost, f.Nodes[k].addr(), false, time.Hour)
			}
			f.Servers[k].priority = 100
		}
		f.Servers[i].kill()
		f.Nodes[i].kill()
	}
	f.Run(5 * time.Second)
	f.Nodes[firstSite].Ask(func(token any) core.Input { return core.Force{Token: token} }, func(core.Answer) {})
	f.Run(3 * time.Second)
	f.Nodes[firstSite].forceFailover()
	f.Run(5 * time.Second)
	return f
}

// TestReturningSiteDoesNotUndoForce checks that the primary chosen by FORCE stays when the lost site returns, although
// that site boots in isolation and its sentinels are the last to claim the right to issue in-sync sets.
func TestReturningSiteDoesNotUndoForce(t *testing.T) {
	for seed := range uint64(3) {
		files := [][firstSite]restart{
			{withAll, withAll, withAll}, {withOld, withAll, withAll}, {withNone, withNone, withNone},
		}[seed%3]
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			f := loseFirstSite(t, seed)
			forced := f.writesFlow("FORCE", time.Second)
			if !slices.Contains(f.Servers[firstSite:], forced) {
				t.Fatalf("%s\nthe second site does not serve", f.Story())
			}
			for i, how := range files {
				f.Servers[i].start(how)
				f.revive(f.Nodes[i])
			}
			f.Run(20 * time.Second)
			written := forced.last
			clear(f.Net.cuts)
			names := func(n *node) bool { return f.answer(n, 0) == forced.addr() }
			moved := f.Until(30*time.Second, func() bool { return !names(f.Nodes[firstSite]) })
			if moved || !names(f.Nodes[0]) || f.writesFlow("the return", time.Second) != forced {
				t.Fatalf("%s\n%s has not stayed the only primary. %s", f.Story(), forced.addr(), f.check.failed)
			}
			f.Nodes[firstSite].forceFailover()
			if !f.Until(time.Minute, f.allCopy) || !f.Servers[0].last.has(written) {
				t.Fatalf("%s\nthe first site has not got the data of the second. %s", f.Story(), f.check.failed)
			}
		})
	}
}
