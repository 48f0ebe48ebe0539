package core

import (
	"cmp"
	"net/netip"
	"slices"

	"valkey/internal/clock"
	"valkey/server/cluster/wire"
)

// link is a bus connection. Each pair of nodes has two, and each node sends its pings on the link that it dialed.
type link struct {
	id LinkID
	// member is the node at the other end. It is nil while an inbound link's sender is unknown.
	member *member
	// stranger is the ID that an unknown sender has given, while member is nil.
	stranger          string
	localIP, remoteIP string
	createdMs         clock.Instant
	up                bool
	// answered is set once a pong has arrived. The other end then knows who this node is, so light messages, which name no
	// sender, may be used.
	answered   bool
	extensible bool
	// byName is set if the link was dialed by hostname rather than by IP address.
	byName bool
}

func (l *link) inbound() bool { return l.id < 0 }

// traffic counts the packets sent or received, and their bytes, by message type.
type traffic struct{ messages, bytes [wire.Types]int64 }

func (t *traffic) count(kind wire.Type, bytes int) {
	if kind < wire.Types {
		t.messages[kind]++
		t.bytes[kind] += int64(bytes)
	}
}

// bus keeps a link to every member. It holds all outgoing packets while a change to this node's vote, epoch, role or
// slots has yet to be saved (see Node.promise).
type bus struct {
	n      *Node
	links  map[LinkID]*link
	lastID LinkID
	ticks  int

	held      []Send
	heldBytes int
	// awaited is the serial number of the nodes-file Save that packets must wait for, and saved is that of the latest Save
	// that is durable.
	awaited, saved uint64
	// announcing is set if all members are to get a pong at the end of this step.
	announcing bool

	// draft is the buffer that the method message reuses.
	draft wire.Message
	// durable is the header of this primary's latest message that depended on no pending save; see overtake.
	durable wire.Header
	stats   struct{ sent, received traffic }
}

const (
	redialsPerTimeout = 20
	justLostMs        = 5 * TickMs
	addressWaitMs     = 1000 // addressWaitMs limits a dial by IP address, if the member's hostname could be tried instead.
	randomPingTicks   = 10
	randomPingDraws   = 5
	gossipLeast       = 3
)

func (b *bus) tick() {
	n := b.n
	now, timeout := n.now.Ms, n.settings.NodeTimeoutMs
	interval := n.settings.PingIntervalMs
	if interval == 0 {
		interval = timeout / 2
	}
	for _, m := range n.members {
		switch {
		case m.is(wire.Myself):
		case m.out == nil:
			b.redial(m)
		case m.out.byName && m.in != nil:
			b.close(m.out) // The member has connected meanwhile, so its IP address is known.
		case !m.out.up && !m.out.byName && b.mayHaveMoved(m) && now.MsSince(m.out.createdMs) > min(timeout/4, addressWaitMs):
			b.close(m.out) // Give up on the IP address, to try the hostname before the member is suspected.
		case now.MsSince(m.out.createdMs) > timeout && m.pingSentMs != 0 &&
			now.MsSince(max(m.pingSentMs, m.heardMs)) > timeout/2:
			b.close(m.out) // Reconnect, since only the connection may be at fault.
		case m.out.up && m.pingSentMs == 0 && (now.MsSince(m.pongMs) > interval || n.claims.misinformed(m)):
			b.greet(m.out, wire.Ping)
		}
	}
	b.ticks++
	if b.ticks%randomPingTicks == 0 && !n.settings.NoRandomPing {
		b.pingRandom()
	}
}

// pingRandom draws a few members at random, and pings the one whose last pong is oldest.
func (b *bus) pingRandom() {
	var oldest *member
	for range randomPingDraws {
		m := b.n.members[b.n.below(int64(len(b.n.members)))]
		idle := m.out != nil && m.out.up && m.pingSentMs == 0 && !m.is(wire.Handshake)
		if idle && (oldest == nil || m.pongMs < oldest.pongMs) {
			oldest = m
		}
	}
	if oldest != nil {
		b.greet(oldest.out, wire.Ping)
	}
}

