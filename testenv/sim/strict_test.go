package sim

import (
	"flag"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
)

// smallStrict is like small, but in strict mode. It returns once all three servers are in the in-sync set.
func smallStrict(t *testing.T, neighbour bool) *Fleet {
	t.Helper()
	return seededStrict(t, 1, neighbour)
}

func seededStrict(t *testing.T, seed uint64, neighbour bool) *Fleet {
	t.Helper()
	f := begin(t, Shape{
		Seed: seed, Sentinels: 3, Primaries: 1, Replicas: 2, Quorum: 2, DownAfter: time.Second, Timeout: 10 * time.Second,
		MinSync: 1, Neighbour: neighbour,
	})
	f.Run(15 * time.Second)
	f.mustSettle(t)
	return f
}

// TestFormerPrimaryKnowsWhileItIsNamed checks that a deposed primary refuses reads as long as an isolated sentinel may
// still name it to clients, and acts as an ordinary replica afterwards.
func TestFormerPrimaryKnowsWhileItIsNamed(t *testing.T) {
	const cutFor = 40 * time.Second
	f := smallStrict(t, false)
	old, stale := f.primary(), f.Nodes[2]
	named := func(s *server) bool { return s.primary != "" && s.strict.naming.Current(s.clock()) }
	f.isolate(stale.addr(), cutFor)
	f.freeze(old, 10*time.Second)
	if !f.Until(20*time.Second, func() bool { return old.primary != "" }) {
		t.Fatalf("%s\nthe primary is not deposed", f.Story())
	}
	f.Until(cutFor, func() bool { return !named(old) })
	if f.answer(stale, 0) == old.addr() {
		t.Errorf("at %v a sentinel names %s, which serves as a replica", f.Now, old.addr())
	}
	f.Run(10 * time.Second)
	if slices.ContainsFunc(f.Servers, named) {
		t.Error("a replica refuses readers, and no sentinel names it")
	}
}

// TestNeighboursSetIsNotClaimed lets a member of another fleet's in-sync set turn up at a known address, and tells it
// to follow this fleet's primary. This fleet's sentinels must not take over the other fleet's in-sync set.
func TestNeighboursSetIsNotClaimed(t *testing.T) {
	f := smallStrict(t, true)
	s, theirs := f.Servers[2], f.other.Servers[0]
	// This makes the neighbour fleet's in-sync sets newer than this fleet's.
	theirs.strict.rules.Pledge(syncset.Number{Round: 1 << 50}, theirs.last.place())
	// With PUBLISH refused, no hello shows that other sentinels watch the server.
	s.refusedWord = "PUBLISH"
	s.refusal = "-NOPERM this user has no permissions"
	s.refusedTill = f.Now + time.Hour
	f.lendAddress(target{s: s, away: time.Minute})
	if !f.Until(20*time.Second, func() bool { return s.last.place().Last.Index(s.runID) >= 0 }) {
		t.Fatalf("%s\n%s has not joined the neighbour's set", f.Story(), s.addr())
	}
	for _, n := range f.other.Nodes {
		n.kill() // Or they would take s back before our sentinels see it.
	}
	before, own := theirs.last.set.Number.Claim(), f.primary().last.set.Number.Claim()
	s.follow(f.primary().addr())
	f.Run(10 * time.Second)
	awaited := strings.Contains(f.Story(), "strict mode waits for "+theirs.addr())
	if awaited || theirs.last.set.Number.Claim() != before || f.Nodes[0].knows(name(0), theirs.addr()) {
		t.Fatalf("%s\nthe neighbour's servers are claimed", f.Story())
	}
	f.must(t, f.primary().last.set.Number.Claim() == own, "the neighbour's set has outbid the group")
}

// TestMemberThatLeadsIsThePrimary checks that the member which leads the new in-sync set is announced as the primary,
// even if it refuses the transaction that was to promote it.
func TestMemberThatLeadsIsThePrimary(t *testing.T) {
	f := smallStrict(t, false)
	old := f.primary()
	for _, s := range f.Servers {
		s.refusedWord = "MULTI"
		s.refusal = "-NOPERM this user has no permissions"
		s.refusedTill = f.Now + time.Hour
	}
	old.kill()
	if !f.Until(30*time.Second, func() bool { return f.primary() != old }) {
		t.Fatalf("%s\n%s", f.Story(), f.check.failed)
	}
}

