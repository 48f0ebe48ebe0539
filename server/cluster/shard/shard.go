// Package shard makes a strict fleet one shard of a cluster. It is the shell around the rules in package slotmap: it
// puts their records into the stream, asks their questions, and keeps the router, the bus and the mover in line with
// the map. See DESIGN.md.
//
// Start reading at shard.go, then records.go.
package shard

import (
	"context"
	"sync"

	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/server/cluster/core"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/slotjob"
	"valkey/server/cluster/slotmap"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/engine/change"
	"valkey/server/engine/state"
	"valkey/server/peer"
	"valkey/server/persist"
	strictcore "valkey/server/strict/core"
)

// Strict is the server's strict mode.
type Strict interface {
	Standing() strictcore.Standing
	// Synced is up to which offset every member has the stream on its disk, and the address of the one that has least.
	Synced() (offset int64, laggard string)
}

// Node is the server's place on the cluster bus.
type Node interface {
	// Poll has the node read Shard.Standing, and publish a view that follows from it.
	Poll()
	Order(o topology.Order) error
}

// Mover moves the shard's slots.
type Mover interface {
	Jobs() *slotjob.Jobs
	// Review ends the jobs that a new Shard.Terms has made impossible.
	Review()
	// Withdraw ends the undecided exports of some slots to a shard.
	Withdraw(shard string, slots *slot.Set)
	// Withhold hides the keys of some slots.
	Withhold(slots slot.Set)
	// AccessTo says how another node's client port is reached.
	AccessTo(node *topology.Node) peer.Access
}

// Options are what a Shard needs.
type Options struct {
	Context context.Context // It ends when the server stops.
	Config  *configs.Config
	Engine  *engine.Engine
	Storage *persist.Storage
	Log     *shell.Log
	Router  *routing.Router
	Strict  Strict
	Node    Node
	Mover   Mover
}

// Shard is one server's part in a strict cluster. The engine lock guards it.
type Shard struct {
	Options
	rules slotmap.Rules

	seen      conditions
	unsettled unsettled
	syncOwed  bool          // A record has reached the append-only file, and no sync has been asked for.
	meetMs    clock.Instant // The replicas are looked at next at this time.

	redirectsUntilMs clock.Instant // See DelaysExit.
	complainedMs     clock.Instant // A failed question was last logged at this time.
	running          sync.WaitGroup
}

// conditions is all that the router, the bus and the mover have to follow.
type conditions struct {
	strictcore.Standing
	m                    *slotmap.Map
	view                 *topology.View
	mayRecord, comparing bool
}

// Open makes a zero Shard ready. The node is opened next.
func (s *Shard) Open(o Options) {
	s.Options = o
	o.Engine.States.Set(state.Unsharded, true)
	engine.Register[routing.Shard](o.Engine, s)
	engine.Register[routing.MapHolder](o.Engine, s)
	s.route()
}

// BeginLoading has a server that was a shard when it stopped answer as a cluster's node until its map is loaded.
func (s *Shard) BeginLoading() {
	s.Engine.States.Set(state.Unsharded, !slotmap.IsShardID(s.Router.View().Myself.ShardID))
}

// Wait waits for the open questions, once the server's context has ended. It takes no lock.
func (s *Shard) Wait() { s.running.Wait() }

// redirectMs is how long a former primary stays up for its clients.
const redirectMs = 2000

// DelaysExit reports whether the server has only just ceased to be the primary. Some clients, such as go-redis, learn
// of the successor from a MOVED, and not from a refused connection.
func (s *Shard) DelaysExit() bool { return s.Engine.Now() < s.redirectsUntilMs }

// Map implements routing.Shard.
func (s *Shard) Map() *slotmap.Map { return s.rules.Map() }

// Standing is what the bus shows of the shard.
func (s *Shard) Standing() core.Shard {
	st := s.Strict.Standing()
	return core.Shard{Map: s.seen.m, Tenure: st.Tenure, Serves: st.Serves}
}

// Terms is what the mover's rules have to know.
func (s *Shard) Terms() *slotjob.Shard {
	now := s.now()
	t := &slotjob.Shard{
		Map: s.rules.Map(), Tenure: now.Tenure, MayRecord: now.MayRecord && !s.rules.Comparing(now),
		Synced: s.rules.Synced(now), Kept: s.kept(),
	}
	if !t.Synced {
		_, t.Lagging = s.Strict.Synced()
	}
	return t
}

