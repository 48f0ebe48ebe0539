package slotmap_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"valkey/internal/slot"
	"valkey/protocol/syncset"
	"valkey/server/cluster/slotjob"
	"valkey/server/cluster/slotmap"
	"valkey/server/cluster/topology"
)

// This file does for a simulated server what the packages shard and slotmove do for a real one.

const (
	pauseMs    = 400
	silenceMs  = 1500
	questionMs = 300
)

var noView = &topology.View{Myself: new(topology.Node)}

func (s *server) id() string { return fmt.Sprintf("%040x", s.name) }

func (s *server) now() slotmap.Now {
	now := slotmap.Now{Ms: s.w.instant()}
	if t := s.term; t != nil {
		now.PrimaryTerm, now.Inherited = s.primaryTerms, t.inherited
		now.Set = syncset.Number{Count: uint64(t.set)}
		now.MayRecord, now.Serves = true, s.leased()
	}
	return now
}

func (s *server) jobsNow() slotjob.Now {
	now := s.now()
	terms := &slotjob.Shard{
		Map: s.rules.Map(), PrimaryTerm: now.PrimaryTerm, MayRecord: now.MayRecord && !s.rules.Comparing(now),
		Synced: s.rules.Synced(now), Kept: &s.kept,
	}
	for n, v := range s.data {
		s.kept.Remove(n)
		if v != nil && terms.Map.Superseded.Has(n) {
			s.kept.Add(n)
		}
	}
	return slotjob.Now{
		Ms: now.Ms, View: noView, Shard: terms, Yielding: !terms.MayRecord, TimeoutMs: silenceMs, PauseMs: pauseMs,
	}
}

// serves reports whether the server would run a command on a slot now.
func (s *server) serves(n int) bool {
	return s.leased() && s.rules.Map().Owned.Has(n) && !s.rules.Comparing(s.now())
}

// command reads the key of slot n or, if writes is set, writes a new value on top of it.
func (s *server) command(n int, writes bool) {
	r := reply{slot: n, found: s.data[n], shown: s.data[n], before: s.w.told[n]}
	if held, untilMs := s.jobs.Held(); writes && (!held.Has(n) || s.w.instant() >= untilMs) {
		v := &value{parent: r.found, shard: s.shard}
		if r.found != nil {
			v.depth = r.found.depth + 1
		}
		r.shown = v
		s.append(&entry{slot: n, value: v})
		for _, l := range s.links {
			if l.job.Export && l.job.Slots.Has(n) && l.job.Streams() {
				l.sendValue(n, v)
			}
		}
	}
	r.mark = len(s.log)
	s.term.held = append(s.term.held, r)
}

func (s *server) write(record slotmap.Record) {
	if s.term == nil {
		s.w.fail("one-server", "%s writes a record without a set", s)
	}
	s.rules.Write(s.now(), record)
	s.append(&entry{record: &record, drop: record.Dropped()})
	s.w.stepTaken(s, "writes "+strings.ReplaceAll(record.String(), s.shard.id[:39], ""))
	if !record.Slots(slotmap.Given).Empty() {
		s.w.counts["given"]++
	}
	s.review()
}

func (s *server) replay(e *entry) {
	s.append(e)
	var err error
	switch {
	case e.record != nil:
		s.rules.Replay(*e.record)
	case e.words == nil:
	case e.words[2] == "ESTABLISH":
		_, err = s.jobs.Track(s.jobsNow(), arguments(e.words[3:]...))
	default:
		_, err = s.jobs.Finish(s.jobsNow(), arguments(e.words[3:]...), true)
	}
	if err != nil {
		s.w.t.Fatal(err)
	}
}

func arguments(words ...string) (args [][]byte) {
	for _, word := range words {
		args = append(args, []byte(word))
	}
	return args
}

func (s *server) review() { s.perform(s.jobs.Review(s.jobsNow())) }

// step does what a primary does at the end of a batch.
func (s *server) step() {
	if now := s.now(); s.rules.Comparing(now) || !s.rules.Idle() {
		now.Offset, now.Synced = int64(len(s.log)), int64(s.synced())
		now.Importing = s.jobs.Importing()
		for _, other := range s.w.shards {
			if other != s.shard {
				now.Shards = append(now.Shards, other.id)
			}
		}
		due := s.rules.Step(now)
		if due.Mark {
			s.write(slotmap.Record{Shard: s.shard.id})
		}
		for _, q := range due.Questions {
			s.ask(q)
		}
	}
	if s.jobs.Withholds() {
		s.perform(s.jobs.Release(s.jobsNow()))
	}
	if s.w.ms%slotjob.TickMs == 0 && !s.jobs.Idle(0) {
		s.perform(s.jobs.Tick(s.jobsNow()))
	}
}

// receive schedules do in the server's current process after ms, or later if the network is cut or the process is
// paused.
func (s *server) receive(ms int64, from *server, do func()) {
	life := s.life
	var arrive func()
	arrive = func() {
		switch {
		case s.life != life || !s.up:
		case from != nil && (s.cut || from.cut), s.paused:
			s.w.after(stepMs, arrive)
		default:
			do()
		}
	}
	s.w.after(ms, arrive)
}

