package engine_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/invariant"
	"valkey/server/commands/connection"
	"valkey/server/commands/keys"
	"valkey/server/commands/lists"
	strs "valkey/server/commands/strings"
	"valkey/server/commands/transactions"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
	"valkey/server/strict/barrier"
	"valkey/store"
)

func inParallel(s *enginetest.Server, cl *session.Client, call string) bool {
	return s.ReadInParallel([]engine.Prepared{{Client: cl, Argv: bytes.Fields([]byte(call)), Size: len(call)}})
}

// TestRowsPassParallelReads tries a parallel read against each row (check) of the command admission table, in the
// situation that triggers that row.
func TestRowsPassParallelReads(t *testing.T) {
	passing := []string{
		// These admission checks do not apply to clients.
		"not in scripts", "not from a primary", "imported slots", "read-only script", "min-replicas in scripts",
		"not in modules", "read-only call", "change gate",
		// These admission checks never delay or refuse a read.
		"maxmemory-clients", "tracking table", "disk error", "min-replicas", "read-only replica", "promotion",
		"system memory", "write window", "restore", "replicated users", "saving module", "end of a failover",
		"ill primary", "replicas' disks",
	}
	for name, s := range situations {
		t.Run(name, func(t *testing.T) {
			x := newTrial(t, "probe", command.Readonly|command.Parallel|s.flags)
			x.client = x.Client("c1")
			x.client.Link = &fakeLink{}
			x.onArm = func(c *engine.Call) {
				if s.arm != nil {
					s.arm(x, c)
				}
			}
			if s.prepare != nil {
				s.prepare(x)
			}
			x.send(x.Client("operator"), "ARM")
			call := "probe k"
			if name == "request" {
				call = s.call
			}
			want := slices.Contains(passing, name)
			if got := inParallel(x.Server, x.client, call); got != want || x.ran != want {
				t.Errorf("the read passes: %t, and has run: %t; want %t", got, x.ran, want)
			}
		})
	}
}

func TestUncommittedKeyIsNotReadInParallel(t *testing.T) {
	x := newTrial(t, "probe", command.Readonly|command.Parallel)
	x.Engine.History.Activate()
	x.barrier.Enable(barrier.Access{HasSet: true, Serves: true})
	x.send(x.Client("writer"), "HSET k f v")
	cl := x.Client("c1")
	if inParallel(x.Server, cl, "HGET k f") || !inParallel(x.Server, cl, "HGET other f") {
		t.Error("only the uncommitted key needs the exclusive lock")
	}
	x.barrier.Commit(x.Engine.History.Offset())
	if !inParallel(x.Server, cl, "HGET k f") {
		t.Error("a committed key needs the exclusive lock")
	}
}

func TestReadThatGivesUpLeavesNoTrace(t *testing.T) {
	for name, tc := range map[string]struct {
		prepare func(*enginetest.Server)
		call    string
	}{
		"an expired key": {func(s *enginetest.Server) {
			s.Do("SET", "old", "v", "PX", "1")
			s.Sleep(time.Second)
		}, "MGET k old"},
		"a value to lend": {func(s *enginetest.Server) {
			s.Do("SET", "big", strings.Repeat("v", 1<<20))
		}, "MGET k big"},
		"a long reply": {func(s *enginetest.Server) {
			s.Do("SET", "part", strings.Repeat("v", 1000))
		}, "MGET k" + strings.Repeat(" part", 100)},
		"an error": {func(*enginetest.Server) {}, "LLEN k"},
		"an event for a miss": {func(s *enginetest.Server) {
			s.Config.NotifyKeyspaceEvents = configs.NotifyKeyMiss
		}, "MGET k missing"},
	} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.New(t, strs.Commands, lists.Commands, keys.Commands, connection.Commands, transactions.Commands)
			s.Store.SetAging(store.Aging{LFU: true})
			s.Do("SET", "k", "v")
			tc.prepare(s)
			cl := s.Client("reader")
			cl.Link = &fakeLink{}
			trace := func() string {
				k, stats := []byte("k"), s.Engine.Stats
				return fmt.Sprint(string(cl.W.Buf), len(cl.W.Shared), cl.Commands, cl.BytesIn, stats.Commands,
					stats.KeyspaceHits, stats.KeyspaceMisses, s.Store.DB(0).Find(k, s.Store.Hash(k)).Freq())
			}
			if !inParallel(s, cl, "GET k") {
				t.Fatal("a plain read needs the exclusive lock")
			}
			before := trace()
			if inParallel(s, cl, tc.call) {
				t.Fatal("the read has run")
			}
			if after := trace(); after != before {
				t.Errorf("before: %.80q, after: %.80q", before, after)
			}
		})
	}
}

func TestWriteUnderTheSharedLockFails(t *testing.T) {
	if !invariant.Enabled {
		t.Skip("only builds with invariants count writes")
	}
	x := newTrial(t, "probe", command.Write)
	reader := x.Engine.NewReader(0, nil)
	reader.Enter(true, x.Now)
	x.Store.DB(0).SetString([]byte("k"), x.Store.Hash([]byte("k")), []byte("v"), store.NoExpire)
	defer func() {
		if why := fmt.Sprint(recover()); !strings.Contains(why, "under the shared lock") {
			t.Errorf("the reader leaves with %s", why)
		}
	}()
	reader.Leave(0, 0)
}
