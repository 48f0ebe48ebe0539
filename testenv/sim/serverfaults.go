package sim

import (
	"slices"
	"time"

	"valkey/server/repl"
)

// What happens to data servers.

func (f *Fleet) stopServer(t target) { f.freeze(t.s, t.away) }

// freeze stops a server for a while.
func (f *Fleet) freeze(s *server, away time.Duration) {
	f.Logf("%s is stopped", s.addr())
	s.frozen = true
	f.After(away, func() { s.frozen = false })
}

func (f *Fleet) disconnectServer(t target) {
	f.Logf("the connections of %s break", t.s.addr())
	t.s.breakConns()
	t.s.dropReplicas()
}

// killServer kills a server, which comes back in some way after a while.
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

// refuse has a server refuse all that sentinels ask of it, as its password is another one, or one command.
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

// rebirth is a primary that a supervisor starts again before anybody finds it down, and that has lost something.
func (f *Fleet) rebirth(t target, how restart) {
	if s := f.primaryOf(t); s != nil {
		f.killServer(s, f.Between(0, f.Shape.DownAfter/2), how)
	}
}

// primaryOf is the server that answers for a primary, as a sentinel has it.
func (f *Fleet) primaryOf(t target) *server {
	s, _ := f.Net.endpoints[f.answer(t.n, t.p)].(*server)
	return s
}

// cutPower ends everything but the primary's machine, which never had the power that comes back: it stays away.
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

// reuse puts a replica of another fleet at a replica's address, for a while. It has the largest offset.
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

// foreignPrimary is the address of that fleet's primary.
const foreignPrimary = "10.44.0.1:6379"

// estrange makes it a replica of another fleet, with the largest offset.
func (s *server) estrange() {
	s.kill()
	s.start(withNone)
	s.follow(foreignPrimary)
	s.history.Adopt(repl.NewID(), 1<<40, repl.AnyDB)
	s.size, s.changes = 1<<40, 1
}

// promoteByHand has an operator turn a replica into a primary.
func (f *Fleet) promoteByHand(t target) {
	if t.s.up && f.Chance(2) {
		f.detach(t.s)
	}
}

// promoteWhileDown has an operator turn a replica into a primary while the primary is down.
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

// awayAndBack has a primary be deposed: it hangs, ends or is cut off from all but its clients, and comes back.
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

// hangReplica has a replica hang in the moment in which it is to follow a new primary.
func (f *Fleet) hangReplica(t target) {
	p := f.primaryOf(t)
	if p == nil || p == t.s {
		return
	}
	f.killServer(p, f.Shape.DownAfter+t.away, withAll)
	var wait func()
	wait = func() {
		switch now := f.primaryOf(t); {
		case f.Shape.MinSync > 0 && !f.check.promises.storm: // the last fault of a strict fleet comes alone
		case now == p:
			f.After(moment, wait)
		case now != t.s:
			f.freeze(t.s, t.away+f.Shape.Timeout)
		}
	}
	f.After(f.Shape.DownAfter/2, wait)
}

// excludeAll has no replica be one that may be promoted while the primary is dead, for long.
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

// detach is an operator's REPLICAOF NO ONE. What that cuts off the stream is not held against the sentinels.
func (f *Fleet) detach(s *server) {
	f.Logf("%s follows nobody, says an operator", s.addr())
	s.promote()
	s.cut = 0
}
