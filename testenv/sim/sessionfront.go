package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"valkey/frontend/keep"
)

// frontPort keeps one client's session. It runs on a sentinel's machine, and follows that sentinel's answers.
type frontPort struct {
	k        *keptSessions
	sentinel *node
	pops     bool
	named    *server

	cutTill  time.Duration // It reaches no server until then.
	slowTill time.Duration // It reads only a few bytes in a moment until then.

	frontSession
}

// frontSession is what a front port has of its client.
type frontSession struct {
	client *keptClient
	conn   *keptConn // It is nil while there is no server.
	input  []byte    // These requests lie behind the last checkpoint.

	// These are of the last checkpoint of a former connection.
	state    []byte
	recovery *keep.Recovery // It is nil unless that was an anchor.
	ticket   keep.Ticket
	footing  footing
	answers  int // Servers have answered the recovery so often.

	once, twice int // So many bytes of the input were outstanding in one crash, and in two.
}

// keptConn is a session's stream between a front port and one process, with what is on its way.
type keptConn struct {
	port *frontPort
	host *host

	greeting  frontSession
	up        []byte
	confirmed uint32
	released  keep.Ticket
	abandoned bool // The front port has left. What it had sent may still arrive.

	outcome  keep.Outcome
	refusal  error
	excuse   exemption // This is the checker's opinion of the refusal.
	events   []sessionEvent
	down     []byte
	footings []footing // Each anchor has one. A hand-over has the last.
	closed   bool      // The server has closed it.

	decoder keep.Decoder
	held    []byte // This output has not been passed on.
	taken   uint64 // The input begins at this byte of the stream,
	sent    int    // and so many of its bytes have been sent.
}

// accept gives the port a new client.
func (p *frontPort) accept() {
	k := p.k
	k.clients++
	if p.conn != nil {
		p.conn.abandoned = true
	}
	p.frontSession = frontSession{
		client: &keptClient{k: k, id: k.clients, firstRun: len(k.runs)}, state: sessionState(k.clients, 0),
	}
}

// sessionState describes a session.
func sessionState(client, setting int) []byte { return fmt.Appendf(nil, "%d %d", client, setting) }

func (p *frontPort) reaches(s *server) bool {
	return p.k.f.Now >= p.cutTill && p.k.f.Net.both(p.sentinel.addr(), s.addr())
}

func (p *frontPort) moment() {
	f := p.k.f
	if !p.k.calm {
		p.suffer()
	}
	if f.Chance(4) && p.sentinel.Alive() {
		named, _ := f.Net.endpoints[f.answer(p.sentinel, 0)].(*server)
		if slices.Contains(f.Servers, named) {
			p.named = named
		}
	}
	p.input = append(p.input, p.client.send(p.pops)...)
	switch c, s := p.conn, p.named; {
	case c != nil && c.host.s != s:
		p.leave()
	case c != nil && p.reaches(s):
		p.read()
	case c == nil && s != nil && s.up && p.reaches(s) && f.Chance(4):
		h := p.k.host(s)
		p.conn = &keptConn{port: p, host: h, greeting: p.frontSession}
		h.arrivals = append(h.arrivals, p.conn)
	}
	if c := p.conn; c != nil && c.decoder.HasCheckpoint {
		c.up, c.sent = append(c.up, p.input[c.sent:]...), len(p.input)
		c.confirmed = c.decoder.Anchors
	}
}

// suffer now and then has a fault hit the port. A link is most fragile while it is new.
func (p *frontPort) suffer() {
	f := p.k.f
	switch n := f.Rand.IntN(4000); {
	case n == 0:
		p.cutTill = f.Now + f.Between(0, 8*time.Second)
	case n == 1:
		p.slowTill = f.Now + f.Between(0, 4*time.Second)
	case n == 2: // The client leaves, and nothing releases its receipts.
		p.accept()
	case p.conn == nil:
	case n < 10, n < 100 && !p.conn.decoder.HasCheckpoint:
		p.leave()
	}
}

// read takes what has arrived.
func (p *frontPort) read() {
	c := p.conn
	n := p.k.some(len(c.down))
	if p.k.f.Now < p.slowTill {
		n = min(n, 5)
	}
	if n > 0 {
		piece := c.down[:n:n]
		c.down = c.down[n:]
		p.decode(piece)
	}
	switch {
	case p.conn != c:
	case c.refusal == keep.ErrNotPrimary: //nolint:errorlint // Nothing wraps it.
		p.leave()
	case c.refusal != nil:
		p.client.closed(c.excuse)
		p.accept()
	case c.decoder.Lost:
		p.k.seen[sessionGivenUp]++
		p.leave()
	case c.decoder.Checkpoint.Flags.Has(keep.Moved):
		p.k.seen[sessionHandedOver]++
		p.leave()
	case c.host.hasEnded() && p.k.f.Chance(2): // A reset discards what has not been read.
		p.client.crashed()
		if c.decoder.HasCheckpoint && len(c.decoder.Waiting) == 0 {
			p.twice, p.once = p.once, c.sent
		}
		p.leave()
	case c.closed && len(c.down) == 0:
		p.leave()
	}
}

// decode passes on the output before the last anchor, and drops the input before it. Until a connection's first
// checkpoint, the session stands on its former one.
func (p *frontPort) decode(piece []byte) {
	c := p.conn
	d, isFirst := &c.decoder, !c.decoder.HasCheckpoint
	data, err := d.Decode(piece)
	c.held = append(c.held, data...)
	if !d.HasCheckpoint && err == nil {
		return
	}
	taken := d.Checkpoint.Taken - c.taken
	ranTooFar := taken > uint64(c.sent) || isFirst && c.outcome.Ran > uint64(len(p.input))
	if err != nil || ranTooFar || d.Unanchored > uint64(len(c.held)) {
		p.k.f.check.fail(runsOnce, "the front port of client %d cannot follow %+v: %v", p.client.id, d.Checkpoint, err)
		p.accept()
		return
	}
	if isFirst {
		p.drop(int(c.outcome.Ran))
		c.released = p.ticket
		for _, e := range c.events {
			p.k.seen[e]++
		}
	}
	p.drop(int(taken))
	c.taken, c.sent = d.Checkpoint.Taken, c.sent-int(taken)
	anchored := len(c.held) - int(d.Unanchored)
	p.client.receive(c.held[:anchored])
	c.held = c.held[anchored:]
	if p.twice > 0 {
		p.client.closed(twoCrashes.when(p.client.pending[0].crashes >= 2))
		p.accept()
	}
}

// drop forgets input that has run.
func (p *frontPort) drop(n int) {
	p.input = p.input[n:]
	p.once, p.twice = max(p.once-n, 0), max(p.twice-n, 0)
}

// leave ends the connection, and keeps its last checkpoint.
func (p *frontPort) leave() {
	c := p.conn
	p.conn, c.abandoned = nil, true
	d := &c.decoder
	if !d.HasCheckpoint {
		return
	}
	p.state, p.ticket = d.State, cmp.Or(d.Ticket, p.ticket)
	p.input = slices.Concat(d.Waiting, p.input)
	p.answers = 0
	if d.Checkpoint.Flags.Has(keep.Covered) {
		p.recovery, p.footing = keep.RecoveryOf(d), c.footings[d.Anchors-1]
	} else {
		p.recovery, p.footing = nil, c.footings[len(c.footings)-1]
	}
}
