package sim

import (
	"slices"
	"time"

	"valkey/frontend/session"
	"valkey/frontend/syncset"
	"valkey/internal/clock"
	primary "valkey/server/primary/core"
	"valkey/server/repl"
	replica "valkey/server/replica/core"
)

// How servers copy one another. The data server's own code decides: repl.History, and the cores of a primary and of a
// replica. What they want done is done here, to data of which no more is known than whether two servers have the same.

// data is what a server holds.
type data struct {
	origin string  // names the empty beginning, as no server could
	size   uint64  // bytes that were written since
	sum    uint64  // of them
	last   *effect // in strict mode: the last of them

	salvaged *salvage // The effects before those, if they were loaded without their position.
}

func (d *data) add(b []byte) {
	d.size += uint64(len(b))
	for _, c := range b {
		d.sum = (d.sum ^ uint64(c)) * 0x100000001b3
	}
}

// snapshot is data with its place in a history: a file, and what replicas are sent.
type snapshot struct {
	data
	at     replica.Position // without an id it has none
	head   replica.Opened
	source repl.Source
	made   int64 // see server.unix
}

const (
	// backlogBytes are what a primary writes in some seconds: who is away for longer needs a copy.
	backlogBytes = 32 << 10
	// keepFor is replica-keep-data-seconds.
	keepFor = time.Minute
)

func (s *server) snapshot() snapshot {
	h := s.history
	second, upTo := h.Second()
	c := snapshot{data: s.data, head: replica.Opened{Lost: s.size == 0 || s.reborn, SecondID: second, SecondOffset: upTo}}
	c.head.HasSet = s.last.place().Promised()
	c.made = s.unix()
	if s.aware {
		c.head.Unplaced = s.unplaced
	}
	if h.Active() {
		c.at = replica.Position{ID: h.ID(), Offset: h.Offset()}
		c.source = h.Source()
	}
	return c
}

// replicate is what replication does in a moment: writes go into a primary, and replicas in reach catch up.
func (s *server) replicate() {
	if !s.up || s.frozen {
		return
	}
	s.save()
	if s.copying == nil && s.w.Now%time.Second < moment {
		s.feed(primary.Second{})
	}
	if s.primary != "" {
		s.keepUp()
		return
	}
	writable := s.w.Now >= s.pausedUntil && s.failover.State() == primary.NoFailover
	switch {
	case s.minSync > 0:
		s.serveStrictly(writable)
	case s.strict != nil:
		s.serveUnprotected(writable)
	case writable:
		b := make([]byte, s.w.Rand.IntN(50))
		for i := range b {
			b[i] = byte(s.w.Rand.Uint32())
		}
		s.history.Append(repl.AnyDB, b)
		s.add(b)
		s.changes++
		s.check.wrote(s)
	}
	s.handOver()
}

// feed has the rules of a primary decide, and does what they say.
func (s *server) feed(ev primary.Event) {
	h := s.history
	w := primary.World{
		Saving: s.toFile(), Copying: s.busy && !s.toFile(), Busy: s.busy, Replica: s.primary != "",
		Keys: int(s.size), Bytes: int64(s.size), Diskless: s.logs, DelaySeconds: 5, Timeout: 60, PingPeriod: 10,
		SavePoints: true, Backlog: h.Active(), BacklogTTL: 60,
	}
	switch {
	case s.minSync > 0, !s.last.place().Last.Number.IsZero():
		w.BacklogTTL = 0
	case s.strict != nil:
		w.BacklogTTL = 5 // so that it ends while a survivor works alone
	}
	of := func(f *primary.Follower) *server {
		return s.replicas[slices.IndexFunc(s.replicas, func(r *server) bool { return r.follower == f })]
	}
	for _, a := range s.feeds.Step(ev, w, s.clocks().Instant()) {
		switch a := a.(type) {
		case primary.Start:
			s.beginSnapshot(a.Copy)
			a.Copy.Offset = s.making.at.Offset
			s.feed(primary.Begun{Start: a})
		case primary.Await:
			r := of(a.F)
			r.copy, r.reader = s.making, h.Read(a.Copy.Offset)
			if r.slow() || r.large {
				r.arrives = s.w.Now + slowCopy
			}
			r.step(replica.Answered{Verdict: replica.FullCopy, Place: r.copy.at})
		case primary.SendFile:
			of(a.F).copied = true
		case primary.Stream:
			of(a.F).stream()
		case primary.Drop:
			of(a.F).hangUp()
		case primary.FreeBacklog:
			h.Renew()
			h.Stop()
		}
	}
}