// kept returns the superseded slots that still have keys.
func (s *Shard) kept() *slot.Set {
	kept := new(slot.Set)
	if m := s.rules.Map(); m != nil {
		for n := range m.Superseded.All() {
			if s.Engine.Keyspace.SlotKeys(n) > 0 {
				kept.Add(n)
			}
		}
	}
	return kept
}

// now has what every call of the rules needs. Step adds the rest.
func (s *Shard) now() slotmap.Now {
	st := s.Strict.Standing()
	return slotmap.Now{
		Ms: s.Engine.Now(), Tenure: st.Tenure, Inherited: st.Inherited, Set: st.Set, Serves: st.Serves,
		MayRecord: !st.Set.IsZero() && s.Engine.Changes.Allows(change.Migration),
	}
}

// Step ends a batch. It returns when it has to run next, or 0 if the server's tick is soon enough.
func (s *Shard) Step(nowMs clock.Instant) (nextMs clock.Instant) {
	if s.Engine.Busy() {
		return 0
	}
	s.Follow()
	if !s.rules.Idle() {
		nextMs = s.stepRules()
	}
	if s.syncOwed {
		s.syncOwed = false
		s.Storage.InsistOnSync()
	}
	if nowMs >= s.meetMs {
		s.meetMs = nowMs + core.TickMs
		s.tendReplicas()
	}
	if s.unsettled.expire(nowMs) {
		s.route()
	}
	return nextMs
}

func (s *Shard) stepRules() (nextMs clock.Instant) {
	now := s.now()
	now.Offset = s.Engine.History.Offset()
	now.Synced, _ = s.Strict.Synced()
	now.Shards, now.Importing = s.otherShards(), s.Mover.Jobs().Importing()
	due := s.rules.Step(now)
	if due.Mark {
		s.mark()
	}
	for _, q := range due.Questions {
		s.ask(q)
	}
	if len(due.Silent) > 0 {
		s.Log.Warn().Strs("shards", due.Silent).Msg("This shard serves without having compared its slots with those of " +
			"silent shards. If its data has gone back, it may serve slots that it has given away until they answer")
	}
	s.Follow()
	return due.NextMs
}

// Follow brings the bus, the mover and the router in line with the server's role and its map. It has to run before a
// command can meet a change of either. The maps that a load passes through are not shown.
func (s *Shard) Follow() {
	if s.Engine.States.Any(state.Loading) {
		return
	}
	now := s.now()
	c := conditions{
		Standing: s.Strict.Standing(), m: s.rules.Map(), view: s.Router.View(), mayRecord: now.MayRecord,
		comparing: s.rules.Comparing(now),
	}
	if c == s.seen {
		return
	}
	if c.Tenure == 0 && s.seen.Tenure != 0 && c.m != nil {
		s.redirectsUntilMs = now.Ms + redirectMs
	}
	s.seen = c
	s.present(c.m)
	s.Node.Poll()
	s.Mover.Review()
	s.seen.view = s.Router.View()
	s.unsettled.become(s.undecided(), now.Ms)
	s.route()
}

// present decides what clients take the server for, and hides the keys that it does not serve. A server that has lost
// its map and knows other shards serves no slot, instead of all keys.
func (s *Shard) present(m *slotmap.Map) {
	s.Engine.States.Set(state.Unsharded, m == nil && len(s.otherShards()) == 0)
	s.Engine.States.Set(state.SoleShard, m != nil && m.Owned.Len() == slot.Count)
	s.Engine.States.Set(state.Adopted, m != nil && m.Adopted())
	var hidden slot.Set
	if m != nil {
		hidden.Join(m.Prepared)
		hidden.Join(m.Superseded)
	}
	s.Mover.Withhold(hidden)
}

// otherShards lists the shards whose primaries the bus knows.
func (s *Shard) otherShards() (shards []string) {
	v := s.Router.View()
	for _, n := range v.Nodes {
		if !n.Replica && n.ShardID != v.Myself.ShardID && slotmap.IsShardID(n.ShardID) {
			shards = append(shards, n.ShardID)
		}
	}
	return shards
}
