package monitor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/protocol/outlook"
	"valkey/sentinel/monitor/env"
)

// What a sentinel may say about itself.
var (
	well     = outlook.Readiness{Condition: outlook.Condition{Disk: outlook.DiskWorks}}
	probing  = outlook.Readiness{Condition: outlook.Condition{Disk: outlook.DiskProbing}}
	readOnly = outlook.Readiness{Condition: outlook.Condition{Disk: outlook.DiskFailed, DiskError: "read-only"}}
	tilted   = outlook.Readiness{Condition: outlook.Condition{Disk: outlook.DiskWorks, Mute: "it is in TILT mode"}}
)

// trio is a stage with three sentinels and a quorum of 2. S2 is on the primary's machine, and S3 on a replica's.
type trio struct {
	*stage
	standing Standing
}

func newTrio(t *testing.T) *trio {
	t.Helper()
	e := &trio{rehearsing(t, 0, nil), Standing{Formed: true, Leader: "S1", InContact: true, Group: "1"}}
	e.standing.Members = []string{"S1", "S2", "S3"}
	e.step(e.standing)
	e.setQuorum("2")
	for n := 2; n <= 3; n++ {
		e.live[sentinelAt(n)] = "PONG"
		e.tell(well, n)
		e.step(HelloHeard{Payload: fmt.Sprintf("10.0.0.%d,26379,S%d,0,m,10.0.0.1,6379,0", n-1, n)})
		e.other([]string{fmt.Sprint("S", n), "watch", "m"})
	}
	e.pass(2)
	return e
}

func sentinelAt(n int) string { return fmt.Sprintf("10.0.0.%d:26379", n-1) }

func (e *trio) setQuorum(n string) {
	e.step(SetPrimary{Name: "m", Options: []Option{{Name: "quorum", Value: n}}})
}

// tell sets what the sentinels with the given numbers say about themselves.
func (e *trio) tell(r outlook.Readiness, sentinels ...int) {
	for _, n := range sentinels {
		e.infos["readiness "+sentinelAt(n)] = r.String()
	}
}

// pass lets time pass, and repeats the group's status as the shell does.
func (e *trio) pass(seconds int) {
	for range seconds {
		e.step(e.standing)
		e.advance(time.Second)
	}
}

// check runs CKQUORUM.
func (e *trio) check() Quorum {
	e.t.Helper()
	e.out, e.quiet = nil, nil
	e.step(RehearseNow{Name: "m", IfStale: true})
	for end := e.now + questionWaitMax; !strings.Contains(strings.Join(e.out, "\n"), "answer: "); {
		if e.now > end {
			e.t.Fatal("CKQUORUM is not answered")
		}
		e.advance(time.Millisecond)
	}
	u, _ := e.mon.Usable("m")
	return u
}

func TestOnlySentinelsThatCanActAreCounted(t *testing.T) {
	watching := func(w outlook.Watch) outlook.Readiness {
		return outlook.Readiness{Condition: well.Condition, Usual: w}
	}
	blind := watching(outlook.Watch{Blind: true})
	tell := func(r outlook.Readiness, sentinels ...int) func(*trio) {
		return func(e *trio) { e.tell(r, sentinels...) }
	}
	cut := func(from, to string, seconds int) func(*trio) {
		return func(e *trio) {
			e.standing.Gaps = []env.Gap{{From: from, To: to}}
			e.pass(seconds)
		}
	}
	hang := func(seconds int) func(*trio) {
		return func(e *trio) {
			e.infos["disk"] = "hang"
			e.step(StatusAsked{})
			e.pass(seconds)
		}
	}
	remove := func(e *trio) { e.other([]string{"S3", "unwatch", "m"}) }
	silence := func(e *trio) {
		e.standing.Silent = []string{"S3"}
		e.pass(1)
	}
	stall := func(times int) func(*trio) {
		return func(e *trio) {
			for range times {
				e.now += 4 * time.Second
				e.pass(2)
			}
		}
	}
	onlyDriver := func(e *trio) {
		e.setQuorum("3")
		e.tell(watching(outlook.Watch{Quorum: 2}), 2)
	}
	reportNeeded := func(e *trio) {
		e.setQuorum("3")
		e.tell(readOnly, 3)
	}
	for name, c := range map[string]struct {
		fault  func(*trio)
		usable int
		// obstacle and warning are expected substrings; "" expects an empty text.
		obstacle, warning string
		machineRisk       bool
	}{
		"all is well":            {func(*trio) {}, 3, "", "", false},
		"older releases":         {tell(outlook.Readiness{}, 2, 3), 3, "", "", false},
		"an endless probe":       {tell(probing, 3), 3, "", "", false},
		"a read-only disk":       {tell(readOnly, 3), 2, "", "10.0.0.2:26379 is not counted", true},
		"one beside the primary": {tell(readOnly, 2), 2, "", "(read-only)", false},
		"two read-only disks":    {tell(readOnly, 2, 3), 1, "[no-majority]", "(read-only)", false},
		"a report needs no disk": {reportNeeded, 2, "", "(read-only)", true},
		"the own disk":           {func(e *trio) { e.infos["disk"] = "EIO" }, 2, "", "10.0.9.1:0 is not", true},
		"a slow write":           {hang(3), 3, "", "[sentinel-late]", false},
		"a hanging write":        {hang(11), 2, "", "a write hangs", true},
		"one in TILT":            {tell(tilted, 3), 2, "", "TILT", true},
		"two in TILT":            {tell(tilted, 2, 3), 1, "[below-quorum]", "TILT", false},
		"one stall":              {stall(1), 3, "", "", false},
		"three stalls":           {stall(3), 3, "", "keeps being stalled", false},
		"the name is removed":    {remove, 2, "", "does not monitor", true},
		"a silent member":        {silence, 2, "", "[machine-risk]", true},
		"the only low quorum":    {onlyDriver, 3, "", "it takes 3", true},
		"a brief gap":            {cut("S1", "S3", 2), 3, "", "", false},
		"a relay on the primary": {cut("S1", "S3", 3), 3, "", "does not hear sentinel 10.0.9.1", true},
		"a relay elsewhere":      {cut("S2", "S3", 3), 3, "", "[sentinels-apart]", false},
		"one without replicas":   {tell(blind, 3), 2, "", "no replica", false},
		"two without replicas":   {tell(blind, 2, 3), 1, "[no-new-links]", "no replica", false},
		"a long down-after":      {tell(watching(outlook.Watch{DownAfterMs: 3600000}), 3), 3, "", "is 3600000", false},
	} {
		e := newTrio(t)
		c.fault(e)
		u := e.check()
		has := func(text, part string) bool { return strings.Contains(text, part) && (part != "" || text == "") }
		risk := strings.Contains(u.Warnings, "without the machine of "+serverA)
		if u.Usable != c.usable || !u.Quorum || u.Group != (c.obstacle == "") || risk != c.machineRisk ||
			!has(e.field("failover-obstacle"), c.obstacle) || !has(u.Warnings, c.warning) {
			t.Errorf("%s: %+v", name, u)
		}
	}
}

