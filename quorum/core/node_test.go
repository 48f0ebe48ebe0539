package core

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/cryptotest"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"valkey/quorum/core/peers"
	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

// counter is a Machine that counts entries, and refuses a snapshot that it cannot read.
type counter struct {
	n    int
	last string
	// by is the proposer of the last entry.
	by string
}

func (c *counter) Apply(e Entry) any {
	c.n++
	c.last, c.by = string(e.Data), e.By
	if c.last == "fence" {
		return Fence{}
	}
	return c.n
}

func (c *counter) Snapshot() []byte { return fmt.Append(nil, c.n) }

func (c *counter) Restore(b []byte) error {
	if _, err := fmt.Sscan(string(b), &c.n); err != nil {
		return errors.New("not a number")
	}
	return nil
}

// desk drives a single node, with a disk that completes every write at once.
type desk struct {
	t       testing.TB
	node    *Node
	machine *counter
	disk    wire.State
	now     time.Duration
	// got collects the node's effects, except writes, until a test resets it.
	got Effects
}

// The Raft identities of a, b and c. They are in the range that wire.Identity produces.
const idA, idB, idC = uint64(1<<62 + 1), idA + 1, idA + 2

// rosterOf returns the roster of group 5, whose members have the given myids and consecutive identities from idA.
func rosterOf(ids ...string) *roster.Roster {
	var members []*roster.Member
	for i, id := range ids {
		members = append(members, &roster.Member{Raft: idA + uint64(i), ID: id, Addr: id})
	}
	return roster.New(5, members...)
}

// stateOf returns the disk state of node a, in a group of a, b and c with the given entries.
func stateOf(t testing.TB, entries ...*pb.Entry) wire.State {
	t.Helper()
	r := rosterOf("a", "b", "c")
	s := wire.State{
		Meta: wire.Meta{MyID: "a", Boot: 1, Group: 5, Raft: idA, Founder: "b"},
		Hard: &pb.HardState{Term: new(uint64(1)), Vote: new(uint64(0)), Commit: new(uint64(1))},
		Snapshot: &pb.Snapshot{Data: r.Encode([]byte("7")), Metadata: &pb.SnapshotMetadata{
			Index: new(uint64(1)), Term: new(uint64(1)),
			ConfState: &pb.ConfState{Voters: []uint64{idA, idB, idC}, AutoLeave: new(false)}}},
		Entries: entries,
	}
	return s
}

func newDesk(t testing.TB, s wire.State, static ...Peer) *desk {
	t.Helper()
	d := &desk{t: t, disk: s, machine: &counter{}}
	seed := uint64(100)
	var err error
	d.node, err = New(Config{Machine: d.machine, Addr: "a", Expect: Expect{Sentinels: 1}, Static: static,
		Random: func() uint64 { seed++; return seed }}, s, 0)
	if err != nil {
		t.Fatal(err)
	}
	d.act()
	return d
}

func (d *desk) step(in Input) {
	d.node.Step(d.now, in)
	d.act()
}

func (d *desk) act() {
	for {
		e := d.node.Take()
		d.got.Sends = append(d.got.Sends, e.Sends...)
		d.got.Answers = append(d.got.Answers, e.Answers...)
		d.got.Events = append(d.got.Events, e.Events...)
		if e.Write == nil {
			return
		}
		for _, b := range e.Write {
			if err := d.disk.Apply(b); err != nil {
				d.t.Fatal(err)
			}
		}
		d.node.Step(d.now, Written{})
	}
}

func (d *desk) ticks(n int) {
	for range n {
		d.now += TickEvery
		d.step(Tick{})
	}
}

func (d *desk) events(kind EventKind) int {
	n := 0
	for _, e := range d.got.Events {
		if e.Kind == kind {
			n++
		}
	}
	return n
}

func (d *desk) hear(from string, a wire.Announcement) {
	d.step(Received{From: from, Message: wire.Message{Announcement: &a}})
}

func (d *desk) notify(from string, n wire.Notice) {
	d.step(Received{From: from, Message: wire.Message{Notice: &n}})
}

