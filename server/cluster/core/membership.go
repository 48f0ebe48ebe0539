package core

import (
	"cmp"
	"maps"
	"slices"

	"valkey/internal/clock"
	"valkey/server/cluster/wire"
)

// membership is how nodes come to know each other, change their addresses, and are forgotten.
type membership struct {
	n *Node
	// bans maps the ID of a forgotten node to the time until which gossip cannot bring it back.
	bans map[string]clock.Instant
	// bannedUntilMs is when the other nodes' ban on this node ends. Until then it sends a MEET only on an operator's
	// order.
	bannedUntilMs clock.Instant
}

const (
	handshakeLeastMs = 1000
	clockSkewMs      = 500 // clockSkewMs is how far in the future a gossiped pong time may be and still be accepted.
)

func (s *membership) handshakeMs() int64 { return max(s.n.settings.NodeTimeoutMs, handshakeLeastMs) }

func (s *membership) tick() {
	n := s.n
	now := n.now.Ms
	maps.DeleteFunc(s.bans, func(_ string, untilMs clock.Instant) bool { return untilMs < now })
	for _, m := range slices.Backward(n.members) { // Going backward makes it safe to drop members.
		oneSided := m.out != nil && m.out.up && m.in == nil && now.MsSince(max(m.inboundLostMs, m.metMs)) > s.handshakeMs()
		replaced := (m.is(wire.NoAddress) || m.displaced) && m.failing()
		switch {
		case m.is(wire.Handshake):
			if now.MsSince(m.createdMs) > s.handshakeMs() {
				n.note(Warning, "No node has answered at %s:%d within %d ms, so the handshake ends. If a node runs there, its log "+
					"may say why.", m.IP, m.BusPort, now.MsSince(m.createdMs))
				s.drop(m)
			}
		case n.settings.Strict && replaced && m.slotCount == 0:
			n.note(Notice, "Node %s is forgotten, as another one has taken its address", m)
			s.drop(m)
		case m.isUnplaced() && m.is(wire.Replica): // Its shard has a new primary; see relocate.
			s.drop(m)
		case n.settings.Strict && !n.directory.mayReintroduce(m):
		case oneSided && m.is(wire.ReadsRepeatedMeet) && !m.failing() && now > s.bannedUntilMs:
			n.note(Notice, "Node %s has not connected to this one, and is sent another MEET", m)
			n.bus.greet(m.out, wire.Meet)
		}
	}
}

func (s *membership) drop(m *member) {
	s.n.bus.close(m.out)
	s.n.bus.close(m.in)
	s.n.handover.lost(m)
	s.n.remove(m)
}

func (s *membership) ban(id string, forMs int64) {
	if _, banned := s.bans[id]; banned || len(s.bans) < bansMax {
		s.bans[id] = s.n.now.inMs(forMs)
	}
}

func (s *membership) listBans() (bans []wire.Ban) {
	for id, untilMs := range s.bans {
		if left := untilMs.MsSince(s.n.now.Ms) / 1000; left > 0 {
			bans = append(bans, wire.Ban{ID: id, LeftSec: uint64(left)})
		}
	}
	slices.SortFunc(bans, func(a, b wire.Ban) int { return cmp.Compare(a.ID, b.ID) })
	return bans
}

// enroll adds a member with the address at, and dials it. It returns nil if the roster is full or the IP address is
// unusable.
func (s *membership) enroll(id string, flags wire.Flags, at wire.Address) *member {
	if len(s.n.members) >= membersMax || clean(at.IP) == "" {
		return nil
	}
	m := s.n.newMember(id, flags)
	m.setAddress(at)
	s.n.bus.dial(m)
	return m
}

// clientPorts returns pointers to m's two client ports in wire order: the TLS port comes first if the bus uses TLS.
func (m *member) clientPorts() (port, other *int) {
	if m.settings.BusTLS {
		return &m.TLSPort, &m.TCPPort
	}
	return &m.TCPPort, &m.TLSPort
}

func (m *member) wireAddress() wire.Address {
	port, other := m.clientPorts()
	return wire.Address{IP: m.IP, Port: *port, OtherPort: *other, BusPort: m.BusPort}
}

