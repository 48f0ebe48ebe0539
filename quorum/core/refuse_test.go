package core

import (
	"math"
	"testing"
	"testing/cryptotest"

	pb "go.etcd.io/raft/v3/raftpb"

	"valkey/quorum/core/wire"
)

// unsound returns messages that would make raft panic.
func unsound() map[string]*pb.Message {
	entry := func(index, term uint64) *pb.Entry {
		return &pb.Entry{Index: new(index), Term: new(term), Data: []byte("x")}
	}
	return map[string]*pb.Message{
		"a heartbeat beyond the log":   {Type: pb.MsgHeartbeat.Enum(), Term: new(uint64(1)), Commit: new(uint64(90))},
		"a heartbeat of the last term": {Type: pb.MsgHeartbeat.Enum(), Term: new(uint64(math.MaxUint64))},
		"a vote of a term far away":    {Type: pb.MsgVote.Enum(), Term: new(uint64(counterMax))},
		"a vote in advance, likewise":  {Type: pb.MsgPreVote.Enum(), Term: new(uint64(termStep + 2))},
		"an empty proposal":            {Type: pb.MsgProp.Enum()},
		"a read without its name":      {Type: pb.MsgReadIndex.Enum()},
		"what members tell themselves": {Type: pb.MsgHup.Enum(), Term: new(uint64(1))},
		"a message without a term":     {Type: pb.MsgVote.Enum()},
		"a proposal with a term":       {Type: pb.MsgProp.Enum(), Term: new(uint64(1)), Entries: []*pb.Entry{entry(0, 0)}},
		"a read with a term":           {Type: pb.MsgReadIndex.Enum(), Term: new(uint64(1)), Entries: []*pb.Entry{{}}},
		"a snapshot of nothing":        {Type: pb.MsgSnap.Enum(), Term: new(uint64(1)), Snapshot: &pb.Snapshot{}},
		"a change of membership by a peer": {
			Type:    pb.MsgProp.Enum(),
			Entries: []*pb.Entry{{Type: pb.EntryConfChange.Enum(), Data: []byte{0xff}}},
		},
		"entries out of order": {
			Type: pb.MsgApp.Enum(), Term: new(uint64(1)), Index: new(uint64(1)), LogTerm: new(uint64(1)),
			Entries: []*pb.Entry{entry(2, 1), entry(4, 1)},
		},
		"an entry of a later term": {
			Type: pb.MsgApp.Enum(), Term: new(uint64(1)), Index: new(uint64(1)), LogTerm: new(uint64(1)),
			Entries: []*pb.Entry{entry(2, 9)},
		},
	}
}

func TestUnsoundMessagesAreRefused(t *testing.T) {
	for name, m := range unsound() {
		d := newDesk(t, stateOf(t))
		before := d.node.Status(d.now)
		m.From, m.To = new(idB), new(idA)
		d.raft(m)
		if d.events(EventRefused) != 1 || d.node.Status(d.now) != before {
			t.Errorf("%s: %v", name, d.got.Events)
		}
	}
}

