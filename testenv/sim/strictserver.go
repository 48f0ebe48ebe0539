package sim

import (
	"slices"
	"time"

	"valkey/protocol/syncset"
	primary "valkey/server/primary/core"
	"valkey/server/repl"
	strict "valkey/server/strict/core"
)

// A server in strict mode. The decisions come from the real code (server/strict/core), and this file carries them out.

// keys is the number of keys that a strict fleet's clients use.
const keys = 4

// effect is one command of a replication stream: a client's write, a record that announces an in-sync set, or a probe
// that renews the lease. Through prev it also stands for all data up to that command. A write's *effect also serves as
// the value written.
type effect struct {
	prev  *effect
	depth int
	// end is the stream offset at which the command ends.
	end      int64
	set      *syncset.Set
	ancestry syncset.Ancestry
	// written is the stream offset at which the latest write ends, among this command and those before it.
	written int64
	values  [keys]*effect
	// run is the execution behind the latest write by a front port's client, among this command and those before it.
	run *run
	// size and sum are those of the data up to this command.
	size, sum uint64

	// The remaining fields are for the checks.
	// toldAt is when a client first got the reply to this write, or read its value; 0 if none has.
	toldAt time.Duration

	// keepers lists the servers that have held this command in their data, and have not lost it in a crash.
	keepers []*server
	// losses counts the crashes in which a server lost this command from its data.
	losses int
	// excused is set if crashes destroyed every copy of this command, and more than min-sync-replicas crashes lost it.
	// Strict mode does not promise to survive that.
	excused bool
	proves  []*promise

	// restored is set if a server lost this command because its folder was replaced by a copy or a snapshot. That folder's
	// data id makes the server seem to have kept its data.
	restored bool
	// traceless is set if a sentinel group claimed the right to issue in-sync sets while neither it nor any server in its
	// reach knew of an earlier set.
	traceless bool
	// missed is set if a sentinel group claimed the right to issue in-sync sets, and could not be expected to wait for any
	// of the servers that hold this command (keepers).
	missed bool
}

// has reports whether the data up to e includes f. nil is the data of an empty server.
func (e *effect) has(f *effect) bool {
	for f != nil && e != nil && e.depth > f.depth {
		e = e.prev
	}
	return f == nil || e == f
}

// place describes the data up to e to strict mode's real code: its last in-sync set, its offset, and the earlier
// histories that it continues.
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
	// record is the command in the replication stream that announced the in-sync set which the process leads.
	record *effect
	held   []heldReply
	// file is the fsynced part of the append-only file. It stays readable after this process has ended.
	file   snapshot
	naming strict.Naming

	presence  strict.Presence
	lastWrite strict.LastWrite
	// syncsAt is the earliest time at which a primary's next background fsync ends.
	syncsAt time.Duration
	// syncedAt is when the last fsync ended.
	syncedAt time.Duration
	// reported is the offset in the last report to a sentinel.
	reported int64

	// damaged is set if the process started from a file that failed its checksums.
	damaged bool
	// noted is the replication position of the last write according to the damaged file that the process started from, or
	// zero if the file does not say.
	noted syncset.Position
	// keepsID means that the append-only file records the data id, by which a restarted server shows that it has kept its
	// data.
	keepsID bool

	// restored is the replication id that the server took on when it was restored from a backup.
	restored string

	// older means that the process acts as an older release, which cannot shorten the primary's lease.
	older bool
	// beat is the last heartbeat that this replica has answered.
	beat beat
	// acked is the offset in the last acknowledgement that this replica has sent.
	acked  int64
	stream strict.StreamWatch

	// recordAt is when the process got the last in-sync set record in its data.
	recordAt time.Duration
	// detachedUntil is the end of the last pause that the order Detach began.
	detachedUntil time.Duration

	// silentUnder is the last in-sync set during which a primary reported this process as silent or slow, or this process,
	// as the primary, reported silent members.
	silentUnder syncset.Number
	// dismissed is the last in-sync set from which the sentinels had a valid reason to drop this process.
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
	d.Pristine = s.reborn && s.size == 0
	d.Damaged = s.strict.damaged && d.Last.Number.IsZero() && !d.Empty
	if d.Damaged {
		d.Noted = s.strict.noted
	}
	return d
}

// clock returns the time on the process's own clock, which runs 1% fast or slow.
func (s *server) clock() time.Duration { return s.w.Now * s.strict.rate / 100 }

