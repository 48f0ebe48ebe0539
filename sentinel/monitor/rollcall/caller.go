// Package rollcall finds out which sentinels could do their part of a failover, and whether those that a loss would
// leave could decide one. It is pure.
//
// Answering PING is not enough. A sentinel counts for a part only if it has lately shown that it can do it:
//
//	vote     It has synced a write to its disk, and exchanges messages with a leader, directly or through one relay.
//	report   The ledger lists it as a watcher of the primary, and it is not in TILT mode.
//	drive    It can do both, reaches a replica, and gets as many reports as its own quorum.
//
// Stock sentinels and older releases show less, and are trusted for the rest.
//
// Caller gathers the evidence for all primaries. Start reading at Roll, which counts for one.
package rollcall

import (
	"maps"
	"slices"
	"time"

	"valkey/protocol/outlook"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
)

const (
	// callWait is how long a check waits for the other sentinels and for the disks. What they have said within as long a
	// time before the check is fresh enough.
	callWait = 300 * time.Millisecond
	// electionWait is how long a check waits if the group loses its leader meanwhile. That leader's silence is what the
	// check was waiting for, and it would otherwise answer in the middle of the election.
	electionWait = 3 * time.Second / 2
	// askAgain is the pause before a check asks a sentinel again whose disk probe was still running.
	askAgain = 10 * time.Millisecond
	// gapAfter is how long a member must miss another for that to count. A busy machine causes shorter gaps.
	gapAfter = 3 * time.Second / 2
	// A sentinel keeps stalling if it has entered TILT mode stallsMin times within stallsWithin.
	stallsMin    = 3
	stallsWithin = time.Minute
)

// Caller keeps the evidence about the sentinels fresh.
type Caller struct {
	world *observe.World
	timer *env.Timer
	disk  disk
	// gapSince has the time since which the group has reported each of its gaps.
	gapSince  map[env.Gap]time.Duration
	updatedAt time.Duration
	// stalls has the times of the last stalls, oldest first.
	stalls [stallsMin]time.Duration
	// calls are the checks that wait for evidence, oldest first.
	calls []call
}

// call is a check that waits for fresh evidence.
type call struct {
	began        time.Duration
	wasInContact bool
	peers        []*observe.Peer
	then         func()
}

// NewCaller makes the Caller of one sentinel.
func NewCaller(w *observe.World) *Caller {
	c := &Caller{world: w, gapSince: map[env.Gap]time.Duration{}}
	c.timer = w.NewTimer(c.answer)
	c.disk = disk{env: w.Env, probed: c.timer}
	return c
}

// Update takes in this sentinel's status in its group, which arrives every second.
func (c *Caller) Update() {
	gaps := c.world.Standing.Gaps
	maps.DeleteFunc(c.gapSince, func(g env.Gap, _ time.Duration) bool { return !slices.Contains(gaps, g) })
	for _, g := range gaps {
		if c.gapSince[g] == 0 {
			c.gapSince[g] = c.world.Now
		}
	}
	c.updatedAt = c.world.Now
	c.disk.probe(probeEvery)
	c.timer.Touch()
}

// Stalled records that this sentinel enters TILT mode.
func (c *Caller) Stalled() {
	copy(c.stalls[:], c.stalls[1:])
	c.stalls[stallsMin-1] = c.world.Now
}

// lasts reports whether the group has had the gap g for long enough to believe it.
func (c *Caller) lasts(g env.Gap) bool {
	since := c.gapSince[g]
	return since != 0 && c.updatedAt-since >= gapAfter
}

// ProbeDisk begins a probe of this sentinel's disk, unless there has just been one.
func (c *Caller) ProbeDisk() { c.disk.probe(probeRest) }

// Readiness returns this sentinel's report, without its primaries.
func (c *Caller) Readiness() outlook.Readiness {
	r := outlook.Readiness{Condition: c.condition(), Faulty: map[string]outlook.Condition{}}
	for _, id := range c.world.Standing.Members {
		s := c.world.Sentinels[id]
		if s != nil && s.Tells() && (s.Readiness.Disk == outlook.DiskFailed || s.Readiness.Mute != "") {
			r.Faulty[id] = s.Readiness.Condition
		}
	}
	return r
}

// conditionOf returns what another sentinel says of itself: to this one or, without direct contact, to a third.
func (c *Caller) conditionOf(id string) (none outlook.Condition) {
	if s := c.world.Sentinels[id]; s != nil && s.Tells() {
		return s.Readiness.Condition
	}
	for _, member := range c.world.Standing.Members {
		if third := c.world.Sentinels[member]; third != nil && third.Tells() && third.Readiness.Faulty[id] != none {
			return third.Readiness.Faulty[id]
		}
	}
	return none
}

// condition returns this sentinel's own condition.
func (c *Caller) condition() (r outlook.Condition) {
	r.Disk, r.DiskError = c.disk.state()
	r.Stalls = c.stalls[0] != 0 && c.world.Now < c.stalls[0]+stallsWithin
	switch s := &c.world.Standing; {
	case s.Halted:
		r.Disk, r.DiskError = outlook.DiskFailed, "it has entries of a newer version"
		r.Mute = "it has halted"
	case s.DiskStuck, s.Behind && r.Disk == outlook.DiskFailed:
		// Until it misses an entry, a sentinel needs no disk to propose its report.
		r.Mute = "its log is stuck"
	case c.world.Tilted:
		r.Mute = "it is in TILT mode"
	}
	return r
}

// Call has this sentinel and the others of f show their readiness. It runs then when they have, or after callWait.
func (c *Caller) Call(f *observe.Fleet, then func()) {
	c.ProbeDisk()
	c.calls = append(c.calls, call{c.world.Now, c.world.Standing.InContact, slices.Clone(f.Peers), then})
	c.timer.Touch()
}

// answer ends the calls that have their evidence, or have waited long enough.
func (c *Caller) answer() {
	c.calls = slices.DeleteFunc(c.calls, func(waiting call) bool {
		own, _ := c.disk.state()
		complete := own != outlook.DiskProbing
		for _, p := range waiting.peers {
			complete = c.hasHeard(p, waiting.began-callWait) && complete
		}
		if !complete && !c.timer.Due(waiting.began+callWait) {
			return false
		}
		if waiting.wasInContact && !c.world.Standing.InContact && !c.timer.Due(waiting.began+electionWait) {
			return false
		}
		waiting.then()
		return true
	})
}

// hasHeard reports whether p has shown its readiness since the given time, or cannot be expected to. If not, it asks.
func (c *Caller) hasHeard(p *observe.Peer, since time.Duration) bool {
	switch {
	case p.Readiness.Disk == "" || p.Fleet.Peer(p.ID) != p || !p.Answers() || p.Full():
		return true
	case p.StatusHeard > since && p.Readiness.Disk != outlook.DiskProbing:
		return true
	case p.OwesStatus():
		c.timer.At(c.world.Now + askAgain)
		return p.StatusAsked <= since
	case c.timer.Due(p.StatusHeard + askAgain):
		p.AskStatus()
		c.timer.At(c.world.Now + askAgain)
	}
	return false
}
