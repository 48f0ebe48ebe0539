package enginetest

import (
	"valkey/store"
	"valkey/store/rdb"
)

// cutKeysMax is the most keys with which a script still runs beside a snapshot cut: each cut begins by copying them
// all, for comparison.
const cutKeysMax = 2000

// named is a key of a database.
type named struct {
	db  int
	key string
}

// kept is a key's value, as a DUMP payload, and its expiry time when a cut began.
type kept struct {
	payload string
	at      int64
}

// cut is a running snapshot cut of a Server's data. Scripts always run beside one, to check that every command
// preserves old values for it. The cut must not affect a script's output.
type cut struct {
	running *store.Cut
	// left holds the keys that the running cut has yet to emit.
	left map[named]kept
	// lines counts the script lines so far, which vary the length of the cut's steps.
	lines int
}

func keptOf(e store.Entry) kept { return kept{string(rdb.DumpPayload(e, false)), e.ExpireAt()} }

// nextCut advances the running cut a little, or begins a new one. The caller holds the engine lock.
func (s *Server) nextCut() {
	c := &s.cut
	c.lines++
	if c.running != nil {
		s.stepCut(c.lines % 3)
		return
	}
	keys := 0
	for db := range s.Store.Each {
		keys += db.Len()
	}
	if keys > cutKeysMax {
		return
	}
	c.left = make(map[named]kept, keys)
	for db := range s.Store.Each {
		for e := range db.All {
			c.left[named{db.ID(), string(e.Key())}] = keptOf(e)
		}
	}
	running, err := s.Store.Cut(func(db int, e store.Entry) {
		name := named{db, string(e.Key())}
		want, ok := c.left[name]
		if got := keptOf(e); !ok || got != want {
			s.t.Errorf("enginetest: a cut emits %+v as %q until %d, want %q until %d, %v",
				name, got.payload, got.at, want.payload, want.at, ok)
		}
		delete(c.left, name)
	})
	if err != nil {
		s.t.Fatal(err)
	}
	c.running = running
}

// stepCut advances the cut by about entries keys. When the cut ends, it checks that every key was emitted.
func (s *Server) stepCut(entries int) {
	if s.cut.running.Step(entries) {
		return
	}
	if len(s.cut.left) > 0 {
		s.t.Errorf("enginetest: a cut did not emit %v", s.cut.left)
	}
	s.cut.running = nil
}

// endCut runs the cut to its end.
func (s *Server) endCut() {
	for s.cut.running != nil {
		s.stepCut(cutKeysMax)
	}
}
