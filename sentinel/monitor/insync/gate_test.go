package insync

import (
	"strings"
	"testing"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
)

// afterPowerCut returns a test situation in which all servers have restarted with their data.
func afterPowerCut() *scene {
	v := newScene()
	for n := range v.Servers {
		s := &v.Servers[n]
		restart(s, false)
		s.Report.HasAncestry, s.Report.Stake = true, s.Report.Position()
	}
	return v
}

// lose makes servers report no position. With keys above 0 they have that many keys from a damaged file; with 0 they
// are empty.
func lose(keys uint64, servers ...*Server) {
	for _, s := range servers {
		s.Keys = keys
		s.Report = syncset.Report{Run: s.Report.Run, Data: s.Report.Run, Min: 1, Offset: 900, Damaged: keys > 0}
	}
}

func TestFollowerIsNotAheadAfterTheEndOfStrictMode(t *testing.T) {
	for _, c := range []struct{ isReleased, follows, isAhead bool }{
		{isReleased: true, follows: true}, {isReleased: true, isAhead: true}, {follows: true, isAhead: true},
	} {
		v := afterPowerCut()
		v.a.Report = syncset.Report{Run: "a", Data: "a", Min: 1, Offset: 900} // as after a full sync from Valkey
		for _, s := range []*Server{v.b, v.c, v.d} {
			s.Report.Unprotected, s.KeepsUp = 200, c.follows
		}
		if c.isReleased {
			v.Agreed.Set.Members = nil
		}
		if isAhead := v.aheadOf(v.a) != nil; isAhead != c.isAhead {
			t.Errorf("%+v: a replica is ahead: %t", c, isAhead)
		}
	}
}

