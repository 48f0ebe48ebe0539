package clustering_test

import (
	"fmt"
	"strings"
	"testing"

	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/server/engine/enginetest"
)

const filled = 5000

// fillSlot stores keys that hash to the slot of {a} in two databases, and one key in the slot of {b}.
func fillSlot(t *testing.T) (s *enginetest.Server, lost *slot.Set) {
	t.Helper()
	s, n := newNode(t), slot.Of([]byte("a"))
	router(s).SetTopology(viewOf("a 0-16383"))
	s.Do("SET", "{b}", "stays")
	for i := range filled {
		if i == filled/2 {
			s.Do("SELECT", "3")
		}
		s.Do("SET", fmt.Sprint("{a}", i), "v")
	}
	s.Do("SELECT", "0")
	return s, slot.SetOf(slot.Range{First: n, Last: n + 1})
}

// effects counts propagated commands by their first two words, keys left out.
type effects map[string]int

func (e effects) Append(_ int, wire []byte) {
	words := enginetest.Words(wire)
	if name := string(words[0]); name != "CLUSTER" {
		e[name]++
	} else {
		e[name+" "+string(words[1])]++
	}
}

func TestLostSlotIsGoneAtOnceAndFreedLater(t *testing.T) {
	for version, want := range map[int]string{
		9 << 16: "map[CLUSTER FLUSHSLOT:1]",
		8 << 16: fmt.Sprintf("map[UNLINK:%d]", filled),
	} {
		s, lost := fillSlot(t)
		logged := effects{}
		s.Engine.Effects.SetAOF(logged)
		s.Engine.Repl.Add(&session.Client{Replica: &session.Replica{Version: version}}, session.ReplicaOnline)
		if dropped := router(s).DropSlots(lost); dropped.Len() != 1 {
			t.Errorf("the slots %v had keys", dropped.Ranges())
		}
		pending := s.Engine.Store.Pending()
		if got := s.Do("KEYS", "*"); got != `["{b}"]` || pending != filled {
			t.Errorf("the keys are %.40s, and %d wait to be freed", got, pending)
		}
		if got := fmt.Sprint(map[string]int(logged)); got != want {
			t.Errorf("a replica of version %x gets %s, want %s", version, got, want)
		}
	}
}

func TestFlushSlotAsyncKeepsNewKeys(t *testing.T) {
	s, _ := fillSlot(t)
	s.Do("CLUSTER", "FLUSHSLOT", fmt.Sprint(slot.Of([]byte("a"))), "ASYNC")
	if s.Engine.Store.Pending() == 0 {
		t.Error("the command has freed the keys itself")
	}
	s.Do("SET", "{a}1", "new")
	for range filled {
		s.Advance(0)
	}
	if got := s.Do("MGET", "{a}1", "{a}2"); got != `["new", (nil)]` || s.Engine.Store.Pending() != 0 {
		t.Errorf("the slot has %s, and %d keys wait to be freed", got, s.Engine.Store.Pending())
	}
}

func TestDroppedKeysSpoilWatchesAndCaches(t *testing.T) {
	s, lost := fillSlot(t)
	s.Step("run", "w: WATCH {a}1\nr: HELLO 3\nr: CLIENT TRACKING ON\nr: GET {a}2\nr: GET {b}")
	router(s).DropSlots(lost)
	out := s.Step("run", "r: PING\nw: MULTI\nw: PING\nw: EXEC")
	if !strings.Contains(out, `"{a}2"`) || strings.Contains(out, "{b}") || !strings.Contains(out, "(nil") {
		t.Errorf("want an invalidation of {a}2 alone, and a failed EXEC:\n%s", out)
	}
}

func TestHeldSlotHoldsOnlyItsWriters(t *testing.T) {
	s, held := fillSlot(t)
	// Run the script once, so that it is cached and known to be brief (unable to run for long).
	s.Do("EVAL", "return 1", "0")
	s.Engine.Pauses.PauseSlots(*held, s.Engine.Now()+1000)
	clients := 1
	for command, waits := range map[string]bool{
		"SET {a}1 x": true, "FLUSHALL": true, `EVAL "return 1" 1 {b}`: true,
		"GET {a}1": false, "SET {b} x": false, "PUBLISH c m": false, `EVAL_RO "return 1" 1 {a}`: false,
	} {
		clients++
		name := fmt.Sprint("c", clients)
		s.Step("run", name+": "+command)
		if (s.Client(name).Block != nil) != waits {
			t.Errorf("%s waits: %v", command, !waits)
		}
	}
}
