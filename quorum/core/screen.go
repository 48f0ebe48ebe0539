package core

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

// errRolledBack says that the leader relies on entries that this member once acknowledged and no longer has.
var errRolledBack = errors.New("has its folder been restored from a copy?")

// screen is the state against which a peer's message is validated before raft sees it. Raft trusts its peers, and
// panics on a message that breaks its invariants. Members are trusted to follow the protocol too, but a restored disk
// or damaged bytes must not crash the process.
type screen struct {
	group wire.GroupID
	self  uint64
	term  uint64
	// leader is the leader of term, or 0 if unknown.
	leader uint64
	// last is the last index of the log, durable or not.
	last uint64
	// reads is, on a leader, the highest count of begun ReadIndex requests that a heartbeat of this term has carried.
	reads uint64
}

// isRequest reports whether a message is a follower's proposal or read. These alone have no term.
func isRequest(m *pb.Message) bool {
	return m.GetType() == pb.MsgProp || m.GetType() == pb.MsgReadIndex
}

// check returns an error if m is unsafe to pass to raft.
func (s screen) check(m *pb.Message) error {
	if isRequest(m) != (m.GetTerm() == 0) {
		return fmt.Errorf("term %d", m.GetTerm()) // Raft would treat a message without a term as a local one.
	}
	if m.GetTerm() > min(s.term+termStep, counterMax) {
		return fmt.Errorf("term %d, and the group is at %d", m.GetTerm(), s.term)
	}
	switch m.GetType() {
	case pb.MsgVote, pb.MsgVoteResp, pb.MsgPreVote, pb.MsgPreVoteResp:
		return nil
	case pb.MsgAppResp, pb.MsgHeartbeatResp:
		return s.checkResponse(m)
	case pb.MsgProp, pb.MsgReadIndex:
		return checkRequest(m)
	case pb.MsgApp, pb.MsgSnap, pb.MsgHeartbeat, pb.MsgTimeoutNow, pb.MsgReadIndexResp:
		return s.checkFromLeader(m)
	default:
		return errors.New("not a message for another member")
	}
}

func (s screen) checkResponse(m *pb.Message) error {
	if m.GetTerm() != s.term || s.leader != s.self {
		return nil // Raft drops such a response.
	}
	if m.GetIndex() > s.last && !m.GetReject() {
		return fmt.Errorf("it has entries up to %d, and this log ends at %d", m.GetIndex(), s.last)
	}
	if position, ok := readPosition(m); !ok || position > s.reads {
		return fmt.Errorf("it confirms the read %x, which was not asked for", m.GetContext())
	}
	return nil
}

// readPosition decodes the context of a heartbeat or of its response: how many reads the leader has begun.
func readPosition(m *pb.Message) (position uint64, ok bool) {
	if len(m.GetContext()) != 8 {
		return 0, len(m.GetContext()) == 0
	}
	return binary.LittleEndian.Uint64(m.GetContext()), true
}

func checkRequest(m *pb.Message) error {
	if len(m.GetEntries()) != 1 {
		return fmt.Errorf("%d entries", len(m.GetEntries()))
	}
	e := m.GetEntries()[0]
	if size := len(e.GetData()); e.GetType() != pb.EntryNormal || size == 0 || size > wire.EntryMax+entryOverhead {
		return fmt.Errorf("an entry of type %s and %d bytes", e.GetType(), size)
	}
	return nil
}

func (s screen) checkFromLeader(m *pb.Message) error {
	switch {
	case m.GetTerm() < s.term:
		return nil // Raft accepts nothing from a deposed leader, and tells it the new term.
	case m.GetTerm() == s.term && s.leader != 0 && s.leader != m.GetFrom():
		return fmt.Errorf("%x leads in term %d", s.leader, s.term)
	case m.GetType() == pb.MsgHeartbeat && m.GetCommit() > s.last:
		return fmt.Errorf("entries up to %d are agreed, and this log ends at %d: %w", m.GetCommit(), s.last, errRolledBack)
	case m.GetType() == pb.MsgApp:
		return checkEntries(m)
	case m.GetType() == pb.MsgSnap:
		return s.checkSnapshot(m)
	}
	return nil
}

// checkEntries checks that the entries of m have consecutive indexes and ordered terms. Every log begins with a
// snapshot, so no entry follows index 0.
func checkEntries(m *pb.Message) error {
	index, term := m.GetIndex(), m.GetLogTerm()
	if index == 0 || index > counterMax {
		return fmt.Errorf("entries after index %d", index)
	}
	for _, e := range m.GetEntries() {
		index++
		if e.GetIndex() != index || e.GetTerm() < term || e.GetTerm() > m.GetTerm() {
			return fmt.Errorf("entry %d of term %d is out of order", e.GetIndex(), e.GetTerm())
		}
		term = e.GetTerm()
	}
	return nil
}

func (s screen) checkSnapshot(m *pb.Message) error {
	meta := m.GetSnapshot().GetMetadata()
	if meta.GetIndex() == 0 || meta.GetIndex() > counterMax || meta.GetTerm() == 0 || meta.GetTerm() > m.GetTerm() {
		return fmt.Errorf("a snapshot at index %d of term %d", meta.GetIndex(), meta.GetTerm())
	}
	r, _, err := roster.Decode(m.GetSnapshot())
	if err != nil {
		return err
	}
	listed := r.Member(s.self) != nil || slices.Contains(r.Conf.GetVotersOutgoing(), s.self)
	if r.Group != s.group || !listed || r.CheckConf() != nil {
		return fmt.Errorf("a snapshot of group %s with the members %v", r.Group, r.Conf)
	}
	return nil
}
