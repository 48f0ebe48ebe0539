// Package cluster makes a server a node of a Valkey Cluster. It is the shell around the rules in core: the sockets of
// the bus, the nodes file, and the clock. See DESIGN.md.
//
// Start reading at cluster.go.
package cluster

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/internal/vfs"
	"valkey/server/cluster/core"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/slotjob"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/server/engine/waiting"
)

// Server is what a Node needs from the data server that it runs in. All methods are called under the engine lock.
type Server interface {
	// Follow makes the server a replica of a new primary, and Promote makes it a primary. moved means that the primary is
	// the same node as before, at a new address.
	Follow(primary configs.HostPort, moved bool)
	Promote()
	// Contact reports whether the replication link is up, and when it last carried anything. ok is false on a primary.
	Contact() (up bool, heardMs clock.Instant, ok bool)
	// CopyVerdict reports whether the replica has accepted a full sync from its primary. refusedMs is when it last refused
	// a full sync that would lose data, or 0.
	CopyVerdict() (accepted bool, refusedMs clock.Instant)
	// Loading reports whether data is being loaded, and whether it comes from a full sync that was received completely.
	Loading() (loading, received bool)
	// Acknowledge makes a replica report its replication offset to its primary.
	Acknowledge()
	// Fail stops the server because of a fatal error.
	Fail(err error)
}

// SlotMover is what a Node needs from the code that runs atomic slot migrations. It is called under the engine lock.
type SlotMover interface {
	// Jobs returns the atomic migrations, for reading only.
	Jobs() *slotjob.Jobs
	// Review ends the jobs that a new topology has completed or made impossible.
	Review()
}

// Shard is what a node of a strict cluster needs of its shard. It is called under the engine lock.
type Shard interface {
	// Standing returns the shard's slot map and this server's role in the shard, for the node to announce.
	Standing() core.Shard
	// Dispute tells this node's shard that the named other shard claims some of its slots.
	Dispute(shard string)
}

// Options are what Open needs.
type Options struct {
	// Context ends when the server stops.
	Context context.Context
	Config  *configs.Config
	Engine  *engine.Engine
	Router  *routing.Router
	Mover   SlotMover
	// Shard is nil outside a strict cluster.
	Shard  Shard
	Server Server
	FS     vfs.FS
	Log    *shell.Log
	TLS    *shell.Certificates
	// Wake makes the server's event loop finish a batch soon. It is called without the engine lock.
	Wake func()
	// Seed must be unpredictable, because a new node's ID is drawn from it.
	Seed uint64
}

// Node connects this server to a cluster: it runs the core rules and carries out their actions. Its fields are guarded
// by the engine lock.
type Node struct {
	Options
	rules    *core.Node
	settings core.Settings
	faults   routing.Faults
	seen     observed
	// pinned is set once a module has forbidden failover and replica migration; see Pin.
	pinned bool

	file      nodesFile
	listeners []net.Listener
	links     map[core.LinkID]*link
	// unsent lists the links with packets that have not yet been handed to their writer goroutines.
	unsent []*link
	lastIn core.LinkID
	// overflows counts the links that were closed for exceeding cluster-link-sendbuf-limit.
	overflows int64

	// linksIn and linksOut count the links established so far. The links' goroutines update them without the lock.
	linksIn, linksOut atomic.Int64

	// linked is the parent context of all links. It outlives Context, so that Close can still send the last packets.
	linked context.Context
	unlink context.CancelFunc
	// warnedMs is when a link error was last logged as a warning.
	warnedMs atomic.Int64

	// awaitedSave is the serial of the latest nodes file save that a client waits for, or 0.
	awaitedSave uint64

	// tickedMs is the time of the last tick. It is 0 until the node has joined the bus.
	tickedMs clock.Instant
	// stirred is set when an action has changed the server's state, and not only the cluster bus. The method locked then
	// wakes the event loop.
	stirred bool
	running sync.WaitGroup
}

