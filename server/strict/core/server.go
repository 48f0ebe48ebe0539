package core

import (
	"math"
	"time"

	"valkey/protocol/syncset"
)

// never is a time so far in the past that any lease counted from it has ended.
const never = time.Duration(math.MinInt64 / 2)

// Data describes how new the server's data is. That is stored with the data and not in Server, so the caller passes it
// in.
type Data struct {
	// Last is the last in-sync set recorded in the data.
	Last syncset.Set
	// Offset is the replication offset.
	Offset int64

	Ancestry syncset.Ancestry
	// Idle is how many bytes at the end of the stream are known to hold no write.
	Idle int64
	// Empty is true if there is no key and no function.
	Empty bool
	// Pristine is true if the process started without keys and has had none since.
	Pristine bool
	// Damaged is true if the data has failed a check. Last is then zero.
	Damaged bool

	// Noted is the position of the last write as recorded in the damaged data file, or zero if the file does not say.
	Noted syncset.Position
}

// written is the offset at which the last write ends.
func (d Data) written() int64 { return max(d.Offset-d.Idle, 0) }

// unwritten reports whether the data is under an in-sync set, is empty, and its stream has never held a write. Unlike
// Pristine, that outlasts the full sync with which every replica begins.
func (d Data) unwritten() bool { return d.Promised() && d.Empty && d.written() == 0 }

// unprotected returns the offset at which the last write ends if it was made after the data left strict mode, and
// otherwise 0.
func (d Data) unprotected() int64 {
	hasLeft := !d.Promised() && d.Ancestry.HasLeft(d.Last.Number)
	if hasLeft && !d.Empty && d.written() > d.Position().Offset {
		return d.written()
	}
	return 0
}

// Position returns the in-sync set and offset by which two servers' data are compared.
func (d Data) Position() syncset.Position {
	return d.Ancestry.Position(d.Last.Number, d.Offset)
}

// Promised reports whether the data may hold writes that were acknowledged in strict mode.
func (d Data) Promised() bool { return len(d.Last.Members) > 0 }

// Identity is how in-sync sets name a server. Run identifies the process. Data identifies its data, and survives a
// restart only if the server has forgotten nothing.
type Identity struct{ Run, Data string }

// Server is one process's part in strict mode.
//
// A group of sentinels issues numbered in-sync sets, each a primary and the replicas that hold every acknowledged
// write. It promotes only members of its last set. A group's right to issue sets is a claim, which is numbered too. The
// servers keep five rules:
//
//  1. A primary works only under a set that was issued to this very process ([Server.Take]). It first writes the set
//     into its stream as a record ([Server.Lead]). Nothing that it adds without a set counts for its position
//     ([syncset.Ancestry]). A set ends for good when the process ends or stops being the primary.
//  2. A reply waits until every member has all that the command wrote or saw ([Server.Committed]), because any member
//     may be promoted.
//  3. Each acknowledgement and each answer to a beat grants a lease of a stated length. The primary counts it from when
//     it sent the message that was answered, and serves only while it has a lease from every member ([Server.Admit]).
//     A member counts it from that message's arrival, and leads only when all its grants are over ([Server.Grant]). So
//     a primary's reads end before its successor's writes begin.
//  4. A position never goes back: a replica refuses a full sync that is older than its data, or does not descend from
//     it ([Server.Welcomes]). So redirecting servers can interrupt service, but destroys nothing. The exceptions are a
//     claim that an operator has forced, and writes that the group has told the server to give up ([syncset.Yield]).
//     A replica may also drop the end of its stream for a primary with a later set, if that end has changed no data.
//  5. After pledging to a claim, the server takes no set of a lower claim ([Server.Pledge]). So a group that has the
//     pledge of every member knows that the previous group can promote none of them.
//
// Under appendfsync always, the caller fsyncs the AOF before it sends a record, an acknowledgement or a reply.
type Server struct {
	id Identity
	// min is min-sync-replicas; 0 means asynchronous mode.
	min int
	// servesAlone is sync-serve-alone; see alone.go.
	servesAlone bool
	following   bool
	pledge      syncset.Number
	// bound is when the last lease that this server has granted to a primary ends. The server must not serve as the
	// primary before then.
	bound time.Duration
	// acked is the last acknowledgement that granted a lease.
	acked ack
	// next is an in-sync set that the server has accepted and will lead once the time in bound has passed, or nil.
	next *syncset.Set
	// term is the server's state as the primary of an in-sync set, or nil while it leads none.
	term *term
	// lapsed is when the server noticed that it had no lease, or the constant never. Commands wait for a lease until
	// [Patience] after that time, and then fail.
	lapsed       time.Duration
	gauges       gauges
	primaryTerms primaryTerms

	lease, silence hint
	health         health
	// turnedAt is when the last batch began.
	turnedAt time.Duration
	stalled  ownStall

	// latest is the highest claim under which this process has led a set or acknowledged one.
	latest syncset.Number
	// yielded is the position of a last write that the sentinels have told this server to give up.
	yielded syncset.Position
	// stopped is true while the data id (Identity.Data) is the one restored from the [Mark] file of a clean shutdown.
	stopped bool
}

