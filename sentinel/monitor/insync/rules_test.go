package insync

import (
	"fmt"
	"strings"
	"testing"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
)

const ourGroup = 7

// number returns the number of the count-th in-sync set that the test's sentinel group has issued in round 5.
func number(count uint64) syncset.Number {
	return syncset.Number{Round: 5, Group: ourGroup, Count: count}
}

// scene is a fleet of the servers a to d. Its last in-sync set, number 2, has the primary a and the replicas b and c; c
// was not in the set before. All four servers have received the record of set 2.
type scene struct {
	Situation
	a, b, c, d *Server
}

func newScene() *scene {
	v := &scene{Situation: Situation{Group: ourGroup, Same: func(a, b ledger.Addr) bool { return a == b }}}
	for _, name := range []string{"a", "b", "c", "d"} {
		v.Servers = append(v.Servers, Server{Addr: ledger.Addr{Host: name, Port: 1}, Answers: true, Report: syncset.Report{
			Run: name, Data: name, Min: 1, State: syncset.Following, Offset: 100,
		}})
	}
	v.a = &v.Servers[0]
	v.b = &v.Servers[1]
	v.c = &v.Servers[2]
	v.d = &v.Servers[3]
	v.Agreed.Set = syncset.Set{Number: number(2), Members: []syncset.Member{
		v.a.member(syncset.Number{}), v.b.member(number(1)), v.c.member(number(2)),
	}}
	for n := range v.Servers {
		v.Servers[n].Report.Last = v.Agreed.Set
	}
	v.Primary, v.a.Report.State = v.a, syncset.Leading
	return v
}

// restart gives s a new run id. With forgets, s also gets a new data id, as if it may have lost writes.
func restart(s *Server, forgets bool) {
	s.Report.Run += "'"
	s.Report.State = syncset.Following
	s.Report.Pledge = syncset.Number{}
	if forgets {
		s.Report.Data = s.Report.Run
	}
}

func runs(x syncset.Set) string {
	var list []string
	for _, m := range x.Members {
		list = append(list, m.Run)
	}
	return strings.Join(list, " ")
}

func TestNext(t *testing.T) {
	for name, c := range map[string]struct {
		change func(v *scene)
		// want lists the members of the next set; "" if none is due.
		want string
	}{
		"all is well":           {func(*scene) {}, ""},
		"a replica keeps up":    {func(v *scene) { v.d.KeepsUp = true }, "a b c d"},
		"with priority 0":       {func(v *scene) { v.d.KeepsUp, v.d.Shunned = true, true }, ""},
		"a member is silent":    {func(v *scene) { v.a.Report.Silent = []string{"b"} }, "a c"},
		"only to this sentinel": {func(v *scene) { v.b.Answers = false }, ""},
		"both are silent":       {func(v *scene) { v.a.Report.Silent = []string{"b", "c"} }, ""},
		"the minimum is two":    {func(v *scene) { v.a.Report.Silent, v.a.Report.Min = []string{"b"}, 2 }, ""},
		"a member is slow":      {func(v *scene) { v.a.Report.Slow = []string{"b"} }, "a c"},
		"a newcomer still looks down": {func(v *scene) {
			v.a.Report.Last.Number, v.c.Gone = number(1), true
		}, ""},
		"one is slow, and one silent": {func(v *scene) {
			v.a.Report.Slow, v.a.Report.Silent = []string{"b"}, []string{"c"}
		}, "a b"},
		"the other lacks its record": {func(v *scene) {
			v.a.Report.Silent, v.c.Report.Last.Number = []string{"b"}, number(1)
		}, ""},
		"a member restarts":            {func(v *scene) { restart(v.b, false); v.b.KeepsUp = true }, "a c b'"},
		"the primary has ended it":     {func(v *scene) { v.a.Report.State = syncset.Idle }, "a b c"},
		"a member is promoted":         {func(v *scene) { v.Primary, v.a.Answers = v.b, false }, "b c"},
		"beside a live primary":        {func(v *scene) { v.Primary = v.b }, "b a c"},
		"a member has renewed its id":  {func(v *scene) { v.Agreed.Set.Members[1].Data = "a" }, "a b c"},
		"from a restored ledger":       {func(v *scene) { v.Primary, v.a.Report.Last.Number = v.b, number(9) }, ""},
		"a server that is no member":   {func(v *scene) { v.Primary = v.d }, ""},
		"a member that has restarted":  {func(v *scene) { v.Primary = v.b; restart(v.b, false) }, ""},
		"a member without its record":  {func(v *scene) { v.Primary, v.c.Report.Last.Number = v.c, number(1) }, ""},
		"under another group's claim":  {func(v *scene) { v.Primary, v.Group = v.b, ourGroup+1 }, ""},
		"while a claim awaits pledges": {func(v *scene) { v.Primary, v.Agreed.Claim = v.b, &ledger.Canvass{} }, ""},
	} {
		v := newScene()
		c.change(v)
		x, why := v.Next()
		if why == "" {
			x = syncset.Set{}
		} else if x.Number != number(3) || x.Check() != nil {
			t.Errorf("%s: the set is %s", name, x)
		}
		if got := runs(x); got != c.want {
			t.Errorf("%s: the next set is %q, want %q", name, got, c.want)
		}
	}
}

