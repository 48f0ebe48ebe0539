package core

import (
	"testing"

	"valkey/protocol/syncset"
)

// recording returns d after the record of x, which is 10 idle bytes long.
func recording(d Data, x syncset.Set) Data {
	return Data{Last: x, Ancestry: d.Ancestry.After(d.Last, d.Offset, x), Offset: d.Offset + 10, Idle: d.Idle + 10}
}

func setOfRound(round, count uint64) syncset.Set {
	return syncset.Set{Number: syncset.Number{Round: round, Count: count}, Members: []syncset.Member{{Run: "p"}}}
}

func TestChoiceIsRecordedOnceByOneProcess(t *testing.T) {
	order := syncset.Order{Verb: syncset.Choose, Claim: syncset.Number{Round: 6}, Run: "a"}
	for name, c := range map[string]struct {
		change func(s *Server, d *Data)
		want   bool
	}{
		"the primary":       {func(*Server, *Data) {}, true},
		"a second time":     {func(s *Server, d *Data) { s.TakeChoice(order, *d) }, false},
		"another process":   {func(s *Server, _ *Data) { s.Rename(Identity{"b", "b"}) }, false},
		"a replica":         {func(s *Server, _ *Data) { s.Follow() }, false},
		"after a later set": {func(_ *Server, d *Data) { d.Last = setOfRound(7, 1) }, false},
	} {
		s, d := New(Identity{"a", "a"}, 0), Data{}
		c.change(s, &d)
		if _, got := s.TakeChoice(order, d); got != c.want {
			t.Errorf("%s: recorded is %t", name, got)
		}
	}
}

func TestChoiceGivesUpOnlyTheWritesOfEarlierClaims(t *testing.T) {
	write := func(d Data) Data { return Data{Last: d.Last, Ancestry: d.Ancestry, Offset: d.Offset + 1} }
	shared := write(recording(Data{}, setOfRound(5, 1)))
	left := recording(shared, syncset.Set{Number: shared.Last.Number})
	chosen := recording(left, syncset.Set{Number: syncset.Number{Round: 6}})
	wentOn := write(recording(shared, setOfRound(5, 2)))
	restarted := recording(wentOn, setOfRound(7, 1))
	for name, c := range map[string]struct {
		own  Data
		want bool
	}{
		"writes under a later set":      {wentOn, true},
		"a later claim without a write": {restarted, true},
		"two such claims":               {recording(restarted, setOfRound(8, 1)), true},
		"a later claim without data":    {Data{Last: setOfRound(7, 1), Empty: true}, true},
		"a write under a later claim":   {write(restarted), false},
		"and then another claim":        {recording(write(restarted), setOfRound(8, 1)), false},
		"a set that follows the choice": {recording(chosen, setOfRound(7, 1)), false},
	} {
		s := New(Identity{"b", "b"}, 1)
		if got := s.Welcomes(chosen, c.own); got != c.want || s.Welcomes(left, c.own) {
			t.Errorf("%s: the copy is taken with FORCE: %t, without: %t", name, got, s.Welcomes(left, c.own))
		}
	}
}

func TestNoSetIsLedUnderAClaimThatWasGivenUp(t *testing.T) {
	s, chosen := New(Identity{"p", "p"}, 1), Data{Last: syncset.Set{Number: syncset.Number{Round: 6}}}
	s.Recorded(setOfRound(7, 1))
	if s.Take(setOfRound(7, 1), chosen) || s.Take(setOfRound(7, 2), chosen) {
		t.Error("the server leads other data under its former claim")
	}
	if !s.Take(setOfRound(8, 1), chosen) {
		t.Error("the server refuses the set of a new claim")
	}
}
