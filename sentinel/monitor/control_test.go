package monitor

import (
	"strings"
	"testing"
	"time"

	"valkey/sentinel/ledger"
)

const (
	first, second, third = "10.0.0.1:6379", "10.0.0.2:6379", "10.0.0.3:6379"
	portRefused          = "dial tcp: connect: connection refused"
	linkLost             = "master_link_status:down\r\nmaster_link_down_since_seconds:0"
)

// controlled stages a lone sentinel whose primary has two replicas, of which the one at the address second has the
// better priority. down-after is 30 s.
func controlled(t *testing.T, options ...Option) (*stage, *watch) {
	t.Helper()
	e, w := staged(t, "m", []string{"10.0.0.2", "10.0.0.3"}, func(n int) string {
		return "slave_priority:" + []string{"1", "2"}[n] + "\r\n"
	})
	e.quiet = []string{"send", "connect", "save", "-cmd-link", "-pubsub-link"}
	e.step(SetPrimary{Name: "m", Options: options})
	e.advance(2 * time.Second)
	e.out = nil
	return e, w
}

// end breaks the connections to the server at addr, and makes further dials fail with dialError.
func (e *stage) end(addr, dialError string) {
	delete(e.live, addr)
	e.infos["dial "+addr] = dialError
	id := e.link(addr)
	e.step(LinkDown{Link: id, Conn: Commands, Reason: "EOF"})
	e.step(LinkDown{Link: id, Conn: PubSub, Reason: "EOF"})
}

// said reports whether the monitor's output since the last call of expect contains text.
func (e *stage) said(text string) bool { return strings.Contains(strings.Join(e.out, "\n"), text) }

// expect checks that the monitor's output contains each of texts. A text with the prefix "no " must be absent.
func (e *stage) expect(texts ...string) {
	e.t.Helper()
	for _, text := range texts {
		if absent, negated := strings.CutPrefix(text, "no "); e.said(absent) == negated {
			e.t.Fatalf("want %s in:\n%s", text, strings.Join(e.out, "\n"))
		}
	}
	e.out = nil
}

func TestCrashEvidence(t *testing.T) {
	const never = "master_link_status:down\r\nmaster_link_down_since_seconds:-1"
	for name, c := range map[string]struct {
		dialError string
		// second and third are each replica's INFO lines about its link, or "crashes" or "hangs".
		second, third string
		down          bool
	}{
		"a crash":                       {portRefused, linkLost, linkLost, true},
		"a replica has crashed too":     {portRefused, linkLost, "crashes", true},
		"a partition":                   {"hang", linkLost, linkLost, false},
		"no route":                      {"connect: no route to host", linkLost, linkLost, false},
		"the name server refuses":       {"lookup p on 10.0.0.53:53: read: connection refused", linkLost, linkLost, false},
		"a firewall rejects":            {portRefused, linkLost, "", false},
		"a replica may still be linked": {portRefused, linkLost, "hangs", false},
		"the fleet is starting":         {portRefused, never, never, false},
	} {
		t.Run(name, func(t *testing.T) {
			e, w := controlled(t, Option{Name: "crash-after-milliseconds", Value: "250"})
			for addr, fate := range map[string]string{second: c.second, third: c.third} {
				switch fate {
				case "crashes":
					e.end(addr, portRefused)
				case "hangs":
					e.live[addr] = ""
				default:
					e.infos[addr] += fate
				}
			}
			e.end(first, c.dialError)
			e.advance(249 * time.Millisecond)
			e.expect("no +sdown")
			e.advance(time.Millisecond)
			if c.down {
				e.expect("+sdown master", "Reason:refuses connections", "propose Candidate")
				return
			}
			e.advance(29 * time.Second)
			if w.fleet.Primary.Down() {
				t.Fatal("the primary is down before down-after")
			}
			e.advance(time.Second)
			e.expect("+sdown master", "Reason:no reply")
		})
	}
}

func TestRestartWithinCrashAfterIsNoCrash(t *testing.T) {
	e, _ := controlled(t, Option{Name: "crash-after-milliseconds", Value: "250"})
	e.infos[second] += linkLost
	e.infos[third] += linkLost
	e.end(first, portRefused)
	e.advance(249 * time.Millisecond)
	e.live[first] = "PONG"
	e.advance(time.Minute)
	e.expect("no +sdown")
}

