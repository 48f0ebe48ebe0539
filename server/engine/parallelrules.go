package engine

import (
	"valkey/frontend/session"
	"valkey/server/engine/state"
)

// ParallelRule reports whether one admission check lets a command that reads keys run under the shared lock. It changes
// nothing, and returns true only if that check's Client rule would proceed without any side effect that matters.
type ParallelRule func(c *Call, keys []KeyName) bool

// PassesReads is the [ParallelRule] of an admission check that never objects to a read.
func PassesReads(*Call, []KeyName) bool { return true }

func permittedInParallel(c *Call, _ []KeyName) (ok bool) {
	ok, c.reader.refs = c.Front.Allows(&c.Call, c.reader.refs)
	return ok
}

func notRedirected(c *Call, _ []KeyName) bool {
	return !c.Client.Redirect || c.Client.ReadOnly || c.Server.RoutesBySlot(c.Client)
}

func smallRequest(c *Call, _ []KeyName) bool { return c.Size < session.BigRequest }

func withinMaxmemory(c *Call, _ []KeyName) bool { return !c.reader.overMaxmemory }

// exceedsMaxmemory reports whether keys would have to be evicted before a command runs.
func (e *Engine) exceedsMaxmemory() bool {
	ignores := e.States.Any(state.Replica) && e.Config.ReplicaIgnoreMaxmemory
	return !ignores && e.Memory.Used()-e.Memory.NotEvictable() > e.Config.Maxmemory
}

func servesStaleData(c *Call, _ []KeyName) bool { return c.Config.ReplicaServeStaleData }
