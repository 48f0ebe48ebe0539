package monitor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/internal/searched"
	"valkey/sentinel/ledger"
)

// TestAddedFieldsHaveNoSearchedWord checks that the fields which stock Sentinel lacks contain no word that scripts
// search for, such as s_down. The primary is healthy, and its replica is first disconnected and then down.
func TestAddedFieldsHaveNoSearchedWord(t *testing.T) {
	e, w := staged(t, "m", []string{"10.0.0.2"}, nothingMore)
	e.step(SetPrimary{Name: "m", Options: []Option{
		{Name: "crash-after-milliseconds", Value: "60000"}, {Name: "failover-budget", Value: "1", Value2: "60"},
		{Name: "max-lag-bytes", Value: "1"},
	}})
	delete(e.live, "10.0.0.2:6379")
	e.step(LinkDown{Link: e.link("10.0.0.2:6379"), Conn: Commands, Reason: "reset"})
	for _, flag := range []string{"disconnected", "s_down"} {
		replica, _ := e.mon.Replicas("m")
		record, _ := e.mon.Record("m")
		if !strings.Contains(replica[0][4].Value, flag) || !w.diagnosis.obstacle().Found() {
			t.Fatalf("the replica is not %s, or that is no obstacle: %v", flag, replica)
		}
		after := func(fields []Field, last string) []Field {
			return fields[slices.IndexFunc(fields, func(f Field) bool { return f.Name == last })+1:]
		}
		refusal := Field{"FAILOVER TO", w.chooser.Choose(0, false).Only(address("10.0.0.2:6379")).Unfit}
		for _, f := range slices.Concat(after(record, "parallel-syncs"), after(replica[0], "replica-announced"),
			[]Field{refusal}) {
			if word := searched.InSentinel(f.Name + " " + f.Value); word != "" {
				t.Errorf("scripts search for %q, which is in %v", word, f)
			}
		}
		e.advance(time.Minute)
	}
}

// TestFileThatNamesAReplica checks that a sentinel whose file names a replica as the primary moves to that replica's
// primary, and that CKQUORUM fails until then.
func TestFileThatNamesAReplica(t *testing.T) {
	e := &stage{t: t, leader: "S1", now: time.Second, book: ledger.New(), at: map[LinkID]string{}, quiet: []string{""}}
	e.live = map[string]string{"10.0.0.1:6379": "PONG", "10.0.0.2:6379": "PONG"}
	e.infos = map[string]string{
		"10.0.0.1:6379": "role:slave\r\nmaster_host:10.0.0.2\r\nmaster_port:6379\r\nmaster_link_status:up\r\n" +
			"master_replid:h2\r\nrun_id:" + strings.Repeat("1", 40),
		"10.0.0.2:6379": "role:master\r\nslave0:ip=10.0.0.1,port=6379\r\nmaster_replid:h2\r\nrun_id:" +
			strings.Repeat("2", 40),
	}
	e.mon = New(Config{ID: "S1", Level: ledger.LevelMax}, e.now)
	e.step(WatchPrimary{Name: "m", Addr: address("10.0.0.1:6379"), Quorum: 1})
	e.step(Standing{Formed: true, Leader: "S1", InContact: true, Members: []string{"S1"}})
	e.advance(time.Second)
	if u, _ := e.mon.Usable("m"); u.Group || !strings.HasSuffix(u.Why, "[primary-is-replica]") {
		t.Errorf("while clients are sent to a replica: %+v", u)
	}
	e.advance(35 * time.Second)
	if a, _ := e.mon.Address("m"); a != address("10.0.0.2:6379") {
		t.Errorf("the primary is %s", a)
	}
	if u, _ := e.mon.Usable("m"); !u.Group {
		t.Errorf("afterwards: %+v", u)
	}
}

// TestFirstSentinelAmongStockOnes checks that a failover counts as possible for a lone sentinel among stock ones, since
// it votes in their elections.
func TestFirstSentinelAmongStockOnes(t *testing.T) {
	e, _ := staged(t, "m", []string{"10.0.0.2"}, nothingMore)
	e.step(Standing{Need: 3, Known: 3})
	for _, n := range []string{"2", "3"} {
		at := "10.0.1." + n + ":26379"
		e.live[at], e.infos["probe "+at] = "PONG", "-ERR unknown subcommand"
		e.infos["view "+at] = "ip:10.0.0.1\r\nport:6379\r\nquorum:2"
		e.step(HelloHeard{Payload: "10.0.1." + n + ",26379,S" + n + ",0,m,10.0.0.1,6379,0"})
	}
	e.advance(time.Second)
	u, _ := e.mon.Usable("m")
	if !u.Group || !strings.Contains(u.Warnings, "stock sentinels S2 (10.0.1.2:26379), S3") {
		t.Errorf("%+v", u)
	}
}