func (d *desk) raft(m *pb.Message) {
	d.step(Received{From: "b", Message: wire.Message{Group: 5, Raft: m}})
}

// After a hundred thousand entries, disk and memory use are as small as after a few thousand.
func TestLogStaysSmall(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	d := newDesk(t, wire.State{Meta: wire.Meta{MyID: "a", Boot: 1}})
	d.ticks(200)
	if s := d.node.Status(d.now); !s.InContact || s.Voters != 1 {
		t.Fatalf("no group of one: %+v", s)
	}
	largest := 0
	for i := range 100_000 {
		d.step(Propose{Token: i, At: time.Unix(int64(i), 0), Data: []byte("an entry of some forty bytes, as they are")})
		if len(d.got.Answers) != 1 || d.got.Answers[0].Err != nil || d.got.Answers[0].Result != i+1 {
			t.Fatalf("proposal %d: %+v", i, d.got.Answers)
		}
		d.got = Effects{}
		first, _ := d.node.log.state.FirstIndex()
		last, _ := d.node.log.state.LastIndex()
		largest = max(largest, len(d.disk.Entries), int(last-first))
	}
	if limit := 2 * snapshotBytes / entryOverhead; largest > limit {
		t.Errorf("%d entries were kept, want at most %d", largest, limit)
	}
	again := newDesk(t, d.disk)
	again.ticks(60)
	if again.machine.n != 100_000 {
		t.Errorf("after a restart %d entries are applied", again.machine.n)
	}
}

func TestFenceLeavesOnlyASnapshot(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	d := newDesk(t, wire.State{Meta: wire.Meta{MyID: "a", Boot: 1}})
	d.ticks(200)
	for i, data := range []string{"before", "fence", "after"} {
		d.step(Propose{Token: i, At: time.Unix(int64(i), 0), Data: []byte(data)})
	}
	first, _ := d.node.log.state.FirstIndex()
	last, _ := d.node.log.state.LastIndex()
	if len(d.disk.Entries) != 1 || first != last {
		t.Errorf("%d entries on disk, %d to %d in memory; want only the last", len(d.disk.Entries), first, last)
	}
	again := newDesk(t, d.disk)
	again.ticks(60)
	if again.machine.n != 3 {
		t.Errorf("after a restart %d entries are applied", again.machine.n)
	}
}

func TestEntryOfANewerVersionChangesNothing(t *testing.T) {
	v := roster.Entry{Kind: 99, Raft: idB, Seq: 1, Data: []byte("from the future")}
	known := roster.Entry{Kind: roster.KindData, Raft: idB, Seq: 2, Data: []byte("plain")}
	s := stateOf(t, &pb.Entry{Index: new(uint64(2)), Term: new(uint64(1)), Data: v.Encode()},
		&pb.Entry{Index: new(uint64(3)), Term: new(uint64(1)), Data: []byte{1, 2}},
		&pb.Entry{Index: new(uint64(4)), Term: new(uint64(1)), Data: known.Encode()})
	s.Hard.Commit = new(uint64(4))
	d := newDesk(t, s)
	if d.machine.n != 8 || d.machine.last != "plain" || d.machine.by != "b" || d.events(EventNewer) != 2 {
		t.Errorf("the machine counts %d, last %q by %s; events: %v", d.machine.n, d.machine.last, d.machine.by, d.got.Events)
	}
}

