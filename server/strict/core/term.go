package core

import (
	"math"
	"slices"
	"time"

	"valkey/frontend/syncset"
)

const (
	// ProbePeriod is how often a primary appends a probe (a PING) to its stream. Acknowledging it renews the lease.
	ProbePeriod = syncset.Lease / 4
	// Patience is how long commands and held replies wait for a lease before they fail.
	Patience = 2 * syncset.Lease
	// StallMax is how long a member's answers to beats keep renewing the lease while it acknowledges nothing new.
	StallMax = 30 * syncset.Lease
)

// trusted returns the part of a lease's length that the primary relies on, since each of the two clocks may be 1 % off.
func trusted(length time.Duration) time.Duration { return length * 98 / 100 }

// term is a primary's state while it leads one in-sync set.
type term struct {
	recordEnd int64
	replicas  []replica
	// probes are those sent during the last syncset.Lease, oldest first.
	probes []probe
}

// replica is what the primary knows of one in-sync replica.
type replica struct {
	run string
	// acked is the offset that the replica has acknowledged. It is 0 until that includes the current set's record.
	acked int64
	// heard is when the newest probe or beat that the replica has answered was sent.
	heard time.Duration
	// until is when the replica's grants run out, by the primary's count.
	until time.Duration
	// since is the earliest time from which the replica can count as silent.
	since  time.Duration
	hungUp bool

	// advanced is true if acked has grown since the last answered beat.
	advanced bool
	// active is the send time of the last beat at which advanced was true. StallMax counts from there.
	active time.Duration
}

// renew records that the replica has granted a lease of the given length, in answer to a probe or beat sent at sent.
func (r *replica) renew(sent, length time.Duration) {
	r.heard = max(r.heard, sent)
	r.until = max(r.until, sent+trusted(length))
}

// probe records that the stream's last byte before offset end was sent no earlier than sent. An acknowledgement of end
// therefore grants a lease that counts from sent.
type probe struct {
	end  int64
	sent time.Duration
}

// newTerm returns the state for leading x. A member that stays from the previous set keeps its time of silence.
func (s *Server) newTerm(x syncset.Set, recordEnd int64, now time.Duration) *term {
	t := &term{recordEnd: recordEnd, probes: []probe{{recordEnd, now}}}
	for _, m := range x.Replicas() {
		r := replica{run: m.Run, heard: never, until: never, since: now, active: now}
		if before := s.member(m.Run); before != nil {
			r.since = max(before.since, before.heard)
		}
		t.replicas = append(t.replicas, r)
	}
	return t
}

func (t *term) silent(now time.Duration) (runs []string) {
	for _, r := range t.replicas {
		if r.hungUp || now-max(r.heard, r.since) > syncset.Lease {
			runs = append(runs, r.run)
		}
	}
	return runs
}

// member returns the in-sync replica with the given run id, or nil if there is none or the server leads no set.
func (s *Server) member(run string) *replica {
	if s.term == nil {
		return nil
	}
	for i := range s.term.replicas {
		if r := &s.term.replicas[i]; r.run == run {
			return r
		}
	}
	return nil
}

// complete reports whether the server leads a set with at least min-sync-replicas replicas.
func (s *Server) complete() bool { return s.term != nil && len(s.term.replicas) >= s.min }

// NextProbe returns the time until the next probe is due. The server must be leading.
func (s *Server) NextProbe(now time.Duration) time.Duration {
	return max(s.term.probes[len(s.term.probes)-1].sent+ProbePeriod-now, 0)
}

// NextProbeInHandOver replaces NextProbe while a FAILOVER waits for the members to have the whole stream. A member that
// takes longer than ProbePeriod to acknowledge would never catch up with the probes, so they are postponed while beats
// keep the lease.
func (s *Server) NextProbeInHandOver(now time.Duration) time.Duration {
	if !s.Leased(now) {
		return s.NextProbe(now)
	}
	return max(s.NextProbe(now), s.contactLeft(now)-ProbePeriod)
}

