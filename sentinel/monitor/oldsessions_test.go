package monitor

import (
	"testing"
	"time"

	"valkey/sentinel/ledger"
)

// handingOver stages a move whose old server is from, and begins a coordinated failover to target.
func handingOver(t *testing.T, from, target string, before ...Event) *stage {
	t.Helper()
	e, _ := moving(t, from)
	e.infos[serverA] += "\r\nmaster_failover_state:no-failover"
	e.advance(11 * time.Second)
	for _, event := range before {
		e.step(event)
	}
	e.step(StartFailover{Name: "m", Coordinated: true, Target: ledger.Addr{Host: target, Port: 6379}})
	e.advance(100 * time.Millisecond)
	return e
}

const promotedInfo = "\r\nrole:master\r\nmaster_replid:h2\r\nmaster_replid2:h1\r\nsecond_repl_offset:9"

func TestOldServerStepsDownOnlyAfterAHold(t *testing.T) {
	for name, isConfirmed := range map[string]bool{"confirmed": true, "unconfirmed": false} {
		e := handingOver(t, "10.0.0.1", "10.0.0.2")
		if isConfirmed {
			e.step(Held{Name: "m"})
		}
		if holds, _ := e.mon.Holds("m"); !holds || e.said("[FAILOVER TO") {
			t.Fatalf("%s: the hold is not announced first", name)
		}
		e.advance(300 * time.Millisecond)
		if e.said("[FAILOVER TO") != isConfirmed {
			t.Errorf("%s: after 300 ms the order is sent: %t", name, !isConfirmed)
		}
		e.advance(time.Second)
		e.infos[serverB] += promotedInfo
		e.advance(time.Second)
		e.expect("send "+serverA+" [[CLIENT KILL TYPE pubsub]]", "+promoted-slave")
		if holds, _ := e.mon.Holds("m"); holds {
			t.Errorf("%s: the hold does not end with the promotion", name)
		}
	}
}

func TestOldServerTakesOverWithAPauseAndKeepsItsClients(t *testing.T) {
	e := handingOver(t, "10.0.0.3", "10.0.0.3", Carried{Name: "m"})
	if pauses, _ := e.mon.Pauses("m"); !pauses || e.said("[FAILOVER TO") {
		t.Fatal("the pause is not announced first")
	}
	e.step(Held{Name: "m"})
	if holds, _ := e.mon.Holds("m"); holds || !e.said("[FAILOVER TO") {
		t.Fatal("a server of the fleet waits for a hold")
	}
	e.infos[serverC] += promotedInfo
	e.advance(time.Second)
	e.expect("send "+serverC+" [[CLIENT PAUSE 3000 WRITE]]\nsend "+serverC+" [[CONFIG REWRITE]]",
		"send "+serverC+" [[MULTI] [CLIENT UNPAUSE] [CLIENT PAUSE 500 WRITE] [EXEC]]",
		"no send "+serverC+" [[MULTI] [CONFIG REWRITE] [CLIENT KILL")
}

func TestOldServerTakesOverWithoutAPauseIfNoFrontPortNeedsIt(t *testing.T) {
	e := handingOver(t, "10.0.0.3", "10.0.0.3")
	if pauses, _ := e.mon.Pauses("m"); pauses {
		t.Error("a pause is announced")
	}
	e.infos[serverC] += promotedInfo
	e.advance(time.Second)
	e.expect("+switch-master", "no send "+serverC+" [[CLIENT PAUSE", "no [CLIENT PAUSE 500 WRITE]",
		"send "+serverC+" [[MULTI] [CONFIG REWRITE] [CLIENT UNPAUSE] [EXEC]]",
		"no send "+serverC+" [[MULTI] [CONFIG REWRITE] [CLIENT KILL")
}
