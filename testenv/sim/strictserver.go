package sim

import (
	"slices"
	"time"

	"valkey/frontend/syncset"
	primary "valkey/server/primary/core"
	"valkey/server/repl"
	strict "valkey/server/strict/core"
)

// A server in strict mode. The data server's own rules decide (server/strict/core); what they want done is done here.

// keys is how many the clients of a strict fleet use.
const keys = 4

// effect is one command of a stream: a client's write, a set's record or a probe. It stands for all data up to there,
// and a write is its own value.
type effect struct {
	prev     *effect
	depth    int
	end      int64 // of the stream
	set      *syncset.Set
	ancestry syncset.Ancestry
	written  int64 // the end of the last write
	values   [keys]*effect
	run      *run // This is the last write of a kept session.

	// For the checks.
	toldAt time.Duration // A client first got the reply to this write, or its value, then; 0 if none has.

	keepers []*server // have held it, and have not lost it in a crash
	losses  int       // crashes that took it from a keeper
	excused bool      // crashes took every copy, and more than min-sync-replicas of them
	proves  []*promise

	restored  bool // a server has lost it to a copied or restored folder, with a data id that hides the loss
	traceless bool // a group has claimed the set while neither it nor any server in its reach knew of an earlier one
	missed    bool // a group has claimed the set, and could not be expected to wait for any keeper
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
	return strict.Data{
		Last: *e.set, Offset: e.end, Ancestry: e.ancestry, Idle: e.end - e.written, Empty: e.written == 0,
	}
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

	damaged bool             // It began with a file that failed its checksums.
	noted   syncset.Position // That file has put its last write there.
	keepsID bool             // Its append-only file notes the data id.

	restored string // A restore has begun the history with this id.

	older bool // Its release knows only leases of full length.
	beat  beat // This is the last one that it has answered.

	recordAt time.Duration // when it got the last record in its data

	silentUnder syncset.Number // the last set in which it was silent or slow, or led silent members
	dismissed   syncset.Number // the last set that has left it out with a cause
}

// beat is a primary's request for a lease.
type beat struct {
	from       *strictProcess
	at, length time.Duration // at is by the replica's clock.
}

// run is how sets name the process.
func (s *server) run() string { return s.strict.rules.Identity().Run }

// holdings is what the rules are told of the server's data.
func (s *server) holdings() strict.Data {
	d := s.last.place()
	d.Empty = s.salvaged == nil && (s.last == nil || d.Empty)
	d.Damaged = s.strict.damaged && d.Last.Number.IsZero() && !d.Empty
	if d.Damaged {
		d.Noted = s.strict.noted
	}
	return d
}

// clock is the server's own time.
func (s *server) clock() time.Duration { return s.w.Now * s.strict.rate / 100 }

// startStrict begins the process's part in strict mode. A data id outlasts a restart only in a strict server's
// append-only file that is always synced, or in the mark of an orderly stop.
func (s *server) startStrict(how restart) {
	id := strict.Identity{Run: s.runID, Data: s.runID}
	if s.strict != nil && how == withAll && s.strict.keepsID && s.minSync > 0 {
		id.Data = s.strict.rules.Identity().Data
	}
	hidesLoss := how == withFolder && s.logs
	if hidesLoss {
		id.Data = s.folder.dataID
	}
	stillDamaged := how == withAll && s.strict != nil && s.strict.damaged && s.last == nil
	var noted syncset.Position
	if stillDamaged {
		noted = s.strict.noted
	} else if how == withDamage && s.w.Chance(2) { // An edit that moves the notes leaves none.
		last := s.strict.file.last.place()
		noted = syncset.Position{Set: last.Last.Number, Offset: last.Offset - last.Idle}
	}
	s.strict = &strictProcess{
		rules: strict.New(id, s.minSync), rate: 99 + 2*time.Duration(s.w.Rand.IntN(2)), last: s.last,
		damaged: how == withDamage && s.size > 0 || stillDamaged, noted: noted,
		older: s.check.f.Shape.OlderServers && s.w.Chance(3),
	}
	if mark := s.disk.mark; mark != nil && how != withNone {
		s.strict.rules.Resume(*mark, s.last.place())
	}
	s.disk.mark = nil
	if s.primary != "" {
		s.strict.rules.Follow()
	}
	if s.primary != "" && s.minSync > 0 {
		s.strict.naming.Start(s.clock())
	}
	s.sync()
	s.check.promises.restarted(s, hidesLoss)
}