// redial reconnects to m. It dials at every tick while m's state is likely to change, and otherwise redialsPerTimeout
// times per node timeout.
func (b *bus) redial(m *member) {
	justLost := b.n.now.Ms-m.inboundLostMs < justLostMs // A dying process may still accept a dial, and then reset it.
	urgent := justLost || m.in != nil || b.n.crashWatch.watches(m)
	if urgent || b.n.now.msSince(m.dialedMs) >= b.n.settings.NodeTimeoutMs/redialsPerTimeout {
		b.dial(m)
	}
}

// dial opens the outbound link to m. A dial counts as a ping, so that the timeout of an unreachable member runs from
// the first attempt.
func (b *bus) dial(m *member) {
	n := b.n
	host := m.IP
	addressTried := m.dialedMs != 0 && !m.byName || m.is(wire.NoAddress)
	if m.byName = addressTried && b.mayHaveMoved(m); m.byName {
		host = m.Hostname
	}
	if n.settings.NoReconnection || m.is(wire.NoAddress) && !m.byName {
		return
	}
	b.lastID++
	m.out = &link{id: b.lastID, member: m, createdMs: n.now.Ms, byName: m.byName}
	b.links[b.lastID], m.dialedMs = m.out, n.now.Ms
	if m.pingSentMs == 0 {
		m.pingSentMs = n.now.Ms
	}
	n.act(Dial{b.lastID, host, m.BusPort})
}

// mayHaveMoved reports whether m is unreachable and has a hostname, in which case dials alternate between IP address
// and hostname. A dial by hostname does not itself update m's address. It only tells m where this node is, and m's next
// ping then reveals m's new address.
func (b *bus) mayHaveMoved(m *member) bool {
	lost := m.in == nil && (m.failing() || m.displaced || m.heardMs == 0)
	return lost && m.Hostname != "" && m.BusPort != 0 && !isLoopback(cmp.Or(m.IP, b.n.myself.IP))
}

// isLoopback reports whether ip is a loopback address. Nodes there never move, and often announce hostnames that do not
// resolve.
func isLoopback(ip string) bool {
	parsed, err := netip.ParseAddr(ip)
	return err == nil && parsed.IsLoopback()
}

func (b *bus) connected(e Connected) {
	l := b.links[e.Link]
	if l == nil {
		return
	}
	l.up = true
	l.remoteIP = e.RemoteIP
	l.member.refusals = 0
	if l.member.is(wire.Meeting) {
		b.greet(l, wire.Meet)
	} else {
		b.greet(l, wire.Ping)
	}
}

func (b *bus) closed(e Closed) {
	l := b.links[e.Link]
	if l == nil {
		return
	}
	b.close(l)
	switch m := l.member; {
	case l.inbound():
	case e.Refused:
		b.n.crashWatch.refused(m)
	case l.answered && b.n.now.Ms-m.dialedMs >= TickMs: // Redial at once, to learn whether the process has gone.
		b.dial(m)
	default:
		m.refusals = 0
	}
}

// close closes l and detaches it from its member. l may be nil.
func (b *bus) close(l *link) {
	if l == nil {
		return
	}
	delete(b.links, l.id)
	b.n.act(Close{l.id})
	switch m := l.member; {
	case m == nil:
	case l.inbound():
		m.in, m.inboundLostMs = nil, b.n.now.Ms
	default:
		m.out = nil
	}
}

// bind makes l the inbound link of m, and closes the previous one.
func (b *bus) bind(l *link, m *member) {
	b.close(m.in)
	l.member, m.in = m, l
}

// adopt binds to member m, whose handshake has just ended, the newest inbound link that m used while it was still
// unknown. This cannot wait for m's next ping on that link, because m sends none until its last one is answered.
func (b *bus) adopt(m *member) {
	var latest *link
	for _, l := range b.links {
		if l.member == nil && l.stranger == m.id && (latest == nil || l.id < latest.id) {
			latest = l
		}
	}
	if latest != nil {
		b.bind(latest, m)
	}
}

func (b *bus) sever(e Severed) {
	for _, m := range b.n.members {
		if e.ID != "" && e.ID != m.id {
			continue
		}
		if e.To {
			b.close(m.out)
		}
		if e.From {
			b.close(m.in)
		}
	}
}