// New returns the Server of a process that has just started, as a primary without an in-sync set.
func New(id Identity, minReplicas int) *Server {
	return &Server{
		id: id, min: minReplicas, bound: never, lapsed: never, health: newHealth(),
		stalled: ownStall{endedAt: never},
	}
}

// Identity returns the ids by which in-sync sets name this process.
func (s *Server) Identity() Identity { return s.id }

// Rename gives the process another identity, because it has found its data id in its files or has lost data. In-sync
// sets that name the old identity no longer apply to it, so it stops leading.
func (s *Server) Rename(id Identity) {
	s.id, s.stopped = id, false
	s.resign()
}

// SetMin changes min-sync-replicas. With 0 the server stops leading its in-sync set. It still honors the leases that it
// has granted, and its pledge to accept no in-sync set from an earlier sentinel group.
func (s *Server) SetMin(n int) {
	s.min = n
	if n == 0 {
		s.resign()
	}
}

// Follow makes the server a replica, which ends any in-sync set that it leads. Writes whose replies are still withheld
// have an unknown outcome.
func (s *Server) Follow() {
	s.following = true
	s.resign()
}

// Promote makes the server a primary without an order to lead, as REPLICAOF NO ONE does. It then has no in-sync set.
func (s *Server) Promote() { s.following = false }

func (s *Server) resign() {
	s.next, s.term = nil, nil
	s.lapsed = never
	s.gauges = nil
	s.health.standstill = standstill{}
}

// State returns whether the server is a replica, or a primary that leads an in-sync set, waits to lead one, or has
// none.
func (s *Server) State() syncset.State {
	switch {
	case s.following:
		return syncset.Following
	case s.term != nil:
		return syncset.Leading
	case s.next != nil:
		return syncset.Waiting
	default:
		return syncset.Idle
	}
}

// Pledge promises to lead no in-sync set that was issued under an earlier claim (a sentinel group's numbered right to
// issue sets) than the given one. It ignores a claim that is not above every number that the server knows. It drops a
// lower set that the server waits to lead, but not one that it already leads.
func (s *Server) Pledge(claim syncset.Number, d Data) {
	if !claim.Above(s.pledge) || !claim.Above(d.Last.Number) {
		return
	}
	s.pledge = claim
	if s.next != nil && claim.Above(s.next.Number) {
		s.next = nil
	}
}

// Take accepts x as the next in-sync set to lead, if x names this process as its primary and is newer than every set
// that the server knows and than its [Server.Pledge]. On true, the caller stops replicating at once, and asks
// [Server.Due] when to write x into the replication stream.
func (s *Server) Take(x syncset.Set, d Data) bool {
	if s.hasGivenUp(x.Number.Claim(), d) {
		return false
	}
	ours := s.min > 0 && x.Primary().Run == s.id.Run
	newest := x.Number.Above(d.Last.Number) && (s.next == nil || x.Number.Above(s.next.Number))
	if !ours || !newest || !x.Number.Above(s.pledge) {
		return false
	}
	if s.term == nil && s.next == nil {
		s.lapsed = never // Service is about to resume, so let commands wait again instead of refusing them.
		s.beginPrimaryTerm(x, d)
	}
	s.following, s.next = false, &x
	return true
}

// Grant records that this replica is about to grant its primary a lease that ends at until, counted from the arrival of
// the primary's message. The primary counts from the earlier time of sending, so an answer that leaves late extends
// nothing.
func (s *Server) Grant(until time.Duration) { s.bound = max(s.bound, until) }

// Release records the old primary's statement that it has stopped leading the in-sync set numbered ended. If that is
// the last set in this server's data, this server need not wait for the lease that it granted to expire.
func (s *Server) Release(ended syncset.Number, d Data) {
	if ended == d.Last.Number {
		s.bound = never
	}
}

// Due returns the in-sync set that [Server.Take] has accepted, and how long to wait before leading it. ok is false if
// there is none.
func (s *Server) Due(now time.Duration) (x syncset.Set, wait time.Duration, ok bool) {
	if s.next == nil {
		return syncset.Set{}, 0, false
	}
	return *s.next, max(s.bound-now, 0), true
}

// Lead makes the server the primary of the in-sync set that [Server.Due] has returned. The caller has appended that set
// to the replication stream, ending at offset recordEnd, and sends it no earlier than now. Withheld replies keep
// waiting until the new set's members have their writes.
func (s *Server) Lead(recordEnd int64, now time.Duration) {
	s.term, s.next = s.newTerm(*s.next, recordEnd, now), nil
}

