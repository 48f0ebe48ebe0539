package monitor

import (
	"strings"
	"testing"
	"time"

	"valkey/sentinel/ledger"
)

const (
	ourInfo = "\r\nfencing_epoch:0"
	// oldHello is that of a stock sentinel, which has the same name for the primary.
	oldHello = "10.0.9.7,26379,S7,0,m,10.0.0.1,6379,0"
)

// moving stages the primary A with the replicas B, which is ours, and C, which is not. from is the old server's host.
func moving(t *testing.T, from string) (*stage, *watch) {
	t.Helper()
	e, w := staged(t, "m", []string{"10.0.0.2", "10.0.0.3"}, nothingMore)
	e.infos[serverB] += ourInfo
	if from != "10.0.0.1" {
		e.infos[serverA] += ourInfo
	}
	e.advance(time.Minute)
	e.step(SetPrimary{Name: "m", Options: []Option{{Name: "move-from", Value: from, Value2: "6379"}}})
	e.quiet = nil
	e.advance(5 * time.Second)
	return e, w
}

func TestAFollowingFleetKeepsApart(t *testing.T) {
	e, w := moving(t, "10.0.0.1")
	e.overhear(serverA, oldHello)
	if listed := w.fleet.Listed(); len(listed) != 1 || listed[0].Addr.String() != serverB || len(w.fleet.Peers) > 0 {
		t.Errorf("%d replicas and %d sentinels are listed", len(listed), len(w.fleet.Peers))
	}
	e.expect(",m,10.0.0.1,6379,0,moving")
	e.overhear(serverA, oldHello+",moving")
	if len(w.fleet.Peers) != 1 {
		t.Error("a sentinel of the same move is not met")
	}
}

func TestOfTheOldServersOnlyThePrimaryGetsHellos(t *testing.T) {
	e, _ := moving(t, "10.0.0.1")
	e.out = nil
	e.advance(5 * time.Second)
	e.expect(serverA+" [[PUBLISH", serverB+" [[PUBLISH", "no "+serverC+" [[PUBLISH")
}

func TestAFollowingFleetIsNeverPromoted(t *testing.T) {
	e, w := moving(t, "10.0.0.1")
	e.end(serverA, "connection refused")
	e.advance(5 * time.Minute)
	if !w.fleet.AgreedDown() || e.said("+try-failover") || e.said("[SLAVEOF") {
		t.Error("the old server is not found down, or is replaced")
	}
	if why := e.field("failover-obstacle"); !strings.Contains(why, "[moving-in]") {
		t.Errorf("the obstacle is %q", why)
	}
}

func TestTheOldSidesFailoverIsFollowed(t *testing.T) {
	e, w := moving(t, "10.0.0.1")
	e.infos[serverC] += "\r\nrole:master\r\nmaster_replid:h2\r\nmaster_replid2:h1\r\nsecond_repl_offset:9"
	for _, step := range []struct{ hello, primary string }{
		{oldHello, serverA}, // A replica that someone has detached is no successor.
		{"10.0.9.7,26379,S7,1,other,10.0.0.3,6379,1", serverC},
		{oldHello, serverC}, // A late hello undoes nothing.
	} {
		e.overhear(serverB, step.hello)
		if got := w.fleet.Address().String(); got != step.primary || e.field("move-from") != got {
			t.Errorf("after %q the primary is %s, and move-from %s", step.hello, got, e.field("move-from"))
		}
	}
	if e.said("+convert-to-slave") {
		t.Error("an old server is demoted")
	}
}

func TestAHandOverByHandIsFollowed(t *testing.T) {
	e, w := moving(t, "10.0.0.1")
	e.infos[serverB] += "\r\nrole:master\r\nmaster_replid:h2\r\nmaster_replid2:h1\r\nsecond_repl_offset:9"
	e.advance(3 * time.Second)
	if !w.fleet.FollowsOld() {
		t.Fatal("a server is adopted while the old one takes writes")
	}
	e.infos[serverA] += "\r\nrole:slave\r\nmaster_host:10.0.0.2\r\nmaster_port:6379"
	e.advance(3 * time.Second)
	if got := w.fleet.Address().String(); got != serverB {
		t.Errorf("the primary is %s", got)
	}
}