func (m *member) setAddress(at wire.Address) {
	port, other := m.clientPorts()
	m.IP = at.IP
	*port = at.Port
	*other = at.OtherPort
	m.BusPort = at.BusPort
}

// meet begins a handshake, unless one with that address is under way.
func (s *membership) meet(at wire.Address) {
	for _, m := range s.n.members {
		if m.is(wire.Handshake) && m.wireAddress() == at {
			return
		}
	}
	s.enroll(s.n.newID(), wire.Handshake|wire.Meeting, at)
}

// senderAddress is where the sender of a message says that it listens.
func senderAddress(l *link, m *wire.Message) wire.Address {
	at := m.Address
	at.IP = cmp.Or(clean(at.IP), l.remoteIP)
	return at
}

// identify returns the sender of m, or nil if it is unknown or is this node. It also completes a pending handshake on
// l. ok is false if the message must be ignored.
func (s *membership) identify(l *link, m *wire.Message) (sender *member, ok bool) {
	n, expected := s.n, l.member
	sender = n.known(m.Sender)
	switch {
	case expected != nil && expected.is(wire.Handshake) && !l.inbound():
		return s.finishHandshake(l, sender, m)
	case expected != nil && !expected.is(wire.Handshake) && sender != expected:
		s.mismatch(l, sender)
		return nil, false
	case sender == n.myself:
		return nil, true
	case sender != nil && expected == nil:
		n.bus.bind(l, sender)
	case expected == nil:
		l.stranger = m.Sender
	}
	return sender, true
}

func (s *membership) finishHandshake(l *link, known *member, m *wire.Message) (sender *member, ok bool) {
	n, met := s.n, l.member
	if m.Type != wire.Pong {
		return nil, false
	}
	if n.index[m.Sender] != nil {
		if known != nil && known != n.myself {
			s.move(known, senderAddress(l, m))
		}
		s.drop(met)
		return nil, false
	}
	n.rename(met, m.Sender)
	if n.settings.Strict { // An introduction has only one client port, which may be the TLS port or the plain one.
		met.setAddress(wire.Address{IP: met.IP, Port: m.Port, OtherPort: m.OtherPort, BusPort: met.BusPort})
	}
	met.flags = met.flags&^wire.Handshake | m.Flags&(wire.Primary|wire.Replica)
	n.bus.adopt(met)
	n.note(Notice, "Met node %s", met)
	n.bus.greet(l, wire.Ping) // Ping again: the peer may have ignored what arrived before its own handshake ended.
	return met, true
}

// mismatch handles a message on l from a node other than l's member. answerer is nil for an unknown node, which has
// most likely been installed in the member's place, so the member is declared failed. If a known node answers,
// addresses have been shuffled, and the member has the node timeout to announce its new address.
func (s *membership) mismatch(l *link, answerer *member) {
	n, m := s.n, l.member
	n.bus.close(l)
	if l.inbound() || l.byName { // A hostname may still resolve to its node's old address.
		return
	}
	if answerer != nil {
		if !m.displaced {
			n.note(Notice, "Node %s answers at the address of node %s", answerer, m)
		}
		m.displaced = true
		n.role.displaced(m)
		return
	}
	// Matched by Valkey's test suite: "PONG contains mismatching sender ID".
	n.note(Notice, "PONG contains mismatching sender ID: another node answers at the address of %s", m)
	m.flags |= wire.NoAddress
	var at wire.Address
	if m.Hostname != "" {
		at.BusPort = m.BusPort // The port is kept for dials by hostname.
	}
	m.setAddress(at)
	n.changed = true
	if !m.is(wire.Failed) {
		n.detector.declare(m)
	}
}

// moved forgets this node's learned IP address, so that it is learned again from the next node that connects.
func (s *membership) moved() {
	if n := s.n; n.settings.Endpoint.IP == "" {
		n.note(Notice, "This node no longer has the address %s.", n.myself.IP)
		n.myself.IP, n.changed = "", true
		s.relocate()
	}
}

