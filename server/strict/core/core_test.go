package core

import (
	"slices"
	"testing"
	"time"

	"valkey/protocol/syncset"
)

const (
	lease = syncset.Lease
	t0    = time.Hour
)

func number(round, count uint64) syncset.Number {
	return syncset.Number{Round: round, Group: 1, Count: count}
}

func set(round, count uint64, runs ...string) syncset.Set {
	x := syncset.Set{Number: number(round, count)}
	for _, run := range runs {
		x.Members = append(x.Members, syncset.Member{Run: run})
	}
	return x
}

// leader returns server "a", which has been the primary of the in-sync set {a, b, c} since t0. The record that
// announces the set ends at stream offset 100.
func leader(t *testing.T) (*Server, Data) {
	t.Helper()
	s, x := New(Identity{Run: "a"}, 1), set(5, 1, "a", "b", "c")
	if !s.Take(x, Data{}) {
		t.Fatal("the set is refused")
	}
	s.Lead(100, t0)
	return s, Data{Last: x, Offset: 100}
}

func want[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: %v, want %v", what, got, want)
	}
}

func TestTakesOnlyNewSetsOfThisProcess(t *testing.T) {
	s, d := leader(t)
	want(t, "another process's", s.Take(set(5, 2, "b", "a"), d), false)
	s.Follow()
	s.Promote()
	want(t, "after a lost role", s.State(), syncset.Idle)
	want(t, "the set that has ended", s.Take(d.Last, d), false)
	want(t, "a later one", s.Take(set(5, 3, "a", "b"), d), true)
	want(t, "one that it overtook", s.Take(set(5, 2, "a", "b"), d), false)
	s.Rename(Identity{Run: "z"})
	want(t, "after a loss of data", s.State(), syncset.Idle)
	s.SetMin(0)
	want(t, "in asynchronous mode", s.Take(set(5, 4, "z", "b"), d), false)
}

func TestCommitsWhatEveryMemberHas(t *testing.T) {
	s, d := leader(t)
	s.Acknowledged("b", 150, lease)
	s.Acknowledged("stranger", 150, lease)
	want(t, "one of two", s.Committed(), 0)
	s.Acknowledged("c", 99, lease)
	want(t, "before the record", s.Committed(), 0)
	s.Acknowledged("c", 120, lease)
	want(t, "both", s.Committed(), 120)
	s.SetMin(3)
	want(t, "too few members", s.Committed(), 0)
	want(t, "their lease", s.LeaseLeft(t0), 0)
	s.SetMin(1)
	s.Take(set(5, 2, "a", "b"), d)
	s.Lead(200, t0)
	s.Acknowledged("b", 150, lease)
	want(t, "under the next set", s.Committed(), 0)
	s.Acknowledged("b", 200, lease)
	want(t, "with its record", s.Committed(), 200)
}

func TestLeaseCountsFromTheSending(t *testing.T) {
	s, d := leader(t)
	s.Acknowledged("b", 100, lease)
	want(t, "one of two", s.Admit(t0), Wait)
	want(t, "next probe", s.NextProbe(t0+lease/8), lease/8)
	s.Probed(114, t0+lease/2)
	s.Acknowledged("b", 114, lease)
	s.Acknowledged("c", 113, lease)
	want(t, "within the lease", s.Admit(t0+lease*97/100), Serve)
	want(t, "within the margin", s.Admit(t0+lease*98/100), Wait)
	want(t, "silent", slices.Equal(s.Report(d, t0+lease+1).Silent, []string{"c"}), true)
	s.Acknowledged("c", 114, lease)
	want(t, "renewed", s.Admit(t0+lease), Serve)
	s.HungUp("b")
	want(t, "hung up", slices.Equal(s.Report(d, t0+lease).Silent, []string{"b"}), true)
	want(t, "after standing still", s.Admit(t0+9*lease), Wait)
	want(t, "out of patience", s.Admit(t0+9*lease+Patience), Refuse)
}

func TestSilenceOutlastsASet(t *testing.T) {
	s, d := leader(t)
	s.Take(set(5, 2, "a", "b", "d"), d)
	s.Lead(200, t0+lease)
	want(t, "silent", slices.Equal(s.Report(d, t0+lease+1).Silent, []string{"b"}), true)
}

func TestWaitsOutItsGrant(t *testing.T) {
	s, d := New(Identity{Run: "b"}, 1), Data{Last: set(5, 2, "a", "b"), Offset: 100}
	s.Follow()
	s.Grant(t0 + lease)
	s.Obey(syncset.Order{Verb: syncset.Lead, Set: set(5, 3, "b", "c")}, d)
	wait := func() time.Duration { _, w, _ := s.Due(t0 + lease/4); return w }
	want(t, "state", s.State(), syncset.Waiting)
	want(t, "wait", wait(), lease*3/4)
	s.Release(number(5, 1), d)
	want(t, "released from another set", wait(), lease*3/4)
	s.Release(number(5, 2), d)
	want(t, "released", wait(), 0)
}