// ask sends q, a request for another shard's slot map, to a server that cluster gossip may believe to be that shard's
// primary.
func (s *server) ask(q *slotmap.Question) {
	w := s.w
	other := w.shards[slices.IndexFunc(w.shards, func(sh *shard) bool { return sh.id == q.Shard })]
	to := pick(w, other.servers)
	if other.primary != nil && to.term == nil {
		to = other.primary
	}
	s.receive(questionMs, nil, func() { s.rules.Failed(s.now(), q) })
	to.receive(w.delayMs(), s, func() {
		m, mark := to.rules.Answer(to.now())
		if mark {
			to.write(slotmap.Record{Shard: other.id})
		}
		if m == nil {
			s.receive(w.delayMs(), to, func() { s.rules.Failed(s.now(), q) })
			return
		}
		to.perform(to.jobs.Withdraw(to.jobsNow(), s.shard.id, q.Slots()))
		w.stepTaken(to, "answers "+s.name)
		s.receive(w.delayMs(), to, func() { s.answered(q, m) })
	})
}

func (s *server) answered(q *slotmap.Question, answer *slotmap.Map) {
	if outcome := s.rules.Answered(s.now(), q, answer.Record); len(outcome.Runs) > 0 {
		s.w.counts["resolved as "+outcome.Runs[0].State.String()]++
		s.write(outcome)
	}
}

// link is one end of a slot migration's connection, which delivers in order.
type link struct {
	s   *server
	job *slotjob.Job
	to  *server
	// other is the other end. It is nil until the target has accepted the job.
	other *link
	// queue holds the messages that this end has sent and that have yet to arrive.
	queue  []func()
	closed bool
}

func (l *link) send(arrive func()) {
	l.queue = append(l.queue, arrive)
	l.to.receive(l.s.w.delayMs(), l.s, func() {
		next := l.queue[0]
		l.queue = l.queue[1:]
		if l.other == nil || !l.other.closed {
			next()
		}
	})
}

func (l *link) post(e slotjob.Event) {
	if l != nil && !l.closed {
		l.s.perform(l.s.jobs.Step(l.s.jobsNow(), l.job, e))
	}
}

func (l *link) close() {
	if !l.closed {
		l.closed = true
		l.send(func() { l.other.post(slotjob.Closed{}) })
	}
}

func (l *link) sendValue(n int, v *value) {
	l.send(func() {
		l.other.post(slotjob.Received{})
		l.to.appendAsPrimary(&entry{slot: n, value: v})
	})
}

func (l *link) sendWord(word slotjob.Word) {
	l.send(func() { l.other.post(slotjob.Heard{Word: word}) })
	if word != slotjob.Ack {
		l.s.w.stepTaken(l.s, "says "+string(word))
	}
}

func (s *server) export(r slot.Range, target *server) {
	now := s.jobsNow()
	me := &topology.Node{ID: s.id(), Slots: *s.rules.Map().Owned}
	now.View = &topology.View{Myself: me, Nodes: []*topology.Node{me, {ID: target.id(), ShardID: target.shard.id}}}
	now.View.IndexSlots(nil)
	args := arguments("SLOTSRANGE", strconv.Itoa(r.First), strconv.Itoa(r.Last), "NODE", target.id())
	if actions, err := s.jobs.Export(now, args); err == nil {
		s.links = append(s.links, &link{s: s, job: actions[len(actions)-1].Job, to: target})
		s.perform(actions)
	}
}

// establish handles the source's ESTABLISH at the target.
func (l *link) establish() {
	t := l.to
	j, actions, err := t.jobs.Import(t.jobsNow(), arguments(l.job.Request()[3:]...))
	if err != nil {
		l.s.receive(1, t, func() { l.post(slotjob.Broken{Why: err.Error()}) })
		return
	}
	l.other = &link{s: t, job: j, to: l.s, other: l}
	t.links = append(t.links, l.other)
	t.perform(actions)
	l.other.send(func() { l.post(slotjob.Advanced{To: slotjob.WaitingToSnapshot}) })
}

func (l *link) snapshot() {
	for n := range l.job.Slots.All() {
		if v := l.s.data[n]; v != nil {
			l.sendValue(n, v)
		}
	}
	l.s.receive(l.s.w.delayMs(), nil, func() {
		l.post(slotjob.SnapshotSent{})
		if !l.closed {
			l.sendWord(slotjob.SnapshotEOF)
		}
	})
}

func (s *server) perform(actions []slotjob.Action) {
	for _, a := range actions {
		switch a.Verb {
		case slotjob.Write:
			s.write(a.Record)
		case slotjob.DropKeys:
			s.appendAsPrimary(&entry{drop: a.Job.Unclaimed(s.jobsNow())})
		case slotjob.Announce:
			s.appendAsPrimary(&entry{words: a.Job.Announcement()})
		case slotjob.TakeOver:
			s.w.fail("one-server", "%s takes slots by an epoch", s)
		case slotjob.Warn:
			s.w.note("%s: %s", s, a.Text)
		default:
			if at := slices.IndexFunc(s.links, func(l *link) bool { return l.job == a.Job }); at >= 0 {
				s.links[at].perform(a)
			}
		}
	}
}

func (s *server) appendAsPrimary(e *entry) {
	if s.term == nil {
		s.w.fail("one-server", "%s changes its data without a set", s)
	}
	s.append(e)
}

func (l *link) perform(a slotjob.Action) {
	switch a.Verb {
	case slotjob.Dial:
		l.send(l.establish)
	case slotjob.Send:
		l.sendWord(a.Word)
	case slotjob.Snapshot:
		l.snapshot()
	case slotjob.HangUp:
		l.close()
		l.s.links = slices.DeleteFunc(slices.Clone(l.s.links), func(other *link) bool { return other == l })
	default:
	}
}
