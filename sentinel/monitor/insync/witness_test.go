package insync

import (
	"testing"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
)

// outcome makes the group claim the right to issue in-sync sets, and returns the members of its first set, or the code
// of the obstacle that prevents the claim. The members then report that set.
func (v *scene) outcome(force bool) string {
	c, obstacle := v.Canvass(force, nil)
	if obstacle.Found() {
		return obstacle.Kind.Code
	}
	v.Agreed.Claim = &c
	for _, s := range v.answering() {
		s.Report.Pledge = c.Number
	}
	x, _ := v.Open()
	v.Agreed = ledger.Sync{Set: x}
	v.Primary = v.process(x.Primary().Run)
	offset := v.Primary.Report.Offset
	ancestry := v.Primary.Report.Ancestry.After(v.Primary.Report.Last, offset, x)
	for _, m := range x.Members {
		r := &v.process(m.Run).Report
		r.Ancestry, r.Last = ancestry, x
		r.Stake = syncset.Position{Set: x.Number, Offset: offset}
	}
	v.Primary.Report.State, v.Primary.Report.Leased = syncset.Leading, true
	return runs(x)
}

// miss makes servers report in-sync set number 1, as if the latest set had never reached them.
func miss(servers ...*Server) {
	for _, s := range servers {
		s.Report.Last.Number, s.Report.Stake.Set = number(1), number(1)
	}
}

// writeAlone makes s leave strict mode at the offset leftAt, and then take writes up to offset 500.
func writeAlone(s *Server, leftAt int64) {
	r, left := &s.Report, syncset.Set{Number: s.Report.Last.Number}
	r.Ancestry = r.Ancestry.After(r.Last, leftAt, left)
	r.Last, r.Stake = left, syncset.Position{}
	r.Offset, r.Unprotected = 500, 500
	r.Min = 0
}

