package peers

import (
	"reflect"
	"slices"
	"time"

	"valkey/quorum/core/wire"
)

const (
	// relaysMax is how many relays carry a message at a time.
	relaysMax = 2
	// relaySnapshotMax is the largest snapshot that can be relayed, since it then travels as an ordinary message.
	relaySnapshotMax = wire.MessageMax - 64<<10
	// deafAfter is how long a peer must say that it does not hear this member before that is believed.
	deafAfter = 3 * AnnounceEvery / 2
)

// Send is a message for a peer.
type Send struct {
	To      string
	Message wire.Message
}

// Transport routes this member's messages and repeats its announcement.
//
// Two sentinels that do not hear each other may both hear a third. Announcements say whom their sender hears directly,
// so each side knows when a link is down in either direction. A message for such a peer also goes to up to relaysMax
// sentinels that hear it. These relays forward it at once, keep nothing, and never forward a message a second hop.
//
// The receiver accepts a peer's messages over one path at a time. Raft tolerates duplicates, but it answers each, and
// each answer may trigger the next append, so duplicates in both directions would double with every round.
type Transport struct {
	Table *Table
	// Outbox collects the messages to send. The owner empties it.
	Outbox []Send

	// announced is the last announcement sent, and current the one being compared with it. Both are fields so that the
	// comparison does not allocate.
	announced, current wire.Announcement
	announcedAt        time.Duration
}

// Send queues a message. It returns true for a snapshot that goes through relays only, for which no SnapshotSent will
// follow.
func (tr *Transport) Send(to string, m wire.Message) (unreported bool) {
	t := tr.Table
	p := t.Get(to)
	direct := p != nil && p.Direct && !p.Said.DeafTo(t.Self.MyID)
	if !direct && len(m.Raft.GetSnapshot().GetData()) <= relaySnapshotMax {
		for _, via := range tr.relays(to) {
			tr.Outbox = append(tr.Outbox, Send{via.ID, wire.Message{Relay: &wire.Relay{From: t.Self.MyID, To: to, Message: m}}})
			unreported = m.IsSnapshot()
		}
	}
	if !unreported {
		tr.Outbox = append(tr.Outbox, Send{to, m})
	}
	return unreported
}

// relays picks up to relaysMax sentinels that hear the peer to and that this member hears. Those that the peer does not
// hear come last.
func (tr *Transport) relays(to string) []*Peer {
	t := tr.Table
	var best, oneWay []*Peer
	target := t.Get(to)
	for _, p := range t.Live {
		n, _ := p.Said.Neighbor(to)
		// A message that p has just relayed from the target is newer evidence than p's announcement, which may have been
		// lost.
		justRelayed := target != nil && target.via == p.ID && t.Now-target.viaAt < relayAfter
		switch {
		case p.ID == to || !t.related(p) || !p.Direct || !n.Heard && !justRelayed:
		case target != nil && target.Status >= Recent && target.Said.DeafTo(p.ID):
			oneWay = append(oneWay, p)
		default:
			best = append(best, p)
		}
	}
	best = append(best, oneWay...)
	return best[:min(len(best), relaysMax)]
}

// Unreachable reports whether a peer keeps saying that it does not hear this member, and no relay helps. Behind a
// one-way firewall a follower hears its leader but learns of no decision, because the leader waits for its answers
// before it sends more.
func (tr *Transport) Unreachable(id string) bool {
	p := tr.Table.Get(id)
	if p == nil || p.deafSince == 0 || tr.Table.Now-p.deafSince < deafAfter {
		return false
	}
	helps := func(via *Peer) bool { return via.deafSince == 0 && !p.Said.DeafTo(via.ID) }
	return !slices.ContainsFunc(tr.relays(id), helps)
}

// Receive handles a message from the link of the peer whose myid is link. If the message is for this member, it calls
// deliver with the original sender. If it is to be relayed, it forwards it.
func (tr *Transport) Receive(link string, m wire.Message, deliver func(from string, m wire.Message)) {
	t := tr.Table
	usable := func(p *Peer) bool { return p != nil && p.Status >= Recent && t.related(p) }
	switch r := m.Relay; {
	case r == nil:
		deliver(link, m)
	case !usable(t.Get(link)) || r.From == t.Self.MyID:
	case r.To == t.Self.MyID:
		if r.From != link && tr.accept(r.From, t.Get(link)) {
			deliver(r.From, r.Message)
		}
	case r.From == link && usable(t.Get(r.To)):
		tr.Outbox = append(tr.Outbox, Send{r.To, m})
	}
	// This comes last, because the message may be the announcement that introduces the peer.
	if p := t.Get(link); p != nil {
		p.directAt = t.Now
	}
}

// accept reports whether to accept a message that the peer from has sent through the relay via. A member trusts only
// other members as relays. That includes a member that is not in its roster yet, since the message may hold the very
// entry by which that relay joined.
func (tr *Transport) accept(from string, via *Peer) bool {
	t := tr.Table
	if r := t.Self.Roster; r != nil && !r.Is(via.Said.Raft, via.ID) && !t.Vouches(&via.Said) {
		return false
	}
	inUse := func(at time.Duration) bool { return at != 0 && t.Now-at < relayAfter }
	if p := t.Get(from); p != nil {
		if inUse(p.directAt) || p.via != via.ID && inUse(p.viaAt) {
			return false
		}
		p.via, p.viaAt = via.ID, t.Now
	}
	return true
}

// Due reports whether an announcement has to be sent to all: it has changed, or AnnounceEvery has passed.
func (tr *Transport) Due(a wire.Announcement) bool {
	tr.current = a
	if tr.Table.Now-tr.announcedAt < AnnounceEvery && reflect.DeepEqual(&tr.current, &tr.announced) {
		return false
	}
	tr.announced, tr.announcedAt = a, tr.Table.Now
	return true
}