func TestMustClaim(t *testing.T) {
	for name, c := range map[string]struct {
		change func(v *scene)
		want   bool
	}{
		"all is well":          {func(*scene) {}, false},
		"one member is left":   {func(v *scene) { restart(v.a, true); v.b.Answers = false }, false},
		"the ledger is behind": {func(v *scene) { v.a.Report.Last.Number = number(3) }, true},
		"none is left":         {func(v *scene) { restart(v.a, false); restart(v.b, false); v.c.Answers = false }, true},
		"one has priority 0":   {func(v *scene) { restart(v.a, true); v.b.Answers, v.c.Shunned = false, true }, true},
		"a higher pledge":      {func(v *scene) { v.d.Report.Pledge = syncset.Number{Round: 6} }, true},
		"an inherited set":     {func(v *scene) { v.Group++ }, true},
	} {
		v := newScene()
		c.change(v)
		if v.MustClaim() != c.want {
			t.Errorf("%s: MustClaim is %t", name, !c.want)
		}
	}
}

// claim makes a sentinel group with an empty ledger ask the servers for the sole right to issue in-sync sets. It calls
// meanwhile before the servers agree. It returns the members of the first in-sync set and whether writes may be lost,
// or the code of the obstacle.
func (v *scene) claim(force bool, meanwhile func(*scene)) string {
	v.Agreed = ledger.Sync{}
	c, obstacle := v.Canvass(force, nil)
	if obstacle.Found() {
		return obstacle.Kind.Code
	}
	v.Agreed.Claim = &c
	if _, ok := v.Open(); ok {
		return "opened without pledges"
	}
	var asked []*Server
	for n := range v.Servers {
		if s := &v.Servers[n]; v.Asks(s) {
			asked = append(asked, s)
		}
	}
	if meanwhile != nil {
		meanwhile(v)
	}
	for _, s := range asked {
		s.Report.Pledge = c.Number
	}
	x, ok := v.Open()
	if !ok {
		return "spoiled"
	}
	return fmt.Sprintf("%s, doubt %t", runs(x), c.Doubt != "")
}

