package core

import (
	"time"

	"valkey/quorum/core/peers"
)

// The clock of a group. Five heartbeats fit into the shortest election timeout, so a member that is late now and then
// costs no election. A silent leader is missed after 0.5 to 1 s.
const (
	// ElectionTimeout is how long a leader may be silent before an election, at least; raft draws up to twice as much.
	ElectionTimeout = peers.ActiveFor
	// TickEvery is the time between two ticks.
	TickEvery = ElectionTimeout / electionTicks

	electionTicks  = 10
	heartbeatTicks = 2

	// hurryAfter is the silence after which a leader is given up when a decision is urgent: three heartbeats.
	hurryAfter = 3 * heartbeatTicks * TickEvery
)

const (
	// SnapshotMax is the largest snapshot that is sent or taken.
	SnapshotMax = 512 << 20
	// snapshotBytes is how much log is applied before a snapshot replaces it. After a larger snapshot it is as much as
	// that, so the work stays in proportion. An entry counts entryOverhead beside its data.
	snapshotBytes = 256 << 10
	entryOverhead = 64

	// inflightMax is how many appends a follower may owe an answer for.
	inflightMax = 64
	// uncommittedMax is how many bytes of entries a leader accepts ahead of what is agreed.
	uncommittedMax = 8 << 20
	// learnerLag is how many entries a learner may be behind and still count as caught up.
	learnerLag = 16
	// termStep is how far a message's term may be above this member's, and counterMax is the highest term or index. A
	// message beyond them would leave no numbers for later.
	termStep   = 1 << 32
	counterMax = 1 << 62

	// requestPatience is when a proposal or a read is given up; proposalRetry and readRetry are when it is sent again.
	requestPatience = 5 * time.Second
	proposalRetry   = 600 * time.Millisecond
	readRetry       = 100 * time.Millisecond
	// readsMax is how many confirmed reads wait at a time.
	readsMax = 4096

	// diskSlow and diskStuck are the durations of a write from which a disk is slow or stuck. A slow one is probed every
	// diskProbeEvery. A leader hands over if the others commit diskRatio times as quickly as it writes: equal disks differ
	// by less, even where a write waits for the one before.
	diskSlow       = ElectionTimeout
	diskStuck      = 10 * time.Second
	diskProbeEvery = 10 * time.Second
	diskRatio      = 5

	// rolledBackAfter is how long all heartbeats must count on missing entries before a member gives up its identity.
	rolledBackAfter = time.Second
	// pruneAfter is the silence from which RESET removes a member.
	pruneAfter = 5 * time.Second
	// waitingEvery is how often a sentinel logs that it has no group.
	waitingEvery = 30 * time.Second
)