// Open reads or creates the nodes file, and then sets the server's role and the engine's topology from it.
func (n *Node) Open(o Options) error {
	n.Options, n.links = o, map[core.LinkID]*link{}
	n.linked, n.unlink = context.WithCancel(context.WithoutCancel(o.Context))
	n.faults.DropType = dropNone
	if err := n.checkConfig(); err != nil {
		return err
	}
	stored, err := n.file.open(o.FS, o.Config)
	if err != nil {
		return err
	}
	if stored != nil {
		if err := checkMode(stored, o.Shard != nil); err != nil {
			n.file.close()
			return err
		}
		for _, warning := range stored.Warnings {
			n.Log.Warn().Str("check", warning).Msg("Starting from the cluster config file as it is, but it needs checking")
		}
	}
	engine.Register[routing.Bus](o.Engine, n)
	engine.Register[routing.ModuleBus](o.Engine, n)
	o.Engine.Observers.Add(observe.Observer{When: state.Always, StatsReset: n.resetStats})
	n.settings = n.readSettings()
	n.rules = core.New(o.Engine.Now(), n.settings, stored, o.Seed)
	n.step(core.Poll{})
	if err := n.SaveNodes(); err != nil {
		if stored == nil || o.Config.ClusterConfigSaveBehavior == configs.ClusterSaveSync {
			n.file.close()
			return fmt.Errorf("cannot write the cluster config file: %w", err)
		}
		n.Log.Warn().Err(err).Msg("Starting although the cluster config file cannot be written")
	}
	n.watchConfig()
	return nil
}

// BeginLoading joins the bus before the startup load, unless the node is a primary whose replicas could elect a
// successor. Such a primary stays silent, as in Valkey, so that a replica takes over if the load outlasts the node
// timeout. BeginLoading takes the engine lock.
func (n *Node) BeginLoading() {
	n.locked(func() {
		if len(n.Report().View().Myself.Replicas) == 0 || n.Shard != nil {
			n.join()
		}
	})
}

// Begin tells the node that the startup load has ended, and joins the bus if necessary. It runs under the engine lock.
func (n *Node) Begin() {
	n.seen.loaded, n.seen.changes = true, n.Engine.Keyspace.OwnChanges()
	n.reconcile()
	if !n.joined() {
		n.join()
	}
}

// Poll makes the rules check the server's state now, without waiting for the next tick.
func (n *Node) Poll() { n.step(core.Poll{}) }

// AwaitsReplicas reports whether this primary has restarted, and refuses clients until the replicas that are ahead of
// it have accepted or refused a full sync.
func (n *Node) AwaitsReplicas() bool { return n.rules.AwaitsReplicas() }

// Yielding reports whether a replica may be about to replace this primary.
func (n *Node) Yielding() bool { return n.rules.Yielding() }

// MayName reports whether this primary, when it shuts down, may tell the replica with the ID heir to take over.
func (n *Node) MayName(heir string) bool { return n.rules.MayName(n.now(), heir) }

// DelaysExit reports whether a shutdown should wait for the end of a slot move, or for a replica to learn of it.
func (n *Node) DelaysExit() bool { return n.rules.DelaysExit(n.now()) }

func (n *Node) joined() bool { return n.tickedMs != 0 }

func (n *Node) join() {
	if ip := net.ParseIP(n.Report().View().Myself.IP); ip != nil && !n.listensOn(ip) {
		n.step(core.Moved{})
	}
	n.tickedMs = n.Engine.Now() - core.TickMs
	n.running.Go(n.keepFile) // Close waits for this goroutine, which ends with Context.
	for _, ln := range n.listeners {
		n.running.Go(func() { n.accept(ln) }) // Close waits for this goroutine, which ends when ln is closed.
	}
}

// reconcile tells the rules which slots have keys here, so that they can compare that with slot ownership. It runs
// after the startup load, and after a promotion, since the old primary may have died before it replicated the loss of a
// slot.
func (n *Node) reconcile() {
	var withKeys topology.Slots
	for s := range slot.Count {
		if n.Engine.Keyspace.SlotKeys(s) > 0 {
			withKeys.Add(s)
		}
	}
	n.step(core.Loaded{WithKeys: &withKeys})
}

// Close saves the node's state and waits for its goroutines. Context must have ended. Close takes the engine lock.
// Unless orderly is set, the other nodes treat the exit as a crash.
func (n *Node) Close(orderly bool) {
	n.Engine.Lock()
	last := n.rules.Snapshot()
	n.Engine.Unlock()
	if err := n.file.write(last); err != nil {
		n.Log.Warn().Err(err).Msg("The cluster config file could not be written at shutdown")
	} else if orderly {
		n.sayFarewell()
	}
	for _, ln := range n.listeners {
		ln.Close()
	}
	n.unlink()
	n.running.Wait()
	n.file.close()
}

// sayFarewell sends the pongs that announce an orderly exit. It returns when they are written, or after farewellMax.
func (n *Node) sayFarewell() {
	n.Engine.Lock()
	for _, s := range n.rules.Farewell() {
		n.send(s)
	}
	links := slices.Clone(n.unsent)
	n.transmit()
	n.Engine.Unlock()
	writing := func(l *link) bool { return l.queuedBytes.Load() > 0 && l.ctx.Err() == nil }
	for end := time.Now().Add(farewellMax); slices.ContainsFunc(links, writing) && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
}