// synchronize is PSYNC.
func (s *server) synchronize(r *server) {
	h := s.history
	r.step(replica.Met{})
	if s.primary != "" && !s.linkUp { // a replica that has no link itself serves nobody
		r.hangUp()
		return
	}
	r.follower = &primary.Follower{Name: r.addr(), Replica: &session.Replica{
		State: session.ReplicaWaitStart, EOF: true, PSync2: true, Version: 0x090100,
	}}
	r.from, s.replicas = s.history, append(s.replicas, r)
	if r.strict != nil {
		r.strict.source = s.strict
	}
	if r.replica.Resumes() && h.Can(r.history.ID(), r.history.Offset()+1) == repl.Continue {
		r.follower.State, r.reader = session.ReplicaOnline, h.Read(r.history.Offset())
		s.feed(primary.Resumed{F: r.follower})
		r.step(replica.Answered{Verdict: replica.GoOn, Place: replica.Position{ID: h.ID()}})
		if r.from != nil {
			r.stream()
		}
		return
	}
	if !h.Active() {
		h.Renew()
		h.Activate()
	}
	s.feed(primary.Asked{F: r.follower})
}

// own is what the rules of a replica are told of the server. Valkey's keep no data from a primary.
func (s *server) own() replica.Own {
	h := s.history
	second, _ := h.Second()
	return replica.Own{
		ID: h.ID(), Second: second, Offset: h.Offset(), Empty: s.size == 0, Heard: h.Source().Heard,
		Keep: map[bool]time.Duration{true: keepFor}[s.aware], Strict: s.minSync > 0,
		Promised: s.minSync > 0 && s.last.place().Promised(),
	}
}

// step has the rules of a replica decide, and does what they say.
func (s *server) step(ev replica.Event) {
	for _, a := range s.replica.Step(ev, s.own(), s.w.Now) {
		switch a := a.(type) {
		case replica.Resume:
			if a.ID != "" {
				s.history.Follow(a.ID)
				s.dropReplicas()
			}
			s.history.Activate()
		case replica.Take:
			s.check.lost += a.Discards
		case replica.Retry:
			s.retryAt = s.w.Now + a.After
		case replica.Leave:
			s.w.Logf("%s leaves %s: %s", s.addr(), s.primary, a.Why)
			s.hangUp()
		}
	}
}

// keepUp is what a replica does in a moment.
func (s *server) keepUp() {
	p, _ := s.n.endpoints[s.primary].(*server)
	there := p != nil && p.up && !p.frozen && s.n.both(s.addr(), p.addr())
	if there && s.minSync > 0 && s.linkUp && !s.orphaned() {
		s.answerBeat(p.strict, p.clock())
	}
	switch {
	case s.from == nil && s.w.Now < s.retryAt:
	case s.from == nil:
		s.step(replica.Dialing{})
		if there {
			p.synchronize(s)
		} else {
			s.hangUp()
		}
	case s.linkUp && s.orphaned():
		if s.slow() || !s.read() { // what a slow link has not carried ends with the primary
			s.hangUp()
		}
	case !there || p.history != s.from:
		s.hangUp()
	case s.w.Now < s.arrives:
	case s.copied:
		s.load(p)
	case s.linkUp:
		s.read()
		s.follower.AckMs = s.clocks().Instant()
		s.check.same(s, p)
	}
}

// orphaned tells whether the process that a replica follows has ended. What it had sent can still be read.
func (s *server) orphaned() bool {
	p := s.n.endpoints[s.primary].(*server)
	return !p.up || p.history != s.from
}

// load puts a copy in the place of the data, unless that is refused.
func (s *server) load(p *server) {
	s.copied = false
	s.step(s.copy.head)
	if s.from == nil {
		return
	}
	if s.strict != nil && !s.strict.rules.Welcomes(s.copy.last.place(), s.holdings()) {
		s.w.Logf("%s refuses the copy of %s", s.addr(), p.addr())
		s.refuseCopy()
		return
	}
	if s.strict != nil && !s.setAside(s.copy) {
		s.w.Logf("%s has no room to set its data aside, and refuses the copy of %s", s.addr(), p.addr())
		s.hangUp()
		return
	}
	s.check.promises.givesUp(s, s.copy.last)
	s.step(replica.Cleared{})
	s.dropReplicas()
	former := s.data
	s.data = s.copy.data
	s.check.replaced(s, former)
	s.check.f.kept.replaced(s)
	s.reborn = false
	s.unplaced = 0
	if s.strict != nil {
		s.hold(s.last)
		s.strict.damaged = false
	}
	s.changes, s.sizes = s.changes+1, [2]uint64{}
	s.step(replica.Copied{})
	s.history.Adopt(s.copy.at.ID, s.copy.at.Offset, repl.AnyDB)
	p.feed(primary.Sent{F: s.follower})
	p.feed(primary.Acked{F: s.follower})
}

