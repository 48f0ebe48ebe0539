// Package lifecycle is the state machine by which a sentinel comes to belong to a group, with every way in which that
// ends.
//
// A sentinel binds itself to one group at a time by a pledge: the group's id and a fresh Raft identity, stored durably
// in [wire.Meta]. The founder is the sentinel that drew the group's id, and forms the group once it has enough pledges.
//
// [Rules] is the transition table. [Life] holds the state, and is the only code that changes the pledge. Two parts
// watch the peers and pick the next transition: bootstrap while the sentinel has no group, and recovery while it is a
// member. The other transitions come from the log or from an operator.
package lifecycle

import "valkey/quorum/core/wire"

// State is a sentinel's stage in the lifecycle. Each value is one bit, so that a rule can name several.
type State uint8

const (
	// Unbound is the state of a sentinel that is committed to no group. It looks for a group to join or to create.
	Unbound State = 1 << iota
	// Founding is the state of a sentinel that has chosen a new group's id and collects its peers' promises to join. It
	// alone can form that group.
	Founding
	// Pledged is the state of a sentinel that has promised to be a voter in the group that a peer is forming. That peer
	// may count on the promise at any time, so it is binding.
	Pledged
	// Joining is the state of a sentinel that has committed itself to an already formed group, and waits to be admitted.
	Joining
	// Member is the state of a sentinel that belongs to a group and holds its replicated state, as a voter or a learner.
	Member
	// Removed is the state of a sentinel that an operator has taken out of the group. It is stored on disk as Unbound, and
	// the sentinel stays out until its process restarts.
	Removed
	// Halted is the state of a sentinel that has met a log which this version cannot read. It takes no part until its
	// process restarts.
	Halted
	// Switching is the state of a sentinel that waits for a transition to be durable. It announces nothing and takes no
	// part in raft.
	Switching
)

// Cause names a transition.
type Cause uint8

// The transitions. [Rules] has their source and target states, and DESIGN.md their conditions.
const (
	None Cause = iota
	Found
	Pledge
	Join
	Form
	Admit
	Abandon
	GroupRetired
	FounderWiped
	Outnumbered
	NotAdmitted
	Superseded
	Yield
	Dissolve
	GroupEnded
	Estranged
	Overtaken
	RolledBack
	Evict
	Remove
	Recover
	Force
	Halt
)

// Rule is one row of the transition table.
type Rule struct {
	From, To State
	// Retires says that the group which the sentinel leaves has ended, or will never be formed. The sentinel remembers and
	// announces that, so that its peers can leave the group too.
	Retires bool
	// Reason explains the transition in the operator's log.
	Reason string
}

// bound is the set of states in which a sentinel follows the log of a group.
const bound = Pledged | Joining | Member

// Rules is the transition table. DESIGN.md shows it with the conditions, and a test keeps the two equal.
var Rules = [...]Rule{
	Found:  {From: Unbound, To: Founding},
	Pledge: {From: Unbound, To: Pledged},
	Join:   {From: Unbound, To: Joining},
	Form:   {From: Founding, To: Member},
	Admit:  {From: Pledged | Joining, To: Member},

	Abandon:      {Founding, Unbound, true, "another sentinel has a better claim to the group"},
	GroupRetired: {Pledged | Joining, Unbound, false, "the group was given up"},
	FounderWiped: {Pledged, Unbound, false, "the founding sentinel lost its state"},
	Outnumbered:  {Pledged, Unbound, false, "so many belong to another group that this one cannot form"},
	NotAdmitted:  {Joining, Unbound, false, "no member is left that could admit it"},

	Superseded: {From: bound, To: Joining},
	Yield:      {Member, Unbound, true, "it gives way to another"},
	Dissolve:   {From: Member, To: Unbound, Retires: true},
	GroupEnded: {Member, Unbound, true, "another member says so"},
	Estranged:  {Member, Unbound, false, "all the members it knew have been replaced"},
	Overtaken:  {Member, Unbound, false, "its group lost its majority, and the voters' successors have formed another"},
	RolledBack: {bound, Unbound, false, "its log lacks entries that it had acknowledged"},
	Evict:      {bound, Unbound, false, "it was silent, replaced, or removed before this start, and joins again"},
	Remove:     {bound, Removed, false, "by an operator"},

	Recover: {Member, Member, false, "too many voters were replaced by sentinels with empty folders, or stay silent"},
	Force:   {From: Unbound | Founding | bound | Removed, To: Member},
	Halt:    {From: Unbound | Founding | bound | Removed | Switching, To: Halted},
}

// Transition is a requested change of state: its cause, with details. The zero value means that nothing is to be done.
type Transition struct {
	Cause Cause
	// Peer is the myid of the sentinel to name in the logged event.
	Peer string
	// Group and Founder identify the group that the sentinel commits to, and that group's creator, if the transition leads
	// to Pledged or Joining.
	Group   wire.GroupID
	Founder string
}

// Log summarizes what a member knows from its own Raft log and clock.
type Log struct {
	// Applied is the last log index applied to the state machine: in this group or, failing that, in the member's previous
	// group.
	Applied uint64
	Leading bool
	// InContact is set while the member is in contact with a leader that a majority answers.
	InContact bool
	// Awake is set once the process has run long enough, without a stall, to know which peers are present.
	Awake bool
}