func TestPledge(t *testing.T) {
	s, d := leader(t)
	s.Pledge(number(4, 0), d)
	want(t, "below the data", s.Report(d, t0).Pledge, syncset.Number{})
	s.Take(set(5, 2, "a", "b"), d)
	s.Obey(syncset.Order{Verb: syncset.Claim, Claim: number(7, 0)}, d)
	s.Pledge(number(6, 0), d)
	_, _, due := s.Due(t0)
	want(t, "pledge", s.Report(d, t0).Pledge, number(7, 0))
	want(t, "the set that waited", due, false)
	want(t, "the set that it leads", s.State(), syncset.Leading)
	want(t, "a set of a lower claim", s.Take(set(6, 1, "a", "b"), d), false)
	want(t, "a set of the claim", s.Take(set(7, 1, "a", "b"), d), true)
}

func TestWelcomes(t *testing.T) {
	s, own := New(Identity{Run: "b"}, 1), Data{Last: set(5, 2, "a", "b"), Offset: 100}
	want(t, "no record", s.Welcomes(Data{Offset: 900}, own), false)
	want(t, "older set", s.Welcomes(Data{Last: set(5, 1, "a"), Offset: 900}, own), false)
	want(t, "lower offset", s.Welcomes(Data{Last: own.Last, Offset: 99}, own), false)
	want(t, "left strict mode", s.Welcomes(Data{Last: set(5, 2), Offset: 900}, own), false)
	want(t, "the same", s.Welcomes(own, own), true)
	want(t, "newer set", s.Welcomes(Data{Last: set(5, 3, "a"), Offset: 1}, own), true)
	want(t, "nothing promised", s.Welcomes(Data{}, Data{Last: set(5, 2), Offset: 100}), true)
	s.SetMin(0)
	want(t, "asynchronous", s.Welcomes(Data{}, own), true)
	want(t, "its stake then", s.Report(own, t0).Stake, own.Position())
}

func TestWelcomesOnlyDescendants(t *testing.T) {
	s, own := New(Identity{Run: "b"}, 1), Data{Last: set(5, 2, "a", "b"), Offset: 100}
	later := func(end int64) Data {
		x := set(7, 1, "a", "c")
		return Data{Last: x, Offset: 900, Ancestry: syncset.Ancestry{}.After(own.Last, end, x)}
	}
	anew := Data{Last: set(7, 1, "a", "c"), Offset: 900}
	want(t, "begun from nothing", s.Welcomes(anew, own), false)
	want(t, "a descendant", s.Welcomes(later(100), own), true)
	want(t, "begun from less", s.Welcomes(later(90), own), false)
	own.Idle = 10
	want(t, "less only by probes", s.Welcomes(later(90), own), true)
	own.Empty = true
	want(t, "nothing to keep", s.Welcomes(anew, own), true)
}

func TestWritesWithoutASetCountForNothing(t *testing.T) {
	s, own := New(Identity{Run: "b"}, 1), Data{Last: set(5, 2, "a", "b"), Offset: 100}
	strayed := Data{Last: own.Last, Offset: 900, Ancestry: syncset.Ancestry{}.After(own.Last, 90, own.Last)}
	want(t, "as a copy", s.Welcomes(strayed, own), false)
	want(t, "as the own data", s.Welcomes(own, strayed), true)
	next := set(7, 1, "a", "c")
	strayed.Ancestry, strayed.Last = strayed.Ancestry.After(own.Last, 900, next), next
	want(t, "under the next claim", s.Welcomes(strayed, own), false)
}

func TestDamagedDataWaitsForASet(t *testing.T) {
	s, own := New(Identity{Run: "b"}, 1), Data{Damaged: true}
	want(t, "a copy without a set", s.Welcomes(Data{}, own), false)
	want(t, "a copy with one", s.Welcomes(Data{Last: set(5, 2, "a", "b")}, own), true)
	r, _ := syncset.ParseReport(New(Identity{Run: "b", Data: "b"}, 1).Report(own, t0).String())
	want(t, "the report", r.Damaged, true)
	own.Noted = syncset.Position{Set: number(5, 2), Offset: 100}
	want(t, "a copy with less than the file notes", s.Welcomes(Data{Last: set(5, 2, "a", "b"), Offset: 99}, own), false)
	want(t, "a copy with as much", s.Welcomes(Data{Last: set(5, 2, "a", "b"), Offset: 100}, own), true)
}

func TestYieldsOnlyTheStakeThatWasNamed(t *testing.T) {
	s, own := New(Identity{Run: "a"}, 1), Data{Last: set(5, 2, "a", "b"), Offset: 100}
	anew := Data{Last: set(7, 1, "b", "c"), Offset: 900}
	s.Obey(syncset.Order{Verb: syncset.Yield, Stake: s.Report(own, t0).Stake}, own)
	want(t, "the copy", s.Welcomes(anew, own), true)
	want(t, "the stake", s.Report(own, t0).Stake, syncset.Position{})
	own.Offset++
	want(t, "the copy after another write", s.Welcomes(anew, own), false)
}

