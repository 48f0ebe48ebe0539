// Package shard makes a strict fleet one shard of a cluster. It is the shell around the rules in package slotmap: it
// writes changes of the slot map (records) to the replication stream, asks other shards for their maps (questions), and
// keeps the router, the bus and the slot mover in line with the map. See DESIGN.md.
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
	"valkey/protocol/shardlist"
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

// Strict is what a Shard needs from the server's strict mode.
type Strict interface {
	Standing() strictcore.Standing
	// Synced returns the offset up to which all servers of the in-sync set have fsynced the stream, and the address of the
	// one furthest behind.
	Synced() (offset int64, laggard string)
}

// Node is what a Shard needs from the server's node on the cluster bus.
type Node interface {
	// Poll makes the node read the shard's slot map and role ([Shard.Standing]), and publish a new cluster view if they
	// have changed.
	Poll()
	Order(o topology.Order) error
	Report() routing.Report
}

// Mover moves the shard's slots.
type Mover interface {
	Jobs() *slotjob.Jobs
	// Review ends the slot migrations that a change in the shard's state ([Shard.Terms]) has made impossible.
	Review()
	// Withdraw aborts the migrations to shard that include any of slots, if this shard has not yet given their slots up.
	Withdraw(shard string, slots *slot.Set)
	// Withhold hides the keys of slots from clients, replacing the slots of the previous call.
	Withhold(slots slot.Set)
	// AccessTo returns the address and credentials for node's client port.
	AccessTo(node *topology.Node) peer.Access
}

// Options are what a Shard needs.
type Options struct {
	// Context ends when the server stops.
	Context context.Context
	Config  *configs.Config
	Engine  *engine.Engine
	Storage *persist.Storage
	Log     *shell.Log
	Router  *routing.Router
	Strict  Strict
	Node    Node
	Mover   Mover
	// Relink makes a replica connect to its primary again, and so tell it the node's ID.
	Relink func()
}

// Shard is one server's part in a strict cluster. The engine lock guards it.
type Shard struct {
	Options
	rules slotmap.Rules
	// expected is the shard that this server belongs to while it has no slot map, if it has been told.
	expected shardlist.Identity

	seen      conditions
	unsettled unsettled
	// syncOwed is set when a slot map change has reached the AOF and no fsync has been requested yet.
	syncOwed bool
	// meetMs is when tendReplicas next looks for replicas that the cluster bus does not know yet.
	meetMs clock.Instant

	// redirectsUntilMs is until when a former primary delays its shutdown; see DelaysExit.
	redirectsUntilMs clock.Instant
	// complainedMs is when the last rate-limited warning was logged; see mayComplain.
	complainedMs clock.Instant
	running      sync.WaitGroup
}

// conditions is the state that command routing, the cluster bus and slot migration depend on. Follow compares it with
// its previous value to detect changes.
type conditions struct {
	strictcore.Standing
	m                    *slotmap.Map
	view                 *topology.View
	mayRecord, comparing bool
	expectsMap           bool
}

// Open initializes a zero Shard. It must be called before the cluster node is opened.
func (s *Shard) Open(o Options) {
	s.Options = o
	o.Engine.States.Set(state.Unsharded, true)
	engine.Register[routing.Shard](o.Engine, s)
	engine.Register[routing.MapHolder](o.Engine, s)
	s.route()
}

// BeginLoading makes a server that was a shard before its restart answer as a cluster node while its slot map loads.
func (s *Shard) BeginLoading() {
	s.Engine.States.Set(state.Unsharded, !slotmap.IsShardID(s.Router.View().Myself.ShardID))
}

// Wait waits for the requests to other shards to end. Context must have ended. Wait takes no lock.
func (s *Shard) Wait() { s.running.Wait() }

// redirectMs is how long a former primary stays up to redirect its clients.
const redirectMs = 2000

// DelaysExit reports whether the server has only just ceased to be the primary. Some clients, such as go-redis, learn
// of the successor from a MOVED, and not from a refused connection.
func (s *Shard) DelaysExit() bool { return s.Engine.Now() < s.redirectsUntilMs }

// Map implements routing.Shard.
func (s *Shard) Map() *slotmap.Map { return s.rules.Map() }

// Standing returns the slot map and this server's role, for the bus to announce.
func (s *Shard) Standing() core.Shard {
	st := s.Strict.Standing()
	return core.Shard{Map: s.seen.m, PrimaryTerm: st.PrimaryTerm, Serves: st.Serves}
}

// Terms returns the state of the shard that the rules for slot migrations need.
func (s *Shard) Terms() *slotjob.Shard {
	now := s.now()
	t := &slotjob.Shard{
		Map: s.rules.Map(), PrimaryTerm: now.PrimaryTerm, MayRecord: now.MayRecord && !s.rules.Comparing(now),
		Synced: s.rules.Synced(now), Kept: s.kept(),
	}
	if !t.Synced {
		_, t.Lagging = s.Strict.Synced()
	}
	return t
}

// kept returns the slots that still have keys here although another shard has a newer version of them.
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

// now returns the inputs that every call of slotmap.Rules needs. stepRules fills in the remaining fields.
func (s *Shard) now() slotmap.Now {
	st := s.Strict.Standing()
	return slotmap.Now{
		Ms: s.Engine.Now(), PrimaryTerm: st.PrimaryTerm, Inherited: st.Inherited, Set: st.Set, Serves: st.Serves,
		MayRecord: !st.Set.IsZero() && s.Engine.Changes.Allows(change.Migration),
	}
}

// Step runs at the end of each batch. It returns when it must run next, or 0 if the server's tick is soon enough.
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
		s.Storage.Appender.InsistOnSync()
	}
	if nowMs >= s.meetMs {
		s.meetMs = nowMs + core.TickMs
		s.tendReplicas()
		s.foundExpected()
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

// Follow brings the cluster bus, slot migration and command routing in line with the server's role and slot map. After
// the role or the map has changed, it must run before the next command does. It does nothing during a load, which
// replays outdated maps.
func (s *Shard) Follow() {
	if s.Engine.States.Any(state.Loading) {
		return
	}
	if s.rules.Map() != nil {
		s.expected = shardlist.Identity{}
	}
	now := s.now()
	c := conditions{
		Standing: s.Strict.Standing(), m: s.rules.Map(), view: s.Router.View(), mayRecord: now.MayRecord,
		comparing: s.rules.Comparing(now), expectsMap: s.expected.ID != "",
	}
	if c == s.seen {
		return
	}
	if c.PrimaryTerm == 0 && s.seen.PrimaryTerm != 0 && c.m != nil {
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

// present sets whether clients see a standalone server or a cluster node. It also hides the keys of slots that the
// shard holds but does not own (prepared or superseded). A server without a map that belongs to a shard, or knows other
// shards, serves no slot, rather than all keys.
func (s *Shard) present(m *slotmap.Map) {
	s.Engine.States.Set(state.Unsharded, m == nil && s.expected.ID == "" && len(s.otherShards()) == 0)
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