// Welcomes reports whether a full sync of the offered data may replace the server's own. The caller keeps its data
// until the whole snapshot has arrived.
func (s *Server) Welcomes(offered, own Data) bool {
	switch {
	case s.min > 0 && own.Damaged:
		// This server's damaged data may be the only copy left, so accept a full sync only from a primary that the sentinels
		// have chosen.
		return offered.Promised() && !offered.Position().Older(own.Noted)
	case s.min == 0 || !own.Promised() || s.hasYielded(own):
		return true
	case own.isPassedOverBy(offered):
		return true
	case s.Diverges(offered, own):
		return false
	case offered.Last.Number != own.Last.Number:
		return offered.Last.Number.Above(own.Last.Number)
	default: // A primary that has left strict mode may have continued from less data than this server has.
		return offered.Promised() && !offered.Position().Older(own.Position())
	}
}

// staysListed is how long a replica keeps its link open after refusing a full sync. It exceeds the one-second interval
// at which sentinels ask a primary for its replicas, so that they discover this one.
const staysListed = 3 * time.Second / 2

// StaysListed returns how long a replica keeps its link open after it has refused a full sync, so that it appears in
// the primary's INFO. Its sentinels may have no other way to learn of this replica: the primary's data may not name
// it, or only by an address that it no longer has.
func (s *Server) StaysListed(offered, own Data) time.Duration {
	mayBeUnknown := offered.Promised() || offered.Last.Number.IsZero()
	if mayBeUnknown && !s.Welcomes(offered, own) {
		return staysListed
	}
	return 0
}

// Diverges reports whether the data offered in a full sync descends from a history that does not include this server's
// last write.
func (s *Server) Diverges(offered, own Data) bool {
	return s.min > 0 && !offered.Ancestry.Includes(offered.Last.Number, s.stake(own))
}

// stake returns the position of the server's last write made under an in-sync set, or zero for none. This server may
// hold the only copy of that write. With min-sync-replicas 0 it refuses no full sync to protect the write, but the
// sentinels still promote no server that lacks it.
func (s *Server) stake(d Data) syncset.Position {
	if !d.Promised() || d.Empty || s.hasYielded(d) {
		return syncset.Position{}
	}
	return d.Ancestry.Position(d.Last.Number, d.written())
}

// hasYielded reports whether the sentinels have told the server to give up the last write in d. Any later write makes
// it false again.
func (s *Server) hasYielded(d Data) bool {
	return !s.yielded.Set.IsZero() && s.yielded == d.Ancestry.Position(d.Last.Number, d.written())
}

// Obey carries out a sentinel's order. taken means that the server has accepted an in-sync set to lead, and the caller
// must proceed as [Server.Take] says. The caller answers the order with [Server.Report].
func (s *Server) Obey(o syncset.Order, d Data) (taken bool) {
	if o.Verb == syncset.Claim {
		s.Pledge(o.Claim, d)
	}
	if o.Verb == syncset.Yield {
		s.yielded = o.Stake
	}
	if o.Verb == syncset.Renew && o.Run == s.id.Run {
		s.id.Data, s.stopped = s.id.Run, false
	}
	return o.Verb == syncset.Lead && s.Take(o.Set, d)
}

// Detaches reports whether the order o makes this replica disconnect from its primary for [syncset.DetachFor]. That is
// as safe as a broken link. A replica whose data already holds a later in-sync set ignores the order as outdated.
func (s *Server) Detaches(o syncset.Order, d Data) bool {
	return o.Verb == syncset.Detach && s.min > 0 && s.following && !d.Last.Number.Above(o.Last)
}

// Report returns the server's answer to a sentinel's order.
func (s *Server) Report(d Data, now time.Duration) syncset.Report {
	r := syncset.Report{
		Run: s.id.Run, Data: s.id.Data, Min: s.min, State: s.State(), Pledge: s.pledge, Last: d.Last, Offset: d.Offset,
		Leased: s.Leased(now), HasAncestry: true, Ancestry: d.Ancestry, Stake: s.stake(d), Damaged: d.Damaged,
		Noted: d.Noted, Unprotected: d.unprotected(), Stopped: s.stopped, Yields: true, TakesHints: true,
		TakesChoice: true, TakesSilence: true, TakesAdvice: true, Pristine: d.Pristine || d.unwritten(),
		ServesAlone: s.servesAlone,
	}
	if s.next != nil {
		r.Next = s.next.Number
	}
	if s.term != nil {
		r.Silent = s.silent(now)
		r.Delays, r.Slow = s.delays(), s.slow(now)
	}
	return r
}
