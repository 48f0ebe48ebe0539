package core

import "time"

// The clock of a group. A heartbeat is five times as frequent as the shortest patience of a follower, so that a member
// that is late now and then does not cost an election; a dead leader is missed after 0.5 to 1 s, or at once where its
// connection breaks.
const (
	// TickEvery is the time between two ticks.
	TickEvery = 50 * time.Millisecond
	// ElectionTimeout is how long a leader may be silent before an election, at least; raft draws up to twice as much.
	ElectionTimeout = electionTicks * TickEvery

	electionTicks  = 10
	heartbeatTicks = 2
)

const (
	// termStep is how far a message's term may be above this member's, termMax the highest that there is: a
	// message beyond that would leave no terms for later elections.
	termStep = 1 << 32
	termMax  = 1 << 62
	// indexMax is the highest log index, for the same reason.
	indexMax = 1 << 62

	// EntryMax is the largest entry that is accepted.
	EntryMax = 1 << 20
	// SnapshotMax is the largest snapshot that is sent or taken.
	SnapshotMax = 512 << 20
	// MessageMax is the largest message that is not a snapshot: a batch of entries and what is around it.
	MessageMax = batchBytesMax + EntryMax + 64<<10

	// batchBytesMax is how many bytes of entries go into one message to a follower, one entry at least.
	batchBytesMax = 256 << 10
	// inflightMax is how many such messages a follower may owe an answer for.
	inflightMax = 64
	// uncommittedMax is how many bytes of entries a leader accepts ahead of what is agreed.
	uncommittedMax = 8 << 20

	// proposalsMax is how many proposals of a member are under way at a time. Identities are remembered in a window of
	// this size for each member, so it cannot be larger.
	proposalsMax = 2048
	// proposalPatience is when a proposal is given up, proposalRetry when it is sent again.
	proposalPatience = 5 * time.Second
	proposalRetry    = 600 * time.Millisecond
	// readsMax is how many confirmed reads wait at a time; readRetry is when one is asked for again.
	readsMax  = 4096
	readRetry = 100 * time.Millisecond

	// snapshotBytes is how much log is applied before a snapshot takes its place, unless the last snapshot was larger:
	// then as much as that, so that the work of making them stays in proportion.
	snapshotBytes = 256 << 10
	// entryOverhead is what an entry counts beside its bytes.
	entryOverhead = 64

	// membersMax is how many sentinels a group takes, peersMax how many a member remembers having seen, barredMax how
	// many that a static list excludes.
	membersMax = 64
	peersMax   = 256
	barredMax  = 64
	// placesMax is how many addresses of voters a group remembers.
	placesMax = 4 * membersMax
	// listMax bounds the remembered groups that this one replaced or that were given up, and the removed members.
	listMax = 64
	// shownMax is the longest text that a group shows to others.
	shownMax = 256 << 10
	// nameMax is the longest myid or address.
	nameMax = 300

	// cardEvery is how often a member tells the others who it is, peerFresh how long that counts.
	cardEvery = time.Second
	peerFresh = 10 * time.Second
	// closeFresh is how old another group's card may be for this one to give way.
	closeFresh = 3 * time.Second
	// foreignFresh is how long another group is remembered after it was seen for the last time.
	foreignFresh = 30 * time.Second
	// waitingEvery is how often it is said that there is no group.
	waitingEvery = 30 * time.Second
	// settleMin is how long the set of present peers must be unchanged before a group is proposed without some that are
	// known, and how long those who are present have to join in. settleAlone is how long one who would make a group by
	// itself waits: several rounds of discovery.
	settleMin   = time.Second
	settleAlone = 7 * time.Second
	// settleFew is how long nobody may have seen a new sentinel before fewer than would be a majority of the quorum's make
	// a group.
	settleFew = 5 * time.Second
	// relayAfter is how long a peer that speaks all the time, as leader and followers do, may be silent before messages
	// to it also take the way through a third sentinel; relayIdle is the same for peers that only show their cards.
	// relaysMax is how many ways are taken at a time.
	relayAfter = ElectionTimeout / 2
	relayIdle  = 5 * cardEvery / 2
	relaysMax  = 2
	// relaySnapshotMax is the largest snapshot that goes through a third sentinel, as a message among others.
	relaySnapshotMax = MessageMax - 64<<10
	// twinAfter is how long two identities of one myid must speak before that is told. A member that lost its disk is
	// back at once, and its old identity was just heard.
	twinAfter = 3 * time.Second
	// learnStable is how long a learner must keep up before it gets a vote, learnLag how many entries behind is keeping
	// up.
	learnStable = 10 * time.Second
	learnLag    = 16
	// replaceAfter is how long a voter is silent before one that is in its place gets its vote, silentVoter before any
	// other does, or before its vote goes where there are more than the quorum asks for; silentEven before it goes where
	// the number of votes is even; silentLearner before a learner is no member any more.
	replaceAfter  = time.Second
	silentEven    = 2 * time.Second
	silentVoter   = 5 * time.Second
	silentLearner = time.Minute
	// lostAfter is how long a member is silent, and another at its address has waited for a leader, before it counts as
	// lost: two elections.
	lostAfter = 4 * ElectionTimeout
	// pruneAfter is how long a member was not heard that an operator's RESET has removed.
	pruneAfter = 5 * time.Second
	// votersMin is the size below which nobody is removed for being silent; RESET goes down to votersPruned.
	votersMin    = 3
	votersPruned = 2
	// diskSlow and diskStuck are the durations of a write from which a disk is slow or stuck. A slow one is probed every
	// diskProbeEvery. A leader hands over to a voter whose disk is diskRatio times as quick: equal disks differ by less,
	// even where a write waits for the one before.
	diskSlow       = ElectionTimeout
	diskStuck      = 10 * time.Second
	diskProbeEvery = 10 * time.Second
	diskRatio      = 5
	// stallMax is the time between two ticks from which on a leader doubts that it still is one.
	stallMax = ElectionTimeout
)