// message returns a message of the given kind with this node's header. It is valid until the next call.
func (b *bus) message(kind wire.Type) *wire.Message {
	n := b.n
	me, head := n.myself, n.myself.head()
	m := &b.draft
	*m = wire.Message{Type: kind, Header: wire.Header{
		Sender: me.id, Address: me.wireAddress(), CurrentEpoch: n.currentEpoch, ConfigEpoch: head.epoch,
		Offset: me.offset, Slots: head.slots, Flags: me.flags, Down: !n.detector.ok,
	}}
	m.IP = n.settings.Endpoint.IP
	m.Flags.Set(wire.PrimaryFailed, me.primary != nil && me.primary.is(wire.Failed) || n.crashWatch.hasWholeStream())
	m.Marks.Set(wire.ElectsEarly, n.settings.DetectCrashes)
	m.Marks.Set(wire.Unwritten, n.restart.unwritten())
	m.Marks.Set(wire.Unsynced, n.restart.unsynced)
	if me.primary != nil {
		m.Primary = me.primary.id
	}
	if b.saved >= b.awaited && len(me.replicas) > 0 {
		b.durable = m.Header
	}
	return m
}

// greet sends a ping, pong or meet, with gossip.
func (b *bus) greet(l *link, kind wire.Type) {
	n := b.n
	if n.settings.LogPings && l.member != nil {
		// Matched by Valkey's test suite: "Sending ping packet to node ID (name) ".
		n.note(Debug, "Sending %s packet to node %s over link %d", kind, l.member, l.id)
	}
	if !l.inbound() && kind == wire.Ping && l.member.pingSentMs == 0 {
		l.member.pingSentMs = n.now.Ms
	}
	if kind == wire.Meet {
		l.member.metMs = n.now.Ms
	}
	b.send(l, b.greeting(l, kind))
}

func (b *bus) greeting(l *link, kind wire.Type) *wire.Message {
	n, m := b.n, b.message(kind)
	m.Hints |= wire.Extensible
	m.Marks.Set(wire.InSync, l.member != nil && l.member.toldInSync)
	// Paused tells the replica in a manual failover that this node's offset is final, which is not so while a running
	// script may still write.
	if n.handover.agreed && l.member == n.handover.heir && !n.now.Busy {
		m.Hints |= wire.Paused
	}
	m.Gossip = b.gossipFor(l.member)
	if n.settings.Strict || l.extensible || l.member != nil && l.member.is(wire.ReadsExtensions) {
		me := n.myself
		m.Extensions = &wire.Extensions{
			Hostname: me.Hostname, Name: me.name, ClientIPv4: me.ClientIPv4, ClientIPv6: me.ClientIPv6, Zone: me.Zone,
			ClientPort: me.ClientTCPPort, ClientTLSPort: me.ClientTLSPort, ShardID: me.shard, Bans: n.membership.listBans(),
		}
		// Valkey 9.1 does not know this extension, and would log a warning for every ping.
		if l.member != nil && l.member.is(wire.ReadsNack) {
			m.Extensions.Priority = me.priority
		}
	}
	return m
}

// overtake tells the replica on l that it is no longer in sync, by a pong that bypasses the packets waiting for the
// nodes file to be saved. The pong repeats an earlier header, so it reveals nothing that a crash could undo.
func (b *bus) overtake(l *link) {
	if b.saved < b.awaited && b.durable.Sender == b.n.myself.id && b.durable.Primary == "" {
		packet := wire.Encode(&wire.Message{Type: wire.Pong, Header: b.durable})
		b.stats.sent.count(wire.Pong, len(packet))
		b.n.act(Send{l.id, packet})
	}
}

// farewell returns the pongs that announce an orderly exit. They lack the flag wire.ElectsEarly, so no replica treats
// the exit as a crash and starts an early election. Each goes on both links of a member, so that no older packet is
// read after it.
func (b *bus) farewell() (last []Send) {
	for _, member := range b.n.members {
		for _, l := range member.openLinks() {
			if b.n.crashWatch.electsEarly(member) {
				m := b.greeting(l, wire.Pong)
				m.Marks = 0
				last = append(last, Send{l.id, wire.Encode(m)})
			}
		}
	}
	return last
}

