package sim

import (
	"slices"
	"time"

	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/protocol/syncset"
	primary "valkey/server/primary/core"
	"valkey/server/repl"
	replica "valkey/server/replica/core"
)

// Replication between the simulated servers. The decisions come from the real code: repl.History, and the cores of a
// primary and of a replica. This file carries out their actions, on data that is only a size and a checksum.

// data stands for a server's data set. It has just enough to tell whether two servers hold the same data.
type data struct {
	// origin is a random id of the empty data set that this data grew from. A real server has no such id.
	origin string
	// size counts the bytes written since the origin.
	size uint64
	// sum is a checksum of all bytes written since the origin.
	sum uint64
	// last is the last replicated command in the data, and links to all earlier ones. It is used only in strict fleets.
	last *effect

	// salvaged holds earlier writes that were loaded without their replication position, as from a damaged file.
	salvaged *salvage
}

func (d *data) add(b []byte) {
	d.size += uint64(len(b))
	for _, c := range b {
		d.sum = (d.sum ^ uint64(c)) * 0x100000001b3
	}
}

// snapshot is data with its replication position: the content of a saved file, or of a full sync.
type snapshot struct {
	data
	// at is the replication position. Its ID is empty if the snapshot has none.
	at     replica.Position
	head   replica.Opened
	source repl.Source
	// made is when the snapshot was taken, as returned by server.unix.
	made int64
}

const (
	// backlogBytes is the backlog size, some seconds' worth of writes. A replica that is away for longer needs a full
	// sync.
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

// replicate runs one tick of the server: a primary takes writes, and a replica catches up if it reaches its primary.
func (s *server) replicate() {
	if s.onlyBeats() || !s.up || s.frozen {
		return
	}
	s.notePresence()
	s.syncEverySecond()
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

// feed passes ev to the real primary core, and carries out the resulting actions.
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
		w.BacklogTTL = 5 // Short, so that the backlog is freed while a lone survivor takes writes.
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

// synchronize handles PSYNC from the replica r.
func (s *server) synchronize(r *server) {
	h := s.history
	r.step(replica.Met{})
	if s.primary != "" && !s.linkUp { // A replica whose own link is down serves no replicas.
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
	if r.replica.Resumes() && (h.Can(r.history.ID(), r.history.Offset()+1) == repl.Continue || r.rewindFor(s)) {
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

// own describes the server to the real replica core. Keep is 0 for a stock server, which never protects its data from
// its primary.
func (s *server) own() replica.Own {
	h := s.history
	second, _ := h.Second()
	return replica.Own{
		ID: h.ID(), Second: second, Offset: h.Offset(), Empty: s.size == 0, Heard: h.Source().Heard,
		Keep: map[bool]time.Duration{true: keepFor}[s.aware], Strict: s.minSync > 0,
		Promised: s.minSync > 0 && s.last.place().Promised(),
	}
}

// step passes ev to the real replica core, and carries out the resulting actions.
func (s *server) step(ev replica.Event) {
	for _, a := range s.replica.Step(ev, s.own(), s.w.Now) {
		switch a := a.(type) {
		case replica.Resume:
			if a.ID != "" {
				s.describeData()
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

// keepUp runs one tick of a replica: it connects, loads a full sync, or reads the stream.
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
		if s.slow() || !s.read() { // What a slow link has not yet carried is lost with the primary.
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

// orphaned reports whether the process that this replica is connected to has ended. What that process sent can still be
// read.
func (s *server) orphaned() bool {
	p := s.n.endpoints[s.primary].(*server)
	return !p.up || p.history != s.from
}

// load replaces the data with the full sync received from p, unless the replica refuses it.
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

// stream marks the replica's link as up, and starts following the replication stream.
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

// unix returns the server's wall clock in Unix seconds; it is never 0.
func (s *server) unix() int64 { return s.clocks().Wall().Seconds() }

// clocks reads the clocks of the server's machine.
func (s *server) clocks() clock.Reading {
	return clock.At(clock.Start.Add(s.w.Now), clock.Wall(wallStart.Add(s.w.Now+s.skew).UnixMilli()))
}

// read applies a random part of what the primary has sent, and reports whether there was anything to read.
func (s *server) read() bool {
	if s.strict != nil {
		return s.readStrictly()
	}
	left, _ := s.reader.Behind()
	s.take(min(left, s.w.Rand.IntN(left+1)+min(20, left)))
	return left > 0
}

// take applies the next n bytes of the replication stream.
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

// hangUp ends the connection to the primary, or the attempt to connect.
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

// handOver advances a FAILOVER in progress: it completes once the target has caught up, or is abandoned.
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

// promote makes the server a primary that continues its history under a new replication id. Stream data that it has
// received but not read is lost.
func (s *server) promote() {
	if s.primary == "" {
		return
	}
	// A promotion that arrives within a millisecond of the primary's death was sent before that death, so the sentinel is
	// not to blame for unread bytes.
	s.cut = 0
	if s.linkUp && s.orphaned() && s.w.Now-s.n.endpoints[s.primary].(*server).endedAt > time.Millisecond {
		s.cut, _ = s.reader.Behind()
	}
	s.hangUp()
	s.primary, s.changedAt = "", s.w.Now
	if s.strict != nil {
		s.strict.rules.Promote()
	}
	s.describeData()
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
