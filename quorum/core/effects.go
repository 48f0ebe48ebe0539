package core

import (
	"errors"

	"valkey/quorum/core/peers"
	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

var (
	// ErrNoQuorum says that a request was not accepted and will have no effect: no group yet, or no leader in reach.
	ErrNoQuorum = errors.New("no group, or no leader in reach")
	// ErrUnknown says that a proposal was submitted and that its fate is not known: it may be applied yet.
	ErrUnknown = errors.New("the outcome is not known")
	// ErrNoMember says that no member of that name belongs to the group.
	ErrNoMember = roster.ErrNoMember
	// ErrLastVoter says that a removal would leave no vote.
	ErrLastVoter = roster.ErrLastVoter
	// ErrTooLarge says that an entry exceeds the limit.
	ErrTooLarge = errors.New("entry is too large")
)

// Effects is what a Node wants done. The write may take its time; the rest is done in the order of the fields.
type Effects struct {
	// Write is to be made durable as a whole and in order, followed by Step(Written). No other write comes before that.
	Write   []wire.Batch
	Sends   []Send
	Answers []Answer
	Events  []Event
	// Applied says that the machine has changed.
	Applied bool
}

// answer ends a request. The node's own requests have no token.
func (e *Effects) answer(token, result any, err error) {
	if token != nil {
		e.Answers = append(e.Answers, Answer{token, result, err})
	}
}

func (e *Effects) event(kind EventKind, group GroupID, peer, text string) {
	e.Events = append(e.Events, Event{kind, peer, group, text})
}

// GroupID names a group.
type GroupID = wire.GroupID

// Send is a message for a peer.
type Send = peers.Send

// Answer ends a request.
type Answer struct {
	Token  any
	Result any
	Err    error
}

// EventKind is what happened.
type EventKind string

// The events that an operator should know of.
const (
	EventWaiting   EventKind = "no group yet"
	EventPledged   EventKind = "pledged to a group"
	EventReleased  EventKind = "pledge taken back"
	EventFormed    EventKind = "group formed"
	EventJoined    EventKind = "holds the group's state"
	EventLeader    EventKind = "new leader"
	EventNoLeader  EventKind = "no leader"
	EventStepDown  EventKind = "steps down"
	EventLearner   EventKind = "member joined as learner"
	EventVoter     EventKind = "member has a vote"
	EventMemberOut EventKind = "member left"
	EventRemoved   EventKind = "this member was removed"
	EventFenced    EventKind = "this group was replaced"
	EventClosed    EventKind = "this group has ended"
	EventDissolved EventKind = "this group is dissolved: it needs a silent member's vote, and most sentinels are here"
	EventForced    EventKind = "new group by force"
	EventRefounded EventKind = "new group, as the old one can have no majority any more"
	EventDuplicate EventKind = "two processes have the same myid"
	EventRefused   EventKind = "message refused"
	EventNewer     EventKind = "entry of a newer version refused"
	EventHalted    EventKind = "takes no part any more"
)

// Event is something that happened, for the log.
type Event struct {
	Kind  EventKind
	Peer  string  // a myid
	Group GroupID // the group in question
	Text  string  // the reason
}