// A stranger's messages do not reach raft, and no member may speak for another. A member that joined after the last
// configuration change applied here is recognized from the announcements of known members.
func TestOnlyMembersSpeak(t *testing.T) {
	const idX = idC + 1
	kinds := []pb.MessageType{pb.MsgHeartbeat, pb.MsgApp, pb.MsgVote, pb.MsgPreVote, pb.MsgVoteResp, pb.MsgAppResp,
		pb.MsgTimeoutNow, pb.MsgTransferLeader, pb.MsgReadIndex, pb.MsgSnap}
	say := func(d *desk, from string, raft uint64, kind pb.MessageType) {
		m := &pb.Message{Type: kind.Enum(), From: new(raft), To: new(idA), Term: new(uint64(2))}
		d.step(Received{From: from, Message: wire.Message{Group: 5, Raft: m}})
	}
	for _, where := range []stage{following, leading} {
		for _, kind := range kinds {
			for _, by := range []struct {
				from string
				raft uint64
			}{{"x", idX}, {"x", idB}, {"b", idC}} {
				if kind == pb.MsgTransferLeader && by.from == "b" {
					continue // Any member may request a leadership transfer on behalf of another.
				}
				d := at(t, where)
				d.hear("x", wire.Announcement{ID: "x", Addr: "x", Group: 5, Raft: idX, Formed: true,
					Peers: []wire.Neighbor{{ID: "x", Raft: idX}}})
				d.got = Effects{}
				before := d.node.Status(d.now)
				say(d, by.from, by.raft, kind)
				if d.events(EventRefused) != 1 || d.node.Status(d.now) != before {
					t.Errorf("%s: %s of %s as %x: %v", where, kind, by.from, by.raft, d.got.Events)
				}
			}
		}
	}
	d := at(t, following)
	d.hear("b", wire.Announcement{ID: "b", Addr: "b", Group: 5, Raft: idB, Formed: true,
		Peers: []wire.Neighbor{{ID: "x", Addr: "x", Raft: idX}}})
	say(d, "x", idX, pb.MsgHeartbeat)
	if d.node.Status(d.now).Leader != "x" {
		t.Errorf("a leader that joined later: %+v, %v", d.node.Status(d.now), d.got.Events)
	}
	say(d, "b", idB, pb.MsgHeartbeat)
	if d.events(EventRefused) != 1 {
		t.Error("two lead in one term")
	}
}

// A peer's announcements come over two streams, so the last to arrive may be one from before it founded the group.
func TestFounderIsKnownDespiteAnOldAnnouncement(t *testing.T) {
	for from, refusals := range map[string]int{"b": 0, "c": 1} {
		meta := stateOf(t).Meta
		meta.Founder, meta.IsFounder = "b", false
		d := newDesk(t, wire.State{Meta: meta})
		d.hear(from, wire.Announcement{ID: from, Addr: from})
		m := &pb.Message{Type: pb.MsgPreVote.Enum(), From: new(idB), To: new(idA), Term: new(uint64(2))}
		d.step(Received{From: from, Message: wire.Message{Group: 5, Raft: m}})
		if d.events(EventRefused) != refusals {
			t.Errorf("from %s: %v", from, d.got.Events)
		}
	}
}

// An announcement also lists sentinels that its sender can merely hear, and that are not members. Being listed gives
// such a sentinel no right to remove a member.
func TestStrangerRemovesNobody(t *testing.T) {
	d := at(t, following)
	d.hear("b", wire.Announcement{ID: "b", Addr: "b", Group: 5, Raft: idB, Formed: true,
		Peers: []wire.Neighbor{{ID: "x", Addr: "x", Heard: true}}})
	d.hear("x", wire.Announcement{ID: "x", Addr: "x"})
	d.notify("x", wire.Notice{Group: 5, Raft: idA, Final: true, Term: math.MaxUint64})
	if d.events(EventRefused) != 1 || !d.node.Status(d.now).Formed {
		t.Error(d.got.Events)
	}
}

// A follower must not forward requests: raft panics when it forwards a message that has a term.
func TestFollowerPassesNothingOn(t *testing.T) {
	for _, kind := range []pb.MessageType{pb.MsgProp, pb.MsgReadIndex, pb.MsgTransferLeader} {
		d := at(t, following)
		d.raft(&pb.Message{Type: pb.MsgHeartbeat.Enum(), From: new(idB), To: new(idA), Term: new(uint64(1))})
		d.got = Effects{}
		m := &pb.Message{Type: kind.Enum(), From: new(idC), To: new(idA), Term: new(uint64(1)),
			Entries: []*pb.Entry{{Data: []byte("x")}}}
		d.step(Received{From: "c", Message: wire.Message{Group: 5, Raft: m}})
		if len(d.got.Sends) > 0 || d.node.Status(d.now).Leader != "b" {
			t.Errorf("%s: %v", kind, d.got.Sends)
		}
	}
}

