package core

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// Card is how a member introduces itself to every peer, once a second and when something changed. Forming a group and
// joining one need no other message: a pledge, too, is something that a member says about itself.
type Card struct {
	ID       string
	Addr     string
	Group    GroupID // the group that it is pledged to or belongs to
	Raft     uint64  // its identity there
	Formed   bool    // it holds the group's state; if not, Group is only a pledge
	Proposer string  // who drew Group's id
	Drew     bool    // it was this member, and it has not lost its disk since
	Leading  bool
	Need     uint64         // how many pledges a group needs to be formed at once, by what it has seen
	Least    uint64         // how many it needs once no new sentinel has been seen for settleFew
	Known    uint64         // how many sentinels it has seen, itself included
	GivenUp  []GroupID      // it drew these and will not form them, or belonged to them until they gave way
	Fenced   []GroupID      // groups in whose place an operator has put Group
	Contact  bool           // it is in contact with a leader that a majority answers
	Shown    string         // to those of other groups: what the machine shows
	Peers    []Acquaintance // the members of its group, or before there is one whom it hears
	Applied  uint64         // how much it has of a group that it finds stranded, or that it has left; else 0
}

// Acquaintance is what a card says of another sentinel.
type Acquaintance struct {
	ID    string
	Addr  string
	Raft  uint64 // its identity in the card's group, 0 if there is none
	Heard bool   // the card's owner hears it on a connection of its own
}

// knows finds what the card says of a sentinel.
func (c *Card) knows(id string) (Acquaintance, bool) {
	i := slices.IndexFunc(c.Peers, func(a Acquaintance) bool { return a.ID == id })
	if i < 0 {
		return Acquaintance{}, false
	}
	return c.Peers[i], true
}

// before reports whether the card's owner has the better right to draw a group, which begins with the drawer's state.
func (c *Card) before(o *Card) bool {
	return cmp.Or(cmp.Compare(o.Applied, c.Applied), cmp.Compare(c.ID, o.ID)) < 0
}

// sound reports whether a member can have said this: an identity and a group, both drawn, or neither.
func (c *Card) sound() bool {
	if c.Group == 0 {
		return c.Raft == 0 && !c.Formed && !c.Drew
	}
	return drawn(c.Raft)
}

// notice tells a sender that the identity under which it writes has been removed from the group.
type notice struct {
	group GroupID
	raft  uint64
	final bool // an operator removed it; else it may come back as a new member
	// term is the leader's that says so. One of an older term than the receiver's may not know yet that it is a member.
	// What is known to have left is gone for ever, whoever says it: then term is the highest.
	term uint64
}

// Message is what members send each other: one of its parts is set.
type Message struct {
	Card   *Card
	Group  GroupID     // of a raft message
	Raft   *pb.Message // from and to identities in Group
	notice *notice
	relay  *relay
}

// relay is a message on its way through a third sentinel, which hears both ends where they do not hear each other. It
// takes one hop, never two.
type relay struct {
	from, to string // myids
	message  Message
}

// WireVersion is the version of all that members send each other. This one works with version 2 and later.
//
//	1  the first form of the card
//	2  the present card, and relays
//	3  the greeting names the version, and idle links carry keepalives
const WireVersion = 3

var (
	// ErrUnknownKind says that a message is of a newer version.
	ErrUnknownKind = errors.New("quorum: message of unknown kind")
	// ErrVersion1 says that a card is of wire version 1, which a greeting does not tell from version 2.
	ErrVersion1 = errors.New("quorum: card of wire version 1")
)

// The kinds of messages. A kind that is not known here is of a newer version and is refused.
const (
	kindCard   = 1
	kindRaft   = 2
	kindNotice = 3
	kindRelay  = 4
)

// IsSnapshot reports whether a message carries a snapshot, which travels apart from the others.
func (m Message) IsSnapshot() bool { return m.Raft.GetType() == pb.MsgSnap }

