package lifecycle

import (
	"testing"
	"time"

	"valkey/quorum/core/peers"
	"valkey/quorum/core/wire"
)

// firstTransition repeats the announcements once a second, and returns the first transition within 15 s and its time.
func firstTransition(l *Life, said ...wire.Announcement) (Transition, time.Duration) {
	for now := time.Duration(0); now <= 15*time.Second; now += time.Second {
		l.table.Observe(now, l.table.Self)
		for _, a := range said {
			l.table.Announced(&a)
		}
		l.table.Observe(now, l.table.Self)
		if next := l.Next(Log{}); next.Cause != None {
			return next, now
		}
	}
	return Transition{}, 0
}

func TestBootstrap(t *testing.T) {
	type said = []wire.Announcement
	formed := func(id string, group wire.GroupID) wire.Announcement {
		return wire.Announcement{ID: id, Addr: id, Group: group, Raft: wire.Identity(8), Formed: true}
	}
	founding := func(id string, applied uint64) wire.Announcement {
		return wire.Announcement{ID: id, Addr: id, Group: 7, Raft: wire.Identity(8), Founder: id, IsFounder: true,
			Applied: applied}
	}
	unbound := func(id string) wire.Announcement {
		return wire.Announcement{ID: id, Addr: id, Need: 2, Peers: []wire.Neighbor{{ID: "b", Heard: true}}}
	}
	seated := formed("x", 6)
	seated.Peers = []wire.Neighbor{{ID: "gone", Addr: "b", Raft: wire.Identity(10)}}
	for _, c := range []struct {
		name       string
		state      State
		expect     Expect
		discovered []string
		said       said
		want       Cause
		group      wire.GroupID
		after      time.Duration
	}{
		{"all are there", Unbound, Expect{2, 2}, nil, said{unbound("c")}, Found, 0, 0},
		{"fewer will do", Unbound, Expect{3, 2}, nil, said{unbound("c")}, Found, 0, settleFew},
		{"too few", Unbound, Expect{3, 3}, nil, said{unbound("c")}, None, 0, 0},
		{"alone", Unbound, Expect{1, 1}, nil, nil, Found, 0, settleAlone},
		{"a lower myid goes first", Unbound, Expect{2, 2}, nil, said{unbound("a")}, None, 0, 0},
		{"more state goes first", Unbound, Expect{2, 2}, nil, said{founding("c", 9)}, Pledge, 7, 0},

		{"a discovered group", Unbound, Expect{2, 2}, []string{"c"}, said{formed("c", 7)}, Join, 7, settleMin},
		{"the discovered one of two", Unbound, Expect{2, 2}, []string{"c"},
			said{formed("c", 7), formed("x", 6), formed("y", 6)}, Join, 7, settleMin},
		{"another fleet at a reused address", Unbound, Expect{2, 2}, nil, said{seated}, None, 0, 0},
		{"a seat, and no server to ask", Unbound, Expect{}, nil, said{seated}, Join, 6, settleMin},
		{"no seat, and no server to ask", Unbound, Expect{}, nil, said{formed("x", 6)}, None, 0, 0},
		{"another fleet does not count", Unbound, Expect{2, 2}, []string{"c"},
			said{unbound("c"), seated, formed("y", 6), formed("z", 6)}, Found, 0, settleFew},

		{"a founder of higher rank", Founding, Expect{3, 3}, nil, said{founding("a", 0)}, Abandon, 0, 0},
		{"a founder of lower rank", Founding, Expect{3, 3}, nil, said{founding("c", 0)}, None, 0, 0},
		{"a formed group", Founding, Expect{3, 3}, []string{"c"}, said{formed("c", 7)}, Abandon, 0, 0},

		{"a silent founder binds", Pledged, Expect{3, 3}, nil, said{unbound("c")}, None, 0, 0},
		{"a wiped founder", Pledged, Expect{3, 3}, nil, said{unbound("a")}, FounderWiped, 0, peers.RecentFor},
		{"most are elsewhere", Pledged, Expect{3, 3}, []string{"x", "y"}, said{formed("x", 6), formed("y", 6)},
			Outnumbered, 0, peers.RecentFor},
		{"an abandoned group", Pledged, Expect{3, 3}, nil, said{{ID: "a", Retired: []wire.GroupID{5}}}, GroupRetired, 0, 0},
		{"no member is left", Joining, Expect{3, 3}, nil, nil, NotAdmitted, 0, peers.RecentFor},
	} {
		l := lifeIn(c.state)
		l.SetExpect(c.expect)
		for _, id := range c.discovered {
			l.table.Discover(peers.Contact{ID: id, Addr: id})
		}
		if got, after := firstTransition(l, c.said...); got.Cause != c.want || got.Group != c.group || after != c.after {
			t.Errorf("%s: %+v after %v, want cause %d after %v", c.name, got, after, c.want, c.after)
		}
	}
}
