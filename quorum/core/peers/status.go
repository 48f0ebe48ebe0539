package peers

import "time"

// Status says how recently a sentinel was heard. The values are ordered, so an Active member is also at least Present
// and Recent.
type Status uint8

const (
	// Lost is a member that has been silent for LostAfter while another sentinel answers at its address or under its
	// myid. It is the only evidence that a member will not come back: silence alone proves nothing.
	Lost Status = iota
	// Absent was not heard within RecentFor.
	Absent
	// Recent was heard within RecentFor. Its announcement still counts, which covers a restart.
	Recent
	// Present has missed at most one announcement.
	Present
	// Active is an identity that has sent a raft message within ActiveFor. Followers are Active only to their leader.
	Active
)

const (
	// AnnounceEvery is how often an unchanged announcement is repeated.
	AnnounceEvery = time.Second
	// ActiveFor is how long an identity stays Active after a raft message. It is also the election timeout.
	ActiveFor = 500 * time.Millisecond
	// PresentFor is how long a sentinel stays Present.
	PresentFor = 5 * AnnounceEvery / 2
	// RecentFor is how long a sentinel stays Recent.
	RecentFor = 10 * time.Second
	// LostAfter is how long a displaced member must be silent to be Lost. It covers two elections, during which any leader
	// would have admitted the newcomer at the member's address.
	LostAfter = 4 * ActiveFor
	// GiveUpAfter is how long a group that has lost other voters waits for a silent member. It is long enough for a slow
	// restart.
	GiveUpAfter = 15 * time.Second
	// relayAfter is how long a link that carries heartbeats may be silent before relays are used. It is shorter than an
	// election timeout, so a follower that is cut off from the leader alone never asks for votes.
	relayAfter = ActiveFor / 2
)
