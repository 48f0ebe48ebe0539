package sim

import (
	"slices"
	"time"

	"valkey/frontend/syncset"
	"valkey/sentinel/ledger"
)

// promises checks a strict fleet against what its clients were told. It knows the servers' data and crashes, and when
// an operator has voided the guarantee. It knows nothing of members, pledges or leases.
type promises struct {
	check *checker
	// storm is set during the fault phase of a strict fleet's run.
	storm   bool
	effects []*effect

	// leastMin is the lowest min-sync-replicas, other than 0, that any server has had.
	leastMin int

	// made holds the promises by shard and key; see madeBy.
	made map[string]*[keys][]*promise

	// forced holds the number of the first in-sync set of each claim that an operator has forced.
	forced []syncset.Number
	// voided is the highest of those sets that was issued. What clients were told under a lower set is not guaranteed.
	voided syncset.Number

	// forcedAt is when the last forced claim was agreed.
	forcedAt time.Duration
	// leader is the run id of the primary of the last in-sync set that was issued.
	leader string

	// acknowledged counts the writes that were acknowledged in strict mode.
	acknowledged int
	// writtenAt is when the last such write was acknowledged.
	writtenAt time.Duration
	// writer is the server that acknowledged it.
	writer *server
	// servedAt is when a write was last acknowledged, with strict mode on or off.
	servedAt time.Duration
	// offAt is when a server last had strict mode off.
	offAt time.Duration
	// doubtedAt is when HISTORY last warned that writes may be lost.
	doubtedAt time.Duration
}

// promise records that a client has written or read a value, which later replies must therefore respect.
type promise struct {
	value *effect
	// proof is value itself, or the later in-sync set record under which the client got it. A file that has the value but
	// lacks that record may lose to a file with a newer set.
	proof *effect
	at    time.Duration
	// void is set once the value is lost and an exemption has excused that.
	void bool
}

// heldReply is the reply to an executed command, held until its offset is committed.
type heldReply struct {
	key   int
	write bool
	value *effect
	// saw is the server's data when the command ran.
	saw *effect
	// owed is, for each key, how many promises had been made when the command ran. The reply must respect those.
	owed [keys]int
}

// madeBy returns the promises about the keys of a server's shard, the oldest first. In a fleet of one primary, every
// server answers for the same keys.
func (p *promises) madeBy(s *server) *[keys][]*promise {
	shard := ""
	if p.check.f.Shape.Primaries > 1 {
		shard = s.of
	}
	if p.made == nil {
		p.made = map[string]*[keys][]*promise{}
	}
	if p.made[shard] == nil {
		p.made[shard] = new([keys][]*promise)
	}
	return p.made[shard]
}

// claimed records a claim that the sentinel by has made and the group has agreed.
func (p *promises) claimed(agreed *ledger.Sync, by *node) {
	if c := agreed.Claim; c.Forced {
		p.forced = append(p.forced, c.Number.Next())
		p.forcedAt = p.check.f.Now
	}
	p.noteMissed(by, agreed)
}

// issued records an in-sync set that the group has agreed.
func (p *promises) issued(x syncset.Set) {
	if slices.Contains(p.forced, x.Number) && x.Number.Above(p.voided) {
		p.voided = x.Number
	}
}

// binds reports whether what clients were told under the in-sync set of e is still guaranteed, that is, no FORCE has
// voided it.
func (p *promises) binds(e *effect) bool { return !p.voided.Above(e.set.Number) }

// executed returns the held reply of a command that has just run, with the promises that it must respect if it is ever
// sent.
func (p *promises) executed(s *server, key int, write bool) heldReply {
	r := heldReply{key: key, write: write, value: s.last.values[key], saw: s.last}
	for k := range keys {
		if write || k == key {
			r.owed[k] = len(p.madeBy(s)[k])
		}
	}
	return r
}

// answered checks a reply as it is sent, and records the promise that it makes. A read must have seen the last value of
// its key that any client was told of before, and a write must build on those of all keys.
func (p *promises) answered(s *server, r heldReply) {
	for k := range keys {
		p.honoured(s, r, p.madeBy(s)[k][:r.owed[k]])
	}
	if r.write {
		p.acknowledged, p.writtenAt = p.acknowledged+1, s.w.Now
		p.writer, p.servedAt = s, s.w.Now
	}
	if r.value != nil && r.value.toldAt == 0 {
		r.value.toldAt = s.w.Now
	}
	list := p.madeBy(s)[r.key]
	stands := func(m *promise) bool { return !m.proof.excused && p.binds(m.proof) && m.at > p.offAt }
	if n := len(list) - 1; r.value == nil || n >= 0 && stands(list[n]) && list[n].value.has(r.value) {
		return
	}
	next := &promise{value: r.value, proof: r.value, at: s.w.Now}
	if s.strict.record.depth > r.value.depth {
		next.proof = s.strict.record
	}
	next.proof.excused, next.proof.proves = false, append(next.proof.proves, next)
	p.madeBy(s)[r.key] = append(list, next)
}

// honoured checks reply r against the latest promise in made that still stands. All of made concern one key.
func (p *promises) honoured(s *server, r heldReply, made []*promise) {
	for _, m := range slices.Backward(made) {
		switch {
		case m.void:
			continue
		case r.saw.has(m.value):
		case !p.binds(m.proof) || !p.binds(r.saw):
			p.check.failUnless(nothingLost, voidedByForce, "%s lacks the value of %.3f", s.addr(), m.at.Seconds())
			m.void = !p.binds(m.proof)
			continue
		case m.at <= p.offAt:
			p.check.failUnless(nothingLost, strictOff, "%s lacks the value of %.3f", s.addr(), m.at.Seconds())
			m.void = true
			continue
		case apart(m.proof, r.saw): // The promise still stands for the servers that have the value.
			p.check.failUnless(freshValues, forked, "%s lacks the value of %.3f", s.addr(), m.at.Seconds())
		case !m.proof.excused && !r.write:
			p.check.fail(freshValues, "%s answers a read without the value of %.3f", s.addr(), m.at.Seconds())
		case !m.proof.excused:
			p.check.fail(nothingLost, "%s acknowledges a write, and lacks the value of %.3f", s.addr(), m.at.Seconds())
		default:
			m.void = true
			p.check.failUnless(nothingLost, allDestroyed, "the value of %.3f is lost with all its copies", m.at.Seconds())
			if p.doubtedAt < m.at {
				p.check.failUnless(lossesTold, lossUnseen.when(m.proof.restored || m.proof.traceless),
					"the value of %.3f is lost with all its copies, and HISTORY is silent", m.at.Seconds())
			}
			continue
		}
		return
	}
}

// restarted records which effects s has lost in a restart. hidesLoss means that its data id does not reveal the loss,
// as with a restored folder.
func (p *promises) restarted(s *server, hidesLoss bool) {
	kept := map[*effect]bool{}
	for e := s.last; e != nil; e = e.prev {
		kept[e] = true
	}
	for _, e := range p.effects {
		if n := slices.Index(e.keepers, s); n >= 0 && !kept[e] {
			e.keepers, e.losses = slices.Delete(e.keepers, n, n+1), e.losses+1
			e.restored = e.restored || hidesLoss
			e.excused = e.excused || len(e.keepers) == 0 && e.losses > p.leastMin
		}
	}
	s.hold(s.last)
}