// A former leader that runs an earlier release (5c2ac6d) forwards proposals and reads under the identity of the member
// that made them. Such messages are dropped, but not reported as invalid.
func TestForwardedRequestsAreDropped(t *testing.T) {
	for _, where := range []stage{following, leading} {
		for _, kind := range []pb.MessageType{pb.MsgProp, pb.MsgReadIndex} {
			for _, author := range []uint64{idA, idB, idC, idC + 1} {
				d := at(t, where)
				d.raft(&pb.Message{Type: pb.MsgHeartbeat.Enum(), From: new(idB), To: new(idA), Term: new(uint64(1))})
				d.got = Effects{}
				m := &pb.Message{Type: kind.Enum(), From: new(author), To: new(idA), Entries: []*pb.Entry{{Data: []byte("x")}}}
				d.step(Received{From: "c", Message: wire.Message{Group: 5, Raft: m}})
				if d.events(EventRefused) > 0 || where == following && len(d.got.Sends) > 0 {
					t.Errorf("%s: %s of %x: %v %v", where, kind, author, d.got.Events, d.got.Sends)
				}
			}
		}
	}
}

// forged returns announcements and raft messages that no member can have sent.
func forged() map[string]wire.Message {
	says := func(a wire.Announcement) wire.Message {
		a.ID = "b"
		return wire.Message{Announcement: &a}
	}
	return map[string]wire.Message{
		"an identity that raft keeps for itself": says(wire.Announcement{Group: 5, Raft: math.MaxUint64, Need: 1}),
		"no identity in the group":               says(wire.Announcement{Group: 5, Need: 1}),
		"an identity that nobody draws":          says(wire.Announcement{Group: 5, Raft: 7, Need: 1}),
		"this member's own identity":             says(wire.Announcement{Group: 5, Raft: idA, Need: 1}),
		"a group without a name":                 says(wire.Announcement{Formed: true}),
		"a drawn group without a name":           says(wire.Announcement{IsFounder: true}),
		"an identity without a group":            says(wire.Announcement{Raft: idC + 1}),
		"from raft's thread": {Group: 5, Raft: &pb.Message{Type: pb.MsgHeartbeat.Enum(), Term: new(uint64(1)),
			From: new(uint64(math.MaxUint64)), To: new(idA)}},
		"from itself": {Group: 5, Raft: &pb.Message{Type: pb.MsgHeartbeat.Enum(), Term: new(uint64(1)),
			From: new(idA), To: new(idA)}},
	}
}

// Messages that use a reserved identity, or the receiver's own, are refused at every stage of a node's lifecycle, and
// the receiver's disk stays readable.
func TestForgedIdentitiesAreRefused(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	for name, m := range forged() {
		for _, where := range stages {
			d := at(t, where)
			d.step(Received{From: "b", Message: readdress(m, d.node.life.Meta)})
			p := d.node.table.Get("b")
			if p != nil && p.Said.ID != "" && p.SaidAt == d.now && (where != waiting || m.Announcement.Raft != idA) {
				t.Errorf("%s: an announcement with %s is believed", where, name)
			}
			runsRaft := where != waiting && where != forming
			if d.events(EventRefused) != 1 && where != waiting && (runsRaft || m.Raft == nil) {
				t.Errorf("%s: %s is not refused: %v", where, name, d.got.Events)
			}
			d.ticks(60)
			newDesk(t, d.disk).ticks(40)
		}
	}
}

// stage is how far a node has come in its lifecycle when a test's message reaches it.
type stage string

const (
	waiting   stage = "without a group"
	forming   stage = "having drawn a group"
	pledged   stage = "waiting for the state"
	following stage = "following"
	leading   stage = "leading"
)

var stages = []stage{waiting, forming, following, leading}

// readdress adapts a message that was made for member a of stateOf's group to the member described by to.
func readdress(m wire.Message, to wire.Meta) wire.Message {
	b, err := m.Encode()
	if err != nil {
		panic(err)
	}
	m, _ = wire.DecodeMessage(b)
	group, raft := &m.Group, new(uint64)
	switch {
	case m.Announcement != nil:
		group, raft = &m.Announcement.Group, &m.Announcement.Raft
	case m.Notice != nil:
		group, raft = &m.Notice.Group, &m.Notice.Raft
	case m.Raft != nil && m.Raft.GetTo() == idA:
		m.Raft.To = new(to.Raft)
		raft = m.Raft.From
	}
	if to.Group != 0 && *group == 5 {
		*group = to.Group
	}
	if to.Raft != 0 && raft != nil && *raft == idA {
		*raft = to.Raft
	}
	return m
}

