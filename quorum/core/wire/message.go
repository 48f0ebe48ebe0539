package wire

import (
	"errors"
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// Version is the version of all that members send each other. This one works with version 2 and later.
//
//	1  the first form of the announcement
//	2  the present announcement, and relays
//	3  the greeting names the version, and idle links carry keepalives
const Version = 3

var (
	// ErrUnknownKind says that a message is of a newer version.
	ErrUnknownKind = errors.New("message of unknown kind")
	// ErrVersion1 says that an announcement is of version 1, which a greeting does not tell from version 2.
	ErrVersion1 = errors.New("announcement of wire version 1")
)

// Announcement is what a sentinel tells every peer about itself, once a second and on every change. Forming, joining
// and ending a group need no other message. The fields that [Meta] has too are announced only once they are durable.
type Announcement struct {
	ID   string
	Addr string

	Group     GroupID
	Raft      uint64
	Founder   string
	IsFounder bool
	Retired   []GroupID

	// Need is how many pledges form a group at once, by the sender's own count; 0 if it expects no group yet. Least is
	// how many do once no new sentinel has appeared for a while. Known counts the sentinels it has seen, and itself.
	Need, Least, Known uint64
	// Applied ranks the sentinels that could found a group. It is the last index that the sender applied in a group
	// that it has left or, if Formed, in one whose quorum it finds lost. Otherwise it is 0.
	Applied uint64
	// Peers are the other members of its group, and the sentinels that it hears and that may become members.
	Peers []Neighbor

	// Formed says that the sender holds Group's state; without it, Group is only a pledge. The rest is set only then.
	Formed    bool
	Leading   bool
	InContact bool      // with a leader that a majority answers
	Replaces  []GroupID // groups whose place Group has taken
	Claims    string    // for members of other groups only: what the machine shows
}

// Neighbor is what an announcement says about another sentinel.
type Neighbor struct {
	ID    string
	Addr  string
	Raft  uint64 // its identity in the announced group; 0 if it is not a member
	Heard bool   // the sender hears it directly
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

// Valid reports whether a member can have said this: it has both a group and an identity, or neither.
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
	mayBeVersion1 := len(c.Buf) == 8 // which ends with one group id here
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
	if a.Applied != 0 || c.Reading && len(c.Buf) > 0 { // 0 is left out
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
	Final bool // an operator removed it; otherwise it may come back under a new identity
	// Term is that of the leader that says so: a deposed leader may not know yet that the receiver has joined. For an
	// identity that is known to have left it is the highest number, as any member may say that.
	Term uint64
}

// Relay is a message on its way through a third sentinel. It takes one hop, never two.
type Relay struct {
	From, To string // myids
	Message  Message
}

// Message is what members send each other. Exactly one of its pointers is set.
type Message struct {
	Announcement *Announcement
	Raft         *pb.Message // from and to identities in Group
	Group        GroupID
	Notice       *Notice
	Relay        *Relay
}

// The first byte of a message.
const (
	kindAnnouncement = 1 + iota
	kindRaft
	kindNotice
	kindRelay
)

// IsSnapshot reports whether a message carries a snapshot, which travels apart from the others.
func (m Message) IsSnapshot() bool { return m.Raft.GetType() == pb.MsgSnap }

// Encode gives the message's form on the wire.
func (m Message) Encode() ([]byte, error) {
	var c Codec
	m.code(&c)
	return c.Buf, c.Err
}

// DecodeMessage reads one.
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