// A member halts on a snapshot that its version cannot read, and its disk stays unchanged.
func TestSnapshotOfANewerVersionHalts(t *testing.T) {
	for name, data := range map[string]string{"machine": "not a number", "roster": ""} {
		t.Run(name, func(t *testing.T) {
			d := newDesk(t, stateOf(t))
			before := fmt.Sprint(d.disk)
			r := rosterOf("a", "b", "c")
			body := r.Encode([]byte(data))
			if data == "" {
				body[0] = 77
			}
			d.raft(&pb.Message{Type: pb.MsgSnap.Enum(), From: new(idB), To: new(idA), Term: new(uint64(3)),
				Snapshot: &pb.Snapshot{Data: body, Metadata: &pb.SnapshotMetadata{Index: new(uint64(50)), Term: new(uint64(3)),
					ConfState: &pb.ConfState{Voters: []uint64{idA, idB, idC}, AutoLeave: new(false)}}}})
			d.ticks(100)
			if data != "" && d.events(EventHalted) != 1 || data == "" && d.events(EventRefused) != 1 {
				t.Errorf("events: %v", d.got.Events)
			}
			if data != "" && fmt.Sprint(d.disk) != before {
				t.Error("the disk has changed")
			}
			if d.node.Status(d.now).Halted != (data != "") {
				t.Error("the status does not say whether it takes part")
			}
			if d.machine.n != 7 {
				t.Errorf("the machine counts %d", d.machine.n)
			}
		})
	}
}

func TestOnlyVoterConfirmsWhenItKnowsAll(t *testing.T) {
	// Entry 2 was committed, but the disk does not say so.
	s := stateOf(t, &pb.Entry{Index: new(uint64(2)), Term: new(uint64(1))})
	s.Snapshot.Metadata.ConfState.Voters = []uint64{idA}
	n, err := New(Config{Machine: &counter{}, Addr: "a", Random: func() uint64 { return idC + 1 }}, s, 0)
	if err != nil {
		t.Fatal(err)
	}
	n.Step(0, Confirm{Token: 1})
	answered := false
	for range 10 {
		e := n.Take()
		for _, a := range e.Answers {
			answered = a.Err == nil
		}
		if answered && n.log.state.applied < 2 {
			t.Fatalf("confirmed with %d entries applied, and 2 were agreed", n.log.state.applied)
		}
		if e.Write != nil {
			n.Step(0, Written{})
			n.Step(0, Confirm{Token: 2})
		}
	}
	if !answered {
		t.Fatal("nothing was confirmed")
	}
}

func TestProposalsAreBounded(t *testing.T) {
	d := newDesk(t, stateOf(t))
	// The leader b receives the proposals but never commits them.
	d.raft(&pb.Message{Type: pb.MsgHeartbeat.Enum(), From: new(idB), To: new(idA), Term: new(uint64(1))})
	for i := range roster.WindowSize {
		d.step(Propose{Token: i})
	}
	if len(d.got.Answers) > 0 {
		t.Fatalf("answered at once: %v", d.got.Answers)
	}
	d.step(Propose{Token: "one more"})
	if a := d.got.Answers; len(a) != 1 || a[0].Token != "one more" || !errors.Is(a[0].Err, ErrNoQuorum) {
		t.Errorf("one more: %v", a)
	}
	d.step(Cancel{Token: 17})
	if a := d.got.Answers; len(a) != 2 || a[1].Token != 17 || !errors.Is(a[1].Err, ErrUnknown) {
		t.Errorf("cancelled: %v", a)
	}
	d.ticks(int(requestPatience/TickEvery) + 2)
	if len(d.got.Answers) != roster.WindowSize+1 {
		t.Errorf("%d answers after the patience is over", len(d.got.Answers))
	}
	for range readsMax + 1 {
		d.step(Confirm{Token: "read"})
	}
	if n := len(d.got.Answers) - roster.WindowSize - 1; n != 1 {
		t.Errorf("%d reads were answered at once, want the one beyond the limit", n)
	}
}

// A removal notice from a deposed leader is ignored: that leader may not know that the member has joined.
func TestNoticeOfAnOldLeader(t *testing.T) {
	s := stateOf(t)
	s.Hard.Term = new(uint64(4))
	for _, c := range []struct {
		notice wire.Notice
		leaves bool
	}{
		{wire.Notice{Group: 5, Raft: idA, Final: false, Term: 3}, false},
		{wire.Notice{Group: 6, Raft: idA, Final: false, Term: 9}, false},
		{wire.Notice{Group: 5, Raft: idB, Final: false, Term: 9}, false},
		{wire.Notice{Group: 5, Raft: idA, Final: false, Term: 4}, true},
		{wire.Notice{Group: 5, Raft: idA, Final: true, Term: math.MaxUint64}, true},
	} {
		d := newDesk(t, s)
		d.node.knewLeader = true
		d.notify("b", c.notice)
		if st := d.node.Status(d.now); st.Formed == c.leaves || st.Removed != c.notice.Final {
			t.Errorf("%+v: %+v", c.notice, st)
		}
	}
}