// tickSlackMs is how early or late a tick may be. The slack lets it share the server's tick, without a second timer.
const tickSlackMs = core.TickMs / 10

// Tend runs at the end of each of the server's batches, and sends together all messages that the batch has published.
// It returns the latest time at which it must run again, or 0 for no deadline.
func (n *Node) Tend(nowMs clock.Instant) (nextMs clock.Instant) {
	if !n.joined() || n.Context.Err() != nil {
		return 0
	}
	switch {
	case nowMs-n.tickedMs >= core.TickMs-tickSlackMs:
		n.tickedMs = nowMs
		n.Configure()
		n.closeOverflowing()
		n.step(core.Tick{})
	case n.rules.Hurried() || n.replicationChanged():
		n.step(core.Poll{})
	}
	if n.awaitedSave != 0 {
		if n.rules.Durable(n.awaitedSave) {
			n.awaitedSave = 0
		}
		n.Engine.CheckReplicaWaits()
	}
	n.transmit()
	return n.tickedMs + core.TickMs + tickSlackMs
}

// locked runs f under the engine lock, even while a script has yielded, unless the server is stopping. It wakes the
// event loop only if f has changed the server, because a wake-up costs more than handling a ping.
func (n *Node) locked(f func()) {
	n.Engine.Lock()
	n.Engine.Begin(clock.Read())
	n.stirred = false
	if n.Context.Err() == nil {
		f()
	}
	stirred := n.stirred
	n.Engine.Unlock()
	if stirred {
		n.Wake()
	}
}

// post is step for callers that do not hold the engine lock.
func (n *Node) post(e core.Event) { n.locked(func() { n.step(e) }) }

func (n *Node) step(e core.Event) { n.perform(n.rules.Step(n.now(), e)) }

var logLevels = [...]int{
	core.Debug:   session.LogDebug,
	core.Verbose: session.LogVerbose, core.Notice: session.LogNotice, core.Warning: session.LogWarning,
}

func (n *Node) perform(actions []core.Action) {
	n.enact(actions)
	for _, l := range n.unsent {
		l.writeAtOnce()
	}
	n.transmit()
}

// enact carries out actions like perform, but leaves outgoing packets queued on their links.
func (n *Node) enact(actions []core.Action) {
	promoted := false
	for _, action := range actions {
		switch action.(type) {
		case core.Dial, core.Close, core.Send, core.Save, core.Note, core.Acknowledge:
		default:
			n.stirred = true
		}
		switch a := action.(type) {
		case core.Dial:
			n.dial(a)
		case core.Close:
			n.hangUp(a.Link)
		case core.Send:
			n.send(a)
		case core.Save:
			n.file.schedule(a)
		case core.Follow:
			n.Server.Follow(configs.HostPort{Host: a.Host, Port: int64(a.Port)}, a.Moved)
		case core.Acknowledge:
			n.Server.Acknowledge()
		case core.Promote:
			n.Server.Promote()
			promoted = true
		case core.Flush:
			n.Engine.Keyspace.FlushAll(n.Config.LazyfreeLazyUserFlush)
			n.Engine.Effects.RecordWords("FLUSHALL") // Without this record, the AOF would bring the keys back.
			n.Engine.Storage.Flushed()
		case core.Route:
			n.Router.SetTopology(a.View)
			n.Mover.Review()
		case core.DropKeys:
			n.dropKeys(a.Slots)
		case core.HoldWrites:
			if a.On {
				n.Engine.Pauses.PauseWrites(waiting.ForFailover)
			} else {
				n.Engine.Pauses.End(waiting.ForFailover)
			}
		case core.Deliver:
			routing.Deliver(&n.Engine.Parts, a.Channel, a.Payload, a.Shard)
		case core.DeliverToModule:
			if libraries := engine.Feature[routing.Libraries](&n.Engine.Parts); libraries != nil {
				libraries.Receive(topology.ModuleMessage(a))
			}
		case core.Dispute:
			n.Shard.Dispute(a.Shard)
		case core.Note:
			n.Log.Line(logLevels[a.Level], a.Text)
		}
	}
	if promoted {
		n.reconcile()
	}
}

func (n *Node) dropKeys(slots *topology.Slots) {
	if dropped := n.Router.DropSlots(slots); !dropped.Empty() {
		// Matched by Valkey's test suite: "Deleting keys in dirty slot 0".
		n.Log.Info().Msgf("Deleting keys in dirty slot %s, which another shard owns", slot.RangesText(dropped.Ranges()))
	}
}