// Encode gives the message's form on the wire.
func (m Message) Encode() ([]byte, error) {
	var e encoder
	switch {
	case m.Card != nil:
		c := m.Card
		e.byte(kindCard)
		e.string(c.ID)
		e.string(c.Addr)
		e.fixed(uint64(c.Group))
		e.fixed(c.Raft)
		e.bool(c.Formed)
		e.string(c.Proposer)
		e.bool(c.Drew)
		e.bool(c.Leading)
		e.uint(c.Need)
		e.groups(c.GivenUp)
		e.groups(c.Fenced)
		e.bool(c.Contact)
		e.string(c.Shown)
		e.uint(c.Least)
		e.uint(c.Known)
		e.uint(uint64(len(c.Peers)))
		for _, a := range c.Peers {
			e.string(a.ID)
			e.string(a.Addr)
			e.fixed(a.Raft)
			e.bool(a.Heard)
		}
		if c.Applied != 0 {
			e.uint(c.Applied)
		}
	case m.Raft != nil:
		e.byte(kindRaft)
		e.fixed(uint64(m.Group))
		var err error
		if e.b, err = (proto.MarshalOptions{}).MarshalAppend(e.b, m.Raft); err != nil {
			return nil, fmt.Errorf("quorum: encode a message: %w", err)
		}
	case m.notice != nil:
		e.byte(kindNotice)
		e.fixed(uint64(m.notice.group))
		e.fixed(m.notice.raft)
		e.bool(m.notice.final)
		e.fixed(m.notice.term)
	case m.relay != nil:
		b, err := m.relay.message.Encode()
		if err != nil {
			return nil, err
		}
		e.byte(kindRelay)
		e.string(m.relay.from)
		e.string(m.relay.to)
		e.b = append(e.b, b...)
	}
	return e.b, nil
}

// acquaintanceBytes is the shortest form of an Acquaintance.
const acquaintanceBytes = 1 + 1 + 8 + 1

// DecodeMessage reads one.
func DecodeMessage(b []byte) (Message, error) {
	d := decoder{b: b}
	var m Message
	switch kind := d.byte(); kind {
	case kindCard:
		c, err := decodeCard(&d)
		return Message{Card: c}, err
	case kindRaft:
		m.Group = GroupID(d.fixed())
		m.Raft = &pb.Message{}
		if d.err == nil {
			if err := proto.Unmarshal(d.b, m.Raft); err != nil {
				return Message{}, fmt.Errorf("quorum: decode a message: %w", err)
			}
			d.b = nil
		}
	case kindNotice:
		m.notice = &notice{group: GroupID(d.fixed()), raft: d.fixed(), final: d.bool(), term: d.fixed()}
	case kindRelay:
		r := &relay{from: d.name(), to: d.name()}
		if d.err != nil || len(d.b) == 0 || d.b[0] == kindRelay {
			return Message{}, errShort
		}
		var err error
		if r.message, err = DecodeMessage(d.b); err != nil {
			return Message{}, err
		}
		m.relay, d.b = r, nil
	default:
		return Message{}, fmt.Errorf("%w %d", ErrUnknownKind, kind)
	}
	return m, d.end()
}

// version1Tail is the length of what follows Fenced in a card of wire version 1: one group id.
const version1Tail = 8

func decodeCard(d *decoder) (*Card, error) {
	c := &Card{ID: d.name(), Addr: d.name(), Group: GroupID(d.fixed()), Raft: d.fixed(), Formed: d.bool(),
		Proposer: d.name(), Drew: d.bool(), Leading: d.bool(), Need: d.uint(), GivenUp: d.groups(), Fenced: d.groups()}
	tail := len(d.b)
	c.Contact, c.Shown, c.Least, c.Known = d.bool(), string(d.bytes()), d.uint(), d.uint()
	for range d.count(acquaintanceBytes) {
		if len(c.Peers) == membersMax {
			d.fail()
			break
		}
		c.Peers = append(c.Peers, Acquaintance{ID: d.name(), Addr: d.name(), Raft: d.fixed(), Heard: d.bool()})
	}
	if d.err == nil && len(d.b) > 0 {
		if c.Applied = d.uint(); c.Applied == 0 {
			d.fail()
		}
	}
	switch err := d.end(); {
	case err == nil:
		return c, nil
	case tail == version1Tail:
		return nil, ErrVersion1
	default:
		return nil, err
	}
}
