package core

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"

	"valkey/internal/clock"
	"valkey/internal/splitmix"
	"valkey/server/cluster/nodesfile"
	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// Node is the state machine of one cluster node. Each of its components keeps the state of one concern, such as
// elections, and reaches the other components through the Node.
type Node struct {
	roster
	settings Settings
	now      Now
	random   uint64
	actions  []Action

	// stalledMs is when this process last resumed after a stall; see stallMs.
	stalledMs clock.Instant

	bus        bus
	membership membership
	admission  admission
	claims     claims
	detector   detector
	crashWatch crashWatch
	restart    restart
	validity   validity
	election   election
	handover   handover
	role       role
	// directory is used in a strict cluster, in place of the field claims and the six fields from crashWatch to role.
	directory directory

	view *topology.View
	// serial numbers the versions of the nodes file: it is that of the latest call of Snapshot.
	serial uint64
	// saving is the serial number of the latest Save action, which writes the nodes file.
	saving uint64
	// savingMs is when the latest Save action was issued.
	savingMs clock.Instant
	// unsaved is set while the nodes file needs another save.
	unsaved bool
}

// stallMs is the longest pause between two steps that is not a stall.
const stallMs = 5 * TickMs

// capabilities are the flags that tell other nodes which optional messages this node understands.
const capabilities = wire.ReadsExtensions | wire.ReadsLightPublish | wire.ReadsRepeatedMeet | wire.ReadsNack

// New creates a node from its parsed nodes file, or a fresh node if file is nil. Random IDs and delays are drawn from
// seed. The first Step tells the shell the node's role and topology.
func New(nowMs clock.Instant, settings Settings, file *nodesfile.File, seed uint64) *Node {
	n := &Node{settings: settings, now: Now{Ms: nowMs}, random: seed}
	n.index = map[string]*member{}
	n.migrating = map[int]*member{}
	n.importing = map[int]*member{}
	n.bus = bus{n: n, links: map[LinkID]*link{}}
	n.membership = membership{n: n, bans: map[string]clock.Instant{}}
	n.admission.n = n
	n.claims.n = n
	n.election.n = n
	n.handover.n = n
	n.role.n = n
	n.validity.n = n
	n.directory.n = n
	n.crashWatch.n, n.restart.n = n, n
	n.detector = detector{n: n, startedMs: nowMs}
	if file == nil {
		n.myself = n.newMember(n.newID(), wire.Myself|wire.Primary)
		n.note(Notice, "Starting as a new node with the ID %s, as the cluster config file is missing or empty", n.myself.id)
	} else {
		n.restore(file)
		n.note(Notice, "Starting as node %s from the cluster config file", n.myself.id)
		if isElsewhere(settings.Endpoint, n.myself.Endpoint) {
			n.membership.relocate()
		}
	}
	n.myself.flags |= capabilities
	n.configure(settings)
	n.promise()
	return n
}

// Step takes an event and returns what has to be done.
func (n *Node) Step(now Now, event Event) []Action {
	n.begin(now)
	switch e := event.(type) {
	case Tick:
		n.admission.tick()
		n.membership.tick()
		n.bus.tick()
		n.detector.tick()
		n.tickRoles()
	case Configured:
		n.configure(e.Settings)
	case Loaded:
		n.claims.reconcile(e.WithKeys)
	case Moved:
		n.membership.moved()
	case Accepted:
		n.bus.links[e.Link] = &link{id: e.Link, localIP: e.LocalIP, remoteIP: e.RemoteIP, createdMs: now.Ms, up: true}
	case Connected:
		n.bus.connected(e)
	case Closed:
		n.bus.closed(e)
	case Received:
		n.bus.stats.received.count(e.Message.Type, e.Bytes)
		if l := n.bus.links[e.Link]; l != nil && !e.Dropped {
			n.receive(l, e.Message)
		}
	case Saved:
		n.bus.saved = max(n.bus.saved, e.Serial)
	case Published:
		n.bus.publish(e)
	case ModuleSent:
		n.bus.sendForModule(e)
	case Severed:
		n.bus.sever(e)
	}
	return n.finishStep()
}

func (n *Node) tickRoles() {
	if n.settings.Strict {
		n.directory.tick()
		return
	}
	n.crashWatch.tick()
	n.handover.tick()
	n.role.tick()
}

// Hurried reports whether the node needs a Poll event after every batch of commands. That is so while it waits for a
// script or a load to end, or for replication to reach the offset at which the primary has paused writes.
func (n *Node) Hurried() bool { return n.now.Busy || n.handover.catchingUp() }

// AwaitsReplicas reports whether this primary has restarted, and refuses clients until the replicas that are ahead of
// it have accepted or refused a full sync.
func (n *Node) AwaitsReplicas() bool { return n.restart.waiting() }

// Yielding reports whether a replica may be about to replace this primary. No slot move may be finalized meanwhile.
func (n *Node) Yielding() bool { return n.handover.yielding() }

// MayName reports whether this primary, when it shuts down, may tell the replica whose ID is heir to take over.
func (n *Node) MayName(now Now, heir string) bool {
	m := n.known(heir)
	return m != nil && !now.Deciding && !n.claims.misinformed(m)
}

