package core

import (
	"cmp"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"valkey/frontport/core/adapter"
	"valkey/internal/bytequeue"
)

// Pool holds the sessions of one event loop, and the links that carry them. In each turn the loop sets Now, serves the
// owners of the ready sockets, and calls EndTurn.
type Pool struct {
	// Now is when the current turn began. It must be positive, since a time of 0 means "none" throughout.
	Now      time.Duration
	Timeouts Timeouts
	Waiters  Waiters
	// MaxLinks is how many links may carry the sessions of one linkKey. Each has at most one spare and one candidate,
	// which is its own or that of its spare.
	MaxLinks int
	// Unavailable is for how long the primary has said that it does not serve, or 0.
	Unavailable time.Duration
	// OldServerPauses says that the sentinels make an old server keep keep.OldPause when it takes over.
	OldServerPauses bool
	// HeardAt is when the primary last sent something on a shared link. Only the pool sets it.
	HeardAt time.Duration

	// Name is the sentinels' name for the primary.
	Name string

	shell Shell
	// cluster is nil unless ServeCluster has been called.
	cluster *clusterPorts
	// noPrimary says why no primary is known. It is nil if one is.
	noPrimary error

	// sessions lists those whose client's socket is open, each at its index.
	sessions []*Session
	links    links
	watcher  watcher
	mover    mover

	// timed lists the sessions that have a pending deadline; see Session.tick.
	timed   []*Session
	sweepAt time.Duration
	// drain is nil until a drain begins.
	drain *drainPlan

	// surplus is the total, over all sessions, of the reply bytes that each buffers beyond its own allowance
	// (heldAnywayMax); see Session.account.
	surplus int
	// readAhead is like surplus, for unsent requests. It has a limit of its own, so that waiting sessions never cost
	// the others their crash protection.
	readAhead int
	blocks    bytequeue.Pool
	// outgoing is the scratch buffer in which an OwnLink collects requests for a write.
	outgoing []byte

	// routedAt is the time of the last Reroute.
	routedAt time.Duration
	// holds is the argument of the last Hold on this route.
	holds    bool
	adapters adapter.Shared
	// translated and framed are scratch buffers for what an adapter sends to its server, and to its session.
	translated, framed []byte
}

// NewPool returns an empty pool for the primary that the sentinels know by name.
func NewPool(shell Shell, name string) *Pool {
	p := &Pool{MaxLinks: DefaultMaxLinks, Name: name, shell: shell}
	p.links = links{pool: p, open: map[linkKey]*Link{}, failed: map[linkKey]uint64{}}
	p.watcher.pool, p.mover.pool = p, p
	return p
}

// Admit begins a session for a client that has already waited so long for a primary. An ordinary handshake is no wait.
func (p *Pool) Admit(client Client, address netip.AddrPort, from Entry, waited time.Duration) *Session {
	s := &Session{pool: p, client: client, address: address, entry: from, index: len(p.sessions)}
	s.replies.session, s.exit.session = s, s
	s.search = &search{session: s, waitsSince: cmp.Or(p.Now-waited, 1), pause: DialPause, isHeld: waited > 0}
	p.sessions = append(p.sessions, s)
	if p.drain != nil {
		p.drain.schedule(s)
	}
	s.search.try()
	s.advance()
	return s
}

func (p *Pool) remove(s *Session) {
	last := len(p.sessions) - 1
	p.sessions[s.index] = p.sessions[last]
	p.sessions[s.index].index = s.index
	p.sessions = slices.Delete(p.sessions, last, last+1)
}

// Reroute says that the shell dials another primary from now on, or that it knows none for the reason noPrimary.
func (p *Pool) Reroute(noPrimary error) {
	p.noPrimary, p.mover.trouble, p.holds = noPrimary, nil, false
	p.routedAt = p.Now
	for _, k := range p.links.all {
		k.watch.isFormer = true
		k.retire()
	}
	clear(p.links.failed)
	p.links.pausedUntil = 0
	p.watcher.lookAt = p.Now
	for _, s := range slices.Clone(p.sessions) {
		if s.phase != closed {
			s.reroute()
		}
	}
}

// RetireLinks keeps further sessions off the present links, as after a change of certificates.
func (p *Pool) RetireLinks() {
	for _, k := range p.links.all {
		k.retire()
	}
}

// hasOutage reports whether the last attempt to reach the primary has failed, or a link to it is long cut off.
func (p *Pool) hasOutage() bool {
	return p.mover.trouble != nil || slices.ContainsFunc(p.links.all, func(k *Link) bool {
		return k.watch.isLongCutOff() && !k.watch.isFormer
	})
}

// Drain ends each session between two requests, from a random time within the period over. A session that is still busy
// a time of grace after that period has its input cut off.
func (p *Pool) Drain(over, grace time.Duration, random *rand.Rand) {
	p.drain = &drainPlan{began: p.Now, over: over, grace: grace, random: random}
	for _, s := range p.sessions {
		p.drain.schedule(s)
	}
}

// EndTurn enforces the deadlines that have passed, and writes to each link once.
func (p *Pool) EndTurn() {
	p.links.dialPostponed()
	p.watcher.run()
	p.sweep()
	p.mover.advance()
	p.links.flush()
}

// Patience returns how long the next turn can wait, if no socket becomes ready.
func (p *Pool) Patience() time.Duration {
	due := p.watcher.due()
	if len(p.links.postponed) > 0 {
		due = min(due, p.links.pausedUntil)
	}
	if len(p.timed) > 0 {
		due = min(due, p.sweepAt)
	}
	return max(0, due-p.Now)
}

// Close closes the connections of all clients.
func (p *Pool) Close() {
	for _, s := range slices.Clone(p.sessions) {
		s.exit.close()
	}
}

// keepTime makes the pool call s.tick every sweepEvery, until tick reports that no deadline is pending.
func (p *Pool) keepTime(s *Session) {
	if !s.isTimed {
		s.isTimed = true
		p.timed = append(p.timed, s)
	}
}

func (p *Pool) sweep() {
	if len(p.timed) == 0 || p.Now < p.sweepAt {
		return
	}
	p.sweepAt = p.Now + sweepEvery
	n := len(p.timed)
	for i := range n {
		s := p.timed[i]
		s.isTimed = false
		if s.tick() {
			p.keepTime(s)
		}
	}
	p.timed = slices.Delete(p.timed, 0, n)
}
