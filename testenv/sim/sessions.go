package sim

import (
	"time"

	"valkey/protocol/keep"
	"valkey/server/sessions/receipts"
)

// This file simulates kept sessions in a strict fleet: client connections that a front port (a proxy) carries across
// failovers. See docs/adr/0025-receipts.md; package server/sessions defines the terms. The front port's sessions and
// links are the real code, and so are the servers' session logs, receipt tables and codecs. The rest is modelled: the
// front port's event loop in sessionport.go, TCP in sessionflow.go, the primary in sessionlink.go, sessionarrival.go
// and sessionserver.go, and the delivery of receipts to replicas in sessiontable.go. sessioncheck.go has the clients,
// which check their replies.

// keptSessions simulates the front ports and kept sessions of a fleet with Shape.Kept. In other fleets the pointer is
// nil, and its hook methods do nothing.
type keptSessions struct {
	f     *Fleet
	ports []*frontPort
	hosts map[*strictProcess]*host

	// clients lists, by id, all that have ever connected.
	clients []*keptClient
	// handOvers has the last committed command at each hand-over of a session.
	handOvers []*effect
	// runs lists every execution of a request. A reply is an index into it.
	runs []*run
	// written holds, by recovery token, the replication offset at which the session's last write ends.
	written map[receipts.Key]int64

	// mixed means that some processes act as an older release without receipts.
	mixed bool
	// haste is the factor by which the receipt tables' clocks run fast, so that receipts expire within a run.
	haste int64
	// calm stops the injection of front port faults.
	calm bool

	// resting stops the clients from sending.
	resting bool
	// unlimited keeps every session from being given the tiny output limit, limitedOutput.
	unlimited bool

	seen map[sessionEvent]int
}

// sessionEvent is a situation in the life of a kept session. The simulation counts each kind, because the checks prove
// nothing about one that never occurs.
type sessionEvent string

const (
	recoveredUnrun    sessionEvent = "recovered-unrun"    // None of the outstanding input had run.
	recoveredPartly   sessionEvent = "recovered-partly"   // Part of the outstanding input had run.
	recoveredWholly   sessionEvent = "recovered-wholly"   // All of the outstanding input had run.
	recoveredBlocked  sessionEvent = "recovered-blocked"  // A blocked pop still had to wait.
	recoveredPopped   sessionEvent = "recovered-popped"   // A blocked pop had got its element.
	recoveredInPlace  sessionEvent = "recovered-in-place" // The same primary still had the session.
	recoveredLater    sessionEvent = "recovered-later"    // The receipts had passed through two or more promotions.
	recoveredAgain    sessionEvent = "recovered-again"    // An earlier answer to the same recovery was lost.
	sessionHandedOver sessionEvent = "handed-over"
	sessionGivenUp    sessionEvent = "given-up"
	sessionClosed     sessionEvent = "closed"
	receiptExpired    sessionEvent = "expired"
	replyChecked      sessionEvent = "replies"
)

// frontPorts is the number of front ports in a fleet. Each has one client at a time. The last has a second one, which
// shares its link and sends blocking pops.
const frontPorts = 3

func newKeptSessions(f *Fleet) *keptSessions {
	k := &keptSessions{
		f: f, hosts: map[*strictProcess]*host{}, mixed: f.Chance(4), haste: 1, seen: map[sessionEvent]int{},
		written: map[receipts.Key]int64{},
	}
	if f.Chance(3) {
		k.haste = 100
	}
	for i := range frontPorts {
		p := newFrontPort(k, f.Nodes[i%len(f.Nodes)])
		p.clients = append(p.clients, p.accept(false))
		if i == frontPorts-1 {
			p.clients = append(p.clients, p.accept(true))
		}
		k.ports = append(k.ports, p)
	}
	return k
}

// host returns the model of session handling for the current process of s, creating it if needed.
func (k *keptSessions) host(s *server) *host {
	h := k.hosts[s.strict]
	if h == nil {
		h = &host{k: k, s: s, process: s.strict, older: k.mixed && k.f.Chance(3), linkLevel: keep.Migration}
		if k.mixed && k.f.Chance(2) {
			h.linkLevel = keep.Pings
		}
		k.hosts[s.strict] = h
	}
	return h
}

// nowMs returns the time by which receipts expire. It runs k.haste times as fast as virtual time.
func (k *keptSessions) nowMs() int64 { return k.f.Now.Milliseconds() * k.haste }

// moment runs one tick: a batch on each responsive server, and a turn of each front port.
func (k *keptSessions) moment() {
	if k == nil {
		return
	}
	for _, s := range k.f.Servers {
		if s.up && !s.frozen {
			k.host(s).moment()
		}
	}
	for _, p := range k.ports {
		p.moment()
	}
}

// some returns how many of n bytes or messages arrive in one tick: usually all, sometimes a random part.
func (k *keptSessions) some(n int) int {
	if n > 0 && k.f.Chance(3) {
		return k.f.Rand.IntN(n)
	}
	return n
}

// rest stops the sessions' clients from sending. The deadlines in [Fleet.lastFault] would be too short if more than one
// client wrote over a slow link.
func (k *keptSessions) rest() {
	if k != nil {
		k.resting = true
	}
}

// mustFlow checks that every client gets a reply once the fleet accepts writes again.
func (k *keptSessions) mustFlow() {
	const within = 30 * time.Second
	if k == nil {
		return
	}
	k.calm, k.resting = true, false
	since := k.f.Now
	for _, p := range k.ports {
		for i := range p.clients {
			flows := func() bool { return p.clients[i].client.answeredAt > since || k.host(k.f.check.promises.writer).older }
			if !k.f.Until(within, flows) {
				k.f.check.fail(staysOpen, "client %d gets no reply within %v, although writes flow", p.clients[i].client.id, within)
			}
		}
	}
}

// countInto adds the count of each sessionEvent to happened.
func (k *keptSessions) countInto(happened map[string]int) {
	if k == nil {
		return
	}
	for e, n := range k.seen {
		happened["session-"+string(e)] += n
	}
}
