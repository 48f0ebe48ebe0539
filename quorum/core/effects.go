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

// Effects is the work that a Node asks its caller to do. The write may finish later; the other effects must be carried
// out in the order of the fields.
type Effects struct {
	// Write must be made durable, atomically and in order, and then be reported with Step(Written). No other Write is
	// issued before that.
	Write   []wire.Batch
	Sends   []Send
	Answers []Answer
	Events  []Event
	// Applied says that log entries or a snapshot have changed the state machine.
	Applied bool
}

// answer queues the answer to the request with token. The node's own requests have a nil token and get no answer.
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

// Answer is the outcome of a request. Token is the token that the request was made with.
type Answer struct {
	Token  any
	Result any
	Err    error
}

// EventKind identifies an event. Its value is the text for the log.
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

	EventRaftWarning EventKind = "Raft warns"
	EventRaftError   EventKind = "Raft reports an error"
)

// Event is something for the operator's log.
type Event struct {
	Kind EventKind
	// Peer is the myid of the sentinel concerned, if any.
	Peer string
	// Group is the group concerned.
	Group GroupID
	// Text is the reason, if any.
	Text string
}
