package insync

import (
	"testing"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/observe"
)

// TestASetIsJudgedByTheProcessThatHasShownIt covers an address that was briefly used by a server of another primary,
// and is now ours again. Its INFO is from our server, while its last reported in-sync set is still from the other
// server.
func TestASetIsJudgedByTheProcessThatHasShownIt(t *testing.T) {
	v := newScene()
	o := &Owner{Situation: v.Situation, fleet: &observe.Fleet{Agreed: &ledger.Primary{Addr: v.a.Addr}}}
	c := &classify.Server{Server: &observe.Server{Instance: observe.Instance{Link: new(observe.Link)}}}
	c.Addr = v.d.Addr
	c.RunID = "d"
	c.Role = observe.RolePrimary
	c.Report = syncset.Report{Run: "x", Last: syncset.Set{
		Number:  syncset.Number{Round: 9, Group: ourGroup + 1, Count: 1},
		Members: []syncset.Member{(&Server{Addr: v.d.Addr, Report: syncset.Report{Run: "x", Data: "x"}}).member(number(1))},
	}}
	if !o.foreign(c) {
		t.Error("the neighbour's set counts")
	}
	c.RunID = "x"
	if o.foreign(c) {
		t.Error("an earlier group's set does not count, though a server with our history has shown it")
	}
}

// TestForceEndsStrictModeWithoutThePrimary covers the way out for a single surviving server, which can never form an
// in-sync set.
func TestForceEndsStrictModeWithoutThePrimary(t *testing.T) {
	v := newScene()
	v.a.Answers = false
	v.c.Answers = false
	v.d.Answers = false
	v.b.Report.Min = 0
	o := &Owner{Situation: v.Situation, fleet: &observe.Fleet{Agreed: &ledger.Primary{Addr: v.a.Addr}}}
	record, obstacle := o.Force()
	if _, released := record.(*ledger.Release); !released || obstacle.Found() {
		t.Errorf("FORCE proposes %T, and says %q", record, obstacle)
	}
}

// TestOnlyLostDataOutranksThePrimary starts from a primary with a new disk, and a replica that still follows the
// primary before it. Each change makes the replica's data something that must not come back.
func TestOnlyLostDataOutranksThePrimary(t *testing.T) {
	type pair struct {
		primary *observe.Server
		replica *classify.Server
	}
	for name, change := range map[string]func(pair){
		"the primary has new keys":            func(p pair) { p.primary.Keys = 1 },
		"the primary is loading":              func(p pair) { p.primary.Loading = true },
		"a flush after a restart":             func(p pair) { p.primary.Report.Pristine = false },
		"an unseen flush after strict mode":   func(p pair) { p.primary.Report.Last.Number = number(1) },
		"a flush after a promotion":           func(p pair) { p.primary.ForkOffset = 100 },
		"a flush that the replica has missed": func(p pair) { p.replica.ReplID = p.primary.ReplID },
		"a restore of an empty file":          func(p pair) { p.replica.MissedRestore = true },
		"another fleet's keys":                func(p pair) { p.replica.Lineage = classify.None },
	} {
		p := pair{
			&observe.Server{Info: observe.Info{Role: observe.RolePrimary, ReplID: "new"}},
			&classify.Server{Server: &observe.Server{Info: observe.Info{ReplID: "old"}}},
		}
		p.primary.Report.Pristine = true
		p.replica.Keys = 5
		if !hasWhatWasLost(p.replica, p.primary) {
			t.Fatal("the empty primary outranks the replica")
		}
		change(p)
		if hasWhatWasLost(p.replica, p.primary) {
			t.Errorf("%s: the replica outranks the primary", name)
		}
	}
}

// TestLaterHistoryOutranksALongerOne compares two servers that have what the primary has lost. One has missed a
// failover, and has gone on to a higher offset in the history that was given up.
func TestLaterHistoryOutranksALongerOne(t *testing.T) {
	stale := &Server{KeepsData: true, Generation: 1, Report: syncset.Report{Offset: 900}}
	current := &Server{KeepsData: true, Generation: 2, Report: syncset.Report{Offset: 500}}
	if compareAsynchronous(current, stale) <= 0 {
		t.Error("the stale data wins")
	}
}