// greeted handles a ping or meet before the pong is sent: it learns this node's IP address, and starts the handshake
// for a meet. sender is nil for an unknown node.
func (s *membership) greeted(l *link, sender *member, m *wire.Message) {
	n, me := s.n, s.n.myself
	learns := n.settings.Endpoint.IP == "" && (m.Type == wire.Meet || me.IP == "")
	if ip := clean(l.localIP); learns && ip != "" && ip != me.IP {
		me.IP, n.changed = ip, true
		n.note(Notice, "Other nodes reach this one at %s", ip)
	}
	switch {
	case m.Type != wire.Meet || m.Sender == me.id:
	case sender == nil:
		if l.member == nil {
			if stranger := s.enroll(n.newID(), wire.Handshake, senderAddress(l, m)); stranger != nil {
				n.bus.bind(l, stranger)
			}
		}
		s.readGossip(nil, m.Gossip)
	case l.inbound() && sender.out != nil && n.now.msSince(sender.out.createdMs) > s.handshakeMs():
		n.note(Notice, "Node %s asks to meet again, so the link to it is dialed again", sender)
		n.bus.close(sender.out)
	}
}

// move gives a member a new address.
func (s *membership) move(m *member, at wire.Address) {
	if at == m.wireAddress() || clean(at.IP) == "" {
		return
	}
	m.setAddress(at)
	m.flags &^= wire.NoAddress
	m.dialedMs = 0
	m.refusals = 0
	m.displaced = false
	s.n.changed = true
	s.n.bus.close(m.out)
	s.n.note(Notice, "Node %s has moved to %s", m, m.address())
}

// readGossip applies what sender says about other nodes. sender is nil for a meet from an unknown node, whose failure
// reports are ignored.
func (s *membership) readGossip(sender *member, gossip []wire.Gossip) {
	n := s.n
	for _, g := range gossip {
		m := n.index[g.ID]
		down := g.Flags.Has(wire.Suspected | wire.Failed)
		if m == nil {
			if _, banned := s.bans[g.ID]; !banned && !g.Flags.Has(wire.NoAddress) {
				s.enroll(g.ID, g.Flags&(wire.Primary|wire.Replica|wire.NoFailover|wire.HadReplicas), g.Address)
			}
			continue
		}
		if m == n.myself {
			continue
		}
		if sender != nil {
			n.detector.reported(sender, m, down)
		}
		if down || g.Flags.Has(wire.NoAddress) {
			continue
		}
		pongMs := n.now.Clocks.InstantOf(clock.Wall(g.PongReceivedSec) * 1000)
		if m.pingSentMs == 0 && len(m.reports) == 0 && pongMs <= n.now.Ms+clockSkewMs {
			m.pongMs = max(m.pongMs, pongMs) // Trusting another node's pong saves most pings.
		}
		if m.failing() || m.isUnplaced() {
			s.move(m, g.Address)
		}
	}
}

func (s *membership) readExtensions(sender *member, x *wire.Extensions) {
	n, e := s.n, sender.Endpoint
	e.Hostname = x.Hostname
	e.ClientIPv4 = x.ClientIPv4
	e.ClientIPv6 = x.ClientIPv6
	e.Zone = x.Zone
	e.ClientTCPPort, e.ClientTLSPort = x.ClientPort, x.ClientTLSPort
	if e = cleanEndpoint(e); e != sender.Endpoint || clean(x.Name) != sender.name {
		sender.Endpoint = e
		sender.name = clean(x.Name)
		n.changed = true
	}
	sender.priority = x.Priority
	if x.ShardID != "" && sender.primary == nil {
		n.setShard(sender, x.ShardID)
	}
	for _, b := range x.Bans {
		leftMs := int64(min(b.LeftSec, banSecMax)) * 1000
		switch m := n.index[b.ID]; {
		case m == n.myself:
			// The extra second makes up for LeftSec being rounded down.
			s.bannedUntilMs = max(s.bannedUntilMs, n.now.inMs(leftMs+1000))
		case m != nil && n.settings.Strict && m.slotCount > 0:
			// Keep the banned member, which can still redirect clients to the new owner of its slots.
		case m != nil && m != n.myself.primary && m != sender:
			s.ban(b.ID, leftMs)
			s.drop(m)
		}
	}
}
