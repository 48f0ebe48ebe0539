package monitor

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
)

// staged returns a sentinel that leads its group and watches a primary at 10.0.0.1, with replicas at the given hosts.
// All servers have the replication id h1. more(n) returns extra INFO lines for replica n.
func staged(t *testing.T, name string, replicas []string, more func(n int) string) (*stage, *watch) {
	t.Helper()
	e := &stage{t: t, leader: "S1", now: time.Second, book: ledger.New(), at: map[LinkID]string{}, quiet: []string{""}}
	e.live, e.infos = map[string]string{"10.0.0.1:6379": "PONG"}, map[string]string{}
	info := "role:master\r\nmaster_replid:h1\r\nrun_id:" + strings.Repeat("1", 40)
	for n, host := range replicas {
		info += fmt.Sprintf("\r\nslave%d:ip=%s,port=6379,state=online", n, host)
		e.live[host+":6379"] = "PONG"
		e.infos[host+":6379"] = "role:slave\r\nmaster_host:10.0.0.1\r\nmaster_port:6379\r\nmaster_link_status:up\r\n" +
			fmt.Sprintf("master_replid:h1\r\nrun_id:%040d\r\n", n) + more(n)
	}
	e.infos["10.0.0.1:6379"] = info
	e.mon = New(Config{ID: "S1", Level: ledger.LevelMax, Global: Global{ResolveHostnames: true}}, e.now)
	e.step(WatchPrimary{Name: name, Addr: address("10.0.0.1:6379"), Quorum: 1})
	e.step(Standing{Formed: true, Leader: "S1", InContact: true, Members: []string{"S1"}})
	return e, e.mon.watches[name]
}

func nothingMore(int) string { return "" }

func TestNameIsLimited(t *testing.T) {
	m := New(Config{ID: "S1"}, time.Second)
	long := WatchPrimary{Name: strings.Repeat("n", nameBytesMax), Addr: address("10.0.0.1:6379"), Quorum: 1}
	if err := m.add(long); err != nil {
		t.Errorf("a name of the longest length: %v", err)
	}
	long.Name += "n"
	if err := m.add(long); !errors.Is(err, ErrBadValue) {
		t.Errorf("a name that is too long: %v", err)
	}
}

func TestUnusedHostsAreForgotten(t *testing.T) {
	m := New(Config{ID: "S1", Global: Global{ResolveHostnames: true}}, time.Second)
	m.watch(Settings{Name: "m", Addr: address("primary:6379"), Quorum: 1})
	m.Step(Resolved{Host: "primary", IP: "10.0.0.1"}, time.Second)
	for n := range hostsMax {
		m.Step(Resolved{Host: fmt.Sprintf("h%d", n), IP: "10.0.0.2"}, time.Second)
	}
	if known := m.world.Hosts; len(known) > hostsMax || known["primary"] == "" {
		t.Errorf("%d names are remembered, the primary's is %q", len(known), known["primary"])
	}
}

// TestEvidenceFitsAnEntry checks that the ledger's Candidate record, which lists the replicas considered for promotion,
// stays within its size limit. It uses more replicas than the record can list, all with the longest host names.
func TestEvidenceFitsAnEntry(t *testing.T) {
	var names []string
	for n := range 270 {
		names = append(names, fmt.Sprintf("%s%04d", strings.Repeat("h", hosts.BytesMax-4), n))
	}
	_, w := staged(t, strings.Repeat("m", nameBytesMax), names, func(n int) string {
		if n == len(names)-1 {
			return ""
		}
		return "master_link_down_since_seconds:3600" // This causes the exclusion with the longest text.
	})
	c := w.chooser.Choose(0, false)
	records, err := ledger.Decode(ledger.Encode(&ledger.Candidate{Ref: w.fleet.Agreed.Ref, Considered: c.Evidence()}))
	if err != nil {
		t.Fatal(err)
	}
	best := func(s ledger.Seen) bool { return s.Addr.Host == names[len(names)-1] && s.Excluded == "" }
	if list := records[0].(*ledger.Candidate).Considered; len(list) != 256 || !slices.ContainsFunc(list, best) {
		t.Errorf("the entry lists %d replicas, or lacks the best", len(list))
	}
}

func TestServerOfNewerEpochIsNoCandidate(t *testing.T) {
	_, w := staged(t, "m", []string{"10.0.0.2"}, func(int) string { return "role_epoch:7" })
	for epoch, fit := range map[ledger.Epoch]bool{6: false, 7: true, 8: true} {
		w.fleet.Agreed.Failover = &ledger.Failover{Epoch: epoch}
		if c := w.chooser.Choose(0, false); (c.Best != nil) != fit {
			t.Errorf("in epoch %d: %+v", epoch, c.Evidence())
		}
	}
}

func TestOnlyForceTakesAReplicaThatHasMissedACommand(t *testing.T) {
	for outlook, forcible := range map[string]bool{"missed=true": true, "": false} {
		_, w := staged(t, "m", []string{"10.0.0.2"}, func(int) string {
			return "slave_priority:0\r\nfailover_outlook:" + outlook
		})
		if c := w.chooser.Choose(0, false); c.Best != nil {
			t.Errorf("with %q it would be promoted", outlook)
		}
		if c := w.chooser.Choose(0, true); (c.Best != nil) != forcible {
			t.Errorf("with %q and FORCE: %+v", outlook, c.Evidence())
		}
	}
}

