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

// replicated is the state that the log's entries change: the roster and the machine. It is also raft's storage, so
// that a snapshot for a follower is made when it is wanted, and has that follower in it.
type replicated struct {
	*raft.MemoryStorage // the durable part of the log

	machine Machine
	out     *Effects
	self    uint64
	roster  *roster.Roster // nil until the first snapshot

	applied, appliedTerm uint64
	snapshotAt           uint64 // index of the last snapshot
	snapshotSize         int
	sinceSnapshot        int // bytes of log

	// exit is set when this member's part in the group has ended, and fault says why if the cause is Halt. The node
	// makes that transition; until then nothing more is applied.
	exit  lifecycle.Cause
	fault error
}

func (s *replicated) halt(err error) { s.exit, s.fault = lifecycle.Halt, err }

// restore replaces the state by a snapshot's. With an error nothing has changed.
func (s *replicated) restore(snap *pb.Snapshot, machineToo bool) error {
	at := snap.GetMetadata()
	r, machine, err := roster.Decode(snap)
	if err == nil && machineToo {
		err = s.machine.Restore(machine)
	}
	if err != nil { // of a newer version, perhaps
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

// store shows raft a batch that is durable. MemoryStorage fails only for what is older than its snapshot.
func (s *replicated) store(b wire.Batch) {
	if b.Snapshot != nil {
		_ = s.ApplySnapshot(b.Snapshot)
	}
	if b.Hard != nil {
		_ = s.SetHardState(b.Hard)
	}
	_ = s.Append(b.Entries)
}

// Snapshot gives the state as it is applied now. It never fails.
func (s *replicated) Snapshot() (*pb.Snapshot, error) {
	_, _ = s.CreateSnapshot(s.applied, s.roster.Conf, s.roster.Encode(s.machine.Snapshot())) // unless it has that one
	return s.MemoryStorage.Snapshot()
}

// compact gives a snapshot to write in the place of the log when one is due, or nil. The entries since the snapshot
// before stay in memory, for followers that are a little behind.
func (s *replicated) compact() *pb.Snapshot {
	if s.sinceSnapshot < max(snapshotBytes, s.snapshotSize) {
		return nil
	}
	snap, _ := s.Snapshot()
	_ = s.Compact(s.snapshotAt) // unless the log begins there
	s.snapshotAt = s.applied
	s.snapshotSize = len(snap.GetData())
	s.sinceSnapshot = 0
	return snap
}

// apply executes one committed entry, and calls done if it is a proposal of this member. An entry that this version
// cannot read is skipped, by all of its members alike.
func (s *replicated) apply(rn *raft.RawNode, e *pb.Entry, done func(seq uint64, result any, err error)) {
	var err error
	switch {
	case e.GetType() == pb.EntryConfChange || e.GetType() == pb.EntryConfChangeV2:
		var cc *pb.ConfChangeV2
		if cc, err = s.roster.DecodeChange(e); err == nil {
			s.roster.ApplyChange(cc, rn.ApplyConfChange(cc), s.memberChanged)
		}
	case len(e.GetData()) > 0: // a leader's first entry is empty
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
		return // its proposer has been removed since, or this is a second copy
	}
	var result any
	var err error
	switch p.Kind {
	case roster.KindData:
		result = s.machine.Apply(Entry{Index: index, At: time.Unix(0, int64(p.At)), By: by.ID, Data: p.Data})
		s.out.Applied = true
	case roster.KindRemove:
		err = s.roster.Remove(string(p.Data))
	case roster.KindPrune:
		s.roster.Prune(p.Data)
	case roster.KindYield:
		if s.yields(p.Data) { // asked again, because the machine may have changed since the proposal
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

// removal is the transition of a member that is taken out of its group.
func removal(byOperator bool) lifecycle.Cause {
	if byOperator {
		return lifecycle.Remove
	}
	return lifecycle.Evict
}

// yields reports whether the group gives way to the one in the data of an entry of KindYield.
func (s *replicated) yields(data []byte) bool {
	var other wire.GroupID
	c := wire.Reader(data)
	c.Group(&other)
	y, ok := s.machine.(Yielder)
	return ok && c.Err == nil && other != s.roster.Group && y.Yields(c.Buf, other < s.roster.Group)
}

// claims is what the machine shows to other groups.
func (s *replicated) claims() string {
	if y, ok := s.machine.(Yielder); ok {
		if b := y.Show(); len(b) <= wire.ClaimsMax {
			return string(b)
		}
	}
	return ""
}
