package core

import (
	"math"
	"slices"
	"time"

	"valkey/protocol/syncset"
)

const (
	// ProbePeriod is how often a primary appends a probe (a PING) to its stream. Acknowledging it renews the lease.
	ProbePeriod = syncset.Lease / 4
	// Patience is how long commands and held replies wait for a lease before they fail.
	Patience = 2 * syncset.Lease
	// StallMax is how long an in-sync replica's answers to heartbeats keep renewing the lease while it acknowledges
	// nothing new of the stream.
	StallMax = 30 * syncset.Lease
)

// trusted returns the part of a lease's length that the primary relies on, since each of the two clocks may be 1 % off.
func trusted(length time.Duration) time.Duration { return length * 98 / 100 }

// term is a primary's state while it leads one in-sync set.
type term struct {
	recordEnd int64
	replicas  []replica
	// probes are the PINGs added to the stream during the last syncset.Lease, oldest first.
	probes []probe
	// synced is the offset that the primary's own disk has. It is 0 until that is past the set's record.
	synced int64
}

// replica is what the primary knows of one in-sync replica.
type replica struct {
	run string
	// acked is the offset that the replica has acknowledged. It is 0 until that is past the stream record that announces
	// the current in-sync set.
	acked int64
	// heard is when the primary sent the newest PING in the stream, or heartbeat, that the replica has answered.
	heard time.Duration
	// until is when the lease that the replica has granted runs out, by the primary's clock.
	until time.Duration
	// since is the earliest time from which the replica can count as silent.
	since  time.Duration
	hungUp bool
	// chases is an offset that enough members had acknowledged, and trails is how long this one has lacked it since.
	chases int64
	trails time.Duration

	// advanced is true if acked has grown since the last heartbeat that the replica answered.
	advanced bool
	// active is the send time of the last heartbeat that the replica answered after acknowledging something new. Answers
	// to heartbeats renew the lease only for StallMax from then.
	active time.Duration
}

// renew records that the replica has granted a lease of the given length, in answer to a PING in the stream or a
// heartbeat. The lease counts from sent, when the primary sent that message.
func (r *replica) renew(sent, length time.Duration) {
	r.heard = max(r.heard, sent)
	r.until = max(r.until, sent+trusted(length))
}

// probe describes a PING that the primary has added to the replication stream. The PING ends at offset end, and its
// last byte was sent no earlier than the time sent. An acknowledgement of end therefore grants a lease that counts from
// sent.
type probe struct {
	end  int64
	sent time.Duration
}

// newTerm returns the primary's state for the in-sync set x. For a replica that was also in the previous set, the time
// since it last answered carries over.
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

// member returns the in-sync replica with the given run id, or nil if there is none or the server is not the primary of
// an in-sync set.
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

// complete reports whether the server is the primary of an in-sync set with enough replicas.
func (s *Server) complete() bool { return s.term != nil && len(s.term.replicas) >= s.ReplicasNeeded() }

// NextProbe returns the time until the next probe, a PING in the stream that renews the lease, is due. The server must
// be the primary of an in-sync set.
func (s *Server) NextProbe(now time.Duration) time.Duration {
	return max(s.term.probes[len(s.term.probes)-1].sent+ProbePeriod-now, 0)
}

// NextProbeInHandOver replaces NextProbe while a FAILOVER waits for the in-sync replicas to have the whole stream. Each
// probe (a PING) lengthens the stream, so a replica that takes longer than ProbePeriod to acknowledge would never catch
// up. Probes are therefore postponed while heartbeats keep the lease.
func (s *Server) NextProbeInHandOver(now time.Duration) time.Duration {
	if !s.Leased(now) {
		return s.NextProbe(now)
	}
	return max(s.NextProbe(now), s.contactLeft(now)-ProbePeriod)
}

// Probed records that the primary has appended a probe, a PING that ends at stream offset end, and will send it no
// earlier than now.
func (s *Server) Probed(end int64, now time.Duration) {
	t := s.term
	t.probes = slices.DeleteFunc(t.probes, func(p probe) bool { return now-p.sent > syncset.Lease })
	t.probes = append(t.probes, probe{end, now})
	s.sample(probe{end, now})
}

// Acknowledged records that the replica with the given run id has the stream up to offset, and grants a lease of the
// given length. Only in-sync replicas count, and only once offset is past the stream record that announces the current
// in-sync set.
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

// Answered records that a replica has answered a heartbeat that was sent at time sent and asked for a lease of the
// given length. That renews the lease just as acknowledging a PING in the stream does, but a heartbeat need not queue
// behind the stream's data.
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

// HungUp records that a replica has closed its replication connection. The replica is reported as silent at once, but
// stays in the in-sync set.
func (s *Server) HungUp(run string) {
	s.gauges.remove(run)
	if r := s.member(run); r != nil {
		r.hungUp = true
	}
}

// Committed returns the offset up to which every in-sync replica has the stream. It is 0 unless the server is the
// primary of an in-sync set with enough replicas, all of which have the stream record that announces the set. A reply
// may be sent once all the writes that it depends on lie before this offset. In a set of one, the primary's own disk
// takes the place of the replicas.
func (s *Server) Committed() int64 {
	if !s.complete() {
		return 0
	}
	if s.IsAlone() {
		return s.term.synced
	}
	least := int64(math.MaxInt64)
	for _, r := range s.term.replicas {
		least = min(least, r.acked)
	}
	return least
}

// LeaseLeft returns how much longer the server may serve, or 0 without a lease. There is no lease until every in-sync
// replica has the stream record that announces the in-sync set, since until then the data may show writes that one of
// them lacks.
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

// Leased reports whether the server has the lease, or would have it if every replica had granted the full length. A
// shortened lease that is renewed late only delays commands for a moment, so sentinels and health checks need not hear
// of it.
func (s *Server) Leased(now time.Duration) bool { return s.Committed() > 0 && s.contactLeft(now) > 0 }

// contactLeft returns how much longer the primary's lease would last if every in-sync replica's last answer had granted
// the full length, syncset.Lease. Grants may be shorter, so the result must not be used to permit serving.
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

// What a primary can do with commands on data.
const (
	Serve  Verdict = iota
	Wait           // Commands wait for an in-sync set or a lease.
	Refuse         // Patience has run out: commands are refused, and held replies fail with an unknown outcome.
)

// Admit decides whether the commands received before now are served, wait for a lease, or are refused. The longest
// wait, Patience, counts from when the lease's lapse was noticed, so that a primary that was paused can renew its lease
// before it refuses anything.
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
