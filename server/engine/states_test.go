package engine_test

import (
	"bytes"
	"strings"
	"testing"

	"valkey/server/commands/families"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
	"valkey/server/engine/state"
)

// TestLoadGrace checks that a client waits for a short load, and gets LOADING during a long one.
func TestLoadGrace(t *testing.T) {
	for long, want := range map[bool]string{false: ":0", true: "-LOADING"} {
		s := enginetest.New(t, families.All()...)
		s.Engine.SetState(state.Loading, true)
		s.Engine.GraceLoad()
		c := s.Client("c")
		s.Exec(c, [][]byte{[]byte("EXISTS"), []byte("k")})
		s.Advance(engine.LoadGrace / 2)
		if c.Block == nil {
			t.Fatalf("the client does not wait: %q", c.W.Buf)
		}
		s.Engine.SetState(state.Loading, long)
		s.Advance(engine.LoadGrace / 2)
		if !strings.HasPrefix(string(c.W.Buf), want) {
			t.Errorf("got %q, want %s", c.W.Buf, want)
		}
	}
}

// TestReplicaGrace checks that a write to a new primary waits for replicas that connect soon, and otherwise gets
// NOREPLICAS.
func TestReplicaGrace(t *testing.T) {
	for _, write := range []string{"INCR k", "EVAL return(server.call('INCR','k')) 0"} {
		for missing, want := range map[bool]string{false: ":1", true: "-NOREPLICAS"} {
			s := enginetest.New(t, families.All()...)
			s.Config.MinReplicasToWrite = 1
			s.Engine.Repl.RefreshGoodReplicas()
			s.Engine.GraceReplicas()
			c := s.Client("c")
			s.Exec(c, bytes.Fields([]byte(write)))
			s.Advance(engine.ReplicaGrace / 2)
			if c.Block == nil {
				t.Fatalf("%s does not wait: %q", write, c.W.Buf)
			}
			if !missing {
				s.Config.MinReplicasToWrite = 0
				s.Engine.Repl.RefreshGoodReplicas()
			}
			s.Advance(engine.ReplicaGrace / 2)
			if !strings.HasPrefix(string(c.W.Buf), want) {
				t.Errorf("%s: got %q, want %s", write, c.W.Buf, want)
			}
		}
	}
}

// TestMonitorHasNoKeys checks that a MONITOR client, like a replica, is refused data commands and is exempt from
// pauses.
func TestMonitorHasNoKeys(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	s.Step("run", "c2: MONITOR\nCLIENT PAUSE 1000")
	for line, want := range map[string]string{"GET k": engine.ErrReplicaKeys.Error(), "PING": "PONG"} {
		if got := s.Step("run", "c2: "+line); !strings.Contains(got, want) {
			t.Errorf("%s: %s", line, got)
		}
	}
}

// TestLoadingWords checks that all LOADING errors have the same text, with the product name that the server is
// configured to use.
func TestLoadingWords(t *testing.T) {
	for compatible, name := range map[string]string{"no": "Valkey", "yes": "Redis"} {
		s := enginetest.New(t, families.All()...)
		s.Do("CONFIG", "SET", "extended-redis-compatibility", compatible)
		s.Engine.SetState(state.Loading, true)
		for _, line := range []string{"GET k", "CONFIG SET appendonly yes"} {
			if got := s.Do(strings.Fields(line)...); got != "(error) LOADING "+name+" is loading the dataset in memory" {
				t.Errorf("%s as %s: %s", line, name, got)
			}
		}
	}
}

func TestMonitorHearsNothingAfterQuit(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	s.Step("run", "c2: MONITOR")
	if got := s.Step("run", "c2: QUIT\nPING"); !strings.Contains(got, "OK") || strings.Contains(got, `"`) {
		t.Error(got)
	}
}
