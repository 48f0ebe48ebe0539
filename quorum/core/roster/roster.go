// Package roster is the group's own part of the replicated state: who its members are, which of their proposals have
// been applied, and which addresses it trusts.
//
// Like the machine, a [Roster] changes only as entries are applied, so it is the same on all members at equal indexes.
// That makes its rules part of the format: members of different releases must apply an entry alike.
package roster

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"valkey/quorum/core/wire"
)

const (
	// Version is the first byte of a group's snapshot. Version 1 lacks the trusted addresses.
	Version = 2
	// trustedMax is how many addresses a group remembers.
	trustedMax = 4 * wire.MembersMax
	// votersAfterPrune is the number of voters below which RESET never shrinks the group.
	votersAfterPrune = 2
)

var (
	// ErrNoMember says that no member of that name belongs to the group.
	ErrNoMember = errors.New("no such member")
	// ErrLastVoter says that a removal would leave no vote.
	ErrLastVoter = errors.New("the last voter stays")
)

// Roster is the agreed membership of one group. The methods that only look up a member accept a nil Roster.
type Roster struct {
	Group wire.GroupID
	// Replaces lists the earlier groups that this group has replaced.
	Replaces []wire.GroupID
	// Members is sorted by Raft id.
	Members []*Member
	// Conf is raft's view of the same members, and is stored by raft. A voter that a joint change removes is not in
	// Members any more, but its vote counts among Conf.VotersOutgoing until the change is complete.
	Conf *pb.ConfState

	// trusted lists the addresses that may get votes without a password: those of the first voters, of their successors,
	// and of members that RESET found alive.
	trusted  []string
	departed []departed
}

// Member is one Raft identity in the group. A sentinel that lost its disk may briefly have two.
type Member struct {
	Raft uint64
	// ID is the sentinel's myid.
	ID      string
	Addr    string
	Leaving Leaving
	Applied Window
}

// Leaving says whether an operator wants a member gone.
type Leaving byte

// The reasons to leave.
const (
	Staying Leaving = iota
	Removed         // An operator removed the member by myid. It stays out until its process restarts.
	Pruned          // RESET removed the member because it was silent. It may rejoin at once.
)

// departed is a Raft id that has left the group. It is remembered so that its sentinel can be told of the removal.
type departed struct {
	raft  uint64
	final bool
}

// New returns a group's first roster, in which all members vote and all their addresses are trusted.
func New(group wire.GroupID, members ...*Member) *Roster {
	r := &Roster{Group: group, Conf: &pb.ConfState{AutoLeave: new(false)}}
	for _, m := range members {
		r.add(m)
	}
	for _, m := range r.Members {
		r.Conf.Voters = append(r.Conf.Voters, m.Raft)
		r.Trust(m.Addr)
	}
	return r
}

// Member returns the member whose Raft id is raft, or nil if there is none.
func (r *Roster) Member(raft uint64) *Member {
	for i := 0; r != nil && i < len(r.Members); i++ {
		if r.Members[i].Raft == raft {
			return r.Members[i]
		}
	}
	return nil
}

func (r *Roster) add(m *Member) {
	if r.Member(m.Raft) == nil {
		r.Members = append(r.Members, m)
		slices.SortFunc(r.Members, func(a, b *Member) int { return cmp.Compare(a.Raft, b.Raft) })
	}
}

// Has reports whether the sentinel with the given myid is a member, under any Raft id.
func (r *Roster) Has(id string) bool {
	return r != nil && slices.ContainsFunc(r.Members, func(m *Member) bool { return m.ID == id })
}

// Is reports whether the Raft id raft is a member and belongs to the sentinel whose myid is id.
func (r *Roster) Is(raft uint64, id string) bool {
	m := r.Member(raft)
	return m != nil && m.ID == id
}

// Departed returns the removal notice for a Raft id that has left the group, or nil.
func (r *Roster) Departed(raft uint64) *wire.Notice {
	if r == nil || r.Member(raft) != nil {
		return nil
	}
	if i := slices.IndexFunc(r.departed, func(d departed) bool { return d.raft == raft }); i >= 0 {
		return &wire.Notice{Group: r.Group, Raft: raft, Final: r.departed[i].final, Term: math.MaxUint64}
	}
	return nil
}

// Votes reports whether the member with the given Raft id is a voter.
func (r *Roster) Votes(raft uint64) bool { return slices.Contains(r.Conf.GetVoters(), raft) }

// Joint reports whether the group is in a joint configuration, in which decisions also need a majority of the outgoing
// voters.
func (r *Roster) Joint() bool { return len(r.Conf.GetVotersOutgoing()) > 0 }

