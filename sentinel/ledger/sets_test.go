package ledger

import (
	"errors"
	"testing"
	"time"

	"valkey/protocol/syncset"
)

func TestSetsFormOneChain(t *testing.T) {
	l := New()
	ref := Ref{Name: "m", Incarnation: 1}
	at := time.UnixMilli(5000)
	top := func() syncset.Number { return l.Primary("m").Sync.Top() }
	claim := func(after syncset.Number) Record {
		return &Claim{Ref: ref, After: after, Canvass: Canvass{
			Number: syncset.Number{Round: 1, Group: 7}, Asked: []Copy{{Addr: Addr{Host: "h", Port: 1}, RunID: "a"}},
		}}
	}
	issue := func(after syncset.Number, runs ...string) Record {
		x := syncset.Set{Number: after.Next()}
		for _, run := range runs {
			x.Members = append(x.Members, syncset.Member{Address: "h:1", Run: run, Data: run})
		}
		return &Issue{Ref: ref, Set: x}
	}
	apply := func(what string, taken bool, r Record) {
		t.Helper()
		if err := l.Apply(l.Index()+1, at, "s", Encode(r)).Err; taken && err != nil || !taken && !errors.Is(err, ErrRefused) {
			t.Fatalf("%s: %v", what, err)
		}
	}
	apply("the name", true, &Watch{Name: "m", Addr: Addr{Host: "h", Port: 1}})
	apply("level 2", true, &Upgrade{Level: 2})
	apply("a claim that a member may not read", false, claim(top()))
	apply("level 3", true, &Upgrade{Level: LevelStrict})
	apply("a set without a claim", false, issue(top(), "a"))
	apply("a claim", true, claim(top()))
	first := top()
	apply("a second one from the same view", false, claim(syncset.Number{}))
	apply("a claim in its place", true, claim(first))
	if first.Round != 5000 || top().Round != 5001 {
		t.Fatalf("the claims are %s and %s", first, top())
	}
	apply("a set under the replaced claim", false, issue(first, "a"))
	apply("a primary that was not asked", false, issue(top(), "b", "a"))
	apply("a set without members", false, issue(top()))
	apply("the first set", true, issue(top(), "a", "b"))
	apply("the same number again", false, issue(top().Claim(), "a"))
	apply("a primary that is no member", false, issue(top(), "c", "a"))
	apply("a member's promotion", true, issue(top(), "b", "a"))
	apply("a late release", false, &Release{Ref: ref, After: first})
	apply("a release", true, &Release{Ref: ref, After: top()})
	apply("a set after it", false, issue(top(), "b"))
}
