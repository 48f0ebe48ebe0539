package server

import (
	"time"

	"valkey/internal/clock"
	"valkey/server/engine/change"
	"valkey/server/engine/observe"
	"valkey/server/primary/core"
)

// before begins a batch of an event loop. The caller holds the engine lock.
func (s *Server) before() {
	s.leaseCheckedNs = s.engine.Front.LastNs
	s.strict.Begin()
	if s.failover.State() != core.WaitingForSync && s.shutdown.UntilMs == 0 && !s.shutdown.Done {
		s.primary.Archivers.Stamp()
	}
	if o := &s.engine.Observers; o.WantAnnouncements() {
		o.Announce(observe.Announcement{Kind: observe.BatchBegins})
	}
}

// leaseCheckLasts is how long a batch runs on one check of the lease.
const leaseCheckLasts = 20 * time.Millisecond

// recheckLease is called after each command. A long command or a stall may have got the primary replaced, and a write
// in the rest of the batch would then cost it a full sync.
func (s *Server) recheckLease() {
	if s.engine.Front.LastNs-s.leaseCheckedNs >= int64(leaseCheckLasts) {
		s.leaseCheckedNs = s.engine.Front.LastNs
		s.strict.Recheck()
	}
}

// after ends a batch, under the engine lock: it lets every part of the server react to what has changed. nextMs is the
// earliest time at which some part must run again, or 0 for none. more reports that the engine has work left right now.
func (s *Server) after() (nextMs clock.Instant, more bool) {
	var busMs clock.Instant
	if s.cluster != nil { // The cluster goes first, as it may change the role or end a pause.
		busMs = s.cluster.Tend(s.engine.Now())
		s.followRole()
	}
	nextMs, more = s.engine.After()
	now := s.engine.Now()
	if e := s.engine; e.Config.Maxmemory > 0 {
		s.heap.follow(now, e.Front.ClientMemory()-e.Store.Leased(), int(e.Config.Maxmemory))
	}
	if d := &s.shutdown; d.Done || d.UntilMs != 0 || d.signal.Load() != 0 {
		s.strict.Conclude()
		s.primary.Archivers.Hurry()
	}
	sessionsMs := s.sessions.Step(now)
	s.replica.Synced(s.storage.Appender.Durable())
	// A FAILOVER with a timeout suppresses PINGs to replicas, or its target would never catch up.
	quiet := s.failover.EndMs > 0 && !s.engine.Changes.Allows(change.Heartbeat)
	handingOver := s.failover.State() == core.WaitingForSync
	for _, ms := range [...]clock.Instant{
		s.stepShard(now), s.stepMover(now), s.stepFailover(now), s.stepTakeover(now), s.strict.Step(now, handingOver),
		s.users.Step(now), s.stepStrays(now),
		s.primary.Feed(now, quiet), s.storage.Saver.SaveIfDue(now), s.shutdownCron(now),
		s.storage.Appender.TendLog(now), busMs,
		sessionsMs,
	} {
		if ms > 0 && (nextMs == 0 || ms < nextMs) {
			nextMs = ms
		}
	}
	s.storage.Appender.EndBatch(s.strict.GuardsDisk())
	return nextMs, more
}

// tickBy wakes the first loop if its next tick is later than nextMs, or if more is set. Both are results of after.
func (s *Server) tickBy(nextMs clock.Instant, more bool) {
	if more || nextMs > 0 && nextMs < s.nextTickMs {
		s.nextTickMs = nextMs
		s.loops.Wake()
	}
}

// endBatch does the end-of-batch work for a batch that ran outside the event loops, on the goroutine that ran it.
// Waking a loop for that would cost more than a small batch does.
func (s *Server) endBatch() {
	s.before()
	s.tickBy(s.after())
}

// batch runs do under the engine lock, like Storage.Locked. But it does the end-of-batch work itself, instead of waking
// an event loop for that. It suits small, frequent batches.
func (s *Server) batch(do func()) {
	s.storage.Appender.Lock(false)
	do()
	s.endBatch()
	s.storage.Appender.Release()
	s.storage.Appender.Commit()
}

// endBusy releases, at exit, the goroutines that wait for a suspended command, which will never finish.
func (s *Server) endBusy() {
	s.engine.Lock()
	defer s.engine.Unlock()
	s.engine.EndBusy()
}
