package wire

import (
	"errors"
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// Version is the version of the protocol between members. It is compatible with version 2 and later.
//
//	1  the first form of the announcement
//	2  the current announcement, and relays
//	3  the greeting names the version, and idle links carry keepalives
const Version = 3

var (
	// ErrUnknownKind says that a message is of a newer version.
	ErrUnknownKind = errors.New("message of unknown kind")
	// ErrVersion1 says that an announcement is of version 1. The greeting alone cannot distinguish versions 1 and 2.
	ErrVersion1 = errors.New("announcement of wire version 1")
)

// Announcement is what a sentinel tells every peer about itself, once a second and on every change. Forming, joining
// and ending a group need no other message. The fields that it shares with [Meta] are announced only once they are
// durable.
type Announcement struct {
	ID   string
	Addr string

	Group     GroupID
	Raft      uint64
	Founder   string
	IsFounder bool
	Retired   []GroupID

	// Need is how many sentinels must agree (pledge) to join before the sender forms a group at once, or 0 if it expects
	// no group yet. Least is how many suffice once no new sentinel has appeared for a while. Known counts the sentinels
	// that the sender has seen, including itself.
	Need, Least, Known uint64
	// Applied ranks the sentinels that could found a group. It is the last Raft index that the sender applied in a group
	// that it has left or, if Formed is set, in its current group once it finds that group's majority lost. Otherwise it
	// is 0.
	Applied uint64
	// Peers lists the other members of the sender's group, and the sentinels that it hears and that may become members.
	Peers []Neighbor

	// Formed says that the sender has Group's Raft state; otherwise it has only promised to join Group. The fields below
	// are set only if Formed is.
	Formed  bool
	Leading bool
	// InContact says that the sender is in contact with a leader that a majority answers.
	InContact bool
	// Replaces lists the earlier groups that Group has replaced.
	Replaces []GroupID
	// Claims lists the primaries that the sender's group claims, as encoded by the state machine's Show. It is sent only
	// to members of other groups, which use it to decide whether their group should dissolve.
	Claims string
}

// Neighbor is what an announcement says about another sentinel.
type Neighbor struct {
	ID   string
	Addr string
	// Raft is the neighbor's identity in the announced group, or 0 if it is not a member.
	Raft uint64
	// Heard says that the sender hears the neighbor directly, without a relay.
	Heard bool
}

// Neighbor finds what the announcement says about a sentinel.
func (a *Announcement) Neighbor(id string) (Neighbor, bool) {
	i := slices.IndexFunc(a.Peers, func(n Neighbor) bool { return n.ID == id })
	if i < 0 {
		return Neighbor{}, false
	}
	return a.Peers[i], true
}

// DeafTo reports whether the sender says that it does not hear a sentinel directly.
func (a *Announcement) DeafTo(id string) bool {
	n, listed := a.Neighbor(id)
	return listed && !n.Heard
}

// Valid reports whether the announcement is consistent: it has both a group and an identity, or neither.
func (a *Announcement) Valid() bool {
	if a.Group == 0 {
		return a.Raft == 0 && !a.Formed && !a.IsFounder
	}
	return IsIdentity(a.Raft)
}

func (a *Announcement) code(c *Codec) {
	c.Name(&a.ID)
	c.Name(&a.Addr)
	c.Group(&a.Group)
	c.Fixed(&a.Raft)
	c.Bool(&a.Formed)
	c.Name(&a.Founder)
	c.Bool(&a.IsFounder)
	c.Bool(&a.Leading)
	c.Uint(&a.Need)
	List(c, &a.Retired, HistoryMax, c.Group)
	List(c, &a.Replaces, HistoryMax, c.Group)
	mayBeVersion1 := len(c.Buf) == 8 // A version 1 announcement has only one group id left at this point.
	c.Bool(&a.InContact)
	c.text(&a.Claims, ClaimsMax)
	c.Uint(&a.Least)
	c.Uint(&a.Known)
	List(c, &a.Peers, MembersMax, func(n *Neighbor) {
		c.Name(&n.ID)
		c.Name(&n.Addr)
		c.Fixed(&n.Raft)
		c.Bool(&n.Heard)
	})
	if a.Applied != 0 || c.Reading && len(c.Buf) > 0 { // Applied is omitted when it is 0.
		c.Uint(&a.Applied)
		c.Require(a.Applied != 0 && len(c.Buf) == 0)
	}
	if c.Err != nil && mayBeVersion1 {
		c.Err = ErrVersion1
	}
}

// Notice tells a sentinel that its identity is not, or no longer, a member of the group.
type Notice struct {
	Group GroupID
	Raft  uint64
	// Final says that an operator removed the sentinel. Otherwise it may rejoin under a new identity.
	Final bool
	// Term is the term of the leader that sends the notice, so that the receiver can ignore a deposed leader, which may
	// not know that it has joined. For an identity that is known to have left, Term is the maximum value, as any member
	// may say so.
	Term uint64
}

// Relay is a message on its way through a third sentinel. It takes one hop, never two.
type Relay struct {
	// From and To are the myids of the original sender and the final receiver.
	From, To string
	Message  Message
}

// Message is what members send each other. Exactly one of its pointers is set.
type Message struct {
	Announcement *Announcement
	// Raft is a raft message. Its From and To are identities in Group.
	Raft   *pb.Message
	Group  GroupID
	Notice *Notice
	Relay  *Relay
}

// The message kinds. The kind is the first byte of an encoded message.
const (
	kindAnnouncement = 1 + iota
	kindRaft
	kindNotice
	kindRelay
)

// IsSnapshot reports whether a message carries a snapshot, which is normally sent on a separate connection.
func (m Message) IsSnapshot() bool { return m.Raft.GetType() == pb.MsgSnap }

// Encode returns the message's encoding for the wire.
func (m Message) Encode() ([]byte, error) {
	var c Codec
	m.code(&c)
	return c.Buf, c.Err
}

// DecodeMessage parses the result of Encode.
func DecodeMessage(b []byte) (m Message, err error) {
	c := Reader(b)
	m.code(c)
	c.Require(len(c.Buf) == 0)
	return m, c.Err
}

func (m *Message) code(c *Codec) {
	kind := byte(1 + slices.Index([]bool{m.Announcement != nil, m.Raft != nil, m.Notice != nil, m.Relay != nil}, true))
	c.Byte(&kind)
	switch kind {
	case kindAnnouncement:
		Ensure(&m.Announcement).code(c)
	case kindRaft:
		c.Group(&m.Group)
		if c.Reading {
			c.Require(proto.Unmarshal(c.Buf, Ensure(&m.Raft)) == nil)
			c.Buf = nil
		} else {
			c.Buf, c.Err = proto.MarshalOptions{}.MarshalAppend(c.Buf, m.Raft)
		}
	case kindNotice:
		n := Ensure(&m.Notice)
		c.Group(&n.Group)
		c.Fixed(&n.Raft)
		c.Bool(&n.Final)
		c.Fixed(&n.Term)
	case kindRelay:
		r := Ensure(&m.Relay)
		c.Name(&r.From)
		c.Name(&r.To)
		c.Require(len(c.Buf) > 0 && c.Buf[0] != kindRelay)
		if c.Err == nil {
			r.Message.code(c)
		}
	default:
		c.Buf, c.Err = nil, fmt.Errorf("%w %d", ErrUnknownKind, kind)
	}
}