// Probed records that a leading server has appended a probe that ends at offset end, and sends it no earlier than now.
func (s *Server) Probed(end int64, now time.Duration) {
	t := s.term
	t.probes = slices.DeleteFunc(t.probes, func(p probe) bool { return now-p.sent > syncset.Lease })
	t.probes = append(t.probes, probe{end, now})
	s.sample(probe{end, now})
}

// Acknowledged records that the replica with the given run id has the stream up to offset, and grants a lease of the
// given length. Only members count, and only once they have the record of the current set.
func (s *Server) Acknowledged(run string, offset int64, length time.Duration) {
	r := s.member(run)
	if r == nil || offset < s.term.recordEnd {
		return
	}
	r.advanced = r.advanced || offset > r.acked
	r.acked, r.hungUp = max(r.acked, offset), false
	for _, p := range s.term.probes {
		if p.end <= offset {
			r.renew(p.sent, length)
		}
	}
}

// Answered records that a replica has answered the beat sent at sent, which asked for a lease of the given length. That
// renews the lease like a probe, but need not queue behind data in the stream.
func (s *Server) Answered(run string, sent, length time.Duration) {
	r := s.member(run)
	if r == nil {
		return
	}
	if r.advanced {
		r.active, r.advanced = max(r.active, r.heard, sent), false
	}
	if sent-r.active < StallMax {
		r.renew(sent, length)
	}
}

// HungUp records that a replica has closed its link. It is reported as silent at once, but stays in the in-sync set.
func (s *Server) HungUp(run string) {
	s.gauges.remove(run)
	if r := s.member(run); r != nil {
		r.hungUp = true
	}
}

// Committed returns the offset up to which every member has the stream. It is 0 unless the server leads a set with
// enough replicas, all of which have its record. A reply may be sent once this offset covers all that it depends on.
func (s *Server) Committed() int64 {
	if !s.complete() {
		return 0
	}
	least := int64(math.MaxInt64)
	for _, r := range s.term.replicas {
		least = min(least, r.acked)
	}
	return least
}

// LeaseLeft returns how much longer the server may serve, or 0 without a lease. There is no lease until every member
// has the set's record, since until then the data may show writes that a member lacks.
func (s *Server) LeaseLeft(now time.Duration) time.Duration {
	if s.Committed() == 0 {
		return 0
	}
	end := now + syncset.Lease
	for _, r := range s.term.replicas {
		end = min(end, r.until)
	}
	return max(end-now, 0)
}

// Leased reports whether the server has the lease, or would if every grant were of full length. A short lease that is
// renewed late only delays commands for that moment, and is no news for sentinels and health checks.
func (s *Server) Leased(now time.Duration) bool { return s.Committed() > 0 && s.contactLeft(now) > 0 }

// contactLeft returns how much longer the lease would last if every member's last answer had granted a full
// syncset.Lease. It must not be used to permit serving.
func (s *Server) contactLeft(now time.Duration) time.Duration {
	if !s.complete() {
		return 0
	}
	oldest := now
	for _, r := range s.term.replicas {
		oldest = min(oldest, r.heard)
	}
	return max(oldest+trusted(syncset.Lease)-now, 0)
}

// Verdict is what a primary does with commands on data.
type Verdict uint8

// The verdicts.
const (
	Serve  Verdict = iota
	Wait           // Commands wait for an in-sync set or a lease.
	Refuse         // Patience has run out: commands are refused, and held replies fail with an unknown outcome.
)

// Admit returns the verdict for the commands that were received before now. Patience counts from when the lapse was
// noticed, so that a primary that was paused can renew its lease before it refuses anything.
func (s *Server) Admit(now time.Duration) Verdict {
	if s.LeaseLeft(now) > 0 {
		s.lapsed = never
		return Serve
	}
	if membersAnswer := s.contactLeft(now) > 0; membersAnswer || s.lapsed == never {
		s.lapsed = now
	}
	if now-s.lapsed < Patience {
		return Wait
	}
	return Refuse
}