// Peers that are not on the static list get links, but take no part in forming a group.
func TestStaticPeers(t *testing.T) {
	d := newDesk(t, wire.State{Meta: wire.Meta{MyID: "a", Boot: 1}}, Peer{ID: "b"}, Peer{Addr: "host:3"})
	d.step(Saw{Peers: []Peer{{ID: "b", Addr: "host:2"}, {ID: "c", Addr: "host:3"}, {ID: "d", Addr: "host:4"}}})
	for _, id := range []string{"d", "e"} {
		c := wire.Announcement{ID: id, Addr: id, Group: 9, Raft: idC, Formed: true, Need: 9}
		d.hear(id, c)
	}
	d.ticks(20)
	if d.disk.Meta.Group != 0 {
		t.Error("it joined the group of a peer that is not on the list")
	}
	if need := d.node.Status(d.now).Need; need != 2 {
		t.Errorf("of three that may belong, it needs %d", need)
	}
	var names []string
	for _, p := range d.node.Links() {
		names = append(names, p.ID)
	}
	if !slices.Equal(names, []string{"b", "c", "d", "e"}) {
		t.Errorf("links to %v", names)
	}
	d.step(Saw{Peers: []Peer{{ID: "e", Addr: "host:3"}}}) // A peer that answers at a listed address counts as listed.
	d.hear("e", wire.Announcement{ID: "e", Addr: "e", Group: 9, Raft: idC, Formed: true})
	d.ticks(20)
	if d.disk.Meta.Group != 9 {
		t.Error("it did not join the group of a peer that is on the list")
	}
}

// A member detects a rival group even if its static peer list excludes that group's members. The member's own group
// ends only if the rival has replaced it. A group that is founded by force replaces only the group that its founder was
// in.
func TestAnotherGroup(t *testing.T) {
	for _, static := range [][]Peer{nil, {{Addr: "b"}, {Addr: "c"}}} {
		d := newDesk(t, stateOf(t), static...)
		show := func(c wire.Announcement) {
			c.ID = "x"
			c.Addr = "x:1"
			c.Raft = idC + 1
			c.Formed = true
			d.hear("x", c)
			d.ticks(20)
		}
		d.step(Saw{Peers: []Peer{{ID: "x", Addr: "x:1"}}})
		if links := d.node.Links(); len(links) != 3 || links[2].ID != "x" {
			t.Errorf("list %v: x is not shown this member's announcement: %v", static, links)
		}
		show(wire.Announcement{Group: 99})
		if d.node.Status(d.now).Foreign != 99 {
			t.Errorf("list %v: another formed group is not seen", static)
		}
		d.ticks(int(30 * time.Second / TickEvery))
		if d.node.Status(d.now).Foreign != 0 {
			t.Errorf("list %v: seen for ever", static)
		}
		show(wire.Announcement{Group: 99, Retired: []wire.GroupID{5}})
		if !d.node.Status(d.now).Formed {
			t.Errorf("list %v: a stranger ends this member's group", static)
		}
		cryptotest.SetGlobalRandom(t, 1)
		d.step(Force{Token: 1})
		show(wire.Announcement{Group: 99})
		if !slices.Equal(d.node.table.Self.Roster.Replaces, []wire.GroupID{5}) {
			t.Errorf("list %v: the new group is in the place of %v", static, d.node.table.Self.Roster.Replaces)
		}
		mine := d.node.Status(d.now).Group
		show(wire.Announcement{Group: 77, Replaces: []wire.GroupID{mine}})
		if st := d.node.Status(d.now); (st.Group == mine) != (static != nil) || static != nil && st.Foreign != 77 {
			t.Errorf("list %v: a group in this one's place: %+v", static, st)
		}
	}
}