// TestTemplateBesideAnOldLog starts a sentinel from a configuration file without saved state, and a Raft log that has a
// failover to 10.0.0.2.
func TestTemplateBesideAnOldLog(t *testing.T) {
	const first, second = "10.0.0.1:6379", "10.0.0.2:6379"
	follows := func(host string) string { return "role:slave\r\nmaster_port:6379\r\nmaster_host:" + host }
	for name, c := range map[string]struct {
		// infos has the INFO reply of each server that runs, by address.
		infos map[string]string
		wait  time.Duration
		want  string
	}{
		"the servers kept their roles": {map[string]string{first: follows("10.0.0.2"), second: "role:master"}, 0, second},
		"the servers were reset too":   {map[string]string{first: "role:master", second: follows("10.0.0.1")}, 0, first},
		"only a reset one runs":        {map[string]string{first: "role:master"}, time.Minute, first},
		"only a replica runs":          {map[string]string{first: follows("10.0.0.2")}, 0, second},
		"no server runs":               {nil, time.Minute, second},
	} {
		e := &stage{t: t, now: time.Second, at: map[LinkID]string{}, quiet: []string{""}, infos: c.infos}
		e.live = map[string]string{}
		for server := range c.infos {
			e.live[server] = "PONG"
		}
		file := []Settings{{Name: "m", Addr: address(first), Quorum: 2}}
		e.mon = New(Config{ID: "S1", Primaries: file, Templated: true}, e.now)
		e.step(Restored{Epoch: 1, Primaries: []*ledger.Primary{{
			Ref: ledger.Ref{Name: "m", Incarnation: 1}, Addr: address(second), ConfigEpoch: 1, Watchers: []string{"S1"},
			Deposed: []ledger.Deposed{{Addr: address(first)}},
		}}})
		e.advance(c.wait)
		if got, _ := e.mon.Address("m"); got != address(c.want) {
			t.Errorf("%s: the sentinel names %s, want %s", name, got, c.want)
		}
	}
}

func TestOtherUsers(t *testing.T) {
	const primary, replica = "10.0.0.1:6379", "10.0.0.2:6379"
	for name, tt := range map[string]struct {
		lines string
		warns bool
	}{
		"other users":            {"acl_digest:k-2", true},
		"the same users":         {"acl_digest:k-1", false},
		"another key":            {"acl_digest:j-2", false},
		"a stock server":         {"", false},
		"it is not the favorite": {"acl_digest:k-2\r\nslave_priority:200", false},
	} {
		e, _ := staged(t, "m", []string{"10.0.0.2", "10.0.0.3"}, func(n int) string {
			return "slave_priority:100\r\n" + []string{tt.lines, "acl_digest:k-1"}[n]
		})
		e.infos[primary] += "\r\nacl_digest:k-1"
		e.advance(25 * time.Second)
		if u, _ := e.mon.Usable("m"); !u.Group || strings.Contains(u.Warnings, replica+", whose users") != tt.warns {
			t.Errorf("%s: %+v", name, u)
		}
	}
}

// TestReplicatedUsersCauseNoWarning checks that ACL changes which reach both servers cause no warning, although the
// servers answer INFO at different moments.
func TestReplicatedUsersCauseNoWarning(t *testing.T) {
	e, w := staged(t, "m", []string{"10.0.0.2"}, func(int) string { return "slave_priority:100" })
	e.advance(time.Second)
	mismatched := false
	for n := range 100 {
		for _, addr := range []string{"10.0.0.1:6379", "10.0.0.2:6379"} {
			e.infos[addr] += fmt.Sprint("\r\nacl_digest:k-", n/2)
		}
		if n%2 == 0 {
			w.fleet.Primary.InfoSent = 0
			w.fleet.Timer.Touch()
		}
		e.advance(300 * time.Millisecond)
		mismatched = mismatched || w.fleet.Primary.UsersInDoubt()
		if u, _ := e.mon.Usable("m"); u.Warnings != "" {
			t.Fatalf("step %d: %s", n, u.Warnings)
		}
	}
	if !mismatched {
		t.Error("the sentinel has never seen a mismatch")
	}
}
