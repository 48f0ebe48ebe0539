package wire

import (
	"fmt"
	"math"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
)

// Meta holds the durable state that raft does not know about, mainly which group the sentinel has pledged (bound)
// itself to. Package lifecycle decides every change of it.
type Meta struct {
	MyID string
	// Boot counts how often the folder was opened. It keeps proposal numbers unique across restarts.
	Boot uint64

	// Group is the one group that this sentinel belongs to or has pledged to join; 0 is no group. The next four fields are
	// set together with it.
	Group GroupID
	// Raft is this sentinel's identity (its Raft node id) in Group. It is chosen at random when the sentinel pledges
	// (binds) itself to Group, and never used again.
	Raft uint64
	// Founder is the myid of the sentinel that chose Group's random id.
	Founder string
	// IsFounder says that this sentinel chose Group's id while it had this disk. A founder that lost its disk keeps its
	// myid, but not this flag.
	IsFounder bool
	// Late says that Group was already formed when this sentinel pledged (durably bound) itself to it, so the pledge did
	// not count toward forming it.
	Late bool

	// Retired are groups that have ended or will never be formed, newest last.
	Retired []GroupID
}

// State is all that a member has on its disk.
type State struct {
	Meta Meta
	Hard *pb.HardState
	// Snapshot is nil until the member has the group's state.
	Snapshot *pb.Snapshot
	// Entries are the log entries after the snapshot, without gaps.
	Entries []*pb.Entry
}

// Batch is one change to a State. A nil field leaves that part of the state unchanged.
type Batch struct {
	Meta *Meta
	// Fresh first discards everything but Meta, because the member has left a group or is entering another.
	Fresh bool
	Hard  *pb.HardState
	// Snapshot replaces the entries that it covers. It replaces all entries unless the one at its index has its term.
	Snapshot *pb.Snapshot
	// Entries replace the existing entries from the index of Entries[0] on.
	Entries []*pb.Entry
}

// Apply applies the batch to s. A batch whose entries leave a gap is an error, and leaves s unchanged; on a disk it
// means that a record is missing.
func (s *State) Apply(b Batch) error {
	next := *s
	if b.Fresh {
		next = State{Meta: s.Meta}
	}
	if b.Meta != nil {
		next.Meta = *b.Meta
	}
	if b.Hard != nil {
		next.Hard = b.Hard
	}
	if b.Snapshot != nil {
		at := b.Snapshot.GetMetadata()
		i := slices.IndexFunc(next.Entries, func(e *pb.Entry) bool { return e.GetIndex() == at.GetIndex() })
		if i >= 0 && next.Entries[i].GetTerm() == at.GetTerm() {
			next.Entries = next.Entries[i+1:]
		} else {
			next.Entries = nil
		}
		next.Snapshot = b.Snapshot
	}
	base := next.Snapshot.GetMetadata().GetIndex()
	if i := slices.IndexFunc(b.Entries, func(e *pb.Entry) bool { return e.GetIndex() > base }); i >= 0 {
		keep, have := b.Entries[i].GetIndex()-base-1, uint64(len(next.Entries))
		if keep > have {
			return fmt.Errorf("entry %d does not follow entry %d", b.Entries[i].GetIndex(), base+have)
		}
		if keep < have {
			next.Entries = next.Entries[:keep:keep] // Cap the slice, because raft may still refer to the replaced entries.
		}
		next.Entries = append(next.Entries, b.Entries[i:]...)
	}
	*s = next
	return nil
}

// Check returns an error if raft would panic on this state.
func (s *State) Check() error {
	if (s.Meta.Group != 0) != IsIdentity(s.Meta.Raft) {
		return fmt.Errorf("the identity %x in group %s", s.Meta.Raft, s.Meta.Group)
	}
	first := s.Snapshot.GetMetadata().GetIndex()
	if last, commit := first+uint64(len(s.Entries)), s.Hard.GetCommit(); commit > last || s.Hard != nil && commit < first {
		return fmt.Errorf("entries up to %d are agreed, and the log is from %d to %d", commit, first, last)
	}
	return nil
}

// Whole returns the batch that turns an empty state into s.
func (s *State) Whole() Batch {
	return Batch{Meta: &s.Meta, Fresh: true, Hard: s.Hard, Snapshot: s.Snapshot, Entries: s.Entries}
}

// BatchVersion is the format version in which batches are written. Version 1 lacks Meta.Late. A batch does not carry
// its version: the file that holds it does.
const BatchVersion = 2

// An encoded Batch begins with a mask of these bits, which says which of its fields follow, in this order.
const (
	hasMeta = 1 << iota
	hasFresh
	hasHard
	hasSnapshot
	hasEntries
)

// AppendBatch appends the on-disk encoding of b.
func AppendBatch(to []byte, b Batch) ([]byte, error) {
	c := Codec{Buf: to}
	b.code(&c, BatchVersion)
	return c.Buf, c.Err
}

// DecodeBatch reads one batch of a version up to BatchVersion, and also returns the bytes that follow it.
func DecodeBatch(from []byte, version int) (b Batch, rest []byte, err error) {
	c := Reader(from)
	b.code(c, version)
	return b, c.Buf, c.Err
}

func (b *Batch) code(c *Codec, version int) {
	var mask byte
	for i, there := range []bool{b.Meta != nil, b.Fresh, b.Hard != nil, b.Snapshot != nil, len(b.Entries) > 0} {
		if there {
			mask |= 1 << i
		}
	}
	c.Byte(&mask)
	c.Require(mask < hasEntries<<1)
	b.Fresh = mask&hasFresh != 0
	if mask&hasMeta != 0 {
		m := Ensure(&b.Meta)
		c.Name(&m.MyID)
		c.Uint(&m.Boot)
		c.Group(&m.Group)
		c.Fixed(&m.Raft)
		c.Name(&m.Founder)
		c.Bool(&m.IsFounder)
		if version >= 2 {
			c.Bool(&m.Late)
		}
		List(c, &m.Retired, HistoryMax, c.Group)
	}
	if mask&hasHard != 0 {
		b.Hard = &pb.HardState{Term: new(b.Hard.GetTerm()), Vote: new(b.Hard.GetVote()), Commit: new(b.Hard.GetCommit())}
		c.Uint(b.Hard.Term)
		c.Fixed(b.Hard.Vote)
		c.Uint(b.Hard.Commit)
	}
	if mask&hasSnapshot != 0 {
		c.proto(Ensure(&b.Snapshot))
	}
	if mask&hasEntries != 0 {
		List(c, &b.Entries, math.MaxInt, func(e **pb.Entry) { c.proto(Ensure(e)) })
		for i, e := range b.Entries {
			c.Require(e.GetIndex() == b.Entries[0].GetIndex()+uint64(i))
		}
	}
}
