package insync

import (
	"strings"
	"testing"

	"valkey/protocol/syncset"
	"valkey/sentinel/warning"
)

func TestClaimWaitsForTheMembersInTheLedger(t *testing.T) {
	v := newScene()
	v.Agreed.Set = syncset.Set{Number: number(3), Members: []syncset.Member{v.a.member(number(0)), v.d.member(number(3))}}
	for _, s := range []*Server{v.a, v.b, v.c} {
		// Server a restarts from a snapshot that lacks set 3, and b and c are not in that set.
		restart(s, false)
	}
	v.d.Answers, v.Settled = false, true
	if _, w := v.Canvass(false, nil); w.Kind != warning.SyncWaits {
		t.Errorf("the obstacle is %q", w)
	}
}

func TestClaimStopsWaitingForARetiredReplica(t *testing.T) {
	empty := func(v *scene, aof bool) {
		for n := range v.Servers {
			v.Servers[n].Report.Last, v.Servers[n].AOF = syncset.Set{}, aof
		}
	}
	for name, c := range map[string]struct {
		change func(v *scene)
		waits  bool
	}{
		"it stays silent":  {func(*scene) {}, false},
		"it may yet start": {func(v *scene) { v.Settled = false }, true},
		"it is loading":    {func(v *scene) { v.d.Loading = true }, true},
		"the group is new": {func(v *scene) { v.Group++ }, true},
		"it is a member":   {func(v *scene) { v.c.Answers = false }, true},
		"a member's folder is a copy of an absent member's": {
			func(v *scene) {
				v.b.Report.Data = "a"
				v.a.Answers = false
				v.d.Answers = true
			}, true,
		},
		"all others have lost their append-only files": {func(v *scene) { empty(v, true) }, true},
		"all others are empty, and keep no such files": {func(v *scene) { empty(v, false) }, false},
		"all others are empty, and a member is away":   {func(v *scene) { empty(v, false); v.c.Answers = false }, true},
		"all others are empty, and the group is new":   {func(v *scene) { empty(v, false); v.Group++ }, true},
	} {
		v := newScene()
		for _, s := range []*Server{v.a, v.b, v.c} {
			restart(s, true)
		}
		v.d.Answers, v.Settled = false, true
		c.change(v)
		claim, w := v.Canvass(false, nil)
		if w.Found() != c.waits || !c.waits && !strings.Contains(claim.Doubt, "d:1") {
			t.Errorf("%s: the obstacle is %q, and the doubt %q", name, w, claim.Doubt)
		}
	}
}

func TestCopyOfAFolderRenewsItsID(t *testing.T) {
	v := newScene()
	restart(v.c, false)
	for _, s := range []*Server{v.c, v.d} {
		s.Report.Data = "c"
		s.Report.HasAncestry = true
		s.SeenSince = 1
		s.AskedAt = 5
	}
	if v.MustRenew(v.c) || !v.MustRenew(v.d) {
		t.Error("the member and its copy are mixed up")
	}
	v.d.SeenSince, v.d.AskedAt = 6, 7
	if v.MustRenew(v.d) {
		t.Error("a member that has moved is taken for a copy")
	}
}

// forked returns a fleet with two histories: a, b and c have started from nothing, while d still has an earlier in-sync
// set.
func forked() *scene {
	v := newScene()
	for n := range v.Servers {
		r := &v.Servers[n].Report
		r.HasAncestry, r.Stake = true, r.Position()
	}
	old := syncset.Number{Round: 3, Group: 1, Count: 4}
	v.d.Report.Last = syncset.Set{Number: old, Members: []syncset.Member{
		{Address: "a:1", Run: "x", Data: "x"}, v.d.member(old),
	}}
	v.d.Report.Stake = v.d.Report.Position()
	return v
}

func TestDivergedServerIsReported(t *testing.T) {
	v := forked()
	if w := v.Divergence(); !strings.Contains(w.String(), "only on d:1;") || v.MustClaim() {
		t.Errorf("the warning is %q, and MustClaim %t", w, v.MustClaim())
	}
	if c, _ := v.Canvass(true, nil); c.Incumbent != "a" || !strings.Contains(c.Doubt, "gives up the data of d:1") {
		t.Errorf("FORCE makes %+v", c)
	}
	c, _ := v.Canvass(true, v.d)
	v.Agreed.Claim = &c
	for n := range v.Servers {
		v.Servers[n].Report.Pledge = c.Number
	}
	if x, _ := v.Open(); runs(x) != "d a b c" || !x.Forced() {
		t.Errorf("FORCE TO opens %s", x)
	}
}