// sync is the fsync of appendfsync always. It precedes a record, a report, an acknowledgement and a reply, but a
// primary's writes may reach its replicas first.
func (s *server) sync() { s.strict.file, s.strict.keepsID = s.snapshot(), s.logs && s.minSync > 0 }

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
		e.ancestry, e.written = s.last.ancestry, s.last.written
		e.run = s.last.run
	}
	if s.last == nil || set != s.last.set {
		before := s.last.place()
		e.ancestry = e.ancestry.After(before.Last, before.Offset, *set)
	}
	if key >= 0 {
		e.values[key], e.written = e, e.end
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
	if o.Hint != 0 && s.strict.older {
		s.check.fail(writesResume, "%s gets the order %s, which its release does not know", s.addr(), word)
	}
	s.strict.rules.Hinted(o.Hint, s.clock())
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
	if s.linkUp && s.strict.rules.Detaches(o, s.last.place()) {
		s.hangUp()
		s.retryAt = s.w.Now + syncset.DetachFor
	}
	s.sync()
	r := s.strict.rules.Report(s.holdings(), s.clock())
	r.TakesHints = r.TakesHints && !s.strict.older
	for _, o := range s.check.f.Servers {
		if slices.Contains(r.Silent, o.run()) || slices.Contains(r.Slow, o.run()) || o == s && len(r.Silent) > 0 {
			o.strict.silentUnder = r.Last.Number
		}
	}
	return r.String()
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
		p.damaged = false
		p.rules.Recorded(x)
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
	s.lead()
	nextProbe := p.rules.NextProbe
	if s.failover.State() == primary.WaitingForSync {
		nextProbe = p.rules.NextProbeInHandOver
	}
	if p.rules.State() == syncset.Leading && nextProbe(s.clock()) == 0 {
		p.rules.Probed(s.emit(s.last.set, -1).end, s.clock())
	}
	if p.rules.State() == syncset.Idle && s.w.Now < s.straysTill && s.last != nil && s.history.Active() {
		s.stray()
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
	for next.prev != s.last && (s.slow() || s.w.Chance(3)) {
		next = next.prev
	}
	if s.slow() {
		s.arrives = s.w.Now + slowCommand
	}
	s.check.f.kept.reads(s, next)
	s.take(int(next.end - s.history.Offset()))
	s.hold(next)
	s.acknowledge(source)
	return true
}

// refuseCopy ends the link over which a copy has come that strict mode does not take.
func (s *server) refuseCopy() {
	stay, link := s.strict.rules.StaysListed(s.copy.last.place(), s.last.place()), s.follower
	if stay == 0 {
		s.hangUp()
		return
	}
	s.w.After(stay, func() {
		if s.follower == link && s.from != nil {
			s.hangUp()
		}
	})
}

// acknowledge tells the process that a replica follows how far that is.
func (s *server) acknowledge(to *strictProcess) {
	s.sync()
	if s.minSync == 0 {
		return
	}
	s.strict.rules.Recorded(s.last.place().Last)
	var asked beat
	if s.strict.beat.from == to {
		asked = s.strict.beat
	}
	lease := s.strict.rules.Acknowledge(s.last.place(), strict.AckLease(asked.length, asked.at, s.clock()), s.clock())
	if to.older {
		lease = syncset.Lease
	}
	p := s.n.endpoints[s.primary].(*server)
	run := s.run()
	offset := s.last.place().Offset
	delay := s.n.latency()
	if s.check.promises.storm && s.w.Chance(50) {
		delay += s.w.Between(0, 2*syncset.Lease)
	}
	if s.w.Now < s.slowDiskTill {
		delay += slowSync
	}
	s.w.After(delay, func() {
		if p.strict == to && p.up && !p.frozen {
			to.rules.Acknowledged(run, offset, lease)
			to.rules.Measure(run, offset, p.clock())
			p.release()
		}
	})
}

// answerBeat renews a primary's lease beside the stream, however slow that is. sent is by the primary's clock.
func (s *server) answerBeat(to *strictProcess, sent time.Duration) {
	last := s.strict.beat
	if to.rules.State() != syncset.Leading || last.from == to && s.clock()-last.at < strict.BeatPeriod(last.length) {
		return
	}
	length := to.rules.Hint(sent)
	switch {
	case to.older || s.strict.older:
		length = syncset.Lease
	case s.check.promises.storm && s.w.Chance(8): // Safety must hold for any length, whatever hints and delays suggest.
		length = s.w.Between(syncset.LeaseMin, syncset.Lease)
	}
	s.strict.beat = beat{to, s.clock(), length}
	s.strict.rules.Grant(s.clock() + length)
	to.rules.Answered(s.run(), sent, length)
}

// inSync reports whether a sentinel's group can tell that a server has every acknowledged write: the newest record on
// any server is of this group and names the very process, which has the record of its joining and has given no cause to
// be left out since; and no server has pledged to a later claim.
func (c *checker) inSync(n *node, s *server) bool {
	var x syncset.Set
	var pledge syncset.Number
	for _, o := range c.f.Servers {
		r := o.strict.rules.Report(o.last.place(), o.clock())
		if r.Last.Number.Above(x.Number) {
			x = r.Last
		}
		if r.Pledge.Above(pledge) {
			pledge = r.Pledge
		}
	}
	i := x.Index(s.run())
	owns := x.Number.Group == uint64(n.group()) && !pledge.Above(x.Number)
	joined := i >= 0 && !x.Members[i].Since.Above(s.last.place().Last.Number)
	return s.minSync > 0 && owns && joined && !s.strict.dismissed.Above(x.Number)
}

// causeLasts is how long after a disturbance a sentinel may still act on it.
const causeLasts = reconnectMax + syncset.Lease

// noteDismissals marks the servers that a set leaves out with a cause. Its primary may end before any server has it.
func (c *checker) noteDismissals(x syncset.Set, by *node) {
	for _, s := range c.f.Servers {
		if s.strict == nil || x.Index(s.run()) >= 0 {
			continue
		}
		unsteady := by == nil || c.f.Now-by.steadySince(s) < causeLasts
		if unsteady || s.priority == 0 || s.strict.silentUnder.Next() == x.Number {
			s.strict.dismissed = x.Number
		}
	}
}
