package sim

import (
	"slices"
	"time"

	"valkey/frontend/syncset"
	primary "valkey/server/primary/core"
	"valkey/server/repl"
	strict "valkey/server/strict/core"
)

// A server in strict mode. The decisions come from the real code (server/strict/core), and this file carries them out.

// keys is the number of keys that a strict fleet's clients use.
const keys = 4

// effect is one command of a replication stream: a client's write, an in-sync set record, or a probe. Through prev it
// also stands for all data up to that command. A write serves as its own value.
type effect struct {
	prev  *effect
	depth int
	// end is the stream offset at which the command ends.
	end      int64
	set      *syncset.Set
	ancestry syncset.Ancestry
	// written is the stream offset at which the last write up to here ends.
	written int64
	values  [keys]*effect
	// run is the last write of a kept session up to here.
	run *run

	// The remaining fields are for the checks.
	// toldAt is when a client first got the reply to this write, or read its value; 0 if none has.
	toldAt time.Duration

	// keepers lists the servers that have held the effect, and have not lost it in a crash.
	keepers []*server
	// losses counts the crashes in which a server lost the effect.
	losses int
	// excused is set if crashes destroyed every copy, and there were more than min-sync-replicas such losses.
	excused bool
	proves  []*promise

	// restored is set if a server lost the effect to a copied or restored folder, whose data id hides the loss.
	restored bool
	// traceless is set if a group made a claim while neither it nor any server in its reach knew of an earlier in-sync
	// set.
	traceless bool
	// missed is set if a group made a claim, and could not be expected to wait for any of the keepers.
	missed bool
}

// has reports whether the data up to e includes f. nil is the data of an empty server.
func (e *effect) has(f *effect) bool {
	for f != nil && e != nil && e.depth > f.depth {
		e = e.prev
	}
	return f == nil || e == f
}

// place describes the data up to e to the strict core: its last in-sync set, offset and ancestry.
func (e *effect) place() strict.Data {
	if e == nil {
		return strict.Data{}
	}
	return strict.Data{
		Last: *e.set, Offset: e.end, Ancestry: e.ancestry, Idle: e.end - e.written, Empty: e.written == 0,
	}
}

// strictProcess is the strict mode state of one server process, from its start to its end.
type strictProcess struct {
	rules *strict.Server
	// rate is the speed of the process's clock, in percent of true time.
	rate time.Duration
	// last is the server's data. It stays readable after this process has ended.
	last   *effect
	source *strictProcess
	// record is the stream record of the in-sync set that the process leads.
	record *effect
	held   []heldReply
	// file is the fsynced part of the append-only file. It stays readable after this process has ended.
	file   snapshot
	naming strict.Naming

	// damaged is set if the process started from a file that failed its checksums.
	damaged bool
	// noted is the position of the last write according to that damaged file, or zero if the file does not say.
	noted syncset.Position
	// keepsID means that the append-only file records the data id.
	keepsID bool

	// restored is the replication id that a restore from a backup began.
	restored string

	// older means that the process acts as a release that knows only full-length leases.
	older bool
	// beat is the last heartbeat that this replica has answered.
	beat beat

	// recordAt is when the process got the last in-sync set record in its data.
	recordAt time.Duration

	// silentUnder is the last in-sync set in which the process was reported silent or slow, or led silent members.
	silentUnder syncset.Number
	// dismissed is the last in-sync set that left the process out for a valid reason.
	dismissed syncset.Number
}

// beat is a primary's heartbeat, which asks a replica for a lease.
type beat struct {
	from *strictProcess
	// at is when the replica answered, by its own clock, and length is the lease that it granted.
	at, length time.Duration
}

// run returns the run id by which in-sync sets name the process.
func (s *server) run() string { return s.strict.rules.Identity().Run }

// holdings describes the server's data to the strict core, including whether it is empty or damaged.
func (s *server) holdings() strict.Data {
	d := s.last.place()
	d.Empty = s.salvaged == nil && (s.last == nil || d.Empty)
	d.Damaged = s.strict.damaged && d.Last.Number.IsZero() && !d.Empty
	if d.Damaged {
		d.Noted = s.strict.noted
	}
	return d
}

// clock returns the time on the process's own clock, which runs 1% fast or slow.
func (s *server) clock() time.Duration { return s.w.Now * s.strict.rate / 100 }

// startStrict sets up strict mode for a new process. A data id survives a restart only in a strict server's append-only
// file that is always fsynced, or in the mark of a clean shutdown.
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
	} else if how == withDamage && s.w.Chance(2) {
		// In the other half of the cases, the edit has also destroyed the file's position notes.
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

// sync simulates the fsync of appendfsync always. It comes before a set record, a report, an acknowledgement or a reply
// is sent, but a primary's writes may reach its replicas first.
func (s *server) sync() { s.strict.file, s.strict.keepsID = s.snapshot(), s.logs && s.minSync > 0 }

// hold sets the server's data to the history that ends in e, and adds s to the keepers of its effects.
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

// obey handles "SLAVEOF SYNC", a sentinel's strict mode order, and returns the server's report.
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

// lead starts to lead the in-sync set that the server has accepted, once its waiting time is over.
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

// serveStrictly runs one tick of a strict primary. One client writes, and waits for each reply. Others read.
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

// release sends the held replies whose values are committed.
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

// readStrictly is read for a strict fleet: it applies whole effects and acknowledges them.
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

// refuseCopy ends the link after strict mode has refused a full sync, at once or after the delay that the core asks
// for.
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

// acknowledge sends this replica's offset, and a lease, to its primary's process. During faults the message is
// sometimes long delayed.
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

// answerBeat answers a primary's heartbeat, which renews the lease however slow the replication stream is. sent is by
// the primary's clock.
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

// inSync reports whether n's group can tell that s has every acknowledged write. The newest in-sync set record on any
// server must be this group's and must name the current process of s. That process must have the record of its joining,
// and must have given no cause to be left out since. No server may have pledged to a later claim.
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

// noteDismissals marks the servers that in-sync set x leaves out for a valid reason. This is noted when x is issued,
// since its primary may die before any server has the record.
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
