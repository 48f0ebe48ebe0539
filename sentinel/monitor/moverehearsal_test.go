package monitor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"valkey/protocol/outlook"
)

// movingWith stages the primary A and the replicas B and C, of which all but the old one at the host from are ours.
func movingWith(t *testing.T, from string, answers script) *stage {
	t.Helper()
	told := outlook.Outlook{Rehearses: true, Changes: 1}
	e, _ := staged(t, "m", []string{"10.0.0.2", "10.0.0.3"}, nothingMore)
	for _, s := range []string{serverA, serverB, serverC} {
		if s != from+":6379" {
			e.infos[s] += ourInfo + "\r\n" + outlook.Field + ":" + told.String()
		}
	}
	e.advance(time.Minute)
	e.step(SetPrimary{Name: "m", Options: []Option{{Name: "move-from", Value: from, Value2: "6379"}}})
	for key, text := range answers {
		e.infos[key] += text
	}
	e.advance(15 * time.Second)
	return e
}

func TestBothWaysOfAMoveAreRehearsed(t *testing.T) {
	const following, moved, barred = "10.0.0.1", "10.0.0.3", "\r\nslave_priority:0"
	for name, c := range map[string]struct {
		from          string
		answers       script
		want, servers string
	}{
		"ready to cut over": {following, script{serverB: barred, serverC: barred}, "", serverB + " " + serverC},
		"a wall in the fleet": {
			following, script{serverB: barred, serverC: barred, link(serverC, serverB): dropped},
			"cut-over would fail or strand an application: " + serverC + " cannot follow " + serverB, serverB + " " + serverC,
		},
		"ready to go back": {moved, nil, "", serverC},
		"a stale password": {
			moved, script{link(serverA, serverC): wrongPassword},
			"go-back would fail or strand an application: " + serverA + " cannot follow " + serverC, serverC,
		},
		"a wall before the old server": {moved, script{"visit " + serverC: "i/o timeout"}, "go-back would fail", serverC},

		"no way back": {moved, script{serverC: "\r\nmaster_port:0", link(serverA, serverC): dropped}, "", ""},
	} {
		e := movingWith(t, c.from, c.answers)
		warnings := e.field("warnings")
		if !strings.Contains(warnings, c.want) || strings.Contains(warnings, "[move-rehearsal]") != (c.want != "") ||
			strings.Contains(warnings, "[rehearsal-failed]") || strings.Contains(warnings, "[stale-login]") {
			t.Errorf("%s: %q", name, warnings)
		}
		if findings, _ := e.mon.Findings("m"); strings.Contains(fmt.Sprint(findings), "move-rehearsal") != (c.want != "") {
			t.Errorf("%s: %v", name, findings)
		}
		_, destinations := e.mon.Destinations("m")
		answering, _ := e.mon.Answering("m")
		if got := fmt.Sprint(destinations); got != "["+c.servers+"]" || !strings.Contains(fmt.Sprint(answering), c.servers) {
			t.Errorf("%s: front ports try %s of %s", name, got, answering)
		}
	}
}

func TestAnOldServerThatOnlyTheFleetHears(t *testing.T) {
	const denied, timedOut = "-NOAUTH Authentication required.", "i/o timeout"
	for name, c := range map[string]struct {
		dial, reply string
		isStopped   bool
		want        string
	}{
		"a firewall":       {dial: timedOut, want: "follows the fleet, but for this sentinel it cannot be reached"},
		"another password": {reply: denied, want: "follows the fleet, but for this sentinel it refuses PING"},
		"a power cut":      {dial: timedOut, isStopped: true},
	} {
		e := movingWith(t, "10.0.0.3", nil)
		if c.dial != "" {
			e.end(serverC, c.dial)
		} else {
			e.live[serverC], e.infos[serverC] = c.reply, c.reply
		}
		before, warnings := e.infos[serverA], ""
		for second := range 60 {
			lag := 0
			if c.isStopped {
				lag = second
			}
			e.infos[serverA] = fmt.Sprintf("%s\r\nslave1:ip=10.0.0.3,port=6379,state=online,offset=0,lag=%d", before, lag)
			e.advance(time.Second)
			if warnings = e.field("warnings"); c.isStopped && strings.Contains(warnings, "[move-rehearsal]") {
				t.Fatalf("%s, after %d s: %q", name, second, warnings)
			}
		}
		if !c.isStopped && (!strings.Contains(warnings, c.want) || !strings.Contains(warnings, "[move-rehearsal]")) {
			t.Errorf("%s: %q", name, warnings)
		}
	}
}