func TestReportsWritesAfterTheEndOfStrictMode(t *testing.T) {
	s, last, left := New(Identity{Run: "a"}, 0), set(5, 2, "a", "b"), set(5, 2)
	own := Data{Last: left, Offset: 150, Idle: 50, Ancestry: syncset.Ancestry{}.After(last, 100, left)}
	want(t, "without a write", s.Report(own, t0).Unprotected, 0)
	own.Idle = 10
	want(t, "with one", s.Report(own, t0).Unprotected, 140)
}

func TestRenewsItsDataID(t *testing.T) {
	s, d := leader(t)
	s.Obey(syncset.Order{Verb: syncset.Renew, Run: "b"}, d)
	want(t, "another process's order", s.Identity().Data, "")
	s.Obey(syncset.Order{Verb: syncset.Renew, Run: "a"}, d)
	want(t, "its own", s.Identity().Data, "a")
	want(t, "the set that it leads", s.State(), syncset.Leading)
}

func TestNaming(t *testing.T) {
	var n Naming
	want(t, "a replica like any other", n.Current(t0), false)
	n.Start(t0)
	n.Loading(t0 + lease)
	want(t, "after a load", n.Current(t0+Linger), true)
	n.Unnamed()
	want(t, "after a sentinel's word", n.Current(t0+lease), false)
	n.Named(t0)
	n.Unnamed()
	n.Loading(t0 + lease)
	want(t, "while answers are under way", n.Current(t0+Linger-1), true)
	want(t, "afterwards", n.Current(t0+Linger), false)
	n.Start(t0)
	n.Loading(t0 + Linger)
	want(t, "without sentinels", n.Current(t0+Linger), false)
}

func TestStaysListedWhereSentinelsMayNotKnowIt(t *testing.T) {
	s, own := New(Identity{Run: "c"}, 1), Data{Last: set(5, 2, "a", "c"), Offset: 100}
	want(t, "a primary that has never had a set", s.StaysListed(Data{}, own), staysListed)
	want(t, "another history", s.StaysListed(Data{Last: set(6, 1, "x", "y")}, own), staysListed)
	want(t, "an older copy of this history", s.StaysListed(Data{Last: set(5, 1, "a", "c")}, own), staysListed)
	want(t, "a shorter copy of this set", s.StaysListed(Data{Last: own.Last, Offset: 90}, own), staysListed)
	want(t, "a copy that it takes", s.StaysListed(own, own), 0)
}

func TestBeatsRenewTheLeaseOfASlowMember(t *testing.T) {
	s, d := leader(t)
	now := t0
	beatFor := func(span time.Duration) (v Verdict) {
		for end := now + span; now < end; {
			now += ProbePeriod
			s.Answered("b", now, lease)
			s.Answered("c", now, lease)
			v = s.Admit(now)
		}
		return v
	}
	want(t, "while the record is on its way", beatFor(2*Patience), Wait)
	want(t, "silent members", len(s.Report(d, now).Silent), 0)
	s.Acknowledged("b", 100, lease)
	s.Acknowledged("c", 100, lease)
	want(t, "with the record", beatFor(StallMax-lease), Serve)
	want(t, "committed", s.Committed(), 100)
	s.Acknowledged("b", 101, lease)
	want(t, "after too long a stall", beatFor(3*lease+Patience), Refuse)
	want(t, "the stalled member", slices.Equal(s.Report(d, now).Silent, []string{"c"}), true)
	s.Acknowledged("c", 101, lease)
	want(t, "once it moves", beatFor(lease), Serve)
	want(t, "without beats", s.Admit(now+lease), Wait)
}

func TestHandOverProbesOnlyForTheLease(t *testing.T) {
	s, _ := leader(t)
	now := t0 + 2*ProbePeriod
	for _, run := range []string{"b", "c"} {
		s.Acknowledged(run, 100, lease)
		s.Answered(run, now, lease)
	}
	want(t, "the wait for an ordinary probe", s.NextProbe(now), 0)
	want(t, "the wait while beats come", s.NextProbeInHandOver(now), trusted(lease)-ProbePeriod)
	want(t, "the wait without beats", s.NextProbeInHandOver(now+trusted(lease)-ProbePeriod), 0)
}

func TestPristineUnderASet(t *testing.T) {
	x := setOfRound(5, 1)
	for name, c := range map[string]struct {
		data Data
		want bool
	}{
		"a stream without a write":    {Data{Last: x, Offset: 90, Idle: 90, Empty: true}, true},
		"a flush":                     {Data{Last: x, Offset: 90, Idle: 10, Empty: true}, false},
		"keys from before the stream": {Data{Last: x, Offset: 90, Idle: 90}, false},
		"a flush without a stream":    {Data{Empty: true}, false},
	} {
		if got := New(Identity{"a", "a"}, 1).Report(c.data, 0).Pristine; got != c.want {
			t.Errorf("%s: pristine is %t", name, got)
		}
	}
}
