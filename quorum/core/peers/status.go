package peers

import "time"

// Status says how recently a sentinel was heard. The values are ordered, so an Active member is also at least Present
// and Recent.
type Status uint8

const (
	// Lost is a member that has been silent for LostAfter while another sentinel answers at its address or under its
	// myid. It is the only evidence that a member will not come back: silence alone proves nothing.
	Lost Status = iota
	// Absent is a sentinel that has not been heard within RecentFor.
	Absent
	// Recent is a sentinel that was heard within RecentFor. Its last announcement still counts, so that a restart does not
	// make it absent.
	Recent
	// Present is a sentinel of whose periodic announcements at most one has been missed.
	Present
	// Active is a member that has sent a Raft message within ActiveFor. Followers send those only to their leader, so only
	// it sees them as Active.
	Active
)

const (
	// AnnounceEvery is how often an unchanged announcement is repeated.
	AnnounceEvery = time.Second
	// ActiveFor is how long an identity stays Active after a raft message. It is also the election timeout.
	ActiveFor = 500 * time.Millisecond
	// PresentFor is how long after it was last heard a sentinel keeps the status Present.
	PresentFor = 5 * AnnounceEvery / 2
	// RecentFor is how long after it was last heard a sentinel keeps the status Recent.
	RecentFor = 10 * time.Second
	// LostAfter is how long a member must be silent, while another sentinel answers at its address or under its myid, to
	// count as Lost. It is long enough for two elections, during which any leader would have admitted that other sentinel.
	LostAfter = 4 * ActiveFor
	// GiveUpAfter is how long a group that is recovering from the loss of its majority waits for a silent member, which
	// may have more of the log. It is long enough for a slow restart.
	GiveUpAfter = 15 * time.Second
	// relayAfter is how long a link that carries heartbeats may be silent before messages are relayed through a third
	// sentinel. It is shorter than an election timeout, so a follower that has lost contact with the leader alone never
	// asks for votes.
	relayAfter = ActiveFor / 2
)
