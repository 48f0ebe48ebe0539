package wire

import (
	"fmt"
	"math"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
)

// Meta holds the promises that must outlive a crash and that raft does not know about. Package lifecycle decides every
// change of it.
type Meta struct {
	MyID string
	Boot uint64 // how often the folder was opened; it keeps proposal numbers unique over restarts

	// Group is the one group that this sentinel is pledged to or belongs to; 0 is no group. The next four fields are
	// set together with it.
	Group GroupID
	// Raft is its identity in Group. An identity is drawn with the pledge and never used again.
	Raft uint64
	// Founder is the myid of the sentinel that drew Group's id.
	Founder string
	// IsFounder says that Group was drawn on this disk. A founder that lost its disk keeps its myid, but not this.
	IsFounder bool
	// Late says that Group was already formed at the time of the pledge, so the pledge did not count for forming it.
	Late bool

	// Retired are groups that have ended or will never be formed, newest last.
	Retired []GroupID
}

// State is all that a member has on its disk.
type State struct {
	Meta     Meta
	Hard     *pb.HardState
	Snapshot *pb.Snapshot // nil until the member holds the group's state
	Entries  []*pb.Entry  // what follows the snapshot, without gaps
}

// Batch is one change of a State; what is nil stays as it is.
type Batch struct {
	Meta     *Meta
	Fresh    bool // forget everything but Meta first: the member has left a group, or enters another
	Hard     *pb.HardState
	Snapshot *pb.Snapshot // replaces what it covers; all entries if the one at its index has another term
	Entries  []*pb.Entry  // replace those from the index of the first of them on
}

// Apply makes the change. A batch that does not fit is an error and leaves the state as it was: on a disk it means
// that a record is missing.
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
			next.Entries = next.Entries[:keep:keep] // raft may still hold what stood there
		}
		next.Entries = append(next.Entries, b.Entries[i:]...)
	}
	*s = next
	return nil
}

// Check reports a whole state that raft would panic on.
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

// Whole is the batch that makes an empty state equal to s.
func (s *State) Whole() Batch {
	return Batch{Meta: &s.Meta, Fresh: true, Hard: s.Hard, Snapshot: s.Snapshot, Entries: s.Entries}
}

// BatchVersion is the form in which batches are written. Version 1 lacks Meta.Late. A batch does not carry its version:
// the file that holds it does.
const BatchVersion = 2

// A batch begins with a mask of the parts that follow, in this order.
const (
	hasMeta = 1 << iota
	hasFresh
	hasHard
	hasSnapshot
	hasEntries
)

// AppendBatch appends a batch's form on disk.
func AppendBatch(to []byte, b Batch) ([]byte, error) {
	c := Codec{Buf: to}
	b.code(&c, BatchVersion)
	return c.Buf, c.Err
}

// DecodeBatch reads one batch of a version up to BatchVersion, and gives what follows it.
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