func TestEmptyFleetReturnsToASurvivor(t *testing.T) {
	v := forked()
	for _, s := range []*Server{v.a, v.b, v.c} {
		s.Report.Stake = syncset.Position{}
	}
	if !v.MustClaim() {
		t.Error("no claim is due")
	}
	if got := v.claim(false, nil); got != "d a b c, doubt true" {
		t.Errorf("the claim opens %q", got)
	}
	v = forked()
	v.a.Report.Stake = syncset.Position{}
	v.a.Report.Ancestry.Ends = []syncset.Position{{Set: syncset.Number{Round: 3, Group: 1, Count: 2}}}
	if v.MustClaim() {
		t.Error("a fleet that clients have emptied returns to older data")
	}
}

func TestServerThatLeftTheModeCountsUpToThere(t *testing.T) {
	for leftAt, want := range map[int64]string{90: "b'", 100: "a'"} {
		v := newScene()
		for n := range v.Servers {
			restart(&v.Servers[n], true)
		}
		r, left := &v.a.Report, syncset.Set{Number: number(2)}
		r.Ancestry = r.Ancestry.After(r.Last, leftAt, left)
		r.Last = left
		r.Offset = 500
		c, _ := v.Canvass(false, nil)
		if s, _ := v.elect(&c, v.answering()); s.Report.Run != want {
			t.Errorf("after leaving at %d, %s leads", leftAt, s.Report.Run)
		}
	}
}

func TestClaimPassesOverAMemberOnlyWithAWitness(t *testing.T) {
	older := func(s *Server) { s.Report.Last.Number, s.Report.Stake.Set = number(1), number(1) }
	for name, c := range map[string]struct {
		change func(v *scene)
		waits  bool
	}{
		"two have their files":       {func(*scene) {}, false},
		"one of them is a snapshot":  {func(v *scene) { older(v.b) }, false},
		"both are":                   {func(v *scene) { older(v.b); older(v.c) }, true},
		"one has lost its data":      {func(v *scene) { lose(0, v.b) }, true},
		"the third may yet start":    {func(v *scene) { v.Settled = false }, true},
		"it is loading":              {func(v *scene) { v.a.Loading = true }, true},
		"enough for a set are away":  {func(v *scene) { v.b.Answers = false }, true},
		"the group is new":           {func(v *scene) { v.Group++ }, true},
		"another group has a pledge": {func(v *scene) { v.d.Report.Pledge = syncset.Number{Round: 6} }, true},
		"the set may still serve":    {func(v *scene) { v.b.Report.Run, v.c.Report.Run = "b", "c" }, true},
	} {
		v := afterPowerCut()
		v.a.Answers, v.Settled = false, true
		c.change(v)
		if claim, w := v.Canvass(false, nil); w.Found() != c.waits || claim.Doubt != "" {
			t.Errorf("%s: the obstacle is %q, and the doubt %q", name, w, claim.Doubt)
		}
	}
}

func TestFirstSetGoesToAReplicaThatKeepsLostData(t *testing.T) {
	v := newScene()
	for n := range v.Servers {
		lose(0, &v.Servers[n])
	}
	v.b.KeepsData, v.c.KeepsData = true, true
	v.c.Report.Offset++
	if got := v.claim(false, nil); got != "c a b d, doubt false" {
		t.Errorf("the claim ends with %q", got)
	}
}

// TestWhatForceWaitsFor has FORCE arrive at the time 1, after every server's last report.
func TestWhatForceWaitsFor(t *testing.T) {
	lowered := func(v *scene) { v.c.AskedAt, v.c.Report.Min = 1, 0 }
	othersGone := func(v *scene) { v.a.Answers, v.b.Answers, v.d.Answers = false, false, false }
	for name, c := range map[string]struct {
		change func(v *scene)
		want   bool
	}{
		"an in-sync replica has reported":    {func(v *scene) { v.c.AskedAt = 1 }, true},
		"only the primary has":               {func(v *scene) { v.a.AskedAt = 1 }, false},
		"dead servers still seem to answer":  {lowered, false},
		"the survivor's report is older":     {othersGone, false},
		"the survivor is known to be alone":  {func(v *scene) { lowered(v); othersGone(v) }, true},
		"the fleet does not use strict mode": {func(v *scene) { v.Situation = Situation{} }, true},
		"only the primary could vouch for a server": {
			func(v *scene) { lowered(v); othersGone(v); v.b.Unrelated = &v.b.Report }, false,
		},
	} {
		v := newScene()
		c.change(v)
		if got := v.IsKnownSince(1); got != c.want {
			t.Errorf("%s: known is %t", name, got)
		}
	}
}
