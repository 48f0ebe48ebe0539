package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"valkey/frontend/keep"
)

// frontPort models the proxy that carries one client's session across failovers. It runs on a sentinel's machine, and
// connects to the primary that this sentinel names.
type frontPort struct {
	k        *keptSessions
	sentinel *node
	pops     bool
	named    *server

	// cutTill is the time until which the port reaches no server.
	cutTill time.Duration
	// slowTill is the time until which the port reads only a few bytes per tick.
	slowTill time.Duration

	frontSession
}

// frontSession is a front port's state for its current client.
type frontSession struct {
	client *keptClient
	// conn is the connection to a server, or nil while there is none.
	conn *keptConn
	// input holds the requests that the server's last checkpoint does not include. They may have to be sent again.
	input []byte

	// The next four fields come from the last checkpoint of an earlier connection.
	state []byte
	// recovery asks a new primary which requests have run. It is nil unless the earlier connection's last checkpoint was
	// an anchor: one from which the session can survive a crash.
	recovery *keep.Recovery
	ticket   keep.Ticket
	footing  footing
	// answers counts how often servers have answered the front port's question of which requests have run (recovery).
	answers int

	// once and twice count the bytes of input that have stayed outstanding through one server crash and through two.
	once, twice int
}

// keptConn is a session's connection between a front port and one server process, with the bytes in flight in both
// directions.
type keptConn struct {
	port *frontPort
	host *host

	greeting  frontSession
	up        []byte
	confirmed uint32
	released  keep.Ticket
	// abandoned is set once the front port has left the connection. What it sent before may still arrive.
	abandoned bool

	outcome keep.Outcome
	refusal error
	// excuse is the exemption, if any, that the checker grants for refusal.
	excuse exemption
	events []sessionEvent
	down   []byte
	// footings holds the checker's record of the server's true state at each checkpoint sent: one for each anchor
	// (checkpoint that survives a crash), and a last one for a hand-over.
	footings []footing
	// closed is set once the server has closed the connection.
	closed bool

	decoder keep.Decoder
	// held is the output that has not been passed on to the client yet.
	held []byte
	// taken is the position in this connection's request stream at which the front port's buffered input
	// (frontSession.input) begins.
	taken uint64
	// sent is how many bytes of the front port's input have been sent on this connection.
	sent int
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

// sessionState encodes a session's state: the client's id and its setting.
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

// suffer occasionally injects a fault into the port. A connection is most likely to break while it is new.
func (p *frontPort) suffer() {
	f := p.k.f
	switch n := f.Rand.IntN(4000); {
	case n == 0:
		p.cutTill = f.Now + f.Between(0, 8*time.Second)
	case n == 1:
		p.slowTill = f.Now + f.Between(0, 4*time.Second)
	case n == 2: // The client leaves, and its receipts are left to expire.
		p.accept()
	case p.conn == nil:
	case n < 10, n < 100 && !p.conn.decoder.HasCheckpoint:
		p.leave()
	}
}

// read processes what has arrived from the server, and handles the end of the connection.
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

// decode processes a piece of the server's frames. It passes the output up to the last anchor (committed checkpoint) on
// to the client, and drops the input up to there. Until a connection's first checkpoint arrives, the previous
// connection's checkpoint stays in force.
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

// drop discards the first n bytes of input, which have run.
func (p *frontPort) drop(n int) {
	p.input = p.input[n:]
	p.once, p.twice = max(p.once-n, 0), max(p.twice-n, 0)
}

// leave abandons the connection to the server, and saves the last checkpoint that came on it, from which the session
// will resume.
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
