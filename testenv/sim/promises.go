package sim

import (
	"slices"
	"time"

	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
)

// promises checks a strict fleet against the values that its clients have written or read. It knows the servers' data
// and crashes, and when an operator has voided the guarantee. It knows nothing of strict mode's protocol: in-sync set
// members, pledges or leases.
type promises struct {
	check *checker
	// storm is set during the fault phase of a strict fleet's run.
	storm   bool
	effects []*effect

	// leastMin is the lowest min-sync-replicas, other than 0, that any server has had.
	leastMin int

	// made holds the values that clients have written or read, by shard and key; see madeBy.
	made map[string]*[keys][]*promise

	// forced holds the number of the first in-sync set after each FORCE by an operator.
	forced []syncset.Number
	// voided is the highest in-sync set that an operator has forced and that was issued. Values that clients got under a
	// lower set are not guaranteed.
	voided syncset.Number

	// forcedAt is when the group last agreed on an operator's FORCE.
	forcedAt time.Duration
	// leader is the run id of the primary of the last in-sync set that was issued.
	leader string

	// acknowledged counts the writes that were acknowledged in strict mode.
	acknowledged int
	// writtenAt is when a write was last acknowledged in strict mode.
	writtenAt time.Duration
	// writer is the server that acknowledged the last write in strict mode.
	writer *server
	// servedAt is when a write was last acknowledged, with strict mode on or off.
	servedAt time.Duration
	// offAt is when a server last had strict mode off.
	offAt time.Duration
	// doubtedAt is when HISTORY last warned that writes may be lost.
	doubtedAt time.Duration
}

// promise records that a client has written or read a value, so later replies must not go back to an older one.
type promise struct {
	value *effect
	// proof is the stream entry that must survive to keep this promise: value itself, or the record of the later in-sync
	// set under which the client got it. A file that has the value but lacks that record may be passed over for a file
	// with a newer set.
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
	// owed is, for each key, how many values clients had written or read when the command ran (the length of the key's
	// list in madeBy). The reply must not be older than those.
	owed [keys]int
}

// madeBy returns, for each key of the shard of s, the values that clients have written or read, oldest first. In a
// fleet of one primary, all servers share the same lists.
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

// claimed is called when the group has agreed on a claim (the right to issue in-sync sets) that the sentinel by has
// made. It records whether the claim was forced, and which writes it may have missed.
func (p *promises) claimed(agreed *ledger.Sync, by *node) {
	if c := agreed.Claim; c.Forced {
		p.forced = append(p.forced, c.Number.Next())
		p.forcedAt = p.check.f.Now
	}
	p.noteMissed(by, agreed)
}

// issued is called for each in-sync set that the group agrees on. One that an operator has forced voids the guarantees
// given under earlier sets.
func (p *promises) issued(x syncset.Set) {
	if slices.Contains(p.forced, x.Number) && x.Number.Above(p.voided) {
		p.voided = x.Number
	}
}

// binds reports whether the values that clients got under the in-sync set of e are still guaranteed, that is, no FORCE
// has voided them.
func (p *promises) binds(e *effect) bool { return !p.voided.Above(e.set.Number) }

// executed returns the reply of a command that has just run, to be held until it is committed. The reply records which
// values clients had written or read by then, since it must reflect them if it is ever sent.
func (p *promises) executed(s *server, key int, write bool) heldReply {
	r := heldReply{key: key, write: write, value: s.last.values[key], saw: s.last}
	for k := range keys {
		if write || k == key {
			r.owed[k] = len(p.madeBy(s)[k])
		}
	}
	return r
}

// answered checks a reply as it is sent, and records its value as one that later replies must respect. A read must have
// seen the last value of its key that any client has written or read before, and a write must build on those of all
// keys.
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

// honoured checks that reply r reflects the latest value that a client has written or read and that is still
// guaranteed. made lists such values for one key.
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
		case apart(m.proof, r.saw): // The history has forked. The servers that have the value must still respect it.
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

// restarted records which commands of the replication stream s has lost in a restart. hidesLoss means that the id of
// its data does not reveal the loss, as with a restored folder.
func (p *promises) restarted(s *server, hidesLoss bool) {
	kept := map[*effect]bool{}
	for e := s.last; e != nil; e = e.prev {
		kept[e] = true
	}
	for _, e := range p.effects {
		if n := slices.Index(e.keepers, s); n >= 0 && !kept[e] {
			e.keepers, e.losses = slices.Delete(e.keepers, n, n+1), e.losses+1
			e.restored = e.restored || hidesLoss
			unseenAlone := p.check.f.Shape.Pair && e.restored
			e.excused = e.excused || len(e.keepers) == 0 && (e.losses > p.leastMin || unseenAlone)
		}
	}
	s.hold(s.last)
}