func TestGateOfAClaim(t *testing.T) {
	allDamaged := func(v *scene) { lose(5, v.a, v.b, v.d); lose(9, v.c) }
	for name, c := range map[string]struct {
		change func(v *scene)
		force  bool
		want   string
	}{
		"the primary's file is damaged": {change: func(v *scene) { lose(5, v.a) }, want: "b' a' c' d', doubt true"},
		"FORCE takes the good copy": {
			change: func(v *scene) { lose(5, v.a, v.b, v.c) }, force: true, want: "d' a' b' c', doubt true",
		},
		"all files are damaged":   {change: allDamaged, want: "sync-damaged"},
		"FORCE takes the fullest": {change: allDamaged, force: true, want: "c' a' b' d', doubt true"},
		"the others are empty":    {change: func(v *scene) { lose(0, v.a, v.b, v.d); lose(5, v.c) }, want: "sync-damaged"},
		"the primary has written without a set": {
			change: func(v *scene) {
				r := &v.a.Report
				r.Ancestry, r.Offset = r.Ancestry.After(r.Last, 50, r.Last), 900
			},
			want: "b' a' c', doubt false",
		},
		"a server with priority 0 has a later write": {
			change: func(v *scene) { v.d.Shunned = true; v.d.Report.Offset++; v.d.Report.Stake.Offset++ },
			want:   "sync-unfit",
		},
	} {
		v := afterPowerCut()
		c.change(v)
		if got := v.claim(c.force, nil); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// enter makes primary and replica report the first in-sync set that is numbered under claim (a group's right to issue
// sets), and returns that set.
func enter(claim syncset.Number, forced bool, primary, replica *Server) syncset.Set {
	x := syncset.Set{Number: claim.Next(), Members: []syncset.Member{primary.member(claim), replica.member(claim.Next())}}
	if forced {
		x.Members[1].Since = claim
	}
	for _, r := range []*syncset.Report{&primary.Report, &replica.Report} {
		r.Ancestry, r.Last = r.Ancestry.After(r.Last, r.Offset, x), x
		r.Stake = r.Position()
	}
	return x
}

func TestLaterClaimDoesNotUndoForce(t *testing.T) {
	for name, c := range map[string]struct {
		change     func(v *scene)
		alsoForced bool
		// want is the server that the group prefers as the primary when it next claims the fleet, or the code of the obstacle
		// that prevents the claim.
		want string
	}{
		"the group that was forced": {change: func(*scene) {}, want: "c'"},
		"a new group":               {change: func(v *scene) { v.Agreed = ledger.Sync{} }, want: "c'"},
		"a later FORCE":             {change: func(*scene) {}, alsoForced: true, want: "a'"},
		"the forced site is away": {
			change: func(v *scene) { *v.c, *v.d = Server{Addr: v.c.Addr}, Server{Addr: v.d.Addr} }, want: "sync-waits",
		},
	} {
		v := afterPowerCut()
		v.Agreed.Set = enter(syncset.Number{Round: 6, Group: ourGroup}, true, v.c, v.d)
		enter(syncset.Number{Round: 7, Group: ourGroup + 1}, c.alsoForced, v.a, v.b)
		c.change(v)
		v.overrule()
		claim, w := v.Canvass(false, nil)
		got := claim.Incumbent
		if w.Found() {
			got = w.Kind.Code
		}
		if got != c.want || claim.Number.Round != 8 {
			t.Errorf("%s: %q in round %d, want %q", name, got, claim.Number.Round, c.want)
		}
	}
}

func TestLaterClaimDoesNotUndoTheEndOfStrictMode(t *testing.T) {
	v := afterPowerCut()
	v.Agreed.Set, v.Primary = syncset.Set{Number: number(2)}, v.c
	v.c.Report.Min, v.c.Report.Last = 0, v.Agreed.Set
	enter(syncset.Number{Round: 7, Group: ourGroup + 1}, false, v.a, v.b)
	v.overrule()
	if v.Wanted() || addresses(v.Diverged()) != "a:1, b:1" {
		t.Errorf("a set is wanted: %t; diverged: %s", v.Wanted(), addresses(v.Diverged()))
	}
}

// TestOvertakenReplica has a server leave strict mode at some offset and take writes. The last write of the in-sync
// replica c ends at 100.
func TestOvertakenReplica(t *testing.T) {
	for name, c := range map[string]struct {
		server string
		leftAt int64
		want   bool
	}{
		"a non-member with every write":            {"d", 100, true},
		"a non-member that lacks a write":          {"d", 90, false},
		"a member without an unacknowledged write": {"b", 90, true},
	} {
		v := newScene()
		v.c.Report.Stake = v.c.Report.Position()
		r := &v.process(c.server).Report
		r.Last = syncset.Set{Number: number(2)}
		r.Ancestry.Ends = []syncset.Position{{Set: number(2), Offset: c.leftAt}}
		r.Offset, r.Unprotected = 200, 200
		if got := v.isOvertaken(v.c); got != c.want {
			t.Errorf("%s: overtaken is %t", name, got)
		}
		if v.MustClaim() {
			t.Errorf("%s: the live primary loses its in-sync set", name)
		}
	}
}

// TestDataWithoutASet has the primary a restart without any set record, and hold keys. The others have never had one.
// Only b has been a member since the first set.
func TestDataWithoutASet(t *testing.T) {
	elsewhere := func(v *scene) { v.Primary = v.d }
	for name, c := range map[string]struct {
		change func(v *scene)
		want   bool
	}{
		"the sets have never held a key":      {func(*scene) {}, true},
		"a replica with a later history":      {func(v *scene) { elsewhere(v); v.a.Generation = 1 }, true},
		"a replica with any other data":       {elsewhere, false},
		"the primary is empty too":            {func(v *scene) { v.a.Keys = 0 }, false},
		"its file is damaged":                 {func(v *scene) { v.a.Report.Damaged = true }, false},
		"all keys were deleted":               {func(v *scene) { v.b.Report.Pristine = false }, false},
		"the first member has restarted":      {func(v *scene) { restart(v.b, false) }, false},
		"a server has a write of strict mode": {func(v *scene) { v.d.Report.Stake = v.d.Report.Position() }, false},
		"there was an earlier claim": {func(v *scene) {
			v.b.Report.Ancestry.Ends = []syncset.Position{{Set: syncset.Number{Round: 4, Group: ourGroup, Count: 1}}}
		}, false},
	} {
		v := newScene()
		for n := range v.Servers {
			v.Servers[n].Report.HasAncestry, v.Servers[n].Report.Pristine = true, true
		}
		restart(v.a, true)
		lose(0, v.a)
		v.a.Keys = 5
		c.change(v)
		if got := v.isOvertaken(v.c); got != c.want {
			t.Errorf("%s: overtaken is %t", name, got)
		}
		if got := v.claim(false, nil); strings.HasPrefix(got, "a'") != c.want {
			t.Errorf("%s: a claim ends with %q", name, got)
		}
	}
}
