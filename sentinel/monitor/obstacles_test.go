package monitor

import (
	"strings"
	"testing"
	"time"

	"valkey/sentinel/ledger"
)

// linked returns a replica that may be promoted.
func linked(t *testing.T) *instance {
	t.Helper()
	m := New(Config{ID: "S1"}, time.Second)
	w := m.watch(Settings{Name: "m", Addr: ledger.Addr{Host: "10.0.0.1", Port: 6379}, Quorum: 1})
	i := w.addReplica(ledger.Addr{Host: "10.0.0.2", Port: 6379})
	i.link.conns[Commands].wanted, i.link.conns[PubSub].wanted = true, true
	i.link.up(LinkUp{Conn: Commands})
	i.link.up(LinkUp{Conn: PubSub})
	i.info("role:slave\r\nmaster_host:10.0.0.1\r\nmaster_port:6379\r\nslave_repl_offset:9\r\n", m.now)
	if why := w.noCandidate(); why != "" {
		t.Fatal(why)
	}
	return i
}

// TestReachedAgain: a failed dial of the second connection is no trouble once that is up.
func TestReachedAgain(t *testing.T) {
	l := linked(t).link
	l.conns[PubSub].up = false
	l.down(LinkDown{Conn: PubSub, Reason: "timed out"})
	l.conns[PubSub].wanted = true
	if l.up(LinkUp{Conn: PubSub}); l.trouble() != "" {
		t.Errorf("it still %s", l.trouble())
	}
}

// TestRefusedInfo: a replica that has begun to refuse INFO is no candidate, however fresh its last answer is.
func TestRefusedInfo(t *testing.T) {
	i := linked(t)
	if i.link.went(faultInfo, "refuses INFO", "-NOPERM"); i.watched.noCandidate() == "" {
		t.Error("it would be promoted")
	}
}

// TestLoneSentinelAsksForPatience: a sentinel that is enough by itself does not ask for others to be started.
func TestLoneSentinelAsksForPatience(t *testing.T) {
	if why := (Standing{Need: 1, Known: 1}).Trouble(); !strings.Contains(why, "wait a few seconds") {
		t.Error(why)
	}
	if why := (Standing{Need: 3, Known: 1}).Trouble(); !strings.Contains(why, "start the others") {
		t.Error(why)
	}
}
