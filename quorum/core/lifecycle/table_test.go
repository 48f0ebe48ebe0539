package lifecycle

import (
	"os"
	"slices"
	"strings"
	"testing"

	"valkey/quorum/core/peers"
	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

var stateNames = map[string]State{
	"Unbound": Unbound, "Founding": Founding, "Pledged": Pledged, "Joining": Joining, "Member": Member,
	"Removed": Removed, "Halted": Halted, "Switching": Switching, "bound": bound,
}

var causeNames = map[string]Cause{
	"Found": Found, "Pledge": Pledge, "Join": Join, "Form": Form, "Admit": Admit, "Abandon": Abandon,
	"GroupRetired": GroupRetired, "FounderWiped": FounderWiped, "Outnumbered": Outnumbered, "NotAdmitted": NotAdmitted,
	"Superseded": Superseded, "Yield": Yield, "Dissolve": Dissolve, "GroupEnded": GroupEnded, "Estranged": Estranged,
	"Overtaken": Overtaken, "RolledBack": RolledBack, "Evict": Evict, "Remove": Remove, "Recover": Recover,
	"Force": Force, "Halt": Halt,
}

func parseStates(cell string) (set State) {
	names, inverted := strings.CutPrefix(cell, "any but ")
	for name := range strings.SplitSeq(names, ", ") {
		set |= stateNames[name]
	}
	if inverted {
		return ^set
	}
	return set
}

func TestDesignShowsTheRules(t *testing.T) {
	design, err := os.ReadFile("../../DESIGN.md")
	if err != nil {
		t.Fatal(err)
	}
	var shown [len(Rules)]Rule
	for line := range strings.Lines(string(design)) {
		if cells := strings.Split(strings.TrimPrefix(line, "| "), " | "); len(cells) == 4 {
			name, retires := strings.CutSuffix(cells[0], " †")
			shown[causeNames[name]] = Rule{From: parseStates(cells[1]), To: parseStates(cells[2]), Retires: retires}
		}
	}
	for cause, rule := range Rules {
		rule.Reason = ""
		if Cause(cause) != None && (shown[cause] != rule || rule.From == 0) {
			t.Errorf("transition %d is %+v, and DESIGN.md shows %+v", cause, rule, shown[cause])
		}
	}
}

// lifeIn returns the Life of a sentinel named "b" that is in the given state. Its group id is 5, unless that state has
// no group.
func lifeIn(state State) *Life {
	self := peers.Self{Meta: wire.Meta{MyID: "b", Boot: 3}}
	if state&(Unbound|Removed) == 0 {
		self.Group = 5
		self.Raft = wire.Identity(2)
		self.Founder = "a"
		self.Late = state == Joining
	}
	if state == Founding {
		self.Founder, self.IsFounder = "b", true
	}
	if state == Member {
		self.Roster = roster.New(5, &roster.Member{Raft: self.Raft, ID: "b", Addr: "b"})
	}
	table, drawn := peers.NewTable("b", nil, 0), uint64(100)
	table.Observe(0, self)
	l := New(wire.State{Meta: self.Meta}, table, func() uint64 { drawn += 2; return drawn })
	l.State, l.Target = state, state
	return l
}

// What a transition writes must bring a restarted process into the same state. Otherwise a crash would act as a
// transition that Rules does not have.
func TestEveryTransitionSurvivesARestart(t *testing.T) {
	for name, cause := range causeNames {
		for from := State(1); from != 0 && cause != Admit && cause != Halt; from <<= 1 {
			l, rule := lifeIn(from), Rules[cause]
			old := l.Meta
			meta, first, ok := l.Begin(Transition{Cause: cause, Group: 9, Founder: "x"}, 0)
			if ok != (from&rule.From != 0) || !ok && l.State != from {
				t.Errorf("%s from %08b: allowed %v, now in %08b", name, from, ok, l.State)
			}
			if !ok {
				continue
			}
			if a := l.Announcement(Log{}); a.Group != 0 || len(a.Retired) > 0 {
				t.Errorf("%s: announces %+v before it is durable", name, a)
			}
			disk := wire.State{Meta: meta}
			if first != nil {
				disk.Snapshot = wire.Ensure(&disk.Snapshot)
			}
			want := rule.To
			if want == Removed {
				want = Unbound
			}
			l.Commit(meta)
			if l.State != rule.To || New(disk, l.table, nil).State != want || disk.Check() != nil {
				t.Errorf("%s from %08b: in %08b with %+v", name, from, l.State, meta)
			}
			if slices.Contains(meta.Retired, 5) != rule.Retires || cause != Form && old.Raft != 0 && meta.Raft == old.Raft {
				t.Errorf("%s: %+v became %+v", name, old, meta)
			}
		}
	}
}

func TestRetiredGroupsAreBounded(t *testing.T) {
	l := lifeIn(Member)
	l.Meta.Retired = make([]wire.GroupID, wire.HistoryMax)
	meta, _, _ := l.Begin(Transition{Cause: Dissolve}, 0)
	if len(meta.Retired) != wire.HistoryMax || meta.Retired[wire.HistoryMax-1] != 5 {
		t.Errorf("retired: %v", meta.Retired)
	}
}
