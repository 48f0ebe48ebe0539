//go:build e2e

package e2e

import (
	"strings"
	"testing"

	"valkey/protocol/syncset"
	"valkey/testenv"
)

// open makes the server the primary of a new in-sync set, with one replica. The set is the first under a claim (the
// right to issue in-sync sets) with the number round. forced marks the claim as the result of an operator's FORCE.
func (n *strictNode) open(round uint64, forced bool, replica *strictNode) {
	x := syncset.Set{Number: syncset.Number{Round: round, Group: 1, Count: 1}}
	for _, m := range []*strictNode{n, replica} {
		r := m.ask()
		x.Members = append(x.Members, syncset.Member{Address: m.Addr, Run: r.Run, Data: r.Data})
	}
	if forced {
		x.Members[1].Since = x.Number.Claim()
	}
	n.order(syncset.Order{Verb: syncset.Lead, Set: x})
	n.awaitLease()
}

// TestStrictAncestryOutlivesRestarts checks that a replica derives the same ancestry (the earlier series of in-sync
// sets that its data descends from) as its primary from the replication stream, and that both an AOF and a dump
// preserve it.
func TestStrictAncestryOutlivesRestarts(t *testing.T) {
	t.Parallel()
	for name, args := range map[string][]string{"log": {"--appendonly", "yes", "--appendfsync", "always"}, "dump": {}} {
		t.Run(name, func(t *testing.T) {
			a, b, _ := strictTrio(t, args...)
			begins(t, a.Client(t).Do("SET", "k", "v"), "OK")
			a.open(2, false, b)
			want := a.ask().Ancestry
			if len(want.Ends) != 1 {
				t.Fatalf("the ancestry is %s", want)
			}
			for _, n := range []*strictNode{b, a} {
				begins(t, n.admin.Do("SAVE"), "OK")
				n.restart()
				if got := n.ask().Ancestry; got.String() != want.String() {
					t.Errorf("the ancestry %s became %s", want, got)
				}
			}
		})
	}
}

// TestStrictKeepsDataFromAnotherHistory checks that a replica refuses a full sync from a primary with an unrelated
// history, even if that primary's in-sync set has a higher number, until that primary gets a set from an operator's
// FORCE.
func TestStrictKeepsDataFromAnotherHistory(t *testing.T) {
	old, _, keeper := strictTrio(t)
	begins(t, old.Client(t).Do("SET", "k", "old"), "OK")
	a, b := startStrict(t), startStrict(t)
	b.follow(a)
	testenv.Linked(t, b.admin)
	a.open(2, false, b)
	begins(t, a.Client(t).Do("SET", "k", "new"), "OK")

	keeper.follow(a)
	testenv.Eventually(t, deadline, "the copy is refused", func() bool {
		return strings.Contains(keeper.Log(), "refuses a full sync")
	})
	kept(t, keeper.reader().Do("GET", "k"), "old")

	a.open(3, true, b)
	testenv.Linked(t, keeper.admin)
	kept(t, keeper.reader().Do("GET", "k"), "new")
}

// A flushed server must not report that it is pristine, or the sentinels would prefer a replica's old keys to it.
func TestEmptiedServerIsNotPristine(t *testing.T) {
	t.Parallel()
	for name, args := range map[string][]string{
		"no files":           {"--save", ""},
		"a flush that saves": {"--save", "3600 1"},
		"a log":              {"--appendonly", "yes", "--appendfsync", "always"},
	} {
		t.Run(name, func(t *testing.T) {
			n := startStrict(t, append(args, "--min-sync-replicas", "0")...)
			begins(t, n.admin.Do("SAVE"), "OK")
			if !n.ask().Pristine {
				t.Error("a new server is not pristine")
			}
			begins(t, n.admin.Do("SET", "key", "value"), "OK")
			begins(t, n.admin.Do("FLUSHALL"), "OK")
			if n.ask().Pristine {
				t.Error("the server is pristine after a flush")
			}
			begins(t, n.admin.Do("SET", "key", "value"), "OK")
			begins(t, n.admin.Do("SAVE"), "OK")
			n.restart()
			begins(t, n.admin.Do("FLUSHALL"), "OK")
			if n.ask().Pristine {
				t.Error("the server is pristine after a flush of what it has loaded")
			}
		})
	}
}