// A forgotten peer gets no link, and its announcements are ignored, until discovery shows it again.
func TestForgottenPeersAreStrangers(t *testing.T) {
	d := newDesk(t, stateOf(t))
	show := func() int {
		c := wire.Announcement{ID: "x", Addr: "x:1", Group: 99, Raft: idC + 1, Formed: true}
		d.hear("x", c)
		return len(d.node.Links())
	}
	d.step(Saw{Peers: []Peer{{ID: "x", Addr: "x:1"}}})
	if n := show(); n != 3 {
		t.Fatalf("%d links", n)
	}
	d.step(Forgot{IDs: []string{"x", "b"}})
	if n := show(); n != 2 || d.node.Status(d.now).Foreign != 0 {
		t.Errorf("%d links after it was forgotten, and its group is %s", n, d.node.Status(d.now).Foreign)
	}
	d.step(Saw{Peers: []Peer{{ID: "x", Addr: "x:1"}}})
	if n := show(); n != 3 || d.node.Status(d.now).Foreign != 99 {
		t.Errorf("%d links when it is shown again", n)
	}
}

// A sentinel that promised to join a formed group is released if that group vanishes before admitting it. A promise to
// a group that has not formed yet stays binding, since the group may form by counting on it.
func TestLatePledge(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	for _, formed := range []bool{true, false} {
		d := newDesk(t, wire.State{Meta: wire.Meta{MyID: "b", Boot: 1}})
		d.step(Expect{Sentinels: 3})
		d.step(Saw{Peers: []Peer{{ID: "a", Addr: "a"}}})
		d.hear("a", wire.Announcement{ID: "a", Addr: "a", Group: 9, Raft: idC, Formed: formed,
			IsFounder: true, Founder: "a", Need: 3})
		d.ticks(20)
		if d.disk.Meta.Group != 9 {
			t.Fatal("it has not pledged itself")
		}
		d.ticks(int(2 * peers.RecentFor / TickEvery))
		if (d.disk.Meta.Group == 0) != formed {
			t.Errorf("formed %v: bound to %s", formed, d.disk.Meta.Group)
		}
	}
}

// at returns a desk whose node has reached the given stage.
func at(t testing.TB, where stage) *desk {
	t.Helper()
	switch where {
	case waiting:
		d := newDesk(t, wire.State{Meta: wire.Meta{MyID: "a", Boot: 1}})
		d.step(Expect{Sentinels: 3})
		return d
	case forming:
		d := newDesk(t, wire.State{Meta: wire.Meta{MyID: "a", Boot: 1}})
		d.step(Expect{Sentinels: 2})
		d.hear("b", wire.Announcement{ID: "b", Addr: "b", Need: 2})
		d.ticks(40)
		if !d.node.life.Meta.IsFounder || d.node.Status(d.now).Formed {
			t.Fatalf("it has not drawn a group: %+v", d.node.life.Meta)
		}
		return d
	case pledged:
		d := newDesk(t, wire.State{Meta: stateOf(t).Meta})
		d.hear("b", wire.Announcement{ID: "b", Addr: "b", Group: 5, Raft: idB, Formed: true})
		return d
	case following, leading:
	}
	v := roster.Entry{Kind: roster.KindData, Raft: idB, Seq: 1}
	d := newDesk(t, stateOf(t, &pb.Entry{Index: new(uint64(2)), Term: new(uint64(1)), Data: v.Encode()}))
	if where == leading {
		_ = d.node.log.rn.Campaign()
		d.step(Written{})
		for _, kind := range []pb.MessageType{pb.MsgPreVoteResp, pb.MsgVoteResp} {
			d.raft(&pb.Message{Type: kind.Enum(), From: new(idB), To: new(idA), Term: new(uint64(2))})
		}
		if !d.node.Status(d.now).Leading {
			t.Fatal("it does not lead")
		}
	}
	return d
}