// promoted is the INFO of a replica that has become a primary.
const promoted = "\r\nrole:master\r\nmaster_replid:h2\r\nmaster_replid2:h1\r\nsecond_repl_offset:9"

func TestAPromotionByHandIsFollowed(t *testing.T) {
	e, w := moving(t, "10.0.0.1")
	e.end(serverA, "connection refused")
	e.advance(time.Minute)
	if got := e.field("move-old-replicas"); got != serverC {
		t.Errorf("the old replicas are %q", got)
	}
	e.infos[serverC] += promoted
	e.advance(2 * time.Second)
	if got := w.fleet.Address().String(); got != serverC || !strings.Contains(e.field("warnings"), "[not-following]") {
		t.Errorf("the primary is %s, and the warnings are %q", got, e.field("warnings"))
	}
	e.advance(6 * time.Second)
	e.expect("[SLAVEOF 10.0.0.3 6379")
}

func TestAReplicaThatLeftEarlierIsOnlyNamed(t *testing.T) {
	e, w := moving(t, "10.0.0.1")
	e.infos[serverC] += promoted
	e.advance(5 * time.Second)
	e.end(serverA, "connection refused")
	e.advance(time.Minute)
	if got := w.fleet.Address().String(); got != serverA || e.field("move-other-primary") != serverC {
		t.Errorf("the primary is %s, and the other one %q", got, e.field("move-other-primary"))
	}
}

func TestTheOldSideMayUseNames(t *testing.T) {
	e, w := moving(t, "10.0.0.1")
	e.mon.world.Global.ResolveHostnames = false
	const heir, hello = "10.0.0.4:6379", "redis9,26379,S7,1,m,redis4,6379,1"
	e.live[heir], e.infos[heir] = "PONG", e.infos[serverC]+"\r\nrun_id:"+strings.Repeat("4", 40)
	e.infos[serverA] += "\r\nslave2:ip=redis4,port=6379,state=online"
	e.advance(10 * time.Second)
	e.expect("resolve redis4")
	if got := e.field("warnings"); !strings.Contains(got, "redis4:6379 (its name does not resolve)") {
		t.Errorf("the warnings are %q", got)
	}
	e.step(Resolved{Host: "redis4", IP: "10.0.0.4"})
	e.advance(3 * time.Second)
	e.infos[heir] += promoted
	e.overhear(serverB, hello)
	if got := w.fleet.Address().String(); got != heir {
		t.Errorf("the primary is %s", got)
	}
}

func TestAnUnknownSuccessorIsNamed(t *testing.T) {
	e, _ := moving(t, "10.0.0.1")
	const usual = "10.0.9.7,26379,S7,0,m,redis1,6379,0"
	e.overhear(serverB, usual)
	e.end(serverA, "connection refused")
	e.advance(time.Minute)
	for _, c := range []struct{ hello, want string }{{usual, ""}, {"10.0.9.7,26379,S7,1,m,redis4,6379,1", "redis4:6379"}} {
		e.overhear(serverB, c.hello)
		if got := e.field("move-other-primary"); got != c.want {
			t.Errorf("after %q the other primary is %q", c.hello, got)
		}
	}
}

func TestUnannouncedServersAreShownInAMove(t *testing.T) {
	for from, want := range map[string]int{"10.0.0.1": 1, "10.0.0.3": 1, "no": 0} {
		e, _ := moving(t, "10.0.0.1")
		e.overhear(serverA, oldHello)
		if !strings.Contains(e.field("warnings"), "[announced-to-old]") {
			t.Error("an announced server goes unnoticed")
		}
		e.infos[serverA] += ourInfo
		e.infos[serverB] += "\r\nreplica_announced:0"
		e.infos[serverC] += "\r\nreplica_announced:0"
		e.advance(2 * time.Second)
		port := map[bool]string{false: "6379", true: "one"}[from == "no"]
		e.step(SetPrimary{Name: "m", Options: []Option{{Name: "move-from", Value: from, Value2: port}}})
		if rows, _ := e.mon.Replicas("m"); len(rows) != want {
			t.Errorf("with move-from %s, %d replicas are shown", from, len(rows))
		}
	}
}

