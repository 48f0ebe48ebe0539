package core

import (
	"math"
	"slices"
	"time"

	"valkey/frontend/syncset"
)

const (
	// ProbePeriod is how often a primary adds something to its stream to renew the lease.
	ProbePeriod = syncset.Lease / 4
	// Patience is how long commands and held replies wait for a lease.
	Patience = 2 * syncset.Lease
	// StallMax is how long beats renew the lease for a member that acknowledges nothing new.
	StallMax = 30 * syncset.Lease
)

// trusted is the part of a lease that the primary uses: each of two clocks may be 1 % off.
func trusted(length time.Duration) time.Duration { return length * 98 / 100 }

// term is a primary's time under one set.
type term struct {
	recordEnd int64
	replicas  []replica
	probes    []probe // of the last lease, oldest first
}

// replica is what the primary knows of another member.
type replica struct {
	run    string
	acked  int64         // 0 until it has the record
	heard  time.Duration // when the newest probe or beat that it has answered was sent
	until  time.Duration // The primary trusts its grants until then.
	since  time.Duration // Its silence counts from then at the earliest.
	hungUp bool

	advanced bool          // acked has grown since the last beat.
	active   time.Duration // The last beat that found it advanced was sent then.
}

// renew takes a grant of a length, in answer to something that was sent at a time.
func (r *replica) renew(sent, length time.Duration) {
	r.heard = max(r.heard, sent)
	r.until = max(r.until, sent+trusted(length))
}

// probe says that the byte before an offset was not sent before a time.
type probe struct {
	end  int64
	sent time.Duration
}

// newTerm begins a set. A member that stays does not start its silence again.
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

// member finds a replica of the set that the server leads, or returns nil.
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

// complete reports whether the server leads a set that has as many replicas as its directive asks for.
func (s *Server) complete() bool { return s.term != nil && len(s.term.replicas) >= s.min }

// NextProbe is how long a server that leads may wait before its next probe.
func (s *Server) NextProbe(now time.Duration) time.Duration {
	return max(s.term.probes[len(s.term.probes)-1].sent+ProbePeriod-now, 0)
}

// NextProbeInHandOver is NextProbe while a FAILOVER waits for the members to have the whole stream. One that takes
// longer than ProbePeriod to acknowledge never would, so a probe is left out while beats keep the lease.
func (s *Server) NextProbeInHandOver(now time.Duration) time.Duration {
	if !s.Leased(now) {
		return s.NextProbe(now)
	}
	return max(s.NextProbe(now), s.contactLeft(now)-ProbePeriod)
}

// Probed notes that a server that leads has appended something, up to an offset, and sends it no earlier than now.
func (s *Server) Probed(end int64, now time.Duration) {
	t := s.term
	t.probes = slices.DeleteFunc(t.probes, func(p probe) bool { return now-p.sent > syncset.Lease })
	t.probes = append(t.probes, probe{end, now})
	s.sample(probe{end, now})
}

// Acknowledged takes a process's word that it has this server's stream up to an offset, and grants a lease of a
// length. Only members count, and only once they have the record of the present set.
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

// Answered notes that a process has answered a beat that was sent at a time, and asked for a length. That renews
// the lease as a probe does, however much data lies before the next probe.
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

// HungUp notes that a process has closed its link. It is reported as silent at once, and stays a member.
func (s *Server) HungUp(run string) {
	s.gauges.remove(run)
	if r := s.member(run); r != nil {
		r.hungUp = true
	}
}

// Committed is the offset up to which every member has the stream, or 0. A reply may leave once that covers its mark.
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

// LeaseLeft is for how long the server may serve; 0 without a lease. Until every member has the set's record, its data
// may show writes that a member lacks.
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

// contactLeft is for how long the members' last answers would last as grants of full length. It permits nothing.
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
	Wait           // for a set or a lease
	Refuse         // it has waited for Patience; held replies end with an unknown outcome
)

// Admit decides about the commands that were received before now. Patience counts from when the lapse was noticed, so
// that a primary that has stood still can renew its lease before it refuses anything.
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