// gossipFor returns the gossip entries for a message to receiver: a random sample of the members, plus all suspected
// members so that failure reports reach a quorum soon.
func (b *bus) gossipFor(receiver *member) []wire.Gossip {
	n := b.n
	// Both slices stay on the stack, unless the cluster is large.
	chosen, others := make([]*member, 0, 8), make([]*member, 0, 64)
	for _, m := range n.members {
		switch {
		case m == receiver || m.is(wire.Myself|wire.Handshake|wire.NoAddress):
		case m.displaced && n.settings.Strict: // Gossip would bring it back to the nodes that have forgotten it.
		case m.is(wire.Suspected):
			chosen = append(chosen, m)
		case m.out != nil || m.slotCount > 0:
			others = append(others, m)
		}
	}
	wanted := max(gossipLeast, len(n.members)*n.settings.GossipPercent/100)
	for range min(wanted, len(others)) {
		i, last := n.below(int64(len(others))), len(others)-1
		chosen = append(chosen, others[i])
		others[i], others = others[last], others[:last]
	}
	gossip := make([]wire.Gossip, len(chosen))
	for i, m := range chosen {
		gossip[i] = wire.Gossip{
			ID: m.id, Address: m.wireAddress(), Flags: m.flags,
			PingSentSec:     uint32(n.now.Clocks.WallOf(m.pingSentMs).Seconds()),
			PongReceivedSec: uint32(n.now.Clocks.WallOf(m.pongMs).Seconds()),
		}
	}
	return gossip
}

// send encodes m and queues it on l. It does nothing if l is nil.
func (b *bus) send(l *link, m *wire.Message) {
	if l != nil {
		b.queue(l, m.Type, wire.Encode(m))
	}
}

func (b *bus) queue(l *link, kind wire.Type, packet []byte) {
	if b.saved < b.awaited && b.heldBytes > heldBytesMax {
		b.close(l)
		return
	}
	b.stats.sent.count(kind, len(packet))
	b.held, b.heldBytes = append(b.held, Send{l.id, packet}), b.heldBytes+len(packet)
}

// peers yields the members that have an outbound link and have completed their handshake.
func (b *bus) peers(yield func(*member) bool) {
	for _, m := range b.n.members {
		if m.out != nil && !m.is(wire.Handshake) && !yield(m) {
			return
		}
	}
}

func (b *bus) broadcast(m *wire.Message) {
	packet := wire.Encode(m)
	for peer := range b.peers {
		b.queue(peer.out, m.Type, packet)
	}
}

// inform sends an unsolicited pong, which needs no answer, to each peer for which wanted returns true.
func (b *bus) inform(wanted func(*member) bool) {
	for peer := range b.peers {
		if wanted(peer) {
			b.greet(peer.out, wire.Pong)
		}
	}
}

func (b *bus) publish(p Published) {
	kind := wire.Publish
	if p.Shard {
		kind = wire.PublishShard
	}
	var light, full []byte
	encode := func(packet *[]byte, isLight bool) []byte {
		if *packet == nil {
			m := b.message(kind)
			m.Light = isLight
			m.Channel = p.Channel
			m.Payload = p.Payload
			*packet = wire.Encode(m)
		}
		return *packet
	}
	for peer := range b.peers {
		switch {
		case p.Shard && peer.shard != b.n.myself.shard, p.Streamed && peer.shard == b.n.myself.shard:
		case peer.out.answered && peer.is(wire.ReadsLightPublish):
			b.queue(peer.out, kind, encode(&light, true))
		default:
			b.queue(peer.out, kind, encode(&full, false))
		}
	}
}

func (b *bus) sendForModule(e ModuleSent) {
	var light, full []byte
	for peer := range b.peers {
		if e.Node != "" && e.Node != peer.id {
			continue
		}
		packet, isLight := &full, peer.out.answered && peer.is(wire.ReadsRepeatedMeet)
		if isLight {
			packet = &light
		}
		if *packet == nil {
			m := b.message(wire.Module)
			m.Light = isLight
			m.ModuleID = e.Module
			m.ModuleType = e.Type
			m.Payload = e.Payload
			*packet = wire.Encode(m)
		}
		b.queue(peer.out, wire.Module, *packet)
	}
}

// flush releases the queued packets in order at the end of a step, unless they must wait for a save of the nodes file.
func (b *bus) flush() {
	if b.announcing {
		b.announcing = false
		b.inform(func(*member) bool { return true })
	}
	if b.saved < b.awaited {
		return
	}
	for _, s := range b.held {
		if b.links[s.Link] != nil {
			b.n.act(s)
		}
	}
	b.held, b.heldBytes = slices.Delete(b.held, 0, len(b.held)), 0
}
