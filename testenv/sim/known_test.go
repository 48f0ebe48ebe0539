package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/quorum/core"
	"valkey/sentinel/warning"
)

// These scenarios are the liveness failures that are understood and not fixed, since each needs several rare faults at
// once. Each shows that the failure still happens, that CKQUORUM names it, and that the manual's remedy ends it. A
// scenario whose failure is gone fails too, so that the manual loses the limit.

// mustViolate runs the fleet until it fails the check r, and lets it go on from there.
func (f *Fleet) mustViolate(t *testing.T, r rule) {
	t.Helper()
	f.Run(time.Minute)
	if !strings.HasPrefix(f.check.failed, string(r)+":") {
		t.Fatalf("%s\nwant a failure of %s, got %q", f.Story(), r, f.check.failed)
	}
	f.check.failed = ""
	// The remedy gets the time that a check allows after any fault.
	clear(f.check.missed)
	for _, n := range f.Nodes {
		n.ledAt = f.Now
	}
}

func (n *node) mustWarn(t *testing.T, code string) {
	t.Helper()
	if text, _ := n.checkQuorum(); !strings.Contains(text, "["+code+"]") {
		t.Fatalf("%s\nCKQUORUM of %s lacks %s: %s", n.fleet.Story(), n.addr(), code, text)
	}
}

func (f *Fleet) isVoterFor(observer, n *node) bool {
	return slices.ContainsFunc(observer.Node.Members(f.Now), func(m core.Member) bool { return m.ID == n.id && m.Voter })
}

// TestSecondVoterStopsWhileAVoteMoves leaves a joint configuration whose old half has no majority.
func TestSecondVoterStopsWhileAVoteMoves(t *testing.T) {
	f := begin(t, Shape{
		Seed: *first, Sentinels: 4, Primaries: 1, Replicas: 1, Quorum: 3, DownAfter: time.Second, Timeout: 10 * time.Second,
	})
	learner := f.Nodes[3]
	learner.packed = true // The other three form the group.
	learner.kill()
	f.Run(15 * time.Second)
	learner.packed = false
	f.revive(learner)
	f.Run(3 * time.Second)
	leader, voter := f.leader(), f.Nodes[0]
	if voter == leader {
		voter = f.Nodes[1]
	}
	voter.kill()
	leader.Slow = time.Second
	for limit := f.Now + time.Minute; !f.isVoterFor(leader, learner); {
		if !f.Step(limit) {
			t.Fatalf("%s\nthe vote does not move", f.Story())
		}
	}
	f.Run(leader.Slow / 10)
	leader.Stop()
	f.mustViolate(t, hasLeader)
	learner.mustWarn(t, warning.NoLeader.Code)

	leader.Slow = diskTime
	leader.thaw()
	f.Run(10 * time.Second)
	f.revive(voter)
	f.mustSettle(t)
}

// TestNewSentinelKnowsOnlyAReusedAddress gives the former primary's address to another fleet's replica.
func TestNewSentinelKnowsOnlyAReusedAddress(t *testing.T) {
	f := begin(t, Shape{ // The other sentinels correct the foreign replica only after the failover timeout.
		Seed: *first, Sentinels: 3, Primaries: 1, Replicas: 2, Quorum: 2, DownAfter: time.Second, Timeout: time.Minute,
	})
	f.Run(15 * time.Second)
	n, old := f.Nodes[2], f.primary()
	n.kill()
	f.install(n)
	old.kill()
	f.moved(t, old.addr())
	old.start(withAll)
	f.Run(5 * time.Second)
	old.estrange()
	f.revive(n)
	f.mustViolate(t, oldAnswers)
	n.mustWarn(t, warning.NoGroup.Code)

	f.removeForAWhile(target{n: n, away: time.Second})
	if !f.Until(10*time.Second, func() bool { return n.status().InContact && f.answer(n, 0) == f.primary().addr() }) {
		t.Fatalf("%s\nREMOVE and MONITOR do not help. %s", f.Story(), f.check.failed)
	}
}

// TestSurvivorBehindAReplicaCanBeChosen has a survivor whose last in-sync set lacks the new primary. Its data
// may be another fleet's.
func TestSurvivorBehindAReplicaCanBeChosen(t *testing.T) {
	f, survivor := besideSurvivor(t)
	written, since := survivor.last, f.Now
	f.Run(3 * time.Minute)
	if f.check.failed != "" || f.check.promises.servedAt > since {
		t.Fatalf("%s\nthe fleet does not wait. %s", f.Story(), f.check.failed)
	}
	f.leader().mustWarn(t, warning.SyncDiverged.Code)

	f.leader().force(hostPort(survivor.addr()))
	f.mustServe(t)
	if !f.primary().last.has(written) {
		t.Fatalf("%s\nthe chosen data is lost", f.Story())
	}
}
