package frontsim

import (
	"time"

	"valkey/frontend/absence"
)

// This file has a server's maxclients and maxmemory, around the real rule of package absence.

const (
	maxMemoryBytes = 64 << 20
	// memoryScale is how many bytes of memory a byte of output stands for, so that short messages fill a server.
	memoryScale = 256
)

// room is the account of what a server's sessions take.
type room struct {
	// seated counts the sessions for maxclients, and absent those of them that were cut off at the last review.
	seated, absent int
	// outputBytes is the output that waits in all sessions, and absentBytes the part of the absent ones.
	outputBytes, absentBytes int
	reviewedAt               time.Duration
}

// seat is a session's part of that.
type seat struct {
	// seatedAt is 0 until the greeting has shown whether the session only takes its own place again.
	seatedAt, activeAt, absentAt time.Duration
	isAbsent                     bool
}

func (s *server) hasSeat() bool {
	limit := s.w.shape.maxClients
	return absence.Counted(s.seated, s.absent, limit) < limit
}

// takeSeat reports whether maxclients has room for the session.
func (c *session) takeSeat() bool {
	s := c.server
	if !s.hasSeat() {
		s.w.judgeRefusal(s)
		c.client.wasDismissed = true
		return false
	}
	c.seatedAt = s.w.Now
	s.seated++
	s.noteIfFull()
	return true
}

func (s *server) noteIfFull() {
	if s.seated >= s.w.shape.maxClients {
		s.shard.fullAt = s.w.Now
	}
}

func (c *session) leaveSeat() {
	c.server.noteIfFull()
	c.setAbsent(false)
	c.account(-len(c.output))
	if c.seatedAt != 0 {
		c.server.seated--
	}
}

// account records a change of the session's output.
func (c *session) account(bytes int) {
	c.server.outputBytes += bytes
	if c.isAbsent {
		c.server.absentBytes += bytes
	}
}

func (c *session) setAbsent(isAbsent bool) {
	s := c.server
	switch {
	case isAbsent == c.isAbsent:
	case isAbsent:
		c.absentAt = s.w.Now
		s.absent++
		s.absentBytes += len(c.output)
	default:
		s.absent--
		s.absentBytes -= len(c.output)
	}
	c.isAbsent = isAbsent
}

func (s *server) memory() absence.Memory {
	data := maxMemoryBytes - s.w.shape.freeMemoryBytes
	return absence.Memory{MaxBytes: maxMemoryBytes, CountedBytes: data + (s.outputBytes-s.absentBytes)*memoryScale}
}

// findMemory is called before a write. Beyond maxmemory, a key is evicted for it.
func (s *server) findMemory() {
	if s.memory().CountedBytes > maxMemoryBytes {
		s.w.judgeEviction(s)
	}
}

// reviewAbsence finds out which sessions are absent, and closes those that must give way.
func (s *server) reviewAbsence() {
	settledAt, settledBefore := s.w.Now-absence.Grace, s.reviewedAt-absence.Grace
	if s.absent == 0 {
		settledBefore = settledAt
	}
	s.reviewedAt = s.w.Now
	seats := absence.Seats{Max: s.w.shape.maxClients}
	for _, c := range s.sessions {
		if c.isClosed || c.seatedAt == 0 {
			continue
		}
		c.setAbsent(c.link.isCutOff)
		if c.isAbsent || c.seatedAt <= settledAt {
			seats.Taken++
		}
		if c.seatedAt > settledBefore && c.seatedAt <= settledAt {
			seats.Arrivals++
		}
	}
	if seats.Taken > seats.Max {
		for _, victim := range seats.Victims(s.absentSessions()) {
			s.sessions[victim.ID].evict()
		}
	}
	if memory := s.memory(); !memory.Tolerates(absence.Pile{OwnBytes: s.absentBytes * memoryScale}) {
		for _, victim := range memory.Victims(s.absentSessions()) {
			s.sessions[victim.ID].evict()
		}
	}
}

// absentSessions gives each its index in s.sessions as its ID.
func (s *server) absentSessions() (all []absence.Session) {
	for i, c := range s.sessions {
		if !c.isAbsent {
			continue
		}
		isIdle := len(c.output) == 0 && !c.isOwed && c.blocked == nil && !c.isSubscribed
		all = append(all, absence.Session{
			ID: uint64(i), IsIdle: isIdle, IdleFor: s.w.Now - c.activeAt, AbsentFor: s.w.Now - c.absentAt,
			Holds: absence.Pile{OwnBytes: len(c.output) * memoryScale},
		})
	}
	return all
}

// evict ends a subscriber for good, since its recovery would bring its messages back.
func (c *session) evict() {
	c.forsake()
	if c.isSubscribed {
		c.client.wasDismissed = true
		c.server.message.Condemn(c.key, c.server.shard.offset)
		c.server.publishReceipts()
	}
}

// forsake closes the session so that its front port, if it returns, may recover it.
func (c *session) forsake() {
	k := c.link
	c.server.w.judgeGivingWay(c)
	c.client.severedAt = c.server.w.Now
	k.outbox.Refuse(c.flow.ID())
	c.close()
	if len(k.streams) == 0 {
		k.close()
	}
}