// A new leader keeps a follower's ReadIndex request, and answers it as soon as it has committed an entry of its term.
func TestNewLeaderKeepsQuestions(t *testing.T) {
	d := at(t, leading)
	asked := []byte("a name of a try.")
	d.raft(&pb.Message{Type: pb.MsgReadIndex.Enum(), From: new(idB), To: new(idA), Entries: []*pb.Entry{{Data: asked}}})
	term := new(uint64(2))
	d.raft(&pb.Message{Type: pb.MsgAppResp.Enum(), From: new(idB), To: new(idA), Term: term, Index: new(uint64(3))})
	d.raft(&pb.Message{Type: pb.MsgHeartbeatResp.Enum(), From: new(idB), To: new(idA), Term: term,
		Context: []byte{1, 0, 0, 0, 0, 0, 0, 0}})
	for _, s := range d.got.Sends {
		if r := s.Message.Raft; r.GetType() == pb.MsgReadIndexResp && s.To == "b" {
			return
		}
	}
	t.Fatal("b has no answer")
}

// When a member's messages stop reaching the leader, the leader announces that at once and not a second later. Only
// after that announcement does the member send its messages through another member, so until then all its answers are
// lost.
func TestSilenceIsToldAtOnce(t *testing.T) {
	d := at(t, leading)
	d.hear("b", wire.Announcement{ID: "b", Addr: "b", Group: 5, Raft: idB, Formed: true})
	told := func() (heard, said bool) {
		for _, s := range d.got.Sends {
			if c := s.Message.Announcement; c != nil && s.To == "b" {
				a, _ := c.Neighbor("b")
				heard, said = a.Heard, true
			}
		}
		d.got.Sends = nil
		return heard, said
	}
	heard := false
	for range 2 * peers.AnnounceEvery / TickEvery {
		if heard, _ = told(); heard {
			break
		}
		d.raft(&pb.Message{Type: pb.MsgHeartbeatResp.Enum(), From: new(idB), To: new(idA), Term: new(uint64(2))})
		d.ticks(1)
	}
	if !heard {
		t.Fatal("no announcement says that b is heard")
	}
	d.ticks(int(ElectionTimeout / 2 / TickEvery))
	if heard, said := told(); !said || heard {
		t.Errorf("after %v b has an announcement: %t, and it says that b is heard: %t", ElectionTimeout/2, said, heard)
	}
}

// A member that was paused reads stale announcements. It must not report Steady (all voters are present), as a voter
// may have died meanwhile.
func TestWokenMemberIsNotSteady(t *testing.T) {
	d := at(t, following)
	announcements := func() {
		for i, id := range []string{"b", "c"} {
			announcement := wire.Announcement{ID: id, Addr: id, Group: 5, Raft: idB + uint64(i), Formed: true}
			d.hear(id, announcement)
		}
	}
	d.ticks(1)
	announcements()
	if !d.node.Status(d.now).Steady {
		t.Fatal("all are there")
	}
	d.now += time.Minute
	d.step(Tick{})
	announcements()
	if d.node.Status(d.now).Steady {
		t.Error("what was said during the sleep counts")
	}
	d.ticks(int(peers.PresentFor/TickEvery) + 1)
	announcements()
	if !d.node.Status(d.now).Steady {
		t.Error("all are there again")
	}
}

// When an operator forces a new group on a member that was removed, the state machine continues from its current state.
func TestForceAfterARemoval(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	removed := wire.Notice{Group: 5, Raft: idA, Final: true, Term: math.MaxUint64}
	for name, before := range map[string]func(*desk){
		"removed": func(*desk) {},
		"pledged to another group": func(d *desk) {
			d.step(Saw{Peers: []Peer{{ID: "b", Addr: "b"}}})
			d.hear("b", wire.Announcement{ID: "b", Group: 8, Raft: idB, Formed: true})
			d.ticks(25)
			if d.node.Status(d.now).Group != 8 {
				t.Fatal("it has not pledged itself")
			}
		},
	} {
		s := stateOf(t)
		s.Snapshot.Metadata.Index, s.Hard.Commit = new(uint64(500)), new(uint64(500))
		d := newDesk(t, s)
		d.notify("b", removed)
		before(d)
		d.step(Force{Token: 1})
		d.ticks(20)
		d.step(Propose{Token: 2, Data: []byte("next")})
		if st := d.node.Status(d.now); st.Applied <= 501 || d.machine.n != 8 {
			t.Errorf("%s: applied %d, and the machine counts %d", name, st.Applied, d.machine.n)
		}
		again := newDesk(t, d.disk)
		again.ticks(20)
		if again.machine.n != 8 || again.node.Status(again.now).Applied <= 501 {
			t.Errorf("%s: after a restart the machine counts %d", name, again.machine.n)
		}
	}
}

