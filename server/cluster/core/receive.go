package core

import "valkey/server/cluster/wire"

// receive applies a message that arrived on l. The steps are in the same order as Valkey's.
func (n *Node) receive(l *link, m *wire.Message) {
	if m.Light {
		if l.member == nil || l.member.is(wire.Handshake) {
			n.bus.close(l) // A message with a light header names no sender, and this link's peer is not known either.
			return
		}
		l.member.heardMs = n.now.Ms
		n.deliver(l.member, m)
		return
	}
	l.extensible = l.extensible || m.Hints&wire.Extensible != 0
	if !n.admission.admits(l, m) {
		return
	}
	sender, ok := n.membership.identify(l, m)
	if !ok {
		return
	}
	if sender != nil {
		n.readHeader(l, sender, m)
	}
	if m.Type == wire.Ping || m.Type == wire.Meet {
		n.membership.greeted(l, sender, m)
		n.bus.greet(l, wire.Pong)
	}
	if sender == nil {
		return
	}
	switch {
	case m.Type.Gossips():
		n.readGreeting(l, sender, m)
	case m.Type == wire.Fail:
		n.detector.told(sender, m.About)
	case !n.settings.Strict:
		n.readDecision(l, sender, m)
	case m.Type == wire.Update:
		n.directory.updated(m)
	default:
		n.deliver(sender, m)
	}
}

// readDecision applies the cluster bus messages that decide roles and slot ownership, such as failover votes, in a
// cluster without sentinels.
func (n *Node) readDecision(l *link, sender *member, m *wire.Message) {
	switch m.Type {
	case wire.Update:
		n.claims.updated(sender, m)
	case wire.AuthRequest:
		n.election.vote(l, sender, m)
	case wire.AuthAck:
		n.election.acknowledged(sender, m)
	case wire.AuthNack:
		n.election.denied(sender, m.Denial)
	case wire.ManualStart:
		n.handover.requested(l, sender, m.Marks)
	default:
		n.deliver(sender, m)
	}
}

func (n *Node) deliver(sender *member, m *wire.Message) {
	if m.Type == wire.Publish || m.Type == wire.PublishShard {
		n.act(Deliver{Channel: m.Channel, Payload: m.Payload, Shard: m.Type == wire.PublishShard})
	}
	if m.Type == wire.Module {
		n.act(DeliverToModule{Node: sender.id, Module: m.ModuleID, Type: m.ModuleType, Payload: m.Payload})
	}
}

// readHeader applies the header of m, a full (not light) message from a known sender.
func (n *Node) readHeader(l *link, sender *member, m *wire.Message) {
	const copied = wire.ReadsLightPublish | wire.ReadsRepeatedMeet | wire.PrimaryFailed | wire.ReadsNack
	sender.flags = sender.flags&^copied | m.Flags&copied
	if l.extensible {
		sender.flags |= wire.ReadsExtensions
	}
	sender.heardMs, sender.refusals = n.now.Ms, 0
	if m.Type.Gossips() { // Other messages are broadcast, so they lack per-receiver marks such as InSync.
		sender.marks = m.Marks
	}
	sender.setOffset(m.Offset)
	n.claims.observe(sender, &m.Slots)
	n.validity.heard(sender)
	if m.CurrentEpoch > n.currentEpoch {
		n.currentEpoch, n.unsaved = m.CurrentEpoch, true
	}
	if m.Primary == "" && m.ConfigEpoch > sender.epoch {
		sender.epoch, n.changed = m.ConfigEpoch, true
		n.election.overtaken(sender)
	}
	if m.Hints&wire.Paused != 0 {
		n.handover.paused(sender)
	}
}

// readGreeting applies a ping, pong or meet of a known sender.
func (n *Node) readGreeting(l *link, sender *member, m *wire.Message) {
	sender.flags &^= wire.Meeting
	if refuses := m.Flags.Has(wire.NoFailover); refuses != sender.is(wire.NoFailover) {
		sender.flags.Set(wire.NoFailover, refuses)
		n.changed = true
	}
	if m.Type == wire.Ping && l.inbound() {
		n.membership.move(sender, senderAddress(l, m))
	}
	if m.Type == wire.Pong && !l.inbound() {
		l.answered, sender.displaced = true, sender.displaced && l.byName
		n.detector.answered(sender)
	}
	if n.settings.Strict {
		n.directory.greeted(sender, m)
	} else if m.Primary == "" {
		n.claims.fromPrimary(sender, m)
	} else if stale := n.claims.fromReplica(sender, m); stale {
		return
	}
	n.membership.readGossip(sender, m.Gossip)
	if m.Extensions != nil {
		n.membership.readExtensions(sender, m.Extensions)
	}
}
