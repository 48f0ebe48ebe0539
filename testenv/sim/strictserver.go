package sim

import (
	"slices"
	"time"

	"valkey/frontend/syncset"
	"valkey/server/repl"
	strict "valkey/server/strict/core"
)

// A server in strict mode. The data server's own rules decide (server/strict/core); what they want done is done here.

// keys is how many the clients of a strict fleet use.
const keys = 4

// effect is one command of a stream: a client's write, a set's record or a probe. It stands for all data up to there,
// and a write is its own value.
type effect struct {
	prev   *effect
	depth  int
	end    int64 // of the stream
	set    *syncset.Set
	values [keys]*effect

	// For the checks.
	keepers []*server // have held it, and have not lost it in a crash
	losses  int       // crashes that took it from a keeper
	excused bool      // crashes took every copy, and more than min-sync-replicas of them

	overlooked bool // they took as many, and then a sentinel made a claim that knew of no keeper
}

// has reports whether the data up to e includes f. nil is the data of an empty server.
func (e *effect) has(f *effect) bool {
	for f != nil && e != nil && e.depth > f.depth {
		e = e.prev
	}
	return f == nil || e == f
}

// place is how new the data up to e is.
func (e *effect) place() strict.Data {
	if e == nil {
		return strict.Data{}
	}
	return strict.Data{Last: *e.set, Offset: e.end}
}

// strictProcess is one life of a server in strict mode.
type strictProcess struct {
	rules  *strict.Server
	rate   time.Duration // of its clock, in percent
	last   *effect       // the server's data, also after this process has ended
	source *strictProcess
	record *effect // of the set that it leads
	held   []heldReply
	file   snapshot // what is synced of an append-only file, also after this process has ended
	naming strict.Naming

	recordAt time.Duration // when it got the last record in its data
}

// clock is the server's own time.
func (s *server) clock() time.Duration { return s.w.Now * s.strict.rate / 100 }

// startStrict begins the process's part in strict mode. Only an append-only file that is always synced keeps a data id.
func (s *server) startStrict(how restart) {
	id := strict.Identity{Run: s.runID, Data: s.runID}
	if s.strict != nil && how == withAll && s.logs {
		id.Data = s.strict.rules.Identity().Data
	}
	s.strict = &strictProcess{
		rules: strict.New(id, s.minSync), rate: 99 + 2*time.Duration(s.w.Rand.IntN(2)), last: s.last,
	}
	if s.primary != "" {
		s.strict.rules.Follow()
		s.strict.naming.Start(s.clock())
	}
	s.sync()
	s.check.promises.restarted(s)
}

// sync is the fsync of appendfsync always. It precedes a record, a report, an acknowledgement and a reply, but a
// primary's writes may reach its replicas first.
func (s *server) sync() { s.strict.file = s.snapshot() }

// hold makes the data up to e the server's.
func (s *server) hold(e *effect) {
	if old := s.strict.last; old == nil || e == nil || old.set != e.set {
		s.strict.recordAt = s.w.Now
	}
	s.last, s.strict.last = e, e
	for ; e != nil && !slices.Contains(e.keepers, s); e = e.prev {
		e.keepers = append(e.keepers, s)
	}
}

// emit adds an effect to a primary's stream. key is -1 unless it is a write.
func (s *server) emit(set *syncset.Set, key int) *effect {
	b := []byte(hex(s.w)[:8])
	s.history.Append(repl.AnyDB, b)
	s.add(b)
	s.changes++
	e := &effect{prev: s.last, end: s.history.Offset(), set: set}
	if s.last != nil {
		e.depth, e.values = s.last.depth+1, s.last.values
	}
	if key >= 0 {
		e.values[key] = e
	}
	s.hold(e)
	s.check.promises.effects = append(s.check.promises.effects, e)
	return e
}

// obey is "SLAVEOF SYNC".
func (s *server) obey(word string) string {
	o, err := syncset.ParseOrder(word)
	if err != nil {
		return "-ERR " + err.Error()
	}
	if o.Verb == syncset.Named {
		s.strict.naming.Named(s.clock())
	} else if o.Verb == syncset.Ask {
		s.strict.naming.Unnamed()
	}
	if s.strict.rules.Obey(o, s.last.place()) {
		s.promote()
		s.lead()
		s.check.f.spite(s)
	} else if o.Verb == syncset.Claim {
		s.check.f.spite(s)
	}
	s.sync()
	return s.strict.rules.Report(s.last.place(), s.clock()).String()
}