// TestReplicaThatHasMissedACommandOutranksAnEmptyPrimary checks that such a replica replaces a primary that restarted
// empty, but not one that restarted from an older file, which may have what the replica lacks.
func TestReplicaThatHasMissedACommandOutranksAnEmptyPrimary(t *testing.T) {
	const olderFile = "rdb_last_load_keys_loaded:5\r\ndb0:keys=5,expires=0"
	for loaded, promoted := range map[string]bool{"rdb_last_load_keys_loaded:0": true, olderFile: false} {
		e, w := staged(t, "m", []string{"10.0.0.2"}, nothingMore)
		e.advance(11 * time.Second)
		e.infos["10.0.0.2:6379"] += "slave_priority:0\r\nfailover_outlook:missed=true\r\nslave_repl_offset:900\r\n" +
			"replica_keeps_data_seconds:60\r\ndb0:keys=9,expires=0"
		e.infos["10.0.0.1:6379"] = "role:master\r\nmaster_replid:h2\r\nrun_id:" + strings.Repeat("2", 40) + "\r\n" + loaded
		e.advance(11 * time.Second)
		if left := w.fleet.Agreed.Failover != nil || w.fleet.Agreed.Addr.Host == "10.0.0.2"; left != promoted {
			t.Errorf("with %q the replica takes over: %t", loaded, left)
		}
	}
}

func TestReplicaThatRefusesInfoIsNoCandidate(t *testing.T) {
	e, w := staged(t, "m", []string{"10.0.0.2"}, nothingMore)
	if why := w.chooser.Obstacle(); why.Found() {
		t.Fatal(why)
	}
	e.infos["10.0.0.2:6379"] = "-NOPERM"
	e.advance(11 * time.Second)
	if !w.chooser.Obstacle().Found() {
		t.Error("it would be promoted")
	}
}

// TestOnlyTheAgreedPrimaryHasHistories checks that a server's replication id proves nothing about a replica if only an
// old configuration file names that server as the primary. That server may have restarted without its data.
func TestOnlyTheAgreedPrimaryHasHistories(t *testing.T) {
	m := New(Config{ID: "S1"}, time.Second)
	agreed := func(host string) *ledger.Primary {
		ref := ledger.Ref{Name: "m", Incarnation: 1}
		return &ledger.Primary{Ref: ref, Addr: address(host + ":6379"), ConfigEpoch: 1, Watchers: []string{"S1"}}
	}
	w := m.watch(Settings{Name: "m", Addr: address("10.0.0.1:6379"), Quorum: 1})
	says := func(history string) {
		w.fleet.Primary.ReplID, w.fleet.Answered = history, w.fleet.Primary
		w.run()
	}
	holds := func(when string, want ...string) {
		t.Helper()
		if got := w.survey.Histories; !slices.Equal(got, want) {
			t.Errorf("%s the histories are %v, not %v", when, got, want)
		}
	}
	says("old")
	holds("before anything is agreed")
	m.Step(Applied{Changes: []ledger.Change{{Record: &ledger.Watch{}, Primary: agreed("10.0.0.2")}}}, time.Second)
	holds("when another is agreed")
	says(strings.Repeat("h", ledger.LineageBytesMax+1))
	holds("when its history has a longer id than the group takes")
	says("new")
	holds("when that has spoken", "new")
	m.Step(Restored{Primaries: []*ledger.Primary{agreed("10.0.0.3")}}, time.Second)
	holds("when the ledger has moved on unseen")
	w.fleet.Primary.ReplID = "newer"
	m.Step(Applied{Changes: []ledger.Change{{Record: &ledger.Watch{}, Primary: agreed("10.0.0.3")}}}, time.Second)
	holds("when what was heard before is agreed", "newer")
}

func TestStandingNamesItsObstacle(t *testing.T) {
	for code, s := range map[string]Standing{
		"[group-listening]":     {Need: 1, Known: 1},
		"[no-group]":            {Need: 3, Known: 1},
		"[no-leader]":           {Formed: true},
		"[no-leader-slow-disk]": {Formed: true, DiskSlow: true},
		"[other-disks-stuck]":   {Formed: true, InContact: true, OtherDisksStuck: true},
		"[disk-stuck]":          {Formed: true, InContact: true, DiskStuck: true},
	} {
		if why := s.Trouble(); !strings.HasSuffix(why, code) {
			t.Errorf("%+v: %q is not %s", s, why, code)
		}
	}
	if why := (Standing{Formed: true, InContact: true, DiskSlow: true}).Trouble(); why != "" {
		t.Errorf("a slow disk is an obstacle: %s", why)
	}
}

// idle returns a healthy fleet whose replicas were connected at different times.
func idle(t *testing.T) (*stage, *watch) {
	t.Helper()
	e, w := staged(t, "m", []string{"10.0.0.2", "10.0.0.3"}, nothingMore)
	for _, replica := range []string{"10.0.0.2:6379", "10.0.0.3:6379"} {
		e.advance(1370 * time.Millisecond)
		e.step(LinkDown{Link: e.link(replica), Conn: Commands})
	}
	e.advance(3 * time.Second)
	return e, w
}

func TestIdleMonitorWakesOncePerSecond(t *testing.T) {
	e, w := idle(t)
	wakes := 0
	for end := e.now + time.Minute; e.now < end; wakes++ {
		for s := range w.fleet.Servers {
			s.HeardHello()
		}
		e.now = e.mon.Deadline()
		e.step(Tick{})
	}
	if infos := 3 * 6; wakes > 61+infos {
		t.Errorf("it woke %d times in a minute", wakes)
	}
}

func TestLookingAtAHealthyFleetAllocatesNothing(t *testing.T) {
	_, w := idle(t)
	if n := testing.AllocsPerRun(10, func() { w.diagnosis.lookAt = 0; w.run() }); n != 0 {
		t.Errorf("a run allocates %v times", n)
	}
}