// promote makes the replica candidate report that it is a primary, and the replica other that it follows candidate.
func (e *stage) promote(candidate, other string) {
	e.infos[candidate] += "\r\nrole:master"
	e.infos[other] += "\r\nmaster_link_status:up\r\nmaster_host:" + address(candidate).Host
	e.advance(150 * time.Millisecond)
}

func TestCrashCountsFromADialThatWasReset(t *testing.T) {
	e, _ := controlled(t, Option{Name: "crash-after-milliseconds", Value: "200"})
	e.infos[second] += linkLost
	e.infos[third] += linkLost
	e.end(first, "connect: connection reset by peer")
	e.advance(time.Millisecond)
	e.infos["dial "+first] = portRefused
	e.advance(198 * time.Millisecond)
	e.expect("no +sdown")
	e.advance(time.Millisecond)
	e.expect("+sdown master")
}

func TestCrashedPrimaryDoesNotDelayTheEnd(t *testing.T) {
	e, _ := controlled(t, Option{Name: "crash-after-milliseconds", Value: "200"})
	e.infos[second] += linkLost
	e.infos[third] += linkLost
	e.end(first, portRefused)
	e.advance(200 * time.Millisecond)
	e.promote(second, third)
	e.expect("+switch-master m 10.0.0.1 6379 10.0.0.2 6379", "no -sdown")
}

func TestPauseHoldsAFailoverForItsTime(t *testing.T) {
	e, _ := controlled(t)
	e.step(PauseFailover{Name: "m", For: time.Minute, Reason: "kernel"})
	e.expect("propose Upgrade{Level:3}", "+pause master m", "answer: <nil>")
	if u, _ := e.mon.Usable("m"); u.Group || !u.Paused || !strings.Contains(u.Why, "kernel") {
		t.Errorf("CKQUORUM: %+v", u)
	}
	e.end(first, portRefused)
	e.advance(time.Minute - time.Millisecond)
	e.expect("+odown", "no propose Intent")
	e.advance(time.Millisecond)
	e.expect("-pause master m", "propose Intent")
}

func TestRestartDoesNotProlongAPause(t *testing.T) {
	e, _ := controlled(t)
	e.step(PauseFailover{Name: "m", For: time.Minute})
	for age, left := range map[time.Duration]time.Duration{50 * time.Second: 10 * time.Second, -time.Hour: time.Minute} {
		e.step(Restored{Level: e.book.Level(), Primaries: e.book.Primaries(), At: time.Unix(0, 0).Add(age)})
		if c, _ := e.mon.Control("m"); c.Left != left {
			t.Errorf("%v are left of a pause that is %v old", c.Left, age)
		}
	}
}

func TestResumeAsksTheGroupFirst(t *testing.T) {
	e, w := controlled(t)
	e.hold = true
	e.step(ResumeFailover{Name: "m"})
	e.enter("S1", &ledger.Upgrade{Level: ledger.LevelControl}, &ledger.Pause{Ref: w.fleet.Agreed.Ref})
	e.queue = append(e.queue, e.held...)
	e.step(Tick{})
	e.expect("-pause master m", "answer: <nil>")
}

func TestControlWaitsForOlderMembers(t *testing.T) {
	e, _ := controlled(t)
	e.live["10.0.1.2:26379"], e.infos["status 10.0.1.2:26379"] = "PONG", "ledger-level 2"
	e.step(HelloHeard{Payload: "10.0.1.2,26379,S2,0,m,10.0.0.1,6379,0"})
	e.step(Standing{Formed: true, Leader: "S1", InContact: true, Members: []string{"S1", "S2"}})
	for _, ev := range []Event{PauseFailover{Name: "m"}, StartFailover{Name: "m", Target: address(third)}} {
		e.step(ev)
		e.expect("answer: "+ErrUnsupported.Error(), "no propose")
	}
	e.step(SetPrimary{Name: "m", Options: []Option{{Name: "failover-budget", Value: "1", Value2: "60"}}})
	e.expect("no propose")
	if u, _ := e.mon.Usable("m"); !u.Group || !strings.Contains(u.Warnings, "failover-budget has no effect") {
		t.Errorf("CKQUORUM: %+v", u)
	}
}

