package core

import (
	"time"

	"valkey/quorum/core/peers"
)

// Raft's timing. Five heartbeats fit into the shortest election timeout, so a member that is late now and then causes
// no election. A silent leader is detected after 0.5 to 1 s.
const (
	// ElectionTimeout is the minimum time that a leader may be silent before an election. Raft picks a random timeout of
	// up to twice as long.
	ElectionTimeout = peers.ActiveFor
	// TickEvery is the time between two ticks.
	TickEvery = ElectionTimeout / electionTicks

	electionTicks  = 10
	heartbeatTicks = 2

	// hurryAfter is how long a leader may be silent before a member that urgently needs a decision gives up on it: three
	// heartbeats.
	hurryAfter = 3 * heartbeatTicks * TickEvery
	// diskSlowInHurry replaces diskSlow for a leader while a decision is urgent.
	diskSlowInHurry = 2 * TickEvery
)

const (
	// SnapshotMax is the size limit of a snapshot that is sent or received.
	SnapshotMax = 512 << 20
	// snapshotBytes is how many bytes of entries are applied before a snapshot replaces them. If the last snapshot was
	// larger, its size is the threshold instead, so the work stays in proportion. Each entry counts as its data plus
	// entryOverhead.
	snapshotBytes = 256 << 10
	entryOverhead = 64

	// inflightMax is how many unacknowledged append messages a follower may have.
	inflightMax = 64
	// uncommittedMax is how many bytes of uncommitted entries a leader accepts.
	uncommittedMax = 8 << 20
	// learnerLag is how many entries a learner may be behind and still count as caught up.
	learnerLag = 16
	// termStep is how far a message's term may be above this member's, and counterMax is the highest term or index.
	// Without these limits, one message could use up the range of the counters.
	termStep   = 1 << 32
	counterMax = 1 << 62

	// requestPatience is the timeout of a proposal or a read. proposalRetry and readRetry are the intervals at which they
	// are resent.
	requestPatience = 5 * time.Second
	proposalRetry   = 600 * time.Millisecond
	readRetry       = 100 * time.Millisecond
	// readsMax is how many confirmed reads may be pending at a time.
	readsMax = 4096

	// diskSlow and diskStuck are the write durations beyond which a disk counts as slow or stuck. A slow disk is probed
	// every diskProbeEvery. A leader transfers its leadership if its own writes take diskRatio times as long as the other
	// members need to commit. Equally fast disks differ by less than that, even when a write has to wait for the previous
	// one.
	diskSlow       = ElectionTimeout
	diskStuck      = 10 * time.Second
	diskProbeEvery = 10 * time.Second
	diskRatio      = 5

	// rolledBackAfter is how long the leader's heartbeats must keep showing that this member's log has lost entries that
	// it had acknowledged, before the member gives up its Raft identity.
	rolledBackAfter = time.Second
	// pruneAfter is how long a member must have been silent for RESET to remove it.
	pruneAfter = 5 * time.Second
	// waitingEvery is how often a sentinel logs that it has no group.
	waitingEvery = 30 * time.Second
)