// Whatever a peer sends, a member keeps running, and its disk stays readable.
func FuzzReceive(f *testing.F) {
	add := func(m wire.Message) {
		b, err := m.Encode()
		if err != nil {
			f.Fatal(err)
		}
		for where := range stages {
			f.Add(b, uint8(where))
		}
	}
	for _, m := range unsound() {
		m.From, m.To = new(idB), new(idA)
		add(wire.Message{Group: 5, Raft: m})
	}
	for _, m := range forged() {
		add(m)
	}
	for _, c := range []wire.Announcement{{ID: "b", Group: 5, Raft: idB, Formed: true}, {ID: "b", Group: 5, Raft: idC + 1},
		{ID: "b", Group: 6, Raft: idC, Formed: true, Replaces: []wire.GroupID{5}}, {ID: "b", Group: 6, Raft: idC,
			IsFounder: true}} {
		add(wire.Message{Announcement: &c})
	}
	add(wire.Message{Notice: &wire.Notice{Group: 5, Raft: idA, Final: true, Term: math.MaxUint64}})
	add(wire.Message{Relay: &wire.Relay{From: "c", To: "a",
		Message: wire.Message{Announcement: &wire.Announcement{ID: "c", Addr: "c", Group: 5, Raft: idC, Formed: true}}}})
	for _, kind := range []pb.MessageType{pb.MsgAppResp, pb.MsgHeartbeatResp} {
		for _, index := range []uint64{3, 1 << 40, math.MaxUint64} {
			for _, reject := range []bool{false, true} {
				add(wire.Message{Group: 5, Raft: &pb.Message{Type: kind.Enum(), From: new(idB), To: new(idA), Term: new(uint64(2)),
					Index: new(index), Reject: new(reject), RejectHint: new(index), LogTerm: new(index)}})
			}
		}
	}
	f.Fuzz(func(t *testing.T, b []byte, where uint8) {
		m, err := wire.DecodeMessage(b)
		if err != nil {
			return
		}
		cryptotest.SetGlobalRandom(t, 1)
		d := at(t, stages[int(where)%len(stages)])
		for range 2 {
			d.step(Received{From: "b", Message: readdress(m, d.node.life.Meta)})
			d.ticks(30)
		}
		if err := d.disk.Check(); err != nil {
			t.Fatal(err)
		}
		newDesk(t, d.disk).ticks(20)
	})
}

func TestAnnouncementsOfStrangersAreIgnored(t *testing.T) {
	d := at(t, leading)
	for _, m := range []*pb.Message{
		{Type: pb.MsgAppResp.Enum(), From: new(idB), To: new(idA), Term: new(uint64(2)), Index: new(uint64(3))},
		{Type: pb.MsgHeartbeatResp.Enum(), From: new(idC), To: new(idA), Term: new(uint64(2))},
	} {
		d.raft(m)
	}
	if !d.node.log.leaderCaughtUp() {
		t.Fatal("the leader does not admit anybody yet")
	}
	d.hear("x", wire.Announcement{ID: "y", Group: 8, Raft: idC + 1, Formed: true})
	d.hear("x", wire.Announcement{ID: "y", Group: 5, Raft: idC + 1})
	last := func() uint64 { i, _ := d.node.log.state.LastIndex(); return i }
	before := last()
	d.ticks(5)
	if d.node.Status(d.now).Foreign != 0 || last() != before {
		t.Error("an announcement under another's name is believed")
	}
	d.hear("x", wire.Announcement{ID: "x", Group: 5, Raft: idC + 1})
	d.ticks(5)
	if last() != before+1 {
		t.Error("one who shows its own announcement is not admitted")
	}
}
