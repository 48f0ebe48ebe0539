package core

import (
	"fmt"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"valkey/quorum/core/lifecycle"
	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

// replicated is the state that the log's entries change: the roster and the machine. It also implements raft.Storage,
// so that a snapshot for a follower is taken on demand, and lists that follower as a member.
type replicated struct {
	// MemoryStorage holds the durable part of the log.
	*raft.MemoryStorage

	machine Machine
	out     *Effects
	self    uint64
	// roster is nil until the first snapshot.
	roster *roster.Roster

	applied, appliedTerm uint64
	// snapshotAt is the index of the last snapshot.
	snapshotAt   uint64
	snapshotSize int
	// sinceSnapshot counts the bytes of entries applied since the last snapshot.
	sinceSnapshot int
	// fenced is set from an entry whose result is a [Fence] until the next snapshot.
	fenced bool

	// exit is the transition by which this member leaves the group, once one is due. If it is Halt, fault is the error.
	// The Node makes the transition; until then nothing more is applied.
	exit  lifecycle.Cause
	fault error
}

func (s *replicated) halt(err error) { s.exit, s.fault = lifecycle.Halt, err }

// restore replaces the roster, and the machine's state if machineToo is set, with those in snap. On an error nothing
// has changed.
func (s *replicated) restore(snap *pb.Snapshot, machineToo bool) error {
	at := snap.GetMetadata()
	r, machine, err := roster.Decode(snap)
	if err == nil && machineToo {
		err = s.machine.Restore(machine)
	}
	if err != nil { // The snapshot may be from a newer version.
		return fmt.Errorf("the snapshot at %d cannot be read: %w", at.GetIndex(), err)
	}
	s.roster = r
	s.applied = at.GetIndex()
	s.appliedTerm = at.GetTerm()
	s.out.Applied = true
	s.snapshotAt = at.GetIndex()
	s.snapshotSize = len(snap.GetData())
	s.sinceSnapshot = 0
	return nil
}

// store adds a durable batch to raft's storage. The errors can be ignored: MemoryStorage rejects only data that is
// older than its snapshot.
func (s *replicated) store(b wire.Batch) {
	if b.Snapshot != nil {
		_ = s.ApplySnapshot(b.Snapshot)
	}
	if b.Hard != nil {
		_ = s.SetHardState(b.Hard)
	}
	_ = s.Append(b.Entries)
}

// Snapshot implements raft.Storage with a snapshot of the currently applied state. It never fails.
func (s *replicated) Snapshot() (*pb.Snapshot, error) {
	// CreateSnapshot fails only if there is a snapshot at this index already.
	_, _ = s.CreateSnapshot(s.applied, s.roster.Conf, s.roster.Encode(s.machine.Snapshot()))
	return s.MemoryStorage.Snapshot()
}

// compact returns a snapshot to replace the log on disk if one is due, and otherwise nil. The entries since the
// previous snapshot stay in memory, for followers that are a little behind, unless one of them is a [Fence].
func (s *replicated) compact() *pb.Snapshot {
	if !s.fenced && s.sinceSnapshot < max(snapshotBytes, s.snapshotSize) {
		return nil
	}
	snap, _ := s.Snapshot()
	keptAfter := s.snapshotAt
	if s.fenced {
		keptAfter = s.applied
	}
	_ = s.Compact(keptAfter) // This fails only if the log already begins there.
	s.fenced = false
	s.snapshotAt = s.applied
	s.snapshotSize = len(snap.GetData())
	s.sinceSnapshot = 0
	return snap
}

// apply executes one committed entry, and calls done if this member proposed it. An entry that this version cannot read
// is skipped, as it is on every member of this version.
func (s *replicated) apply(rn *raft.RawNode, e *pb.Entry, done func(seq uint64, result any, err error)) {
	var err error
	switch {
	case e.GetType() == pb.EntryConfChange || e.GetType() == pb.EntryConfChangeV2:
		var cc *pb.ConfChangeV2
		if cc, err = s.roster.DecodeChange(e); err == nil {
			s.roster.ApplyChange(cc, rn.ApplyConfChange(cc), s.memberChanged)
		}
	case len(e.GetData()) > 0: // A new leader's first entry is empty, and is skipped.
		var p roster.Entry
		if p, err = roster.DecodeEntry(e.GetData()); err == nil {
			s.applyProposal(e.GetIndex(), p, done)
		}
	}
	if err != nil {
		s.out.event(EventNewer, s.roster.Group, "", fmt.Sprintf("at %d: %v", e.GetIndex(), err))
	}
	s.applied, s.appliedTerm = e.GetIndex(), e.GetTerm()
	s.sinceSnapshot += len(e.GetData()) + entryOverhead
}

func (s *replicated) applyProposal(index uint64, p roster.Entry, done func(seq uint64, result any, err error)) {
	by := s.roster.Member(p.Raft)
	if by == nil || !by.Applied.Take(p.Seq) {
		return // The proposer has been removed since, or the entry is a duplicate.
	}
	var result any
	var err error
	switch p.Kind {
	case roster.KindData:
		result = s.machine.Apply(Entry{Index: index, At: time.Unix(0, int64(p.At)), By: by.ID, Data: p.Data})
		s.out.Applied = true
		s.fenced = s.fenced || result == Fence{}
	case roster.KindRemove:
		err = s.roster.Remove(string(p.Data))
	case roster.KindPrune:
		s.roster.Prune(p.Data)
	case roster.KindYield:
		if s.yields(p.Data) { // Check again, because the state machine may have changed since the proposal.
			s.exit = lifecycle.Yield
		}
	}
	if p.Raft == s.self {
		done(p.Seq, result, err)
	}
}

func (s *replicated) memberChanged(change pb.ConfChangeType, m *roster.Member) {
	kind := map[pb.ConfChangeType]EventKind{
		pb.ConfChangeAddLearnerNode: EventLearner, pb.ConfChangeAddNode: EventVoter, pb.ConfChangeRemoveNode: EventMemberOut,
	}[change]
	s.out.event(kind, s.roster.Group, m.ID, "")
	if kind == EventMemberOut && m.Raft == s.self {
		s.exit = removal(m.Leaving == roster.Removed)
	}
}

// removal returns the lifecycle transition for a member that has been removed from its group.
func removal(byOperator bool) lifecycle.Cause {
	if byOperator {
		return lifecycle.Remove
	}
	return lifecycle.Evict
}

// yields reports whether this Raft group gives way to the rival group described by data, the payload of a KindYield
// entry.
func (s *replicated) yields(data []byte) bool {
	var other wire.GroupID
	c := wire.Reader(data)
	c.Group(&other)
	y, ok := s.machine.(Yielder)
	return ok && c.Err == nil && other != s.roster.Group && y.Yields(c.Buf, other < s.roster.Group)
}

// claims returns what the state machine shows to rival groups, so that they can decide which group gives way (see
// [Yielder]). It returns "" if there is nothing to show, or it is too long.
func (s *replicated) claims() string {
	if y, ok := s.machine.(Yielder); ok {
		if b := y.Show(); len(b) <= wire.ClaimsMax {
			return string(b)
		}
	}
	return ""
}
