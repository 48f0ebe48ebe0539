package sim

import (
	"time"

	"valkey/server/sessions/receipts"
)

// Kept sessions in a strict fleet (docs/adr/0025-receipts.md). Trails, tables, messages and decoders are the product's.
// The shells around them are modelled: the front port in sessionfront.go, the primary in sessionserver.go, and the way
// to the replicas in sessiontable.go. sessioncheck.go has the clients, which judge what they get.

// keptSessions is the part of a fleet that has Shape.Kept. In any other it is nil, and its hooks do nothing.
type keptSessions struct {
	f     *Fleet
	ports []*frontPort
	hosts map[*strictProcess]*host

	clients int                    // So many have connected.
	runs    []*run                 // A reply is an index into these.
	written map[receipts.Key]int64 // The last write under each ticket ends there.

	mixed bool  // Some processes are of a release without receipts.
	haste int64 // The tables' clocks run so many times too fast, so that receipts expire within a story.
	calm  bool  // Front ports meet no faults of their own.

	resting   bool // Clients send nothing.
	unlimited bool // No trail is meant to pass its limit.

	seen map[sessionEvent]int
}

// sessionEvent is something that a story has to contain now and then, or else the checks are blind.
type sessionEvent string

const (
	recoveredUnrun    sessionEvent = "recovered-unrun"    // Nothing of the outstanding input had run.
	recoveredPartly   sessionEvent = "recovered-partly"   // A part of it had.
	recoveredWholly   sessionEvent = "recovered-wholly"   // All of it had.
	recoveredBlocked  sessionEvent = "recovered-blocked"  // A blocked pop still had to wait.
	recoveredPopped   sessionEvent = "recovered-popped"   // A blocked pop had got its element.
	recoveredInPlace  sessionEvent = "recovered-in-place" // The same primary still had the session.
	recoveredLater    sessionEvent = "recovered-later"    // Receipts came from before the last primary but one.
	recoveredAgain    sessionEvent = "recovered-again"    // An earlier answer to the same question was lost.
	sessionHandedOver sessionEvent = "handed-over"
	sessionGivenUp    sessionEvent = "given-up"
	sessionClosed     sessionEvent = "closed"
	receiptExpired    sessionEvent = "expired"
	replyChecked      sessionEvent = "replies"
)

// frontPorts is how many a fleet has, each with one client at a time. The last one's client pops.
const frontPorts = 4

func newKeptSessions(f *Fleet) *keptSessions {
	k := &keptSessions{
		f: f, hosts: map[*strictProcess]*host{}, mixed: f.Chance(4), haste: 1, seen: map[sessionEvent]int{},
		written: map[receipts.Key]int64{},
	}
	if f.Chance(3) {
		k.haste = 100
	}
	for i := range frontPorts {
		p := &frontPort{k: k, sentinel: f.Nodes[i%len(f.Nodes)], pops: i == frontPorts-1}
		p.accept()
		k.ports = append(k.ports, p)
	}
	return k
}

// host returns the shell of a server's present process.
func (k *keptSessions) host(s *server) *host {
	h := k.hosts[s.strict]
	if h == nil {
		h = &host{k: k, s: s, process: s.strict, older: k.mixed && k.f.Chance(3)}
		k.hosts[s.strict] = h
	}
	return h
}

// nowMs is the time that tables are told.
func (k *keptSessions) nowMs() int64 { return k.f.Now.Milliseconds() * k.haste }

// moment gives each server a batch, and each front port a turn.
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

// some is how many of n bytes or messages arrive in a moment: mostly all.
func (k *keptSessions) some(n int) int {
	if n > 0 && k.f.Chance(3) {
		return k.f.Rand.IntN(n)
	}
	return n
}

// rest has the clients send nothing more. A fleet's last fault has deadlines that allow for one writer on a slow link.
func (k *keptSessions) rest() {
	if k != nil {
		k.resting = true
	}
}

// mustFlow holds that every client gets a reply once the fleet takes writes again.
func (k *keptSessions) mustFlow() {
	const within = 30 * time.Second
	if k == nil {
		return
	}
	k.calm, k.resting = true, false
	since := k.f.Now
	for _, p := range k.ports {
		flows := func() bool { return p.client.answeredAt > since || k.host(k.f.check.promises.writer).older }
		if !k.f.Until(within, flows) {
			k.f.check.fail(staysOpen, "client %d gets no reply within %v, although writes flow", p.client.id, within)
		}
	}
}

// countInto adds how often each event was seen.
func (k *keptSessions) countInto(happened map[string]int) {
	if k == nil {
		return
	}
	for e, n := range k.seen {
		happened["session-"+string(e)] += n
	}
}
