package core

import (
	"cmp"
	"slices"

	"valkey/internal/clock"
	"valkey/server/cluster/slotmap"
	"valkey/server/cluster/wire"
)

// admission rejects the two kinds of node whose messages would destroy data: a node of another cluster, whose slot
// claims would make this node drop keys, and a clone, which is a second process with a member's ID. Neither gets an
// answer, so this node's claims cannot affect it either.
type admission struct {
	n        *Node
	warnedMs clock.Instant
}

const (
	// warningPauseMs is the minimum interval between warnings, since a rejected node keeps dialing.
	warningPauseMs = 30_000
	// probeStageMs is the minimum wait for an answer from a member's old address, in each stage of the check whether the
	// member has moved or was cloned (see doubt). The timeout is only noticed at ticks.
	probeStageMs = 80
)

// admits reports whether m, a message with a full header, may be processed. If not, it closes l.
func (a *admission) admits(l *link, m *wire.Message) bool {
	n := a.n
	known := n.known(m.Sender)
	outsider := n.settings.Strict && !n.directory.admits(known, m)
	if l.member != nil && !l.member.is(wire.Handshake) && (!outsider || l.member != known) {
		return true // The link was checked when its first message arrived.
	}
	at := senderAddress(l, m)
	switch {
	case outsider:
		if slotmap.IsShardID(n.myself.shard) {
			a.warn("The node %s at %s:%d is ignored, as it does not belong to this strict cluster. The task shard add "+
				"adds servers to it.", m.Sender, at.IP, at.Port)
		}
	case known == n.myself:
		if itself := m.BusPort == n.myself.BusPort && l.remoteIP == l.localIP; l.inbound() && !itself {
			a.warnOfClone(known, at)
		}
		return true // The pong shows the sender its own ID, which ends its handshake.
	case known == nil && !n.settings.Strict && a.foreign(m):
		a.warn("The node %s at %s:%d belongs to another cluster and is ignored: joining the two would delete keys. To add "+
			"it to this one, move its data and run CLUSTER RESET on it.", m.Sender, at.IP, at.Port)
	case known != nil && isSameBus(at, known.listed) && !isSameBus(at, known.wireAddress()):
		// A clone that the sentinels do not watch may have taken the member's place during a restart.
		known.rival = wire.Address{}
		n.bus.close(known.in)
		n.membership.move(known, at)
		return true
	case known != nil && !isSameBus(at, known.listed) && known.answersWhereListed(n.now.Ms):
		// The member's links may still be coming up. If it has really moved, its next dial is admitted.
	case known != nil && at != known.wireAddress() && (known.linked() || known.doubted()):
		a.doubt(known, at)
	default:
		return true
	}
	n.bus.close(l)
	if met := l.member; met != nil && met.is(wire.Handshake) {
		n.membership.drop(met)
	}
	return false
}

// foreign reports whether the unknown sender of m belongs to another cluster: it has heard from no member of this
// cluster, and its view of slot ownership conflicts with this node's.
func (a *admission) foreign(m *wire.Message) bool {
	n := a.n
	heardOfMember := func(g wire.Gossip) bool { return g.PongReceivedSec != 0 && n.known(g.ID) != nil }
	if !m.Type.Gossips() || n.known(m.Primary) != nil || slices.ContainsFunc(m.Gossip, heardOfMember) {
		return false
	}
	if m.Slots.Empty() { // A sender without slots reports its cluster as up only if other nodes there own slots.
		return !m.Down && len(m.Gossip) > 0 && n.detector.ok
	}
	for s := range m.Slots.All() {
		// A new node may claim the slots of a failing primary, to replace it.
		if owner := n.owners[s]; owner != nil && !owner.failing() {
			return true
		}
	}
	return false
}

// linked reports whether the inbound and outbound links with m are both up, and m is neither suspected nor failed.
func (m *member) linked() bool { return m.in != nil && m.out != nil && m.out.up && !m.failing() }

func (m *member) doubted() bool { return m.rival != wire.Address{} }

// doubt starts a probe when m's ID arrives from a second address, at. Either m has moved and left its old links
// hanging, or the newcomer is a clone. Probing the old address tells which: first with a ping, then with a new dial,
// which the kernel accepts even for a stalled process.
func (a *admission) doubt(m *member, at wire.Address) {
	if !m.doubted() {
		m.rival, m.doubtedMs = at, a.n.now.Ms
		a.n.bus.greet(m.out, wire.Ping)
	}
}

// tick advances the checks of whether a member has moved or was cloned; see [admission.doubt].
func (a *admission) tick() {
	n := a.n
	for _, m := range n.members {
		if !m.doubted() {
			continue
		}
		ageMs := n.now.Ms - m.doubtedMs
		redialed := m.out != nil && m.out.createdMs > m.doubtedMs
		switch {
		case m.heardMs > m.doubtedMs:
			a.warnOfClone(m, m.rival)
		case ageMs < probeStageMs:
			continue
		case m.out != nil && !redialed:
			n.bus.close(m.out)
			n.bus.dial(m)
			continue
		case redialed && m.out.up:
		case redialed && n.now.Ms-m.out.createdMs < probeStageMs:
			continue
		default:
			n.bus.close(m.in)
			n.membership.move(m, m.rival)
		}
		m.rival = wire.Address{}
	}
}

func (a *admission) warnOfClone(of *member, at wire.Address) {
	a.warn("The node at %s:%d has the ID of node %s and is ignored. It was started from a copy of that node's cluster "+
		"config file: stop it and remove the copy.", at.IP, cmp.Or(at.Port, at.OtherPort), of)
}

func (a *admission) warn(format string, args ...any) {
	if n := a.n; n.now.Ms-a.warnedMs > warningPauseMs {
		a.warnedMs = n.now.Ms
		n.note(Warning, format, args...)
	}
}
