package barrier_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"valkey/protocol/syncset"
	"valkey/server/engine"
	"valkey/server/engine/state"
	"valkey/server/strict/barrier"
)

const throttleTick = 10 * time.Millisecond

// carry simulates one tick in which the replicas acknowledge up to bytes more, and returns the new committed offset.
func (s stalled) carry(committed, bytes int64) int64 {
	committed = min(committed+bytes, s.Engine.History.Offset())
	s.barrier.Commit(committed)
	s.Advance(throttleTick)
	s.barrier.Release()
	return committed
}

// TestWritersKeepThePaceOfTheMembers checks that writers are throttled to the speed of the in-sync replicas: the
// uncommitted stream stays short enough for the primary's lease to be renewed in time, the link stays busy, and every
// writer is served. A writer of small values must not wait for the others.
func TestWritersKeepThePaceOfTheMembers(t *testing.T) {
	const bytesPerTick, ticks = 50_000, 300
	for _, c := range []struct {
		name           string
		writers, depth int
		command        string
	}{{"bulk load", 1, 1000, "SET"}, {"many writers", 400, 1, "SET"}, {"messages", 1, 1000, "PUBLISH"}} {
		t.Run(c.name, func(t *testing.T) {
			s, value := newStalled(t), strings.Repeat("v", 20_000)
			small := s.Client("small")
			smallWrites := 0
			committed := int64(0)
			for range ticks {
				for i := range c.writers {
					w := s.Client(fmt.Sprint("w", i))
					for n := 0; w.Block == nil && len(w.Held.Holds) < c.depth && n < c.depth; n++ {
						s.send(w, c.command, "k", value)
					}
				}
				if !small.Owed() {
					s.send(small, "INCR", "n")
					smallWrites++
				}
				queued := time.Duration((s.Engine.History.Offset()-committed)/bytesPerTick) * throttleTick
				if queued > syncset.Lease/2 {
					t.Fatalf("a probe would wait for %v", queued)
				}
				committed = s.carry(committed, bytesPerTick)
			}
			if committed < bytesPerTick*ticks*9/10 || smallWrites < 8 {
				t.Errorf("the link carried %d bytes, and %d small writes were served", committed, smallWrites)
			}
			for i := range c.writers {
				if got := string(s.Client(fmt.Sprint("w", i)).W.Buf); got == "" || strings.Contains(got, "-") {
					t.Fatalf("writer %d got %.80q", i, got)
				}
			}
		})
	}
}

// congest makes the only in-sync replica fall so far behind that every write waits.
func (s stalled) congest() {
	for range 2 {
		s.send(s.Client("filler"), "SET", "filler", "1")
		s.Advance(syncset.Lease / 2)
	}
	for i := 0; s.barrier.Throttled() < 2; i++ {
		s.send(s.Client(fmt.Sprint("filler", i)), "SET", "filler", strings.Repeat("v", 4000))
	}
}

func TestWhatPassesTheThrottle(t *testing.T) {
	s := newStalled(t)
	s.lines("SET expires 1 PX 60000")
	s.commit()
	s.congest()
	for commands, want := range map[string]string{
		"GET other": "$-1", "PUBLISH __sentinel__:hello m": ":0", "MULTI; GET other; EXEC": "+OK +QUEUED *1 $-1",
		"SET a 1": "", "PUBLISH c m": "", "MULTI; SET a 1; EXEC": "+OK +QUEUED", "EVAL return~1 0": "",
	} {
		if sent, held := s.lines(commands); flat(sent) != want || held != "" {
			t.Errorf("%s: sent %q, held %q", commands, sent, held)
		}
	}
	before := s.Engine.History.Offset()
	s.Advance(2 * time.Minute)
	if s.Engine.History.Offset() != before {
		t.Error("background expiry adds to a congested stream")
	}
}

func TestThrottledWritersAreAlwaysAnswered(t *testing.T) {
	for want, end := range map[string]func(s stalled){
		"+OK": func(s stalled) { s.barrier.Disable() },
		"-" + engine.ErrNoSet.Error(): func(s stalled) {
			s.barrier.Enable(barrier.Access{HasSet: true, Refusal: engine.ErrNoSet})
		},
		"-" + engine.ErrReadOnly.Error(): func(s stalled) {
			s.barrier.Demote()
			s.Engine.SetState(state.Replica, true)
		},
	} {
		s := newStalled(t)
		s.congest()
		c := s.Client("c")
		s.send(c, "SET", "a", "1")
		s.want("in line", c, "", "")
		end(s)
		s.Advance(0)
		s.want("afterwards", c, want, "")
	}
}
