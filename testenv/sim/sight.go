package sim

import (
	"slices"
	"time"

	"valkey/sentinel/monitor"
)

// What a sentinel can know, judged from the simulated network and processes alone. The checks rely on this rather than
// on the sentinel's own state.

// sight records what the network has allowed a sentinel to see of one server.
type sight struct {
	// last is the latest time at which the sentinel could reach the server, or was itself not running.
	last time.Duration
	// since is the time from which the server has been reachable and has refused nothing.
	since time.Duration
}

// TILT mode: a sentinel that was suspended for tiltTrigger takes no decisions for tiltPeriod. A member of a group
// resumes once it has reached a majority for tiltInGroup, which allows for a redial and an election.
const (
	tiltTrigger = 2 * time.Second
	tiltPeriod  = 30 * time.Second
	tiltInGroup = 3 * time.Second
)

// reconnectMax is how long a sentinel may need to redial a server that is back, and to get its PONG.
const reconnectMax = 2500 * time.Millisecond

// infoAge is how old the INFO of a replica may be while its primary is down.
const infoAge = time.Second

// observe samples the network and the processes, every lookEvery.
func (c *checker) observe() {
	now := c.f.Now
	if now%infoAge == 0 {
		for _, s := range c.f.Servers {
			s.sizes = [2]uint64{s.sizes[1], s.size}
		}
	}
	for _, n := range c.f.everyone() {
		for _, s := range c.f.Servers {
			v, reached := n.sightOf(s), n.runs() && c.f.reaches(n, s)
			if reached || !n.runs() {
				v.last = now
			}
			if !reached || now < s.refusedTill {
				v.since = now + lookEvery
			}
		}
		n.NoteStall(n.status())
		if n.Stopped {
			n.stoppedAt = now
		}
		n.followTilt()
	}
}

// followTilt keeps tiltEnds up to date.
func (n *node) followTilt() {
	f, now := n.fleet, n.World.Now
	switch {
	case !n.Up:
		n.ranAt, n.tiltEnds = now, 0
	case !n.Stopped:
		n.ranAt = now
	case now-n.ranAt >= tiltTrigger-lookEvery:
		n.tiltEnds = now + tiltPeriod + lookEvery
		n.stalledInGroup = n.Node.Status(now).Formed
	}
	switch {
	case !n.tilted() || !n.stalledInGroup:
	case !f.fit(n) || !f.hasMajority(n):
		n.apartAt = now
	case now-n.apartAt >= tiltInGroup:
		n.tiltEnds = now
	}
}

func (n *node) sightOf(s *server) *sight {
	v := n.sights[s]
	if v == nil {
		v = &sight{last: n.World.Now, since: n.World.Now}
		n.sights[s] = v
	}
	return v
}

// reaches reports whether a server runs, and packets pass between it and a sentinel.
func (f *Fleet) reaches(n *node, s *server) bool {
	return s.up && !s.frozen && f.Net.both(n.addr(), s.addr())
}

// unseen is how long a sentinel has been running without reaching a server.
func (n *node) unseen(s *server) time.Duration { return n.World.Now - n.sightOf(s).last }

// steadySince returns when the sentinel's steady view of s began: since then it has reached s, s has refused nothing
// and has not changed (see server.changedAt), and the sentinel has not restarted or been reset. The result is in the
// future if there is no such view.
func (n *node) steadySince(s *server) time.Duration {
	if !n.runs() || !n.fleet.reaches(n, s) || n.World.Now < s.refusedTill {
		return n.World.Now + lookEvery
	}
	return max(n.sightOf(s).since, s.changedAt, n.startedAt, n.resetAt)
}

// runs reports whether a sentinel of either kind runs at this address.
func (n *node) runs() bool { return n.Alive() || n.stock != nil && n.stock.Alive() }

// tilted reports whether the sentinel may still be in TILT mode.
func (n *node) tilted() bool { return n.World.Now < n.tiltEnds }

// fit reports whether a sentinel of either kind runs, with a disk of normal speed.
func (f *Fleet) fit(n *node) bool {
	return n.Alive() && n.Slow == diskTime && f.Now >= n.healed || n.stock != nil && n.stock.Alive()
}

// filed returns the named primary's settings in the sentinel's config file, or nil.
func (n *node) filed(name string) *monitor.Settings {
	if i := slices.IndexFunc(n.saved.Primaries, func(s monitor.Settings) bool { return s.Name == name }); i >= 0 {
		return &n.saved.Primaries[i]
	}
	return nil
}

// knows reports whether a sentinel's file lists a server as a replica of a primary.
func (n *node) knows(name, addr string) bool {
	p := n.filed(name)
	return p != nil && slices.Contains(p.Replicas, hostPort(addr))
}

// hearsHellos reports whether the hellos of o can reach n: directly, if either knows the other, or through a server
// that n knows and reaches, and that accepts PUBLISH.
func (n *node) hearsHellos(p int, o *node) bool {
	carries := func(s *server) bool {
		known := n.knows(name(p), s.addr()) || n.fleet.answer(n, p) == s.addr()
		return known && n.fleet.reaches(n, s) && !s.refused("PUBLISH")
	}
	return n.hasMet(name(p), o) || o.hasMet(name(p), n) || slices.ContainsFunc(n.fleet.Servers, carries)
}

// hasMet reports whether a sentinel's file lists another sentinel for a primary.
func (n *node) hasMet(name string, o *node) bool {
	p := n.filed(name)
	return p != nil && slices.ContainsFunc(p.Sentinels, func(k monitor.KnownSentinel) bool { return k.ID == o.id })
}
