package reclaim

import (
	"valkey/frontend/session"
	"valkey/server/engine/audit"
	"valkey/server/engine/change"
	"valkey/server/engine/cmdstats"
	"valkey/server/engine/effects"
	"valkey/server/engine/keyspace"
	"valkey/server/engine/state"
	"valkey/server/engine/watching"
	"valkey/store"
)

// Options are what an Expirer and an Evictor need.
type Options struct {
	Front    *session.Front
	Store    *store.Store
	States   *state.Register
	Audit    *audit.Writes
	Changes  *change.Gate
	Keyspace *keyspace.Keyspace
	Effects  *effects.Log
	Events   *watching.Events
	Metrics  *cmdstats.Recorder
}

// GarbageSlice is how many keys or elements of deleted values one slice frees: well below a millisecond.
const GarbageSlice = 2048