// DelaysExit reports whether a shutdown should wait for the end of a slot move, or for a replica to learn of it.
func (n *Node) DelaysExit(now Now) bool {
	return now.Deciding || slices.ContainsFunc(n.myself.replicas, func(m *member) bool {
		return m.in != nil && !m.failing() && n.claims.misinformed(m)
	})
}

// Promised returns the serial number of the Save of the nodes file that includes all changes so far to this node's
// vote, epoch, role and slots.
func (n *Node) Promised() uint64 { return n.bus.awaited }

// Durable reports whether the Save of the nodes file with the given serial number, or a later one, is on disk.
func (n *Node) Durable(serial uint64) bool { return n.bus.saved >= serial }

// Farewell returns the last packets of an orderly shutdown, which make the other nodes wait the full node timeout for
// this node to return. They may be sent once a Snapshot is durable. Step must not be called afterward.
func (n *Node) Farewell() []Send { return n.bus.farewell() }

// ResetStats zeroes the packet counters.
func (n *Node) ResetStats() { n.bus.stats.sent, n.bus.stats.received = traffic{}, traffic{} }

func (n *Node) begin(now Now) {
	if now.Ms-n.now.Ms > stallMs {
		n.stalledMs = now.Ms
	}
	if n.now.Loading || now.Loading {
		n.detector.startedMs = now.Ms
	}
	n.now = now
	if !n.settings.Strict {
		n.role.observe()
	}
	me, offset := n.myself, n.role.offset()
	if me.is(wire.Replica) && (me.offset == 0) != (offset == 0) {
		n.bus.announcing = true // Voters refuse an empty replica while a sibling has data, so tell them at once.
	}
	me.setOffset(offset)
}

// finishStep derives three things from the roster (the members, their roles and slots): this node's role, any save of
// the nodes file, and the routing view. It returns the step's actions, whose order matters: the server has its new role
// before commands are routed by that role, paused writers are routed by the new view, and a packet is sent only after
// the save that it depends on.
func (n *Node) finishStep() []Action {
	n.stepRoles()
	n.save()
	if n.changed || n.view == nil {
		n.view = n.buildView()
		n.act(Route{n.view})
	}
	n.changed = false
	n.claims.enact()
	n.handover.enact()
	n.bus.flush()
	actions := n.actions
	n.actions = nil
	return actions
}

func (n *Node) stepRoles() {
	if n.settings.Strict {
		n.directory.step()
		n.detector.judgeCoverage()
		return
	}
	n.crashWatch.step()
	n.restart.step()
	n.validity.step()
	n.handover.step()
	n.election.step()
	n.detector.judge()
	n.role.enact()
}

func (n *Node) act(a Action) { n.actions = append(n.actions, a) }

func (n *Node) note(level Level, format string, args ...any) {
	n.act(Note{level, fmt.Sprintf(format, args...)})
}

// promise records a change to this node's vote, epoch, role or slots. No packet is sent until the change is durable in
// the nodes file, so a crash cannot make the node forget what it has told others.
func (n *Node) promise() {
	n.changed = true
	n.bus.awaited = n.serial + 1
}

// announce records a change that must be saved before any packet is sent (see promise), and also sends a pong to all
// nodes so that they hear of it at once.
func (n *Node) announce() {
	n.promise()
	n.bus.announcing = true
}

func (n *Node) below(limit int64) int64 {
	return int64(splitmix.Below(&n.random, uint64(max(limit, 1))))
}

func (n *Node) newID() string {
	r := &n.random
	return fmt.Sprintf("%016x%016x%08x", splitmix.Next(r), splitmix.Next(r), uint32(splitmix.Next(r)))
}

// newMember adds a member to the roster, with a random shard ID until it announces its real one.
func (n *Node) newMember(id string, flags wire.Flags) *member {
	m := &member{id: id, shard: n.newID(), settings: &n.settings, flags: flags}
	m.createdMs, m.inboundLostMs = n.now.Ms, n.now.Ms
	n.add(m)
	return m
}

func (n *Node) configure(s Settings) {
	me := n.myself
	endpoint := cleanEndpoint(s.Endpoint)
	name := clean(s.Name)
	flags := me.flags
	if endpoint.IP == "" && n.settings.Endpoint.IP == "" {
		endpoint.IP = me.IP
	}
	flags.Set(wire.NoFailover, s.NoFailover)
	if endpoint != me.Endpoint || name != me.name || flags != me.flags || s.Priority != me.priority {
		me.Endpoint = endpoint
		me.name = name
		me.flags = flags
		me.priority = s.Priority
		n.changed, n.bus.announcing = true, true
	}
	n.settings = s
}

// clean returns s, or "" if s is too long or would break the format of the nodes file.
func clean(s string) string {
	if len(s) > textBytesMax || !nodesfile.IsText(s) {
		return ""
	}
	return s
}

func cleanEndpoint(e topology.Endpoint) topology.Endpoint {
	for _, s := range []*string{&e.IP, &e.Hostname, &e.ClientIPv4, &e.ClientIPv6, &e.Zone} {
		*s = clean(*s)
	}
	return e
}

// address returns m's IP address and client port, for the log.
func (m *member) address() string {
	port := m.wireAddress().Port
	if ip, err := netip.ParseAddr(m.IP); err == nil {
		return netip.AddrPortFrom(ip, uint16(port)).String()
	}
	return m.IP + ":" + strconv.Itoa(port)
}