// lead begins the set that the server has taken, if that is due.
func (s *server) lead() {
	p := s.strict
	if x, wait, ok := p.rules.Due(s.clock()); ok && wait == 0 {
		if !s.history.Active() {
			s.history.Renew()
			s.history.Activate()
		}
		s.w.Logf("%s leads %s after %s", s.addr(), x.Number, s.last.place().Position())
		p.record = s.emit(&x, -1)
		p.rules.Lead(p.record.end, s.clock())
		s.sync()
	}
}

// serveStrictly is what a primary does in a moment. One client writes, and waits for each reply. Others read.
func (s *server) serveStrictly(writable bool) {
	p := s.strict
	if slow := s.check.promises.storm && !s.w.Chance(4); s.logs && !slow {
		s.sync()
	}
	if s.lead(); p.rules.State() == syncset.Leading && p.rules.NextProbe(s.clock()) == 0 {
		p.rules.Probed(s.emit(s.last.set, -1).end, s.clock())
	}
	switch p.rules.Admit(s.clock()) {
	case strict.Serve:
		key := s.w.Rand.IntN(keys)
		if writable && s.w.Chance(4) && !slices.ContainsFunc(p.held, func(r heldReply) bool { return r.write }) {
			s.emit(s.last.set, key)
			p.held = append(p.held, s.check.promises.executed(s, key, true))
		} else {
			p.held = append(p.held, s.check.promises.executed(s, key, false))
		}
	case strict.Refuse:
		p.held = nil
	case strict.Wait:
	}
	s.release()
}

// release lets the replies go that wait for nothing more.
func (s *server) release() {
	p := s.strict
	committed := p.rules.Committed()
	if s.logs {
		committed = min(committed, p.file.at.Offset)
	}
	p.held = slices.DeleteFunc(p.held, func(r heldReply) bool {
		leaves := committed > 0 && (r.value == nil || r.value.end <= committed)
		if leaves {
			s.check.promises.answered(s, r)
		}
		return leaves
	})
}

// readStrictly is read for whole effects, which it acknowledges. Now and then that takes long to arrive.
func (s *server) readStrictly() bool {
	source, next := s.strict.source, s.strict.source.last
	if next == s.last {
		return false
	}
	for next.prev != s.last && s.w.Chance(3) {
		next = next.prev
	}
	s.take(int(next.end - s.history.Offset()))
	s.hold(next)
	s.acknowledge(source)
	return true
}

// acknowledge tells the process that a replica follows how far that is.
func (s *server) acknowledge(to *strictProcess) {
	s.sync()
	s.strict.rules.Grant(s.clock())
	p, run, offset, delay := s.n.places[s.primary].(*server), s.runID, s.last.place().Offset, s.n.latency()
	if s.check.promises.storm && s.w.Chance(50) {
		delay += s.w.Between(0, 2*syncset.Lease)
	}
	s.w.After(delay, func() {
		if p.strict == to && p.up && !p.frozen {
			to.rules.Acknowledged(run, offset)
			p.release()
		}
	})
}

// inSync reports whether a sentinel's group can tell that a server has every acknowledged write: the group has issued
// the last set, no server knows a later claim, and the very process is a member that has the record of its joining.
func (c *checker) inSync(n *node, name string, s *server) bool {
	agreed := n.book.Primary(name)
	if agreed == nil {
		return false
	}
	x := agreed.Sync.Set
	outbid := slices.ContainsFunc(c.f.Servers, func(o *server) bool {
		r := o.strict.rules.Report(o.last.place(), o.clock())
		return r.Pledge.Above(x.Number) || r.Last.Number.Claim().Above(x.Number)
	})
	i := x.Index(s.runID)
	owns := agreed.Sync.Claim == nil && x.Number.Group == uint64(n.group()) && !outbid
	return owns && i >= 0 && !x.Members[i].Since.Above(s.last.place().Last.Number)
}
