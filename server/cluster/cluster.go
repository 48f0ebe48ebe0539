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

// Server is what a node needs of the server that it is part of. All of it is called under the engine lock.
type Server interface {
	// Follow makes the server a replica of another primary than now, and Promote a primary. moved says that the
	// primary is the same node at a new address.
	Follow(primary configs.HostPort, moved bool)
	Promote()
	// Contact is how the server stands with its primary; ok is false on a primary.
	Contact() (up bool, heardMs clock.Instant, ok bool)
	// CopyVerdict is whether a replica has accepted its primary's full copy, or when it last refused one.
	CopyVerdict() (accepted bool, refusedMs clock.Instant)
	// Loading reports whether data is being loaded, and whether that is a copy that has arrived in full.
	Loading() (loading, received bool)
	// Acknowledge has a replica tell its primary its offset.
	Acknowledge()
	// Fail stops the server, which cannot go on.
	Fail(err error)
}

// SlotMover is what a node needs of the mover of its slots. It is called under the engine lock.
type SlotMover interface {
	// Jobs returns the atomic migrations, to be read.
	Jobs() *slotjob.Jobs
	// Review ends the jobs that a new topology has completed or made impossible.
	Review()
}

// Shard is what a node of a strict cluster needs of its shard. It is called under the engine lock.
type Shard interface {
	// Standing is what the node shows of the shard.
	Standing() core.Shard
	// Dispute says that another shard claims some of its slots.
	Dispute(shard string)
}

// Options are what Open needs.
type Options struct {
	Context context.Context // until the server stops
	Config  *configs.Config
	Engine  *engine.Engine
	Router  *routing.Router
	Mover   SlotMover
	Shard   Shard // It is nil outside a strict cluster.
	Server  Server
	FS      vfs.FS
	Log     *shell.Log
	TLS     *shell.Certificates
	Wake    func() // has the server end a batch soon; called without the engine lock
	Seed    uint64 // unpredictable: the node's ID is drawn from it
}

// Node is this server's membership of a cluster. Its fields are guarded by the engine lock.
type Node struct {
	Options
	rules    *core.Node
	settings core.Settings
	faults   routing.Faults
	seen     observed
	pinned   bool // see Pin

	file      nodesFile
	listeners []net.Listener
	links     map[core.LinkID]*link
	unsent    []*link // that have packets which their writers have not been given
	lastIn    core.LinkID
	overflows int64 // links that were closed for their send buffer

	linksIn, linksOut atomic.Int64 // that were established; their goroutines count them

	linked   context.Context // outlasts Context by the farewell
	unlink   context.CancelFunc
	warnedMs atomic.Int64 // when a link's fault was last logged as a warning

	awaitedSave uint64 // the latest that a client waits for; 0 for none

	tickedMs clock.Instant // 0 until the node has joined the bus
	stirred  bool          // an action has changed the server, and not only the bus
	running  sync.WaitGroup
}

// Open reads the nodes file or makes one, and gives the server its role and the engine its topology.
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

// BeginLoading joins the bus for the load at the start, unless the node is a primary whose replicas could elect a
// successor. Such a primary stays silent, as in Valkey, so that a replica takes over if the load outlasts the node
// timeout. It takes the engine lock.
func (n *Node) BeginLoading() {
	n.locked(func() {
		if len(n.Report().View().Myself.Replicas) == 0 || n.Shard != nil {
			n.join()
		}
	})
}

// Begin says that the data is loaded. It runs under the engine lock.
func (n *Node) Begin() {
	n.seen.loaded, n.seen.dirty = true, n.Engine.Keyspace.Dirty()
	n.reconcile()
	if !n.joined() {
		n.join()
	}
}

// Poll has the rules look at the server now.
func (n *Node) Poll() { n.step(core.Poll{}) }

// AwaitsReplicas reports whether this primary has restarted, and serves no client until its replicas have seen a copy.
func (n *Node) AwaitsReplicas() bool { return n.rules.AwaitsReplicas() }

// Yielding reports whether a replica may be about to replace this primary.
func (n *Node) Yielding() bool { return n.rules.Yielding() }

// MayName reports whether this primary may tell a replica to take over at its exit.
func (n *Node) MayName(heir string) bool { return n.rules.MayName(n.now(), heir) }

// DelaysExit reports whether a shutdown should wait for the end of a slot move, or for a replica to learn of it.
func (n *Node) DelaysExit() bool { return n.rules.DelaysExit(n.now()) }

func (n *Node) joined() bool { return n.tickedMs != 0 }

func (n *Node) join() {
	if ip := net.ParseIP(n.Report().View().Myself.IP); ip != nil && !n.listensOn(ip) {
		n.step(core.Moved{})
	}
	n.tickedMs = n.Engine.Now() - core.TickMs
	n.running.Go(n.keepFile) // the Node's, see Close; ends with the context
	for _, ln := range n.listeners {
		n.running.Go(func() { n.accept(ln) }) // likewise; ends with the listener
	}
}

// reconcile compares the keys with the slots: after a load, and after a promotion, since the old primary may have died
// before it passed on that it had lost a slot.
func (n *Node) reconcile() {
	var withKeys topology.Slots
	for s := range slot.Count {
		if n.Engine.Keyspace.SlotKeys(s) > 0 {
			withKeys.Add(s)
		}
	}
	n.step(core.Loaded{WithKeys: &withKeys})
}

// Close saves the node's state and waits for its goroutines, once the context has ended. It takes the engine lock.
// After an exit that is not orderly, the other nodes take this one to have crashed.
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

// sayFarewell returns when the last packets are written, or after farewellMax.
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

// tickSlackMs is how early or late a tick may be, so that the server's own tick brings it and no second timer wakes.
const tickSlackMs = core.TickMs / 10

// Tend runs at the end of each of the server's batches, and returns when it has to run next at the latest; 0 for no
// such time. What the batch has published leaves here, together.
func (n *Node) Tend(nowMs clock.Instant) (nextMs clock.Instant) {
	if !n.joined() || n.Context.Err() != nil {
		return 0
	}
	n.noteWrites()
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

// locked runs f under the engine lock, also while a script has yielded, unless the server is stopping. Only if f has
// changed the server does that end a batch, which would cost more than a ping does.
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

// post is step for those who do not hold the engine lock.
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

// enact is perform that leaves packets with their links, unsent.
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
			n.Engine.Effects.RecordWords("FLUSHALL") // or the append-only file would bring the keys back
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
