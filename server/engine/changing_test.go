package engine_test

import (
	"errors"
	"strconv"
	"testing"
	"time"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/server/engine/state"
	"valkey/server/strict/barrier"
)

func TestChangeGateStopsEveryAuthor(t *testing.T) {
	for name, closeGate := range map[string]func(e *engine.Engine){
		"open":    nil,
		"no set":  func(e *engine.Engine) { e.States.Set(state.StreamBlocked, true) },
		"restore": func(e *engine.Engine) { e.States.Set(state.Restoring, true) },
		"pause":   func(e *engine.Engine) { e.Pause(e.Now().Add(time.Hour), false) },
		"replica": func(e *engine.Engine) { e.States.Set(state.Replica, true) },
	} {
		t.Run(name, func(t *testing.T) {
			x := newTrial(t, "probe", command.Write)
			e, cl := x.Engine, x.Client("c1")
			x.send(cl, "HSET victim f v", "HSETEX brief PX 1 FIELDS 1 f v")
			if closeGate != nil {
				closeGate(e)
			}
			e.Begin(e.Front.Clocks().Add(time.Second))
			e.Cron()
			x.Config.Maxmemory, x.Config.MaxmemoryPolicy = 1, configs.PolicyAllkeysRandom
			e.Evictor.MakeRoom()
			defer x.moduleAccess.Close(x.moduleAccess.Open(cl))
			x.moduleAccess.Call(new(engine.Caller), [][]byte{[]byte("probe"), []byte("k")}, engine.CallOptions{Client: cl})
			for author, changed := range map[string]bool{
				"expiry": e.Stats.ExpiredFields > 0, "eviction": e.Stats.EvictedKeys > 0, "a module's call": x.ran,
				"a module's write": x.moduleAccess.ChangeRefusal(true) == nil,
			} {
				if changed != (closeGate == nil) {
					t.Errorf("%s changes the data: %t", author, changed)
				}
			}
		})
	}
}

func TestChangeGateLetsAModuleKeepLocalDataOnAReplica(t *testing.T) {
	x := newTrial(t, "probe", command.Write)
	x.Engine.States.Set(state.Replica, true)
	defer x.moduleAccess.Close(x.moduleAccess.Open(x.Client("c1")))
	local, replicated := x.moduleAccess.ChangeRefusal(false), x.moduleAccess.ChangeRefusal(true)
	if local != nil || !errors.Is(replicated, engine.ErrReadOnly) {
		t.Errorf("a local write: %v; a replicated one: %v", local, replicated)
	}
}

func TestChangeGatePacesEviction(t *testing.T) {
	x := newTrial(t, "probe", command.Write)
	e := x.Engine
	fill := func(prefix string, keys int) {
		for i := range keys {
			x.send(x.Client("c1"), "HSET "+prefix+strconv.Itoa(i)+" f v")
			x.Client("c1").W.Buf = nil
		}
	}
	fill("old", 2000)
	x.Config.Maxmemory, x.Config.MaxmemoryPolicy = 1, configs.PolicyAllkeysRandom
	x.Config.MaxmemoryEvictionTenacity = 0
	e.Evictor.MakeRoom()
	first := e.Stats.EvictedKeys
	e.States.Set(state.Congested, true)
	e.Evictor.Continue()
	if e.Stats.EvictedKeys != first || e.Evictor.Running() {
		t.Fatalf("%d keys are evicted while the replicas are behind", e.Stats.EvictedKeys-first)
	}
	fill("new", 500)
	if n := e.Stats.EvictedKeys - first; n < 400 || n > 600 {
		t.Fatalf("500 new keys have displaced %d", n)
	}
	e.States.Set(state.Congested, false)
	for e.Evictor.Running() {
		e.Evictor.Continue()
	}
	if n := x.Store.DB(0).Len(); n != 0 {
		t.Errorf("%d keys are left after the replicas have caught up", n)
	}
}

func TestChangeGateKeepsKeysWithoutALease(t *testing.T) {
	x := newTrial(t, "probe", command.Write)
	e := x.Engine
	x.send(x.Client("c1"), "HSET victim f v", "HSETEX brief PX 1 FIELDS 1 f v")
	for _, serves := range []bool{false, true} {
		x.barrier.Enable(barrier.Access{HasSet: true, Serves: serves})
		x.Advance(time.Second)
		x.Config.Maxmemory, x.Config.MaxmemoryPolicy = 1, configs.PolicyAllkeysRandom
		x.Do("PING")
		if expired, evicted := e.Stats.ExpiredFields > 0, e.Stats.EvictedKeys > 0; expired != serves || evicted != serves {
			t.Errorf("with a lease: %t, expiry: %t, eviction: %t", serves, expired, evicted)
		}
	}
}