func TestClaim(t *testing.T) {
	powerCut := func(v *scene, forgets bool) {
		for n := range v.Servers {
			restart(&v.Servers[n], forgets)
		}
	}
	for name, c := range map[string]struct {
		before, meanwhile func(v *scene)
		force             bool
		want              string
	}{
		"all members live": {before: func(v *scene) { v.d.Answers = false }, want: "a b c, doubt false"},
		"the incumbent stays": {
			before: func(v *scene) { v.Primary, v.b.Report.Offset = v.b, 200 }, want: "a b c, doubt false",
		},
		"a member is away": {before: func(v *scene) { v.c.Answers = false }, want: "sync-waits"},
		"and FORCE passes it over": {
			before: func(v *scene) { v.c.Answers = false }, force: true, want: "a b d, doubt true",
		},
		"FORCE needs a whole set": {
			before: func(v *scene) {
				v.a.Answers = false
				v.b.Answers = false
				v.c.Answers = false
			}, force: true,
			want: "sync-too-few",
		},
		"the newest data leads": {
			before: func(v *scene) { powerCut(v, false); v.c.Report.Offset++ }, want: "c' a' b', doubt false",
		},
		"a member has moved": {
			before: func(v *scene) { powerCut(v, false); v.c.Addr.Port++ }, want: "a' b' c', doubt false",
		},
		"one copy of a folder answers for all": {
			before: func(v *scene) {
				powerCut(v, false)
				for n := range v.Agreed.Set.Members {
					v.Agreed.Set.Members[n].Data = "c"
				}
				v.a.Answers, v.b.Answers = false, false
			},
			want: "sync-waits",
		},
		"all members are restored from snapshots": {
			before: func(v *scene) { powerCut(v, false); v.d.Report.Offset++ }, want: "d' a' b' c', doubt false",
		},
		"a member has forgotten": {
			before: func(v *scene) { powerCut(v, true); v.d.Report.Offset++ }, want: "d' a' b' c', doubt true",
		},
		"and another server is away": {
			before: func(v *scene) { restart(v.b, true); v.d.Answers = false }, want: "sync-waits",
		},
		"a server with priority 0 is ahead": {
			before: func(v *scene) { powerCut(v, true); v.d.Report.Offset, v.d.Shunned = 200, true },
			want:   "a' b' c', doubt true",
		},
		"a member with priority 0 is ahead, and has a new data id": {
			before: func(v *scene) { powerCut(v, true); v.b.Report.Offset, v.b.Shunned = 200, true }, want: "sync-unfit",
		},
		"a member without the directive is ahead": {
			before: func(v *scene) { powerCut(v, false); v.b.Report.Offset, v.b.Report.Min = 200, 0 }, want: "sync-unfit",
		},
		"the first set is the primary's": {
			before: func(v *scene) {
				for n := range v.Servers {
					v.Servers[n].Report.Last = syncset.Set{}
				}
				v.Primary, v.d.Report.Offset = v.b, 200
			},
			want: "b a c d, doubt false",
		},
		"a member restarts meanwhile": {meanwhile: func(v *scene) { restart(v.b, false) }, want: "spoiled"},
		"a newer set shows up":        {meanwhile: func(v *scene) { v.b.Report.Last.Number = number(3) }, want: "spoiled"},
	} {
		v := newScene()
		if c.before != nil {
			c.before(v)
		}
		if got := v.claim(c.force, c.meanwhile); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestEnded(t *testing.T) {
	v := newScene()
	v.b.Report.Min = 0
	if v.Ended() {
		t.Error("a replica has ended strict mode")
	}
	v.a.Report.Min = 0
	if !v.Ended() {
		t.Error("the primary has not ended strict mode")
	}
	restart(v.a, false)
	if v.Ended() {
		t.Error("a primary that restarts without the directive has ended strict mode")
	}
	v.c.Report.Min, v.d.Report.Min = 0, 0
	if !v.Ended() {
		t.Error("strict mode outlives the last strict server")
	}
}

func TestRoleDoesNotReturnToAServerThatHasSteppedAside(t *testing.T) {
	for _, unfit := range []string{"", "b"} {
		v := newScene()
		v.c.Answers, v.Unfit.Run = false, unfit
		if got := v.othersCouldServe(); got != (unfit == "") {
			t.Errorf("with %q unfit, the others could serve: %t", unfit, got)
		}
	}
}