func TestTheOldServerAfterTheEndOfTheMove(t *testing.T) {
	const strict = "\r\nmin_sync_replicas:1"
	for name, c := range map[string]struct {
		isStopped   bool
		fleet, back string
		listed      int
		isKnown     bool
	}{
		"it boots again":         {true, strict, "", 1, true},
		"it was kept on purpose": {false, strict, "", 2, false},
		"going back by hand":     {true, "", "", 2, true},
		"its address is reused":  {true, strict, ourInfo + strict, 2, false},
	} {
		e, w := moving(t, "10.0.0.3")
		e.infos[serverB] += c.fleet
		if c.isStopped {
			e.end(serverC, "connection refused")
		}
		e.step(SetPrimary{Name: "m", Options: []Option{{Name: "move-from", Value: "no", Value2: "one"}}})
		e.advance(time.Minute)
		e.live[serverC], e.infos[serverC] = "PONG", e.infos[serverC]+c.back
		e.advance(time.Minute)
		isWarned := strings.Contains(e.field("warnings"), "[old-server-back]")
		if n := len(w.fleet.Listed()); n != c.listed || isWarned != (n == 1) || (e.field("moved-from") != "") != c.isKnown {
			t.Errorf("%s: %d are listed, warned is %t, and moved-from %q", name, n, isWarned, e.field("moved-from"))
		}
	}
}

func TestTheOldServerAfterTheCutOver(t *testing.T) {
	for info, c := range map[string]struct {
		state     string
		isOrdered bool
	}{
		"":                     {"linked", false},
		"master_host:10.0.0.2": {"linked", true},
		"master_port:0":        {"unlinked", false},
		"role:master":          {"writable", false},
	} {
		e, w := moving(t, "10.0.0.3")
		e.infos[serverC] += "\r\nslave_priority:1\r\n" + info
		e.advance(5 * time.Minute)
		if state, isOrdered := e.field("move-old-server"), e.said("send "+serverC+" [[MULTI"); state != c.state ||
			isOrdered != c.isOrdered {
			t.Errorf("with %q it is %s, and ordered: %t", info, state, isOrdered)
		}
		if best := w.chooser.Choose(0, true).Best; best.Addr.String() != serverB {
			t.Errorf("with %q it is the candidate", info)
		}
		e.overhear(serverC, oldHello)
		if !strings.Contains(e.field("warnings"), "[old-sentinels]") {
			t.Errorf("with %q its sentinels go unnoticed", info)
		}
	}
}

func TestAnUndoneReplicaofIsTold(t *testing.T) {
	const elsewhere = "role:slave\r\nmaster_host:10.0.7.7\r\nmaster_port:6379"
	for _, c := range []struct{ server, info, want string }{
		{serverA, elsewhere, "REPLICAOF 10.0.7.7:6379 on " + serverA},
		{serverB, elsewhere, "REPLICAOF 10.0.7.7:6379 on " + serverB},
		{serverB, "role:master", "REPLICAOF NO ONE on " + serverB},
		{serverB, "role:master\r\nrun_id:" + strings.Repeat("7", 40), ""},
		{serverB, "role:master\r\nfencing_epoch:1", ""},
	} {
		e, _ := staged(t, "m", []string{"10.0.0.2"}, nothingMore)
		e.advance(time.Minute)
		usual := e.infos[c.server]
		e.infos[c.server] += "\r\n" + c.info
		e.advance(11 * time.Second)
		e.infos[c.server] = usual
		e.advance(11 * time.Second)
		if got, _, _ := strings.Cut(e.field("undone"), " has been"); got != c.want {
			t.Errorf("%q on %s is told as %q", c.info, c.server, got)
		}
		e.advance(time.Hour)
		if got := e.field("undone"); got != "" {
			t.Errorf("after an hour: %q", got)
		}
	}
}

