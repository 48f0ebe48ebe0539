package core

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/confchange"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"
)

// errPutBack says that the leader counts on entries that this member has acknowledged and does not have.
var errPutBack = errors.New("has its folder been restored from a copy?")

// screen is what a message of a peer is checked against before raft sees it. Raft trusts its peers and panics on a
// message that breaks its invariants. Members are trusted to follow the protocol too, but a restored disk or damaged
// bytes must not end the process.
type screen struct {
	group  GroupID
	self   uint64
	term   uint64
	leader uint64 // of that term; 0 if unknown
	last   uint64 // the end of the log, durable or not
	reads  uint64 // as leader: the highest read position that a heartbeat of this term has carried
}

// check says what is wrong with a message.
func (s screen) check(m *pb.Message) error {
	if termless := m.GetType() == pb.MsgProp || m.GetType() == pb.MsgReadIndex; termless != (m.GetTerm() == 0) {
		return fmt.Errorf("term %d", m.GetTerm()) // raft takes a message without a term for its own
	}
	if m.GetTerm() > min(s.term+termStep, termMax) {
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
		return nil // raft drops it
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
	if size := len(e.GetData()); e.GetType() != pb.EntryNormal || size == 0 || size > EntryMax+entryOverhead {
		return fmt.Errorf("an entry of type %s and %d bytes", e.GetType(), size)
	}
	return nil
}

func (s screen) checkFromLeader(m *pb.Message) error {
	switch {
	case m.GetTerm() < s.term:
		return nil // raft takes nothing from a deposed leader, and tells it so
	case m.GetTerm() == s.term && s.leader != 0 && s.leader != m.GetFrom():
		return fmt.Errorf("%x leads in term %d", s.leader, s.term)
	case m.GetType() == pb.MsgHeartbeat && m.GetCommit() > s.last:
		return fmt.Errorf("entries up to %d are agreed, and this log ends at %d: %w", m.GetCommit(), s.last, errPutBack)
	case m.GetType() == pb.MsgApp:
		return checkEntries(m)
	case m.GetType() == pb.MsgSnap:
		return s.checkSnapshot(m)
	}
	return nil
}

// checkEntries checks that entries follow each other. Every log begins with a snapshot, so none follows index 0.
func checkEntries(m *pb.Message) error {
	index, term := m.GetIndex(), m.GetLogTerm()
	if index == 0 || index > indexMax {
		return fmt.Errorf("entries after index %d", index)
	}
	for _, e := range m.GetEntries() {
		if index++; e.GetIndex() != index || e.GetTerm() < term || e.GetTerm() > m.GetTerm() {
			return fmt.Errorf("entry %d of term %d is out of order", e.GetIndex(), e.GetTerm())
		}
		term = e.GetTerm()
	}
	return nil
}

func (s screen) checkSnapshot(m *pb.Message) error {
	meta := m.GetSnapshot().GetMetadata()
	if meta.GetIndex() == 0 || meta.GetIndex() > indexMax || meta.GetTerm() == 0 || meta.GetTerm() > m.GetTerm() {
		return fmt.Errorf("a snapshot at index %d of term %d", meta.GetIndex(), meta.GetTerm())
	}
	r, _, err := decodeRoster(m.GetSnapshot().GetData())
	if err != nil {
		return err
	}
	conf := meta.GetConfState()
	members := slices.Concat(conf.GetVoters(), conf.GetLearners(), conf.GetLearnersNext())
	unlisted := func(id uint64) bool { return r.members[id] == nil }
	if _, err := restoreConf(conf); err != nil || slices.ContainsFunc(members, unlisted) {
		return fmt.Errorf("a snapshot with the members %v", conf)
	}
	if r.group != s.group || !slices.Contains(slices.Concat(members, conf.GetVotersOutgoing()), s.self) {
		return fmt.Errorf("a snapshot of group %s without this member", r.group)
	}
	return nil
}

// restoreConf loads a configuration as raft would, with an error where raft would panic.
func restoreConf(conf *pb.ConfState) (confchange.Changer, error) {
	c := confchange.Changer{Tracker: tracker.MakeProgressTracker(1, 0)}
	all := slices.Concat(conf.GetVoters(), conf.GetLearners(), conf.GetVotersOutgoing(), conf.GetLearnersNext())
	if len(conf.GetVoters()) == 0 || slices.ContainsFunc(all, func(id uint64) bool { return !drawn(id) }) {
		return c, errShort
	}
	var err error
	if c.Tracker.Config, c.Tracker.Progress, err = confchange.Restore(c, conf); err != nil {
		return c, err
	}
	return c, conf.Equivalent(c.Tracker.ConfState())
}

// decodeChange reads a change of membership, and tries it on a copy of the configuration: raft panics on one that does
// not fit.
func decodeChange(e *pb.Entry, conf *pb.ConfState) (*pb.ConfChangeV2, error) {
	var either interface {
		pb.ConfChangeI
		proto.Message
	} = &pb.ConfChangeV2{}
	if e.GetType() == pb.EntryConfChange {
		either = &pb.ConfChange{}
	}
	if err := proto.Unmarshal(e.GetData(), either); err != nil {
		return nil, err
	}
	cc := either.AsV2()
	badID := func(c *pb.ConfChangeSingle) bool { return !drawn(c.GetNodeId()) }
	if cc.GetTransition() != pb.ConfChangeTransitionAuto || slices.ContainsFunc(cc.GetChanges(), badID) {
		return nil, errShort
	}
	c, err := restoreConf(conf)
	if err != nil {
		return nil, err
	}
	if autoLeave, joint := cc.EnterJoint(); joint {
		_, _, err = c.EnterJoint(autoLeave, cc.GetChanges()...)
	} else if cc.LeaveJoint() {
		_, _, err = c.LeaveJoint()
	} else {
		_, _, err = c.Simple(cc.GetChanges()...)
	}
	return cc, err
}