// startStrict sets up strict mode for a new process. The data id, which shows that a server has kept its data, survives
// a restart only if a strict server always fsyncs its append-only file, or has shut down cleanly.
func (s *server) startStrict(how restart) {
	id := strict.Identity{Run: s.runID, Data: s.runID}
	if s.strict != nil && how == withAll && s.strict.keepsID && s.minSync > 0 {
		id.Data = s.strict.rules.Identity().Data
	} else if how != withAll || s.disk.mark == nil {
		s.forgotAt = s.w.Now
	}
	hidesLoss := how == withFolder && s.logs
	if hidesLoss && s.folder.dataID != "" {
		id.Data = s.folder.dataID
	}
	stillDamaged := how == withAll && s.strict != nil && s.strict.damaged && s.last == nil
	var noted syncset.Position
	if stillDamaged {
		noted = s.strict.noted
	} else if how == withDamage && s.w.Chance(2) {
		// In the other half of the cases, the damage has also destroyed the replication positions noted in the file.
		last := s.strict.file.last.place()
		noted = syncset.Position{Set: last.Last.Number, Offset: last.Offset - last.Idle}
	}
	s.strict = &strictProcess{
		rules: strict.New(id, s.minSync), rate: 99 + 2*time.Duration(s.w.Rand.IntN(2)), last: s.last,
		damaged: how == withDamage && s.size > 0 || stillDamaged, noted: noted,
		older: s.check.f.Shape.OlderServers && s.w.Chance(3),
	}
	s.strict.rules.SetServesAlone(s.check.f.Shape.Pair)
	s.strict.presence = strict.Started(s.endedAt)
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
	s.fsync()
	s.check.promises.restarted(s, hidesLoss)
}

// sync simulates the fsync of appendfsync always. It is called before the server sends a new in-sync set, an
// acknowledgement or a reply. A serving primary's writes, however, may reach its replicas and its reports before that.
func (s *server) sync() {
	if !s.syncsLate {
		s.fsync()
	}
}

// fsync puts all the data on disk, with the data id if the file has every write that was acknowledged under that id.
func (s *server) fsync() {
	p := s.strict
	isComplete := !s.syncsLate || s.last.place().Last.IsOnly(p.rules.Identity().Data)
	p.file, p.keepsID, p.syncedAt = s.snapshot(), s.logs && s.minSync > 0 && isComplete, s.w.Now
}

// syncInBackground may end a primary's fsync, which takes several ticks during faults, and slowSync on a slow disk.
func (s *server) syncInBackground() {
	if s.syncsLate && !s.strict.rules.IsAlone() {
		return
	}
	if slow := s.check.promises.storm && !s.w.Chance(4); !s.logs || slow || s.w.Now < s.strict.syncsAt {
		return
	}
	s.fsync()
	if s.w.Now < s.slowDiskTill {
		s.strict.syncsAt = s.w.Now + slowSync
	}
}

// hold sets the server's data to the history that ends in e, and records s as a holder (keeper) of each command in it.
func (s *server) hold(e *effect) {
	if old := s.strict.last; old == nil || e == nil || old.set != e.set {
		s.strict.recordAt = s.w.Now
	}
	s.last, s.strict.last = e, e
	for ; e != nil && !slices.Contains(e.keepers, s); e = e.prev {
		e.keepers = append(e.keepers, s)
	}
}

