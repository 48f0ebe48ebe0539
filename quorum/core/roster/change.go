package roster

import (
	"slices"

	"go.etcd.io/raft/v3/confchange"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"

	"valkey/quorum/core/wire"
)

// Change returns the configuration change that admits one member, changes its address or removes it. Its context
// carries the myid and the address, which raft does not know.
func Change(kind pb.ConfChangeType, raft uint64, id, addr string) *pb.ConfChange {
	var c wire.Codec
	c.Name(&id)
	c.Name(&addr)
	return &pb.ConfChange{Type: kind.Enum(), NodeId: new(raft), Context: c.Buf}
}

// CheckConf returns an error if raft would panic on r.Conf, or if r.Conf names an identity that is not a member.
func (r *Roster) CheckConf() error {
	listed := slices.Concat(r.Conf.GetVoters(), r.Conf.GetLearners(), r.Conf.GetLearnersNext())
	unknown := slices.ContainsFunc(listed, func(raft uint64) bool { return r.Member(raft) == nil })
	reserved := slices.ContainsFunc(append(listed, r.Conf.GetVotersOutgoing()...), notIdentity)
	if len(r.Conf.GetVoters()) == 0 || unknown || reserved {
		return wire.ErrMalformed
	}
	_, err := r.changer()
	return err
}

func notIdentity(raft uint64) bool { return !wire.IsIdentity(raft) }

// changer loads a copy of the configuration as raft does, but returns an error where raft would panic.
func (r *Roster) changer() (c confchange.Changer, err error) {
	c.Tracker = tracker.MakeProgressTracker(1, 0)
	if c.Tracker.Config, c.Tracker.Progress, err = confchange.Restore(c, r.Conf); err != nil {
		return c, err
	}
	return c, r.Conf.Equivalent(c.Tracker.ConfState())
}

// DecodeChange decodes a configuration change from the log and tries it on a copy, because raft panics on an invalid
// one.
func (r *Roster) DecodeChange(e *pb.Entry) (*pb.ConfChangeV2, error) {
	var either interface {
		pb.ConfChangeI
		proto.Message
	} = &pb.ConfChangeV2{}
	if e.GetType() == pb.EntryConfChange {
		either = &pb.ConfChange{}
	}
	unreadable := proto.Unmarshal(e.GetData(), either) != nil
	cc := either.AsV2()
	if unreadable || cc.GetTransition() != pb.ConfChangeTransitionAuto ||
		slices.ContainsFunc(cc.GetChanges(), func(c *pb.ConfChangeSingle) bool { return notIdentity(c.GetNodeId()) }) {
		return nil, wire.ErrMalformed
	}
	c, err := r.changer()
	switch autoLeave, joint := cc.EnterJoint(); {
	case err != nil:
	case joint:
		_, _, err = c.EnterJoint(autoLeave, cc.GetChanges()...)
	case cc.LeaveJoint():
		_, _, err = c.LeaveJoint()
	default:
		_, _, err = c.Simple(cc.GetChanges()...)
	}
	return cc, err
}

// ApplyChange updates the roster for the change cc, which gave raft the configuration conf. It calls report for each
// member that joins, gets a vote or leaves. If a sentinel's address is trusted (may get a vote without a password), its
// new address becomes trusted too, as does that of a new Raft id that takes over its vote.
func (r *Roster) ApplyChange(cc *pb.ConfChangeV2, conf *pb.ConfState, report func(pb.ConfChangeType, *Member)) {
	var id, addr string
	context := wire.Reader(cc.GetContext())
	context.Name(&id)
	context.Name(&addr)
	var promoted []*Member // The Raft leader lists new voters before the removal.
	for _, change := range cc.GetChanges() {
		raft, kind := change.GetNodeId(), change.GetType()
		switch m := r.Member(raft); {
		case kind == pb.ConfChangeAddNode || kind == pb.ConfChangeAddLearnerNode:
			r.add(&Member{Raft: raft, ID: id, Addr: addr})
			promoted = append(promoted, r.Member(raft))
			report(kind, r.Member(raft))
		case m == nil:
		case kind == pb.ConfChangeUpdateNode:
			r.inherit(m, addr)
			m.Addr = addr
		default:
			for _, heir := range promoted {
				if heir.ID == m.ID {
					r.inherit(m, heir.Addr)
				}
			}
			r.Members = slices.DeleteFunc(r.Members, func(other *Member) bool { return other == m })
			r.departed = append(r.departed, departed{raft, m.Leaving == Removed})
			r.departed = r.departed[max(0, len(r.departed)-wire.HistoryMax):]
			report(kind, m)
		}
	}
	r.Conf = conf
}

// Preview applies the entry e to the members if it admits, moves or removes one. It is for reading a log without raft,
// so it leaves Conf as it is.
func (r *Roster) Preview(e *pb.Entry) {
	var cc pb.ConfChange
	if e.GetType() == pb.EntryConfChange && proto.Unmarshal(e.GetData(), &cc) == nil {
		r.ApplyChange(cc.AsV2(), r.Conf, func(pb.ConfChangeType, *Member) {})
	}
}

func (r *Roster) inherit(from *Member, addr string) {
	if r.Trusts(from.Addr) {
		r.Trust(addr)
	}
}
