package engine_test

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"valkey/frontend/session"
	"valkey/protocol/outlook"
	"valkey/server/commands/families"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
	"valkey/store"
	"valkey/store/kinds"
)

var noMemory = "(error) " + string(engine.ErrNoMemory)

// newLimited makes a server whose memory the system limits. After exhaust is called, every further allocation fails.
func newLimited(t *testing.T) (s *enginetest.Server, exhaust func()) {
	allowance := 1 << 30
	o := store.Options{Kinds: kinds.All(), Allowance: func() int { return allowance }}
	return enginetest.NewOver(t, o, families.All()...), func() { allowance = 0 }
}

func TestSmallRequestsForMuchMemoryAreRefused(t *testing.T) {
	s, exhaust := newLimited(t)
	s.Do("SETRANGE", "text", "40000000", "x")
	s.Do("EVAL", "for i = 1, 400 do redis.call('SADD', 'set', i .. string.rep('m', 100000)) end", "0")
	exhaust()
	used, dirty := s.Store.Used(), s.Engine.Keyspace.Dirty()
	for _, call := range []string{
		"SETRANGE new 50000000 x", "SETBIT new 400000000 1", "BITFIELD new GET u8 0 SET u8 #50000000 1",
		"BITFIELD text INCRBY i5 400000000 1", "APPEND text " + strings.Repeat("x", 5000), "COPY text new", "COPY set new",
		"BITOP NOT new text", "SUNIONSTORE new set", "ZUNIONSTORE new 1 set", "SUNION set missing", "ZDIFF 1 set",
		"SORT set ALPHA STORE new",
	} {
		if got := s.Do(strings.Fields(call)...); got != noMemory {
			t.Errorf("%.40s: %.80s", call, got)
		}
	}
	s.Do("MULTI")
	s.Do("SET", "first", "v")
	s.Do("COPY", "text", "new")
	if got := s.Do("EXEC"); !strings.Contains(got, "EXECABORT") || !strings.Contains(got, "OOM") {
		t.Errorf("EXEC: %s", got)
	}
	if got := s.Do("EVAL", "redis.call('COPY', 'text', 'new')", "0"); !strings.HasPrefix(got, noMemory) {
		t.Errorf("EVAL: %s", got)
	}
	if s.Store.Used() != used || s.Engine.Keyspace.Dirty() != dirty {
		t.Errorf("refused commands have made %d changes", s.Engine.Keyspace.Dirty()-dirty)
	}
	for _, call := range []string{"SETBIT text 7 1", "RENAME text other", "EXPIRE set 100", "SET small v", "DEL set"} {
		if got := s.Do(strings.Fields(call)...); strings.Contains(got, "error") {
			t.Errorf("%s: %s", call, got)
		}
	}
}

func TestOnlyOrdinaryWritesShowALackOfMemory(t *testing.T) {
	s, exhaust := newLimited(t)
	s.Config.MinSyncReplicas = 1
	expect := func(when string, want outlook.Illness) {
		t.Helper()
		s.Engine.Cron()
		if got := s.Engine.Illness(); got != want {
			t.Errorf("%s, the illness is %q, want %q", when, got, want)
		}
	}
	s.Do("SETRANGE", "text", "30000000", "x")
	expect("with room", outlook.Well)
	exhaust()
	if got := s.Do("SETRANGE", "huge", "400000000", "x"); got != noMemory {
		t.Fatal(got)
	}
	expect("after one client's huge request", outlook.LowMemory)
	for n := range 200 {
		s.Do("SETRANGE", strconv.Itoa(n), "500000", "x")
	}
	expect("after ordinary writes", outlook.NoMemory)
	s.Do("DEL", "text")
	expect("after a deletion", outlook.LowMemory)
}

func TestRestoreWithoutMemoryKeepsTheKey(t *testing.T) {
	s, exhaust := newLimited(t)
	s.Do("SETRANGE", "text", "40000000", "x")
	c := s.Client("c1")
	s.Exec(c, [][]byte{[]byte("DUMP"), []byte("text")})
	_, payload, _ := strings.Cut(strings.TrimSuffix(string(c.W.Joined(0)), "\r\n"), "\r\n")
	c.W.Buf, c.W.Shared = nil, nil
	s.Do("SET", "k", "old")
	exhaust()
	if got := s.Do("RESTORE", "k", "0", payload, "REPLACE"); got != noMemory || s.Do("GET", "k") != `"old"` {
		t.Errorf("RESTORE of %d bytes: %s; GET: %.20s", len(payload), got, s.Do("GET", "k"))
	}
}

// fillUp writes until the server refuses.
func fillUp(t *testing.T, s *enginetest.Server) {
	t.Helper()
	for i := 0; s.Do("RPUSH", strconv.Itoa(i%50), strings.Repeat("v", 20_000)) != noMemory; i++ {
		if i > 5000 {
			t.Fatal("no write is refused")
		}
	}
}

func TestGarbageIsFreedBeforeAWriteIsRefused(t *testing.T) {
	s, exhaust := newLimited(t)
	s.Do("SETRANGE", "k", "10000000", "x")
	s.Do("DEL", "k")
	exhaust()
	fillUp(t, s)
	s.Engine.Lock()
	s.Engine.Keyspace.FlushAll(true)
	s.Engine.Unlock()
	if got := s.Do("SET", "k", strings.Repeat("v", 5<<20)); got != "OK" {
		t.Errorf("%s: %+v", got, s.Store.Memory())
	}
}

func TestReplayClientEndsWithoutMemory(t *testing.T) {
	for _, replay := range []bool{false, true} {
		s, exhaust := newLimited(t)
		o := &replayServer{Server: s, replay: replay, client: s.Engine.NewReplayClient()}
		if !replay {
			o.client = &session.Client{Link: &fakeLink{}, Replays: true}
			s.Engine.Front.Connect(o.client)
		}
		o.run(t, []string{"SET", "k", "v"})
		exhaust()
		id := s.Engine.History.ID()
		o.run(t, []string{"MULTI"}, []string{"DEL", "k"}, []string{"SETRANGE", "new", "50000000", "x"})
		_, err := o.try([]string{"EXEC"})
		if replay != errors.Is(err, store.ErrNoMemory) || !o.client.CloseASAP || !s.Engine.ClosedForMemory(o.client) {
			t.Errorf("replay %v: error %v, closed %v", replay, err, o.client.CloseASAP)
		}
		if got := s.Do("GET", "k"); got != `"v"` || s.Engine.History.ID() != id {
			t.Errorf("replay %v: a part of the transaction has run: %s", replay, got)
		}
	}
}