// emit appends a command to a primary's replication stream. key is -1 unless the command is a write.
func (s *server) emit(set *syncset.Set, key int) *effect {
	b := []byte(hex(s.w)[:8])
	s.history.Append(repl.AnyDB, b)
	s.add(b)
	s.changes++
	e := &effect{prev: s.last, end: s.history.Offset(), set: set, size: s.size, sum: s.sum}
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

// emitRecord appends the record of x to a primary's replication stream, which describes the data from then on.
func (s *server) emitRecord(x syncset.Set) *effect {
	if !s.history.Active() {
		s.history.Renew()
		s.history.Activate()
	}
	s.strict.damaged = false
	s.describeData()
	return s.emit(&x, -1)
}

// obey handles "SLAVEOF SYNC", a sentinel's strict mode order, and returns the server's report.
func (s *server) obey(word string) string {
	o, err := syncset.ParseOrder(word)
	if err != nil {
		return "-ERR " + err.Error()
	}
	if (o.Hint != 0 || o.Verb == syncset.Choose) && s.strict.older {
		s.check.fail(writesResume, "%s gets the order %s, which its release does not know", s.addr(), word)
	}
	s.strict.rules.Hinted(o, s.clock())
	if o.Verb == syncset.Named {
		s.strict.naming.Named(s.clock())
	} else if o.Verb == syncset.Ask {
		s.strict.naming.Unnamed()
	}
	if choice, ok := s.strict.rules.TakeChoice(o, s.last.place()); ok {
		s.w.Logf("%s is chosen by %s", s.addr(), choice.Number)
		s.emitRecord(choice)
		s.strict.presence.Reset(s.w.Now)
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
		s.strict.detachedUntil = s.retryAt
	} else if o.Verb == syncset.Attach && s.isDetached() {
		s.retryAt = s.w.Now
	}
	if overlaps := s.logs && s.strict.rules.LeaseLeft(s.clock()) > 0; !overlaps {
		s.sync()
	}
	r := s.strict.rules.Report(s.holdings(), s.clock())
	s.strict.reported = r.Offset
	if !s.strict.older {
		s.date(&r)
	}
	r.TakesHints = r.TakesHints && !s.strict.older
	r.TakesSilence = r.TakesSilence && !s.strict.older
	r.TakesAdvice = r.TakesAdvice && !s.strict.older
	r.TakesChoice = r.TakesChoice && !s.strict.older
	r.Pristine = r.Pristine && !s.strict.older
	r.Detached = s.isDetached() && !s.strict.older
	for _, o := range s.check.f.Servers {
		if slices.Contains(r.Silent, o.run()) || slices.Contains(r.Slow, o.run()) || o == s && len(r.Silent) > 0 {
			o.strict.silentUnder = r.Last.Number
		}
	}
	return r.String()
}

// isDetached reports whether the order Detach is what the server's next dial waits for.
func (s *server) isDetached() bool {
	return s.retryAt == s.strict.detachedUntil && s.w.Now < s.retryAt
}

// date adds the times of the last write and the last absence to r.
func (s *server) date(r *syncset.Report) {
	nowMs := wallStart.Add(s.w.Now + s.skew).UnixMilli()
	s.strict.lastWrite.Date(r, r.Stake.Offset, nowMs) // Every write here is a client's.
	if r.Last.IsChoice() {
		s.notePresence()
		r.Absence = s.strict.presence.Absence(nowMs)
	}
}

// notePresence records that a server with chosen data is running.
func (s *server) notePresence() {
	switch {
	case s.strict == nil || !s.last.place().Last.IsChoice():
	case s.primary != "":
		s.strict.presence.Reset(s.w.Now)
	default:
		s.strict.presence.Serve(s.w.Now)
	}
}

// lead starts to lead the in-sync set that the server has accepted, once its waiting time is over.
func (s *server) lead() {
	p := s.strict
	if x, wait, ok := p.rules.Due(s.clock()); ok && wait == 0 {
		s.w.Logf("%s leads %s after %s", s.addr(), x.Number, s.last.place().Position())
		insists := p.rules.SyncsRecord(s.last.place())
		p.record = s.emitRecord(x)
		p.rules.Recorded(x)
		p.rules.Lead(p.record.end, s.clock())
		if insists || !s.syncsLate {
			s.fsync()
		}
	}
}

// serveStrictly runs one tick of a strict primary. One client writes, and waits for each reply. Others read.
func (s *server) serveStrictly(writable bool) {
	p := s.strict
	s.syncInBackground()
	p.rules.Turn(s.last.place().Offset, s.clock())
	s.lead()
	p.rules.Synced(p.file.at.Offset)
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
		if s.unused {
			s.check.promises.servedAt = s.w.Now
			break
		}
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
	if s.logs && !s.syncsLate {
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

// readStrictly replaces [server.read] in a strict fleet: it applies whole commands from the primary, and acknowledges
// them.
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

// refuseCopy ends the replication link after strict mode has refused a full sync: at once, or after the delay that
// strict mode's rules ask for.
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
	sender, dropped := s.strict, s.isStreamDropped()
	s.w.After(delay, func() {
		sender.acked = offset
		if p.strict == to && p.up && !p.frozen && !dropped {
			to.rules.Acknowledged(run, offset, lease)
			to.rules.Measure(run, offset, p.clock())
			p.release()
		}
	})
}

// answerBeat answers a primary's heartbeat, and so renews the primary's lease however slow the replication stream is.
// sent is the heartbeat's time on the primary's clock.
func (s *server) answerBeat(to *strictProcess, sent time.Duration) {
	last := s.strict.beat
	if to.rules.State() != syncset.Leading || last.from == to && s.clock()-last.at < strict.BeatPeriod(last.length) {
		return
	}
	length := to.rules.Hint(sent)
	switch {
	case to.older || s.strict.older:
		length = syncset.Lease
	case s.check.promises.storm && s.w.Chance(8): // Any lease length must be safe, whatever was suggested.
		length = s.w.Between(syncset.LeaseMin, syncset.Lease)
	}
	s.strict.beat = beat{to, s.clock(), length}
	s.strict.rules.Grant(s.clock() + length)
	to.rules.Answered(s.run(), sent, length)
	s.watchStream(to)
}

// inSync reports whether n's group can tell that s has every acknowledged write. The newest in-sync set in any server's
// data must be this group's and must name the current process of s. That process must have received the set in which it
// joined, and must have given no cause to be left out since. No server may have accepted a later claim (a group's
// request for the right to issue in-sync sets).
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

// causeLasts is how long after a sentinel's view of a server was disturbed it may still drop that server from the
// in-sync set.
const causeLasts = reconnectMax + syncset.Lease

// noteDismissals marks the servers that in-sync set x leaves out for a valid reason. It is called as soon as a sentinel
// issues x, since x's primary may die before x reaches any server's data.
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