func TestFaultsOfSentinelsShowAndEndWithoutACheck(t *testing.T) {
	e := newTrio(t)
	e.tell(readOnly, 3)
	e.infos["disk"] = "EIO"
	e.pass(12)
	if why := e.field("failover-obstacle"); !strings.Contains(why, "[no-majority]") {
		t.Errorf("with two failed disks, the obstacle is %q", why)
	}
	if findings, _ := e.mon.Findings("m"); strings.Count(fmt.Sprint(findings), "{code sentinel-unfit}") != 2 {
		t.Errorf("REHEARSE says %v", findings)
	}
	findings, _ := e.mon.Findings("m")
	if runs := slices.CompactFunc(findings, func(a, b []Field) bool { return a[1] == b[1] }); len(runs) != 3 {
		t.Errorf("the records of a server are not consecutive: %v", runs)
	}
	e.tell(well, 3)
	e.pass(2)
	if why := e.field("failover-obstacle"); why != "" {
		t.Errorf("after the repair, the obstacle is %q", why)
	}
}

func TestAFaultCostsTheSpareSentinelWhereMachinesAreUnknown(t *testing.T) {
	e := newTrio(t)
	e.step(Resolved{Host: "10.0.0.1", IP: "127.0.0.1"})
	if why := e.field("loss-obstacle"); why != "" {
		t.Errorf("without a fault: %s", why)
	}
	e.other([]string{"S3", "unwatch", "m"})
	if why := e.field("loss-obstacle"); !strings.Contains(why, "is lost with it") {
		t.Errorf("with a fault: %q", why)
	}
}

func TestSentinelsAreNotBlamedForDeadReplicas(t *testing.T) {
	e := newTrio(t)
	e.live[serverB], e.live[serverC] = "", ""
	e.pass(2) // This sentinel has yet to find them down.
	e.tell(outlook.Readiness{Condition: well.Condition, Usual: outlook.Watch{Blind: true}}, 2, 3)
	if u := e.check(); u.Usable != 3 || !u.Group {
		t.Errorf("%+v", u)
	}
}

func TestAFaultIsPassedOnToASentinelThatIsCutOff(t *testing.T) {
	third := newTrio(t)
	third.tell(readOnly, 3)
	third.check()

	e := newTrio(t)
	e.live[sentinelAt(3)] = ""
	e.pass(6)
	if u := e.check(); strings.Contains(u.Warnings, "machine-risk") {
		t.Errorf("a member that the group hears does not count: %+v", u)
	}
	e.tell(*third.mon.Readiness(), 2)
	e.pass(1)
	if u := e.check(); !strings.Contains(u.Warnings, "machine-risk") || !strings.Contains(u.Warnings, "(read-only)") {
		t.Errorf("its failed disk does not show: %+v", u)
	}
}

func TestADyingSentinelIsNotTakenForAMissingLink(t *testing.T) {
	e := newTrio(t)
	const step = 100 * time.Millisecond
	for silence := 2 * step; silence < 2*silentAfter; silence += step {
		s := Standing{Formed: true, Leader: "S1", InContact: true, Group: "1"}
		s.SetMembers([]Member{{"S1", true, 0, []string{"S3"}}, {"S2", true, 0, nil}, {"S3", true, silence, nil}})
		e.step(s)
		e.advance(step)
		if all := e.field("warnings"); strings.Contains(all, "[sentinels-apart]") {
			t.Fatalf("after %v: %s", silence, all)
		}
	}
}

func TestACheckDoesNotEndInTheMiddleOfAnElection(t *testing.T) {
	e := newTrio(t)
	e.tell(probing, 2)
	e.quiet = nil
	isAnswered := func() bool { return strings.Contains(strings.Join(e.out, "\n"), "answer: ") }
	e.step(RehearseNow{Name: "m", IfStale: true})
	e.step(Standing{Formed: true, Members: e.standing.Members})
	e.advance(time.Second)
	early := isAnswered()
	e.step(e.standing)
	if early || !isAnswered() {
		t.Errorf("it is answered without a leader: %t, and with one: %t", early, isAnswered())
	}
}
