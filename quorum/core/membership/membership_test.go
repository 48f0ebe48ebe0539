package membership

import (
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/quorum/core/peers"
	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

// group describes the Raft group of a test case, as its leader, sentinel "a", has seen it for a while. Each letter in a
// string is one sentinel.
type group struct {
	voters, learners string
	silent, leaving  string
	untrusted        string
	// moved maps a learner to the address at which it was reached, which is that of another member.
	moved  map[rune]string
	policy Policy
	since  time.Duration
}

func identity(name rune) uint64 { return wire.Identity(2 * uint64(name)) }

// wanted returns the sorted names of the voters that the planner wants.
func (g group) wanted() string {
	var members []*roster.Member
	for _, name := range g.voters + g.learners {
		m := &roster.Member{Raft: identity(name), ID: string(name), Addr: string(name)}
		if strings.ContainsRune(g.leaving, name) {
			m.Leaving = roster.Removed
		}
		members = append(members, m)
	}
	r := roster.New(5, members...)
	r.Conf.Voters, r.Conf.Learners = r.Conf.Voters[:len(g.voters)], r.Conf.Voters[len(g.voters):]
	for _, name := range g.untrusted {
		r.Member(identity(name)).Addr = "elsewhere " + string(name)
	}
	table := peers.NewTable("a", nil, 0)
	self := peers.Self{Meta: wire.Meta{MyID: "a", Group: 5, Raft: identity('a')}, Roster: r, Leader: identity('a')}
	planner := NewPlanner(table, &g.policy)
	for _, now := range []time.Duration{0, g.since} {
		table.Observe(now, self)
		for _, m := range members[1:] {
			if !strings.Contains(g.silent, m.ID) {
				table.Heard(m.ID, m.Raft)
				p := table.Announced(&wire.Announcement{ID: m.ID, Group: 5, Raft: m.Raft, Formed: true})
				p.Reached = g.moved[rune(m.ID[0])]
			}
			planner.Track(m.Raft, true)
		}
		table.Observe(now, self)
	}
	var names []string
	for _, raft := range planner.Voters() {
		names = append(names, r.Member(raft).ID)
	}
	slices.Sort(names)
	return strings.Join(names, "")
}

func TestVoters(t *testing.T) {
	const s = time.Second
	three, five := Policy{Voters: 3}, Policy{Voters: 5}
	for _, c := range []struct {
		name, want string
		group      group
	}{
		{"1: a removed voter goes", "ab", group{voters: "abc", leaving: "c"}},
		{"1: unless no majority remains", "abc", group{voters: "abc", leaving: "c", silent: "b", since: s}},
		{"2: two learners at once", "abcde", group{voters: "abc", learners: "de"}},
		{"2: one beside an even number", "abc", group{voters: "ab", learners: "cd"}},
		{"2: one alone gains nothing", "abc", group{voters: "abc", learners: "d", policy: three, since: 20 * s}},
		{"2: not while a voter is silent", "abc", group{voters: "abc", learners: "de", silent: "c", since: s}},
		{"2: no untrusted majority", "a", group{voters: "a", learners: "bc", untrusted: "bc"}},
		{"2: but an untrusted minority", "abcde", group{voters: "abc", learners: "de", untrusted: "de"}},
		{"2: trusted learners first", "abd", group{voters: "ab", learners: "cd", untrusted: "c"}},
		{"2: a password trusts all", "abc",
			group{voters: "a", learners: "bc", untrusted: "bc", policy: Policy{Secret: true}}},
		{"3: a successor", "abd",
			group{voters: "abc", learners: "d", silent: "c", moved: map[rune]string{'d': "c"}, since: s}},
		{"3: not of a live voter", "abc",
			group{voters: "abc", learners: "d", moved: map[rune]string{'d': "c"}, since: s}},
		{"4: a stable learner", "abd", group{voters: "abc", learners: "d", silent: "c", since: 10 * s}},
		{"4: not before it is stable", "abc", group{voters: "abc", learners: "d", silent: "c", since: 9 * s}},
		{"5: the quorum asks for more", "abcd", group{voters: "abc", learners: "d", policy: five, since: 10 * s}},
		{"6: an even number", "abc", group{voters: "abcd", silent: "d", policy: five, since: 2 * s}},
		{"6: more than the quorum's", "abcd", group{voters: "abcde", silent: "e", policy: three, since: 5 * s}},
		{"6: not as many as the quorum's", "abcde",
			group{voters: "abcde", silent: "e", policy: five, since: time.Hour}},
		{"6: but at the operator's limit", "abcd",
			group{voters: "abcde", silent: "e", policy: Policy{Voters: 5, Forget: time.Hour}, since: time.Hour}},
		{"6: never below three", "abc",
			group{voters: "abc", silent: "c", policy: Policy{Forget: s}, since: time.Hour}},
		{"6: never without a majority", "abcd", group{voters: "abcd", silent: "cd", since: time.Hour}},
	} {
		if got := c.group.wanted(); got != c.want {
			t.Errorf("rule %s: %s, want %s", c.name, got, c.want)
		}
	}
}
