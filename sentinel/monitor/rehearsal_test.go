package monitor

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/protocol/outlook"
	"valkey/sentinel/warning"
)

const (
	serverA = "10.0.0.1:6379"
	serverB = "10.0.0.2:6379"
	serverC = "10.0.0.3:6379"

	wrongPassword = "-WRONGPASS invalid username-password pair"
	dropped       = "-dial tcp: i/o timeout"
)

// script holds the answers that the simulated servers of a test stage give. It has the same keys as stage.infos.
type script map[string]string

// rehearsing stages three servers that support rehearsals and have min-replicas-to-write set to minReplicas, and lets
// the first rounds pass.
func rehearsing(t *testing.T, minReplicas int, answers script) *stage {
	t.Helper()
	told := outlook.Outlook{Rehearses: true, Changes: 1, MinReplicas: int64(minReplicas)}
	ours := "master_failover_state:no-failover\r\n" + outlook.Field + ":" + told.String()
	e, _ := staged(t, "m", []string{"10.0.0.2", "10.0.0.3"}, func(int) string { return ours })
	e.infos[serverA] += "\r\n" + ours
	for key, text := range answers {
		e.infos[key] += text
	}
	e.advance(15 * time.Second)
	return e
}

func link(from, to string) string { return "link " + from + " " + to }

func (e *stage) field(name string) string {
	record, _ := e.mon.Record("m")
	if i := slices.IndexFunc(record, func(f Field) bool { return f.Name == name }); i >= 0 {
		return record[i].Value
	}
	return ""
}

func TestVerdictFollowsTheRehearsal(t *testing.T) {
	const denied, renamed = "-NOPERM no permissions", "-ERR unknown command 'x'"
	between := func(why string) script { return script{link(serverB, serverC): why, link(serverC, serverB): why} }
	both := func(key, text string) script {
		return script{fmt.Sprintf(key, serverB): text, fmt.Sprintf(key, serverC): text}
	}
	preferredIsCut := script{link(serverC, serverB): dropped, serverB: "\r\nslave_priority:1"}
	walled := between(dropped) // This sentinel shares a machine with B, so it cannot reach C either.
	walled["visit "+serverC] = "i/o timeout"
	renames := script{"refuse " + serverB + " CONFIG": renamed}
	fullWithTLS := both("%s", "\r\nconnected_clients:95\r\nmaxclients:100")
	maps.Copy(fullWithTLS, between("-TLS handshake: EOF"))
	maps.Copy(fullWithTLS, both("visit %s", "read: connection reset by peer"))
	for name, c := range map[string]struct {
		minReplicas       int
		answers           script
		obstacle, warning *warning.Kind
	}{
		"all is well":             {minReplicas: 1},
		"a firewall":              {1, between(dropped), warning.NoNewLinks, warning.RehearsalFailed},
		"a firewall around both":  {1, walled, warning.NoNewLinks, warning.RehearsalFailed},
		"a firewall, no minimum":  {0, between(dropped), nil, warning.RehearsalFailed},
		"a stale primaryauth":     {1, between(wrongPassword), warning.NoNewLinks, warning.StaleLogin},
		"no right to PSYNC":       {1, between(denied), warning.NoNewLinks, warning.RehearsalFailed},
		"another server answers":  {1, between("0123"), warning.NoNewLinks, warning.RehearsalFailed},
		"a lasting silence":       {1, between("-" + outlook.Silence), warning.NoNewLinks, warning.RehearsalFailed},
		"maxclients":              {1, between("-ERR max number of clients reached"), nil, warning.RehearsalFailed},
		"maxclients with TLS":     {1, fullWithTLS, nil, warning.RehearsalFailed},
		"TLS on one side only":    {1, between("-EOF"), warning.NoNewLinks, warning.RehearsalFailed},
		"stock targets":           {minReplicas: 1, answers: between(outlook.Unchecked)},
		"one direction":           {1, script{link(serverC, serverB): dropped}, nil, warning.RehearsalFailed},
		"the primary's login":     {1, script{link(serverA, serverB): wrongPassword}, nil, warning.StaleLogin},
		"the preferred is cut":    {1, preferredIsCut, nil, warning.RehearsalFailed},
		"one renames":             {0, renames, nil, warning.RehearsalFailed},
		"so it could not follow":  {1, renames, warning.NoNewLinks, warning.RehearsalFailed},
		"all rename":              {0, both("refuse %s CONFIG", renamed), warning.PromotionRenamed, warning.RehearsalFailed},
		"all deny EXEC":           {0, both("refuse %s EXEC", denied), warning.PromotionDenied, warning.RehearsalFailed},
		"all deny SUBSCRIBE":      {0, both("refuse %s SUBSCRIBE", denied), nil, warning.RehearsalFailed},
		"all want a password":     {0, both("refuse %s MULTI", "-NOAUTH"), warning.NoNewLinks, warning.StaleLogin},
		"all have a bad issuer":   {0, both("visit %s", "x509: untrusted"), warning.NoNewLinks, warning.RehearsalFailed},
		"all are loading a while": {answers: both("refuse %s SLAVEOF", "-LOADING")},
	} {
		e := rehearsing(t, c.minReplicas, c.answers)
		u, _ := e.mon.Usable("m")
		has := func(text string, k *warning.Kind) bool {
			return k == nil && text == "" || k != nil && strings.Contains(text, "["+k.Code+"]")
		}
		if u.Group != (c.obstacle == nil) || !has(e.field("failover-obstacle"), c.obstacle) || !has(u.Warnings, c.warning) {
			t.Errorf("%s: %+v", name, u)
		}
	}
}

