package quorum_test

import (
	"slices"
	"testing"
	"testing/cryptotest"
	"time"

	"valkey/quorum"
)

// TestMinorityStaysOutOfContact leaves the leader with one follower of four. The leader steps down and asks for votes,
// which the follower must not take for a leader's signs of life.
func TestMinorityStaysOutOfContact(t *testing.T) {
	for seed := range uint64(30) {
		cryptotest.SetGlobalRandom(t, seed)
		f := newFleet(t, seed, 5, quorum.Expect{Sentinels: 5})
		for _, n := range f.nodes {
			n.start()
		}
		f.until(time.Minute, "the group forms", f.whole)
		followers := slices.DeleteFunc(slices.Clone(f.nodes), func(n *node) bool { return n == f.leader() })
		for _, n := range followers[1:] {
			n.crash()
		}
		f.until(time.Minute, "contact is lost", func() bool { return !f.status(followers[0]).InContact })
		for end := f.Now + 3*time.Second; f.Now < end; f.run(10 * time.Millisecond) {
			if f.status(followers[0]).InContact {
				t.Fatalf("seed %d: in contact again at %v\n%s", seed, f.Now, f.describe())
			}
		}
	}
}
