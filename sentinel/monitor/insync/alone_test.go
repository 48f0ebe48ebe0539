package insync

import (
	"testing"

	"valkey/protocol/outlook"
	"valkey/protocol/syncset"
	"valkey/sentinel/warning"
)

// newPair returns a fleet with sync-serve-alone, whose last in-sync set, number 2, has the primary a and the replica b.
func newPair() *scene {
	v := newScene()
	v.Servers, v.AllowsAlone = v.Servers[:2], true
	v.Agreed.Set.Members = v.Agreed.Set.Members[:2]
	for n := range v.Servers {
		v.Servers[n].Report.Last, v.Servers[n].Report.ServesAlone = v.Agreed.Set, true
	}
	return v
}

// goAlone issues set 3 to a alone. Only its data gets the record.
func (v *scene) goAlone() {
	v.Agreed.Set = syncset.Set{Number: number(3), Members: v.Agreed.Set.Members[:1]}
	v.a.Report.Last = v.Agreed.Set
}

func TestSetShrinksToOneOnlyWhereAllowed(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(v *scene)
		shrinks bool
	}{
		"all is ready":                    {func(*scene) {}, true},
		"a sentinel is older":             {func(v *scene) { v.AllowsAlone = false }, false},
		"the primary lacks the directive": {func(v *scene) { v.a.Report.ServesAlone = false }, false},
		"the primary is in doubt":         {func(v *scene) { v.DoubtsPrimary = true }, false},
		"the primary's disk fails":        {func(v *scene) { v.a.Illness = outlook.AOFFails }, false},
	} {
		v := newPair()
		v.a.Report.Silent = []string{"b"}
		c.change(v)
		if x, why := v.Next(); (why != "" && x.IsOfOne()) != c.shrinks {
			t.Errorf("%s: the next set is %s, because %q", name, x, why)
		}
	}
}

func TestLostStreamPromotesTheOnlyReplicaOnlyIfThePrimaryIsLate(t *testing.T) {
	for _, c := range []struct {
		illness    outlook.Illness
		isLate     bool
		successors int
	}{{outlook.StreamLost, false, 0}, {outlook.StreamLost, true, 1}, {outlook.AOFFails, false, 1}} {
		v := newPair()
		v.IsPrimaryLate = c.isLate
		if got := v.BetterOff(c.illness); len(got) != c.successors {
			t.Errorf("%+v: %d replicas would do better", c, len(got))
		}
	}
}

func TestClaimTrustsOnlyALoneServerThatKeptItsData(t *testing.T) {
	empty := func(s *Server) {
		restart(s, true)
		s.Report.Last, s.Report.Offset = syncset.Set{}, 0
	}
	for name, c := range map[string]struct {
		change   func(v *scene)
		obstacle *warning.Kind
		asked    int
	}{
		"both crash while paired": {func(v *scene) { restart(v.a, true); restart(v.b, true) }, nil, 2},
		"the lone server crashes": {func(v *scene) { v.goAlone(); restart(v.a, false); v.b.Answers = false }, nil, 1},
		"it stays away":           {func(v *scene) { v.goAlone(); v.a.Answers = false }, warning.SyncWaits, 0},
		"it returns empty":        {func(v *scene) { v.goAlone(); empty(v.a) }, warning.SyncLoneLost, 0},
		"it returns empty, after the other has got its record": {
			func(v *scene) { v.goAlone(); v.b.Report.Last = v.Agreed.Set; empty(v.a) }, warning.SyncLoneLost, 0,
		},
		"it returns empty, before the other has got the record of its joining": {
			func(v *scene) { v.Agreed.Set.Number = number(4); empty(v.a) }, warning.SyncLoneLost, 0,
		},
		"its file is damaged": {func(v *scene) {
			v.goAlone()
			empty(v.a)
			v.a.Keys, v.a.Report.Damaged = 1, true
		}, warning.SyncDamaged, 0},
		"its file ends before the other's last set": {func(v *scene) {
			v.goAlone()
			restart(v.a, false)
			v.a.Report.Last.Number, v.Agreed.Set.Number = number(1), number(2).Next()
		}, warning.SyncLoneLost, 0},
		"its file ends in an earlier time alone": {func(v *scene) {
			v.goAlone()
			restart(v.a, false)
			v.Agreed.Set.Number, v.b.Answers = number(5), false
		}, warning.SyncLoneLost, 0},
		"a new group finds one of two empty": {func(v *scene) { v.Group++; empty(v.a) }, warning.SyncLoneLost, 0},
		"a new group finds both running":     {func(v *scene) { v.Group++ }, nil, 2},
	} {
		v := newPair()
		c.change(v)
		if claim, w := v.Canvass(false, nil); w.Kind != c.obstacle || !w.Found() && len(claim.Asked) != c.asked {
			t.Errorf("%s: the obstacle is %q, and %d servers are asked", name, w, len(claim.Asked))
		}
	}
}

// TestForceNeedsTwoServers pins a limit of the formats: only a replica's entry can mark a set as forced.
func TestForceNeedsTwoServers(t *testing.T) {
	v := newPair()
	v.goAlone()
	restart(v.a, false)
	v.b.Answers = false
	if _, w := v.Canvass(true, nil); w.Kind != warning.SyncTooFew {
		t.Errorf("the obstacle is %q", w)
	}
}