func TestSpentBudgetPauses(t *testing.T) {
	e, _ := controlled(t, Option{Name: "failover-budget", Value: "1", Value2: "100"})
	e.end(first, portRefused)
	e.advance(30 * time.Second)
	e.promote(second, third)
	e.expect("+switch-master", "+pause", "the failover budget of 1 in 100 s is spent")
	e.end(second, portRefused)
	e.advance(99 * time.Second)
	e.expect("+odown", "[budget-spent]", "no propose Intent")
	e.advance(time.Second)
	e.expect("-pause", "propose Intent", "no +pause")
}

func TestTargetIsPromotedOrRefused(t *testing.T) {
	for target, want := range map[string]string{
		first: "it is the primary", "10.0.0.9:6379": "it is not among the known replicas (" + second + ", " + third + ")",
	} {
		e, w := controlled(t)
		if got := w.chooser.Choose(0, false).Only(address(target)); got.Best != nil || got.Unfit != want {
			t.Errorf("%s: %+v", target, got)
		}
		e.step(StartFailover{Name: "m", Target: address(target)})
		e.expect("answer: "+ErrNoGoodReplica.Error(), "no propose")
	}
	for info, want := range map[string]string{
		"":                 "+selected-slave slave " + third,
		"slave_priority:0": "is unfit: priority 0",
		linkLost:           "is unfit: it is not linked to the primary",
	} {
		e, _ := controlled(t)
		// The sentinel sees this change only when the failover asks for fresh INFO.
		e.infos[third] += info
		e.step(StartFailover{Name: "m", Target: address(third)})
		e.advance(time.Second)
		e.expect(want, "no +selected-slave slave "+second)
	}
}

func TestStarvedSentinelReadsBeforeItJudges(t *testing.T) {
	e, w := controlled(t, Option{Name: "down-after-milliseconds", Value: "1000"})
	e.advance(20 * time.Second) // Age the connection, so that silence could get it closed.
	e.live[first], e.out = "", nil
	for w.fleet.Primary.PingSince == 0 {
		e.advance(time.Millisecond)
	}
	e.now += 1900 * time.Millisecond
	e.step(Tick{})
	e.expect("no +sdown", "no disconnect "+first, "no +tilt")
	e.advance(500 * time.Millisecond)
	e.expect("+sdown master")
}

func TestSentinelThatIsAlwaysLateStillJudges(t *testing.T) {
	e, _ := controlled(t, Option{Name: "down-after-milliseconds", Value: "1000"})
	e.live[first] = ""
	for end := e.now + 6*time.Second; e.now < end; {
		e.now = e.mon.Deadline() + 200*time.Millisecond
		e.step(Tick{})
	}
	e.expect("+sdown master", "no +tilt")
}

func TestHandOverNamesTheReplicaAsThePrimaryDoes(t *testing.T) {
	const name, ip = "replica.example", "10.0.0.2"
	for _, c := range []struct {
		known, announced  string
		announceHostnames bool
	}{
		{name, name, false},
		{ip, name, false},
		{name, ip, true},
	} {
		e, _ := staged(t, "m", []string{c.known}, nothingMore)
		e.mon.world.Global.AnnounceHostnames = c.announceHostnames
		e.step(Resolved{Host: name, IP: ip})
		e.infos[first] = strings.Replace(e.infos[first], c.known, c.announced, 1) + "\r\nmaster_failover_state:no-failover"
		e.advance(11 * time.Second)
		e.quiet = nil
		e.step(StartFailover{Name: "m", Coordinated: true})
		e.advance(time.Second)
		e.expect("[FAILOVER TO " + c.announced + " 6379 ")
	}
}

// TestFailoverEndsBeforeItsOutcome covers an operator's failover that is already over when the sentinel learns that the
// ledger has accepted its proposal to start it (the Intent record).
func TestFailoverEndsBeforeItsOutcome(t *testing.T) {
	e, w := controlled(t)
	e.lateOutcome = true
	e.step(StartFailover{Req: e.next(), Name: "m"})
	e.enter("S1", &ledger.Abort{Ref: w.fleet.Agreed.Ref, Fence: w.fleet.Failover().Fence, Why: "slave-timeout"})
	e.step(Tick{})
	if w.fleet.Failover() != nil {
		t.Fatal("the failover goes on")
	}
	e.expect("+try-failover", "no answer")
	e.step(e.held[0])
	e.expect("answer: <nil>")
}
