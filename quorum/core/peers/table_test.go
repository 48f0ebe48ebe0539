package peers

import (
	"fmt"
	"testing"
	"time"

	"valkey/quorum/core/roster"
	"valkey/quorum/core/wire"
)

const idA, idB = 1<<62 + 1, 1<<62 + 2

// tableOfA returns the table of member a, in a group with b.
func tableOfA(static ...Contact) *Table {
	t := NewTable("a", static, 0)
	r := roster.New(5, &roster.Member{Raft: idA, ID: "a", Addr: "a"}, &roster.Member{Raft: idB, ID: "b", Addr: "b"})
	t.Observe(time.Second, Self{Meta: wire.Meta{MyID: "a", Group: 5, Raft: idA}, Roster: r})
	return t
}

func TestStatusFollowsSilence(t *testing.T) {
	table := tableOfA()
	if got := table.Members[1].Status; got != Absent {
		t.Errorf("a member that was never heard has status %d", got)
	}
	table.Heard("b", idB)
	for _, c := range []struct {
		silence time.Duration
		want    Status
	}{{ActiveFor - 1, Active}, {ActiveFor, Present}, {PresentFor, Recent}, {RecentFor, Absent}, {time.Hour, Absent}} {
		table.Observe(time.Second+c.silence, table.Self)
		if m := table.Members[1]; m.Status != c.want || m.Silence != c.silence {
			t.Errorf("after %v: %+v, want status %d", c.silence, m, c.want)
		}
	}
}

// Announcing a member's address proves nothing: the newcomer must have answered there.
func TestMemberIsLostToASentinelReachedAtItsAddress(t *testing.T) {
	for reached, want := range map[string]Status{"b": Lost, "": Absent, "elsewhere": Absent} {
		table := tableOfA()
		for range 4 {
			table.Announced(&wire.Announcement{ID: "x", Addr: "b", Group: 5, Raft: idB + 1}).Reached = reached
			table.Observe(table.Now+time.Second, table.Self)
		}
		if got := table.Members[1].Status; got != want {
			t.Errorf("reached at %q: status %d, want %d", reached, got, want)
		}
	}
}

func TestTableIsBounded(t *testing.T) {
	for limit, table := range map[int]*Table{knownMax: tableOfA(), excludedMax: tableOfA(Contact{ID: "b"})} {
		table.Heard("b", idB)
		for i := range uint64(3 * identitiesMax) {
			id := fmt.Sprint("p", i)
			table.Announced(&wire.Announcement{ID: id, Addr: id, Group: 5, Raft: idB + 1 + i})
			table.Heard(id, idB+1+i)
			table.Forget(fmt.Sprint("q", i))
		}
		if len(table.known) != limit || len(table.identities) > identitiesMax || len(table.forgotten) > knownMax {
			t.Errorf("%d peers, %d identities, %d forgotten", len(table.known), len(table.identities), len(table.forgotten))
		}
		if !table.IsActive(idB) {
			t.Error("strangers have pushed a member out")
		}
	}
}

// A sentinel that was forgotten while its promise to join the group was in flight still becomes a member, so its
// announcements must be accepted.
func TestForgottenMemberIsHeard(t *testing.T) {
	table := NewTable("a", nil, 0)
	table.Forget("b")
	table.Observe(time.Second, tableOfA().Self)
	if table.Announced(&wire.Announcement{ID: "b"}) == nil {
		t.Error("its announcement is not taken")
	}
}
