package engine_test

import (
	"context"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/shell"
	"valkey/internal/slot"
	"valkey/internal/vfs"
	"valkey/server/engine"
	"valkey/server/engine/change"
	"valkey/server/engine/state"
	"valkey/server/persist"
	"valkey/server/strict/barrier"
)

// clientObstacles says how to raise each obstacle to changing the data, and what then becomes of a client's write. Some
// features keep one state for change.Gate and another for their admission check. For those the test drives the feature,
// which sets both.
var clientObstacles = map[change.Obstacles]struct {
	name    string
	raise   func(*testing.T, *trial)
	outcome string
}{
	change.NoSet:   {"no set", func(_ *testing.T, x *trial) { x.barrier.Enable(barrier.Access{}) }, "waits"},
	change.Restore: {"restore", holdWritesForRestore, "LOADING"},
	change.NoLease: {"no lease", func(_ *testing.T, x *trial) { x.barrier.Enable(barrier.Access{HasSet: true}) }, "waits"},
	change.Pause: {"pause", func(_ *testing.T, x *trial) {
		x.Engine.Pause(x.Engine.Now().Add(time.Hour), false)
	}, "waits"},
	change.SlotPause: {"slot pause", func(_ *testing.T, x *trial) {
		var slots slot.Set
		slots.Add(slot.Of([]byte("k")))
		x.Engine.Pauses.PauseSlots(slots, x.Engine.Now().Add(time.Hour))
	}, "waits"},
	change.Congestion: {"congestion", func(_ *testing.T, x *trial) {
		x.Engine.History.Activate()
		x.barrier.Enable(barrier.Access{HasSet: true, Serves: true})
		x.send(x.Client("large"), "HSET big f "+strings.Repeat("v", 1<<20))
		for i := range 100 { // Small writes, one per client, may overrun the limit on uncommitted bytes by a quarter.
			x.send(x.Client(strconv.Itoa(i)), "HSET small f "+strings.Repeat("v", 1<<10))
		}
	}, "waits"},
	change.Load:    {"load", func(_ *testing.T, x *trial) { x.Engine.SetState(state.Loading, true) }, "LOADING"},
	change.Replica: {"replica", func(_ *testing.T, x *trial) { x.Engine.SetState(state.Replica, true) }, "READONLY"},
	// Only a replica does an async load. As in Valkey, a writable replica still takes writes meanwhile.
	change.AsyncLoad: {"async load", func(_ *testing.T, x *trial) {
		x.Config.ReplicaReadOnly = false
		x.Engine.SetState(state.Replica|state.AsyncLoading, true)
	}, "runs"},
}

// TestClientWriteMeetsEveryObstacle checks that the table of admission checks agrees with change.Gate, which says when
// the data must not change. The check that asks the Gate does not apply to clients, whose writes can still wait, so
// each obstacle needs another check that stops them.
func TestClientWriteMeetsEveryObstacle(t *testing.T) {
	const everyAuthor = ^change.Author(0)
	ways := []struct{ name, queued, last string }{
		{name: "command", last: "probe k"},
		{name: "transaction", queued: "probe k", last: "EXEC"},
		{name: "script", last: "EVAL return(redis.call('probe',KEYS[1])) 1 k"},
	}
	for obstacle := change.Obstacles(1); change.All.Has(obstacle); obstacle <<= 1 {
		tt, ok := clientObstacles[obstacle]
		if !ok {
			t.Errorf("the obstacle %#b has no case", obstacle)
			continue
		}
		for _, way := range ways {
			t.Run(tt.name+"/"+way.name, func(t *testing.T) {
				x := newTrial(t, "probe", command.Write)
				x.client = x.Client("c1")
				x.client.Link = &fakeLink{}
				if way.queued != "" {
					x.send(x.client, "MULTI", way.queued)
				}
				tt.raise(t, x)
				if !x.Engine.Changes.Obstacles(everyAuthor).Has(obstacle) {
					t.Fatal("the gate does not report the obstacle")
				}
				x.send(x.client, way.last)
				reply := string(x.client.W.Buf)
				switch {
				case x.ran:
					reply = "runs"
				case x.client.Block != nil:
					reply = "waits"
				}
				if !strings.Contains(reply, tt.outcome) {
					t.Errorf("got %q, want %s", reply, tt.outcome)
				}
			})
		}
	}
}

// idleWorkers starts no goroutine, so an upload never makes progress.
type idleWorkers struct{ engine.Workers }

func (idleWorkers) Go(func(context.Context)) {}

// holdWritesForRestore attaches the server's storage to the trial, and runs LOADRDB up to the point where it blocks
// writes.
func holdWritesForRestore(t *testing.T, x *trial) {
	t.Helper()
	log, err := shell.OpenLog(&configs.Server{Logfile: filepath.Join(t.TempDir(), "log")}, 'M')
	if err != nil {
		t.Fatal(err)
	}
	x.Engine.Workers = idleWorkers{}
	var storage persist.Storage
	var uploads persist.Uploads
	storage.Open(persist.Options{Config: x.Config, Engine: x.Engine, FS: vfs.NewMem(), Log: log, Wake: func() {}})
	storage.Serve()
	uploads.Open(&storage, func() {})
	operator := x.Client("operator")
	if err := uploads.Begin(operator, 1); err != nil {
		t.Fatal(err)
	}
	if err := uploads.HoldWrites(operator); err != nil {
		t.Fatal(err)
	}
}