func TestAFormerPrimaryIsListedWhateverItAnnouncedBeforeItLed(t *testing.T) {
	e, w := staged(t, "m", []string{"10.0.0.2"}, nothingMore)
	e.advance(time.Minute)
	w.fleet.Primary.Announced = false
	w.fleet.SwitchTo(w.fleet.Replicas[0].Addr)
	if listed, _ := e.mon.Replicas("m"); len(listed) != 1 {
		t.Errorf("%d replicas are listed", len(listed))
	}
}

func TestADoubtfulHeirIsOnlyWarnedOf(t *testing.T) {
	for name, infos := range map[string]struct{ heir, own string }{
		"restarted": {heir: "\r\nrun_id:" + strings.Repeat("7", 40)},
		"behind":    {own: "\r\nslave_repl_offset:1000000"},
	} {
		e, w := moving(t, "10.0.0.1")
		e.infos[serverB] += infos.own
		e.end(serverA, "connection refused")
		e.advance(time.Minute)
		e.infos[serverC] += promoted + infos.heir
		e.advance(time.Minute)
		if got := w.fleet.Address().String(); got != serverA || e.field("move-other-primary") != serverC {
			t.Errorf("%s: the primary is %s, and the warnings are %q", name, got, e.field("warnings"))
		}
	}
}

func TestAnotherOldPrimaryIsWarnedOfAfterTheCutOver(t *testing.T) {
	e, _ := moving(t, "10.0.0.9")
	e.infos[serverC] += promoted
	e.advance(time.Minute)
	if got := e.field("warnings"); !strings.Contains(got, "[old-primary-left]") {
		t.Errorf("the warnings are %q", got)
	}
}

func TestAnOldReplicaThatIsDownStaysWatchedForADay(t *testing.T) {
	e, w := moving(t, "10.0.0.9")
	isWatched := func() bool { return w.fleet.Replica(ledger.Addr{Host: "10.0.0.3", Port: 6379}) != nil }
	e.infos[serverA] = strings.ReplaceAll(e.infos[serverA], "ip=10.0.0.3,", "ip=10.0.0.2,")
	e.infos[serverC] += "\r\nmaster_host:10.0.0.9\r\nmaster_link_status:down"
	e.advance(time.Minute)
	e.end(serverC, "connection refused")
	e.advance(5 * time.Minute)
	if !isWatched() {
		t.Fatal("it is forgotten, and could return with frozen data")
	}
	w.fleet.Replica(ledger.Addr{Host: "10.0.0.3", Port: 6379}).InfoAt -= 24 * time.Hour
	e.advance(time.Minute)
	if isWatched() {
		t.Error("it is watched for ever")
	}
}

func TestAServerThatMissedTheCutOverIsShownUntilItIsStrict(t *testing.T) {
	for minSync, want := range map[string]int{"0": 2, "1": 1} {
		e, _ := staged(t, "m", []string{"10.0.0.2", "10.0.0.3"}, nothingMore)
		for _, s := range []string{serverA, serverB, serverC} {
			e.infos[s] += ourInfo
		}
		e.step(SetPrimary{Name: "m", Options: []Option{{Name: "move-from", Value: "10.0.0.9", Value2: "6379"}}})
		e.advance(time.Minute)
		e.infos[serverC] += "\r\nreplica_announced:0\r\nmin_sync_replicas:" + minSync
		e.advance(time.Minute)
		if rows, _ := e.mon.Replicas("m"); len(rows) != want {
			t.Errorf("with min-sync-replicas %s, %d replicas are shown", minSync, len(rows))
		}
	}
}