// If all members that a sentinel knew were replaced while it was away, no peer that it trusts can tell it so. It then
// rejoins as a new member, unless the unknown peers still list a member that it knows.
func TestAllWereReplaced(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	for _, named := range []bool{true, false} {
		d := newDesk(t, stateOf(t))
		announcement := wire.Announcement{ID: "x", Addr: "x:1", Group: 5, Raft: idC + 1, Formed: true, InContact: true}
		if named {
			announcement.Peers = []wire.Neighbor{{ID: "b", Raft: idB}}
		}
		for range 12 {
			d.hear("x", announcement)
			d.ticks(int(peers.AnnounceEvery / TickEvery))
		}
		if still := d.disk.Meta.Raft == idA; still != named {
			t.Errorf("named %t: it is the member that it was: %t", named, still)
		}
	}
}

// A peer that was seen once counts toward the size of a new group, until an operator makes discovery forget it and it
// is really gone.
func TestForgottenPeersCountNoMore(t *testing.T) {
	d := newDesk(t, wire.State{Meta: wire.Meta{MyID: "a", Boot: 1}})
	d.step(Expect{Sentinels: 2})
	b := Peer{ID: "b", Addr: "b:1"}
	for range 100 { // x, y and z are only listed in a file, and never answer.
		d.step(Saw{Peers: []Peer{b, {ID: "x", Addr: "x:1"}, {ID: "y", Addr: "y:1"}, {ID: "z", Addr: "z:1"}}})
		d.hear("b", wire.Announcement{ID: "b", Addr: "b:1", Need: 2})
		d.ticks(20)
	}
	if s := d.node.Status(d.now); s.Need != 3 || s.Known != 5 || s.Group != 0 {
		t.Fatalf("with three that are gone: %+v", s)
	}
	if n := d.events(EventWaiting); n != 3 || !strings.Contains(d.got.Events[0].Text, "takes 3 sentinels, and of the 5") {
		t.Errorf("said %d times in 100 s: %v", n, d.got.Events)
	}
	d.step(Saw{Peers: []Peer{b}})
	d.ticks(200)
	if d.node.Status(d.now).Need != 3 {
		t.Error("who is not seen for a while counts no more")
	}
	d.step(Forgot{IDs: []string{"b", "x", "y", "z"}})
	d.step(Saw{Peers: []Peer{b, {ID: "x", Addr: "x:1"}}}) // Discovery shows x again.
	d.hear("b", wire.Announcement{ID: "b", Addr: "b:1", Need: 2})
	d.ticks(100)
	if s := d.node.Status(d.now); s.Need != 2 || s.Known != 3 || s.Group == 0 {
		t.Errorf("after they were forgotten: %+v", s)
	}
}

// A founder that restarts expects no sentinels until it has reached a watched server. Meanwhile it must not form a
// group alone.
func TestWhoExpectsNobodyFormsNoGroup(t *testing.T) {
	meta := wire.Meta{MyID: "a", Boot: 2, Group: 5, Raft: idA, Founder: "a", IsFounder: true}
	d := newDesk(t, wire.State{Meta: meta})
	d.step(Expect{Sentinels: 0})
	d.step(Saw{Peers: []Peer{{ID: "b", Addr: "b:1"}, {ID: "c", Addr: "c:1"}}})
	d.ticks(200)
	if d.node.Status(d.now).Formed {
		t.Error("it is a group")
	}
	d.step(Expect{Sentinels: 1})
	d.ticks(200)
	if d.node.Status(d.now).Formed {
		t.Error("it is a group of one of three")
	}
}