// TestReplicaIsNoSpareUntilItsSyncEnds checks that CKQUORUM names a replica that answers but has no copy of the data.
func TestReplicaIsNoSpareUntilItsSyncEnds(t *testing.T) {
	f, a, _, c := trio(t)
	c.kill()
	f.sever(a.addr(), c.addr(), false, 30*time.Second)
	c.start(withNone)
	f.Run(10 * time.Second)
	text, ok := f.Nodes[0].checkQuorum()
	named := strings.Contains(text, c.addr()+" has not completed") && strings.Contains(text, "[sync-no-spare]")
	f.must(t, ok && named, "without a copy, CKQUORUM says: "+text)
	f.Run(30 * time.Second)
	text, ok = f.Nodes[0].checkQuorum()
	f.must(t, ok && !strings.Contains(text, "[sync-no-spare]"), "after the sync, CKQUORUM says: "+text)
}

// logSets appends to a strict fleet's log what each server and the Raft leader say about the in-sync set.
func (f *Fleet) logSets() {
	if f.Shape.MinSync == 0 {
		return
	}
	for _, s := range f.Servers {
		r := s.strict.rules.Report(s.holdings(), s.clock())
		f.Logf("%s, up %t, follows %q: %s %s at %s of %v, ancestry %s, stake %s, damaged %t", s.addr(), s.up, s.primary,
			r.Run, r.State, r.Position(), ledger.Addresses(r.Last), r.Ancestry, r.Stake, r.Damaged)
	}
	if n := f.leader(); n != nil {
		u, _ := n.mon.Usable(name(0))
		f.Logf("%s has agreed on %s", n.addr(), n.book.Primary(name(0)).Sync.Set)
		f.Logf("its obstacle is %q, and it warns %q", u.Why, u.Warnings)
	}
}

// TestNeighboursReplicaIsNotTakenForTheMember gives an in-sync replica's address to a replica of another fleet. The
// sentinels must not mistake the newcomer for the old replica, whose last report they still have.
func TestNeighboursReplicaIsNotTakenForTheMember(t *testing.T) {
	f := smallStrict(t, true)
	f.Servers[1].kill() // Now the other replica must stay in the in-sync set.
	f.Run(3 * time.Second)
	s := f.Servers[2]
	f.lendAddress(target{s: s, away: time.Minute})
	s.refusedWord, s.refusedTill = "SLAVEOF", f.Now+time.Hour // The sentinels get its INFO, but no strict mode report.
	s.refusal = "-NOPERM this user has no permissions"
	f.Run(3 * time.Second)
	f.must(t, !strings.Contains(f.Story(), "+sync-follow slave "+s.addr()), "the neighbour's replica was told to follow")
}

var shardCount = flag.Int("shards", 12, "the size of TestManyShards's cluster")

// TestManyShards kills a third of a strict cluster's primaries at once. To the sentinels each shard is a strict fleet.
func TestManyShards(t *testing.T) {
	shards := *shardCount
	f := begin(t, Shape{
		Seed: 1, Sentinels: 3, Primaries: shards, Replicas: 2, Quorum: 2, DownAfter: time.Second, Timeout: 10 * time.Second,
		MinSync: 1,
	})
	serving := func() (count int) {
		for _, s := range f.Servers {
			if s.up && s.strict.rules.LeaseLeft(s.clock()) > 0 {
				count++
			}
		}
		return count
	}
	f.Run(12 * time.Second)
	f.must(t, serving() == shards, "not all shards serve")
	for p := range shards / 3 {
		f.of(p)[0].kill()
	}
	start := f.Now
	done := f.Until(f.Shape.DownAfter+3*time.Second, func() bool { return serving() == shards })
	t.Logf("all serve %v above detection", f.Now-start-f.Shape.DownAfter)
	f.must(t, done, "not all shards serve again")
}