// stream begins to follow.
func (s *server) stream() {
	s.step(replica.Streams{})
	s.step(replica.CaughtUp{})
	s.linkUp = true
	s.linked = true
	s.linkedAt = s.w.Now
	s.check.f.kept.linked(s)
	if s.strict != nil {
		s.acknowledge(s.strict.source)
	}
	s.noteSource()
}

func (s *server) noteSource() {
	s.history.SetSource(repl.Source{Primary: repl.Fingerprint(s.primary), Heard: s.unix()})
}

// unix is what its clock says, in seconds; never 0.
func (s *server) unix() int64 { return s.clocks().Wall().Seconds() }

// clocks reads the clocks of the server's machine.
func (s *server) clocks() clock.Reading {
	return clock.At(clock.Start.Add(s.w.Now), clock.Wall(wallStart.Add(s.w.Now+s.skew).UnixMilli()))
}

// read takes in some of what its primary has sent, and tells whether there was anything.
func (s *server) read() bool {
	if s.strict != nil {
		return s.readStrictly()
	}
	left, _ := s.reader.Behind()
	s.take(min(left, s.w.Rand.IntN(left+1)+min(20, left)))
	return left > 0
}

// take takes in so many bytes of the stream.
func (s *server) take(n int) {
	for n > 0 {
		b := s.reader.Next(n)
		s.history.AppendRaw(b, repl.AnyDB)
		s.noteSource()
		s.add(b)
		s.changes++
		s.reader.Sent(len(b))
		n -= len(b)
	}
}

// hangUp ends the connection to the primary, or the try to make one.
func (s *server) hangUp() { s.leave(replica.Lost{Followed: s.linkUp}) }

func (s *server) leave(lost replica.Lost) {
	s.arrives = 0
	if s.linkUp {
		s.linkUp, s.linkSince = false, s.w.Now
	}
	if s.reader != nil {
		s.from.End(s.reader)
	}
	if p, _ := s.n.endpoints[s.primary].(*server); s.from != nil && p.history == s.from {
		p.replicas = slices.DeleteFunc(p.replicas, func(r *server) bool { return r == s })
		p.feed(primary.Gone{F: s.follower})
		if p.strict != nil && s.n.both(s.addr(), p.addr()) && !p.frozen {
			p.strict.rules.HungUp(s.run())
		}
	}
	s.from = nil
	s.reader = nil
	s.copied = false
	s.step(lost)
}

func (s *server) dropReplicas() {
	for _, r := range slices.Clone(s.replicas) {
		r.hangUp()
	}
}

// handOver ends a FAILOVER once the target has everything, or gives it up.
func (s *server) handOver() {
	f, at := &s.failover, s.history.Offset()
	if f.State() == primary.NoFailover {
		return
	}
	var all []primary.Candidate
	for _, r := range s.replicas {
		if r.linkUp && !r.frozen {
			all = append(all, primary.Candidate{Host: r.host, Port: r.port, Ack: r.history.Offset()})
		}
	}
	switch f.Next(all, at, s.clocks().Instant()) {
	case primary.Question:
		f.Asked(at, at)
	case primary.GiveUp:
		*f = primary.Failover{}
	case primary.HandOver:
		to := f.Target()
		next := s.n.endpoints[to].(*server)
		if s.strict != nil && s.strict.rules.State() == syncset.Leading {
			next.strict.rules.Release(s.last.set.Number, next.last.place())
		}
		next.promote()
		s.follow(to)
		s.w.Logf("%s handed over to %s", s.addr(), to)
	}
}

// promote makes it a primary that continues its history under a new name. What has come and is not read is lost.
func (s *server) promote() {
	if s.primary == "" {
		return
	}
	// An order that comes within a millisecond of the primary's end was sent before it.
	s.cut = 0
	if s.linkUp && s.orphaned() && s.w.Now-s.n.endpoints[s.primary].(*server).endedAt > time.Millisecond {
		s.cut, _ = s.reader.Behind()
	}
	s.hangUp()
	s.primary, s.changedAt = "", s.w.Now
	if s.strict != nil {
		s.strict.rules.Promote()
	}
	s.history.Shift()
	s.check.f.kept.promoted(s)
	s.dropReplicas()
}

func (s *server) follow(a string) {
	if s.strict != nil {
		if s.primary == "" {
			s.strict.naming.Named(s.clock())
		}
		s.check.f.kept.demoted(s)
		s.strict.rules.Follow()
		s.strict.held = nil
	}
	if s.primary != a {
		resumes := true
		if s.primary != "" {
			s.hangUp()
			resumes = s.replica.Resumes()
		}
		s.primary = a
		s.replica = replica.New(a, resumes)
		s.retryAt = 0
		s.linkSince = s.w.Now
		s.changedAt = s.w.Now
	}
	s.failover = primary.Failover{}
}