func TestOrderlyStopMakesAWitnessOfAnEarlierSet(t *testing.T) {
	for name, c := range map[string]struct {
		change func(v *scene)
		want   string
	}{
		"a snapshot looks the same":      {func(*scene) {}, "sync-waits"},
		"the member has stopped":         {func(v *scene) { v.b.Report.Stopped = true }, "b' c'"},
		"it was only about to join":      {func(v *scene) { v.c.Report.Stopped = true }, "sync-waits"},
		"a server outside the set has":   {func(v *scene) { v.d.Report.Stopped = true }, "sync-waits"},
		"the other member has forgotten": {func(v *scene) { v.b.Report.Stopped = true; restart(v.c, true) }, "sync-waits"},
	} {
		v := afterPowerCut()
		v.a.Answers, v.a.Report = false, syncset.Report{}
		v.Settled = true
		miss(v.b, v.c, v.d)
		c.change(v)
		if got := v.outcome(false); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestLateServerYieldsOnlyToAWitness(t *testing.T) {
	for name, c := range map[string]struct {
		before, after func(v *scene)
		yields        bool
	}{
		"the fleet had a witness": {yields: true},
		"and has claimed again": {yields: true, after: func(v *scene) {
			restart(v.b, false)
			restart(v.c, false)
			v.outcome(false)
		}},
		"it has claimed again without one": {after: func(v *scene) {
			restart(v.b, true)
			restart(v.c, true)
			v.outcome(false)
		}},
		"the server has another claim": {after: func(v *scene) { v.a.Report.Stake.Set.Group++ }},
		"it is of an earlier release":  {after: func(v *scene) { v.a.Report.Yields = false }},
		"the members had forgotten": {before: func(v *scene) {
			v.Agreed.Set.Members = v.Agreed.Set.Members[1:]
			for _, s := range []*Server{v.b, v.c, v.d} {
				restart(s, true)
				s.Report.Last = v.Agreed.Set
			}
		}},
	} {
		v := afterPowerCut()
		late := v.a.Report
		late.Offset, late.Stake.Offset = 130, 130
		late.Yields = true
		v.a.Answers, v.a.Report = false, syncset.Report{}
		v.Settled = true
		if c.before != nil {
			c.before(v)
		}
		got := v.outcome(false)
		if v.Primary == v.a {
			t.Fatalf("%s: the claim ends with %q", name, got)
		}
		v.a.Report = late
		if c.after != nil {
			c.after(v)
		}
		v.a.Answers = true
		if got := v.MustYield(v.a); got != c.yields || len(v.Diverged()) != 1 {
			t.Errorf("%s: the server must yield: %t; %d have diverged", name, got, len(v.Diverged()))
		}
		if w := v.Divergence(); w.Found() == c.yields {
			t.Errorf("%s: the warning is %q", name, w)
		}
	}
}

func TestReturningServersYieldToTheSurvivor(t *testing.T) {
	for _, keptItsRecord := range []bool{true, false} {
		v := afterPowerCut()
		v.Agreed.Set.Members = nil
		v.Primary, v.b.Report.State = v.b, syncset.Idle
		writeAlone(v.b, 90)
		if !keptItsRecord {
			v.b.Report = syncset.Report{Run: "b'", Data: "b'", State: syncset.Idle}
		}
		v.b.Report.Min = 1
		if got := v.outcome(false); got != "sync-unfit" {
			t.Errorf("before they have yielded, the claim ends with %q", got)
		}
		for _, s := range []*Server{v.a, v.c, v.d} {
			s.Report.Yields = true
			if v.MustYield(s) {
				s.Report.Stake = syncset.Position{}
			}
		}
		if got := v.outcome(false); got != "b' a' c' d'" {
			t.Errorf("afterwards it ends with %q", got)
		}
	}
}

func TestPrimaryThatWentOnAloneEndsStrictMode(t *testing.T) {
	for name, c := range map[string]struct {
		change func(v *scene)
		ended  bool
	}{
		"it has every write":         {func(*scene) {}, true},
		"it has taken no write":      {func(v *scene) { v.a.Report.Unprotected = 0 }, false},
		"a member has a later one":   {func(v *scene) { v.b.Report.Stake.Offset++ }, false},
		"a witness speaks for one":   {func(v *scene) { v.c.Answers = false }, true},
		"none speaks for the absent": {func(v *scene) { v.c.Answers = false; restart(v.a, true); restart(v.b, true) }, false},
	} {
		v := afterPowerCut()
		writeAlone(v.a, 100)
		c.change(v)
		if v.Ended() != c.ended {
			t.Errorf("%s: strict mode has ended: %t", name, !c.ended)
		}
	}
}

func TestClaimWaitsForWhatOnlyAnUnfitServerHas(t *testing.T) {
	damage := func(v *scene, noted syncset.Position) {
		lose(5, v.a)
		v.a.Report.Noted = noted
		restart(v.b, true)
		restart(v.c, true)
	}
	stale := func(v *scene) { lose(0, v.b); miss(v.c, v.d) }
	at := func(offset int64) syncset.Position { return syncset.Position{Set: number(2), Offset: offset} }
	for name, c := range map[string]struct {
		change       func(v *scene)
		want, forced string
	}{
		"a replica has written alone": {func(v *scene) { writeAlone(v.c, 90) }, "sync-unfit", "a' b' d'"},
		"after it had missed a set":   {func(v *scene) { miss(v.c); writeAlone(v.c, 90) }, "sync-unfit", "a' b' d'"},
		"and is strict again": {
			func(v *scene) { writeAlone(v.c, 100); v.c.Report.Min = 1; v.a.Report.Offset++ }, "c' a' b' d'", "c' a' b' d'",
		},
		"a damaged file notes no more": {func(v *scene) { damage(v, at(100)) }, "b'' a' c'' d'", "b'' a' c'' d'"},
		"it notes a later write":       {func(v *scene) { damage(v, at(101)) }, "sync-damaged", "a' b'' c'' d'"},
		"a witness speaks against it": {
			func(v *scene) { lose(5, v.a); v.a.Report.Noted = at(101) }, "b' a' c' d'", "b' a' c' d'",
		},
		"the others have missed a set": {func(v *scene) { lose(5, v.a); stale(v) }, "sync-damaged", "a' b' c' d'"},
		"only the file shows that": {
			func(v *scene) { lose(5, v.a); v.a.Report.Noted = at(50); stale(v); v.Agreed = ledger.Sync{} },
			"sync-damaged", "a' b' c' d'",
		},
		"the file has no position at all": {
			func(v *scene) { lose(5, v.a); v.a.Report.Damaged = false; stale(v) }, "sync-damaged", "a' b' c' d'",
		},
	} {
		for force, want := range map[bool]string{false: c.want, true: c.forced} {
			v := afterPowerCut()
			c.change(v)
			if got := v.outcome(force); got != want {
				t.Errorf("%s, with FORCE %t: %q, want %q", name, force, got, want)
			}
		}
	}
}

func TestReturningServerIsLeftBehindUntilItHasFollowed(t *testing.T) {
	v := afterPowerCut()
	if v.isLeftBehind(v.b) {
		t.Error("a member is left behind while strict mode lasts")
	}
	v.Agreed.Set.Members = nil
	writeAlone(v.c, 100)
	v.d.Report = syncset.Report{}
	if !v.isLeftBehind(v.b) || v.isLeftBehind(v.c) || !v.isLeftBehind(v.d) {
		t.Errorf("left behind: with the last set %t, with its end %t, without a report %t",
			v.isLeftBehind(v.b), v.isLeftBehind(v.c), v.isLeftBehind(v.d))
	}
}