func TestTheReplicaThatWouldServeIsPromoted(t *testing.T) {
	ahead := script{link(serverC, serverB): dropped, serverB: "\r\nslave_repl_offset:9"}
	outdated := maps.Clone(ahead)
	outdated[serverC] = unlinked
	for name, c := range map[string]struct {
		answers script
		want    string
	}{
		"without a gap, the lowest run id": {nil, serverB},
		"among equals":                     {script{link(serverC, serverB): dropped}, serverC},
		"in spite of a higher offset":      {ahead, serverC},
		"but not with old data":            {outdated, serverB},
	} {
		e := rehearsing(t, 1, c.answers)
		if got := e.mon.watches["m"].chooser.Choose(0, false).Best.Addr.String(); got != c.want {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestAFailedRehearsalIsWeighedAgainstData(t *testing.T) {
	const fullDisk = "\r\nslave_priority:1\r\nfailover_outlook:refusal=MISCONF"
	for name, c := range map[string]struct{ primary, other, want string }{
		"as much data":            {"", unlinked, serverC},
		"slightly behind":         {"", reconnecting + withinBacklog, serverC},
		"far behind":              {"", reconnecting + beforeBacklog, serverB},
		"cut off earlier":         {"", unlinked + withinBacklog, serverB},
		"a silent link":           {"", "\r\nmaster_last_io_seconds_ago:20" + withinBacklog, serverB},
		"a silent link that ends": {acknowledged("offset=499,lag=50"), reconnecting + withinBacklog, serverB},
		"no replication id":       {"", reconnecting + "\r\nmaster_replid:h9", serverB},
	} {
		e := replicating(t, 0, script{serverA: c.primary, serverB: fullDisk})
		e.step(SetPrimary{Name: "m", Options: []Option{{Name: "down-after-milliseconds", Value: "3000"}}})
		e.infos[serverB] += reconnecting
		e.infos[serverC] += c.other
		e.quiet = nil
		delete(e.live, serverA)
		e.step(LinkDown{Link: e.link(serverA), Conn: Commands, Reason: "reset"})
		e.advance(4 * time.Second)
		if out := strings.Join(e.out, "\n"); !strings.Contains(out, "+selected-slave slave "+c.want) {
			t.Errorf("%s:\n%s", name, out)
		}
	}
}

func TestARehearsalRunsWhileThePrimaryIsFoundDown(t *testing.T) {
	e := rehearsing(t, 1, nil)
	e.step(SetPrimary{Name: "m", Options: []Option{{Name: "down-after-milliseconds", Value: "500"}}})
	e.infos[link(serverC, serverB)] = dropped
	e.quiet = nil
	delete(e.live, serverA)
	e.step(LinkDown{Link: e.link(serverA), Conn: Commands, Reason: "reset"})
	e.advance(time.Second)
	if out := strings.Join(e.out, "\n"); !strings.Contains(out, "+selected-slave slave "+serverC) {
		t.Errorf("the replica that the other cannot reach is not passed over:\n%s", out)
	}
}

func TestPlannedFailoverPausesNobodyInVain(t *testing.T) {
	noLogin := script{link(serverA, serverB): wrongPassword, link(serverA, serverC): wrongPassword}
	noFollower := script{
		link(serverA, serverB): dropped, link(serverA, serverC): dropped,
		link(serverB, serverC): dropped, link(serverC, serverB): dropped,
	}
	for name, c := range map[string]struct {
		answers        script
		coordinated    bool
		want, unwanted string
	}{
		"all is well":              {nil, true, "[FAILOVER TO 10.0.0.2", "ABORT"},
		"the other is in reach":    {script{link(serverA, serverB): dropped}, true, "[FAILOVER TO 10.0.0.3", "TO 10.0.0.2"},
		"no login, coordinated":    {noLogin, true, "is aborted: " + serverA + " cannot follow", "PAUSE"},
		"no login, plain":          {noLogin, false, "send " + serverB + " [[MULTI] [SLAVEOF NO ONE]", "PAUSE"},
		"writes would not resume":  {noFollower, false, "answer: " + ErrNoGoodReplica.Error(), "[[MULTI]"},
		"the primary gives up":     {script{"gives-up " + serverA: "yes"}, true, "[[CLIENT UNPAUSE]]", "SLAVEOF"},
		"the rehearsal never ends": {script{"visit " + serverC: "hang"}, true, "[FAILOVER TO 10.0.0.2", "ABORT"},
	} {
		e := rehearsing(t, 1, nil)
		maps.Copy(e.infos, c.answers) // No routine rehearsal sees these answers before the operator acts.
		e.quiet = nil
		e.step(StartFailover{Name: "m", Coordinated: c.coordinated})
		e.advance(6 * time.Second)
		if out := strings.Join(e.out, "\n"); !strings.Contains(out, c.want) || strings.Contains(out, c.unwanted) {
			t.Errorf("%s:\n%s", name, out)
		}
	}
}

func TestABriefGapCostsNoSwitchover(t *testing.T) {
	e := rehearsing(t, 0, nil)
	e.infos[link(serverA, serverB)], e.infos[link(serverA, serverC)] = dropped, dropped
	e.quiet = nil
	e.step(StartFailover{Name: "m"})
	e.advance(500 * time.Millisecond)
	e.infos[link(serverA, serverB)], e.infos[link(serverA, serverC)] = "", ""
	e.advance(2 * time.Second)
	if out := strings.Join(e.out, "\n"); !strings.Contains(out, "[FAILOVER TO") || strings.Contains(out, "NO ONE") {
		t.Errorf("the primary does not hand over:\n%s", out)
	}
}

func TestWhenARehearsalRuns(t *testing.T) {
	e := rehearsing(t, 1, nil)
	rounds := func(what string, want int, act func(), span time.Duration) {
		t.Helper()
		e.visits = nil
		act()
		e.advance(span)
		if len(e.visits) != 3*want {
			t.Errorf("%s: %d visits, want %d rounds", what, len(e.visits), want)
		}
	}
	ask := func() { e.step(RehearseNow{Name: "m", IfStale: true}) }
	rounds("two questions", 1, func() { ask(); ask() }, time.Second)
	rounds("REHEARSE", 1, func() { e.step(RehearseNow{Name: "m"}) }, time.Second)
	rounds("new settings", 1, func() { e.infos[serverC] += ",changes=2" }, 13*time.Second)
	rounds("new users", 1, func() { e.infos[serverB] += "\r\nacl_digest:k-2" }, 13*time.Second)
	rounds("new certificates", 1, func() {
		e.step(Standing{Formed: true, Leader: "S1", InContact: true, Members: []string{"S1"}, Certificates: 1})
	}, 3*time.Second)
	rounds("an idle quarter of an hour", 7, func() {}, 15*time.Minute)
	e.mon.pacer.Fleets = 100
	rounds("the same among a hundred primaries", 2, func() {}, 15*time.Minute)
}

// obstacleAfter has two other sentinels report reach, and returns what then stands in the way of a failover.
func (e *stage) obstacleAfter(reach outlook.Reach) string {
	e.step(SetPrimary{Name: "m", Options: []Option{{Name: "quorum", Value: "2"}}})
	for n := 2; n <= 3; n++ {
		address := fmt.Sprintf("10.0.1.%d:26379", n)
		e.live[address], e.infos["status "+address] = "PONG", "outlook "+outlook.Outlook{Reach: reach}.String()
		e.step(HelloHeard{Payload: fmt.Sprintf("10.0.1.%d,26379,S%d,0,m,10.0.0.1,6379,0", n, n)})
	}
	e.advance(12 * time.Second)
	return e.mon.watches["m"].diagnosis.losses().ofPrimary().String()
}

func TestASentinelThatCannotTryTheCommandsBelievesTheOthers(t *testing.T) {
	const denied = "-NOPERM no permissions"
	refusals := rehearsing(t, 1, script{"refuse " + serverB + " CONFIG": denied}).mon.Reach().Refusals
	for name, c := range map[string]struct {
		minReplicas int
		answers     script
		want        *warning.Kind
	}{
		"the only follower": {1, script{}, warning.NoNewLinks},
		"the last choice":   {0, script{"refuse " + serverC + " CONFIG": denied}, warning.PromotionDenied},
	} {
		c.answers["visit "+serverB] = "i/o timeout"
		e := rehearsing(t, c.minReplicas, c.answers)
		reached, own := e.mon.Reach().Unreached, e.mon.Reach().Refusals
		why := e.obstacleAfter(outlook.Reach{Reached: reached, Refusals: refusals})
		if !strings.Contains(why, "["+c.want.Code+"]") {
			t.Errorf("%s: the obstacle is %q", name, why)
		}
		if told := e.mon.Reach().Refusals; !slices.Equal(told, own) {
			t.Errorf("%s: it repeats what it has heard: %q", name, told)
		}
		if why := e.obstacleAfter(outlook.Reach{Reached: reached}); why != "" {
			t.Errorf("%s, once mended: %q", name, why)
		}
	}
	if why := rehearsing(t, 1, nil).obstacleAfter(outlook.Reach{Refusals: refusals}); why != "" {
		t.Errorf("its own test has passed, but the obstacle is %q", why)
	}
}

func TestOneSentinelsGapIsNoObstacleIfTheOthersHaveNone(t *testing.T) {
	e := rehearsing(t, 0, script{"visit " + serverB: "i/o timeout", "visit " + serverC: "i/o timeout"})
	others := e.obstacleAfter
	replicas := e.mon.Reach().Unreached
	if why := others(outlook.Reach{}); len(replicas) != 2 || !strings.Contains(why, "this sentinel cannot connect") {
		t.Errorf("before the others have tried: %q, %q", replicas, why)
	}
	if why := others(outlook.Reach{Reached: replicas}); why != "" {
		t.Errorf("after they have succeeded: %q", why)
	}
	delete(e.infos, "visit "+serverB)
	delete(e.infos, "visit "+serverC)
	why, told := others(outlook.Reach{Unreached: replicas}), e.mon.Reach()
	if !strings.Contains(why, "the other sentinels cannot connect") || !slices.Equal(told.Reached, replicas) {
		t.Errorf("when only they fail: %q, and it tells them %+v", why, told)
	}
}

func TestLossOfAMachine(t *testing.T) {
	for name, c := range map[string]struct {
		// sentinels are the hosts of the other sentinels.
		sentinels []string
		answers   script
		want      string
	}{
		"all are apart":          {sentinels: []string{"10.0.0.1", "10.0.0.2"}},
		"two on the primary's":   {[]string{"10.0.0.1", "10.0.0.1"}, nil, "1 sentinels would be left, and it takes 2"},
		"the primary needs both": {nil, script{serverA: ",min_replicas=2"}, "10.0.0.2:6379, the primary would refuse"},
	} {
		e := rehearsing(t, 1, c.answers)
		for n, host := range c.sentinels {
			e.live[fmt.Sprintf("%s:%d", host, n+1)] = "PONG"
			e.step(HelloHeard{Payload: fmt.Sprintf("%s,%d,S%d,0,m,10.0.0.1,6379,0", host, n+1, n+2)})
		}
		e.advance(time.Second)
		if got := e.field("loss-obstacle"); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestOnlyAnOrderTriesTheHandOver(t *testing.T) {
	e := rehearsing(t, 1, nil)
	tried := func() bool { return strings.Contains(fmt.Sprint(e.visits), "FAILOVER") }
	e.visits = nil
	e.step(RehearseNow{Name: "m", IfStale: true})
	e.advance(time.Second)
	if len(e.visits) == 0 || tried() {
		t.Errorf("CKQUORUM causes %v", e.visits)
	}
	e.step(RehearseNow{Name: "m"})
	e.advance(time.Second)
	if !tried() {
		t.Errorf("REHEARSE causes %v", e.visits)
	}
}

func TestFindingsNameTheCause(t *testing.T) {
	const protected = "-DENIED Running in protected mode. Some advice"
	none := script{serverB: "\r\nslave_priority:0", serverC: "\r\nslave_priority:0"}
	for name, c := range map[string]struct {
		answers        script
		silent         string
		want, unwanted string
	}{
		"protected mode":   {script{link(serverB, serverC): protected}, "", "{code protected-mode}", "advice"},
		"a mute resolver":  {script{link(serverB, serverC): "-lookup c: i/o timeout"}, "", "{code no-such-host}", "firewall"},
		"a hang-up":        {script{link(serverB, serverC): "-EOF"}, "", "{code connection-closed}", "max-clients"},
		"a silent replica": {nil, serverC, "{code no-answer}", "untried"},
		"no candidate":     {none, "", "{remedy repair one}", "FORCE"},
		"and no primary":   {none, serverA, "{code no-candidate}", "{check loss} {server " + serverB + "} {result ok}"},
	} {
		e := rehearsing(t, 1, c.answers)
		e.live[c.silent] = ""
		e.advance(8 * time.Second)
		findings, _ := e.mon.Findings("m")
		if got := fmt.Sprint(findings); !strings.Contains(got, c.want) || strings.Contains(got, c.unwanted) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestAHangUpIsExplainedAtOnce(t *testing.T) {
	e := rehearsing(t, 0, nil)
	for _, s := range []string{serverB, serverC} {
		e.infos[s] += "\r\nconnected_clients:100\r\nmaxclients:100"
		e.infos["visit "+s] = "EOF"
	}
	e.mon.watches["m"].rehearsal.Outdate()
	e.advance(time.Second)
	if why := e.field("failover-obstacle"); why != "" || !strings.Contains(e.field("warnings"), "EOF") {
		t.Errorf("the obstacle is %q, and the warnings are %q", why, e.field("warnings"))
	}
}

func TestACheckSeesWhatHasJustChanged(t *testing.T) {
	ask := func(e *stage) { e.step(RehearseNow{Name: "m", IfStale: true}) }
	change := func(e *stage) { e.infos[serverB] += ",refusal=MISCONF" }
	hang := func(e *stage) { e.infos["visit "+serverC] = "hang" }
	routine := func(e *stage) {
		e.mon.watches["m"].rehearsal.Outdate()
		e.advance(200 * time.Millisecond)
	}
	for name, steps := range map[string][]func(*stage){
		"after a routine round":        {routine, change, ask},
		"during one":                   {hang, routine, change, ask},
		"through the round of its own": {ask, change},
	} {
		e := rehearsing(t, 0, nil)
		for _, step := range steps {
			step(e)
		}
		e.advance(questionWaitMax)
		if got := e.field("warnings"); !strings.Contains(got, "[would-refuse-writes]") {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestFailedLookupIsOnlyAWarning(t *testing.T) {
	e, _ := staged(t, "m", []string{"b.test"}, nothingMore)
	e.advance(time.Second)
	e.step(Resolved{Host: "b.test", IP: "10.0.0.2"})
	for _, failure := range []string{"", "lookup b.test: i/o timeout", ""} {
		e.infos["lookup b.test:6379"] = failure
		e.advance(3 * time.Minute)
		u, _ := e.mon.Usable("m")
		if warns := strings.Contains(u.Warnings, warning.RehearsalFailed.Code); !u.Group || warns != (failure != "") {
			t.Errorf("with the failure %q: %+v", failure, u)
		}
	}
}