// HasQuorum reports whether the voters for which counts returns true are enough to decide. In a joint configuration
// that takes a majority of both sets.
func (r *Roster) HasQuorum(counts func(raft uint64) bool) bool {
	return Majority(r.Conf.GetVoters(), counts) && (!r.Joint() || Majority(r.Conf.GetVotersOutgoing(), counts))
}

// Majority reports whether counts returns true for more than half of the voters.
func Majority(voters []uint64, counts func(raft uint64) bool) bool {
	counted := 0
	for _, raft := range voters {
		if counts(raft) {
			counted++
		}
	}
	return counted > len(voters)/2
}

// Trusts reports whether addr is trusted. Without a password, members at untrusted addresses are never given a
// majority.
func (r *Roster) Trusts(addr string) bool { return slices.Contains(r.trusted, addr) }

// Trust adds a trusted address.
func (r *Roster) Trust(addr string) {
	if !r.Trusts(addr) {
		r.trusted = append(r.trusted, addr)
		r.trusted = r.trusted[max(0, len(r.trusted)-trustedMax):]
	}
}

// Succeed makes r the successor of the group old. It inherits old's trusted addresses, and the list of groups that old
// had replaced.
func (r *Roster) Succeed(old *Roster) {
	for _, addr := range old.trusted {
		r.Trust(addr)
	}
	r.Replaces = append([]wire.GroupID{old.Group}, old.Replaces[:min(len(old.Replaces), wire.HistoryMax-1)]...)
}

// stayingVoters counts the voters that are not about to leave, excluding any with the myid except.
func (r *Roster) stayingVoters(except string) (n int) {
	for _, m := range r.Members {
		if r.Votes(m.Raft) && m.Leaving == Staying && m.ID != except {
			n++
		}
	}
	return n
}

// Remove applies an entry of KindRemove. It only marks the member; the leader then changes the configuration.
func (r *Roster) Remove(id string) error {
	switch {
	case !r.Has(id):
		return ErrNoMember
	case r.stayingVoters(id) == 0:
		return ErrLastVoter
	}
	for _, m := range r.Members {
		if m.ID == id {
			m.Leaving = Removed
		}
	}
	return nil
}

// Prune applies an entry of KindPrune. It marks the named members as Pruned, as long as enough voters remain. The other
// members' addresses become trusted, which lets them vote without a password.
func (r *Roster) Prune(data []byte) {
	named := map[uint64]bool{}
	for c := wire.Reader(data); len(c.Buf) > 0; {
		var raft uint64
		c.Fixed(&raft)
		named[raft] = true
		needed := r.Votes(raft) && r.stayingVoters("") <= votersAfterPrune
		if m := r.Member(raft); m != nil && m.Leaving == Staying && !needed {
			m.Leaving = Pruned
		}
	}
	for _, m := range r.Members {
		if !named[m.Raft] && m.Leaving == Staying {
			r.Trust(m.Addr)
		}
	}
}

// Encode returns the data of a group's snapshot: the roster, then the machine's state.
func (r *Roster) Encode(machine []byte) []byte {
	c := wire.Codec{Buf: []byte{Version}}
	r.code(&c, Version)
	return append(c.Buf, machine...)
}

// Decode reads a group's snapshot.
func Decode(s *pb.Snapshot) (r *Roster, machine []byte, err error) {
	c := wire.Reader(s.GetData())
	var version byte
	c.Byte(&version)
	if c.Err == nil && (version < 1 || version > Version) {
		return nil, nil, fmt.Errorf("snapshot of version %d, this one knows %d", version, Version)
	}
	r = &Roster{Conf: s.GetMetadata().GetConfState()}
	r.code(c, version)
	for i, m := range r.Members {
		c.Require(m.Leaving <= Pruned && (i == 0 || r.Members[i-1].Raft < m.Raft))
		if version == 1 {
			r.Trust(m.Addr)
		}
	}
	return r, c.Buf, c.Err
}

func (r *Roster) code(c *wire.Codec, version byte) {
	c.Group(&r.Group)
	wire.List(c, &r.Replaces, wire.HistoryMax, c.Group)
	if version >= 2 {
		wire.List(c, &r.trusted, trustedMax, c.Name)
	}
	wire.List(c, &r.Members, math.MaxInt, func(p **Member) {
		m := wire.Ensure(p)
		c.Fixed(&m.Raft)
		c.Name(&m.ID)
		c.Name(&m.Addr)
		c.Byte((*byte)(&m.Leaving))
		c.Uint(&m.Applied.top)
		for i := range m.Applied.bits {
			c.Fixed(&m.Applied.bits[i])
		}
	})
	wire.List(c, &r.departed, wire.HistoryMax, func(d *departed) {
		c.Fixed(&d.raft)
		c.Bool(&d.final)
	})
}
