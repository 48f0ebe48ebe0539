package sim

import (
	"slices"
	"time"

	"valkey/server/repl"
)

// Faults of data servers.

func (f *Fleet) stopServer(t target) { f.freeze(t.s, t.away) }

// freeze suspends s for the duration away.
func (f *Fleet) freeze(s *server, away time.Duration) {
	f.Logf("%s is stopped", s.addr())
	s.frozen, s.occupation = true, occupation{}
	f.After(away, func() { s.frozen = false })
}

func (f *Fleet) disconnectServer(t target) {
	f.Logf("the connections of %s break", t.s.addr())
	t.s.breakConns()
	t.s.dropReplicas()
}

// killServer kills s, and restarts it after away with the data that how selects.
func (f *Fleet) killServer(s *server, away time.Duration, how restart) {
	if how == withAll && !s.aware && s.logs {
		how = withoutID
	}
	f.Logf("%s is killed", s.addr())
	s.kill()
	f.After(away, func() {
		if !s.up {
			f.Logf("%s starts again, %s", s.addr(), how)
			s.start(how)
		}
	})
}

// refuse makes a server refuse the sentinels for a while: either every command, as with a wrong password, or one
// command, as with a missing permission.
func (f *Fleet) refuse(t target) {
	s := t.s
	s.refusedWord = [...]string{"", "INFO", "PUBLISH", "MULTI"}[f.Rand.IntN(4)]
	s.refusal, s.refusedTill = "-NOPERM this user has no permissions", f.Now+tellMax+t.away
	if s.refusedWord == "" {
		s.refusal = "-NOAUTH Authentication required."
		s.breakConns()
	}
	f.Logf("%s refuses sentinels %q: %s", s.addr(), s.refusedWord, s.refusal)
}

// rebirth kills the primary and, like a supervisor, restarts it before down-after has passed. how says which data it
// has lost.
func (f *Fleet) rebirth(t target, how restart) {
	if s := f.primaryOf(t); s != nil {
		f.killServer(s, f.Between(0, f.Shape.DownAfter/2), how)
	}
}

// primaryOf returns the server that the target sentinel names as the target primary, or nil.
func (f *Fleet) primaryOf(t target) *server {
	s, _ := f.Net.endpoints[f.answer(t.n, t.p)].(*server)
	return s
}

// cutPower kills all sentinels and the target primary's servers. All restart within seconds, except the primary, which
// stays off for longer than down-after.
func (f *Fleet) cutPower(t target) {
	p := f.primaryOf(t)
	if p == nil {
		return
	}
	f.Logf("a power cut")
	f.killServer(p, f.Shape.DownAfter+10*time.Second+t.away, withAll)
	for _, s := range f.of(t.p) {
		if s != p {
			f.killServer(s, f.Between(time.Second, 3*time.Second), withAll)
		}
	}
	for _, n := range f.Nodes {
		f.killSentinel(target{n: n, away: f.Between(time.Second, 3*time.Second)})
	}
}

// reuse puts a replica of another fleet, with the largest offset, at a replica's address. In half of the cases it also
// kills the primary.
func (f *Fleet) reuse(t target) {
	s, p := t.s, f.primaryOf(t)
	if s == p || s.primary == "" {
		return
	}
	f.Logf("a foreign server is at %s", s.addr())
	s.estrange()
	if p != nil && f.Chance(2) {
		f.killServer(p, t.away, withAll)
	}
}

// foreignPrimary is the address of another fleet's primary, which [server.estrange] makes a server follow.
const foreignPrimary = "10.44.0.1:6379"

// estrange turns s into a replica of another fleet, with the largest offset.
func (s *server) estrange() {
	s.kill()
	s.start(withNone)
	s.follow(foreignPrimary)
	s.history.Adopt(repl.NewID(), 1<<40, repl.AnyDB)
	s.size, s.changes = 1<<40, 1
}

// promoteByHand makes the operator promote a replica with REPLICAOF NO ONE.
func (f *Fleet) promoteByHand(t target) {
	if t.s.up && f.Chance(2) {
		f.detach(t.s)
	}
}

// promoteWhileDown kills the primary, and makes the operator promote a replica while it is down.
func (f *Fleet) promoteWhileDown(t target) {
	p := f.primaryOf(t)
	if p == nil {
		return
	}
	f.killServer(p, f.Shape.DownAfter+t.away, withAll)
	f.After(f.Between(0, f.Shape.DownAfter+time.Second), func() {
		if s := t.s; s.up && s.primary == p.addr() {
			f.detach(s)
		}
	})
}

// awayAndBack takes the primary away for long enough to be deposed: it hangs, dies, or is cut off from all but its
// clients. Then it returns.
func (f *Fleet) awayAndBack(t target) {
	p, away := f.primaryOf(t), f.Shape.DownAfter+f.Between(time.Second, 8*time.Second)
	if p == nil {
		return
	}
	switch f.Rand.IntN(3) {
	case 0:
		f.freeze(p, away)
	case 1:
		f.killServer(p, away, withAll)
	case 2:
		f.Logf("%s is cut off", p.addr())
		f.isolate(p.addr(), away)
	}
}

// hangReplica kills the primary, and suspends a replica just when it should start to follow the new one.
func (f *Fleet) hangReplica(t target) {
	p := f.primaryOf(t)
	if p == nil || p == t.s {
		return
	}
	f.killServer(p, f.Shape.DownAfter+t.away, withAll)
	var wait func()
	wait = func() {
		switch now := f.primaryOf(t); {
		case f.Shape.MinSync > 0 && !f.check.promises.storm:
			// The fault phase is over. Give up, so that this fault does not overlap with the one that lastFault injects.
		case now == p:
			f.After(moment, wait)
		case now != t.s:
			f.freeze(t.s, t.away+f.Shape.Timeout)
		}
	}
	f.After(f.Shape.DownAfter/2, wait)
}

// excludeAll kills the primary, and gives all its replicas priority 0 for a long time, so that none may be promoted.
func (f *Fleet) excludeAll(t target) {
	p := f.primaryOf(t)
	if p == nil {
		return
	}
	list := slices.DeleteFunc(slices.Clone(f.of(t.p)), func(s *server) bool { return s == p })
	for _, s := range list {
		was := s.priority
		if s.priority == 0 {
			continue
		}
		s.priority, s.changedAt = 0, f.Now
		f.After(f.Shape.DownAfter+2*t.away, func() { s.priority, s.changedAt = was, f.Now })
	}
	f.Logf("no replica of %s may be promoted", p.addr())
	f.killServer(p, f.Shape.DownAfter+4*t.away, withAll)
}

// detach is an operator's REPLICAOF NO ONE. If s thereby drops unread bytes of the replication stream, the checks do
// not blame the sentinels.
func (f *Fleet) detach(s *server) {
	f.Logf("%s follows nobody, says an operator", s.addr())
	s.promote()
	s.cut = 0
}
