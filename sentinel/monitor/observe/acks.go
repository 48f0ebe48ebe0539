package observe

import (
	"slices"
	"time"

	"valkey/protocol/outlook"
	"valkey/sentinel/ledger"
)

// ackPatience is how long a replica may owe an acknowledgement and still be in sync. It sends one every second.
const ackPatience = 3 * time.Second

// ack is what a server's INFO shows of the last acknowledgement from one of its online replicas.
type ack struct {
	from   ledger.Addr
	offset uint64
	age    time.Duration
	// behindSince is when INFO first showed this offset below the server's own; 0 if it is not below.
	behindSince time.Duration
}

// trackAcks notes since when each replica of s has stood still. before is from the previous INFO.
func (s *Server) trackAcks(before []ack) {
	for n := range s.acks {
		a := &s.acks[n]
		if a.offset >= s.ReplOffset {
			continue
		}
		a.behindSince = s.InfoAt
		stoodThere := func(b ack) bool { return b.from == a.from && b.offset == a.offset && b.behindSince != 0 }
		if i := slices.IndexFunc(before, stoodThere); i >= 0 {
			a.behindSince = before[i].behindSince
		}
	}
}

// Unheard reports whether the acknowledgements of s had stopped reaching the primary at its last INFO, and s has
// received nothing newer. Both ends call such a link up until repl-timeout.
func (s *Server) Unheard() bool {
	primary := s.Fleet.Current()
	return slices.ContainsFunc(primary.acks, func(a ack) bool {
		return a.age > ackPatience && s.Offset <= primary.ReplOffset && s.Fleet.Same(a.from, s.Addr)
	})
}

// AcknowledgesUnseen reports whether s still acknowledges the primary's stream, for at least lasts after it last
// answered this sentinel's INFO. Being listed proves less: a dead replica stays in the list until repl-timeout.
func (s *Server) AcknowledgesUnseen(lasts time.Duration) bool {
	primary := s.Fleet.Current()
	return slices.ContainsFunc(primary.acks, func(a ack) bool {
		isLater := primary.InfoAsked-a.age >= max(s.InfoAt, s.Met)+lasts
		return isLater && a.age <= ackPatience && s.Fleet.Same(a.from, s.Addr)
	})
}

// Stuck reports whether s keeps acknowledging the same offset although the primary has sent more. The link works then,
// so the fault is the replica's own, and another primary would not mend it.
func (s *Server) Stuck() bool {
	primary := s.Fleet.Current()
	return slices.ContainsFunc(primary.acks, func(a ack) bool {
		repeated := a.behindSince != 0 && a.age <= ackPatience && primary.InfoAsked-a.age > a.behindSince+ackPatience
		return repeated && s.Offset == a.offset && s.Fleet.Same(a.from, s.Addr)
	})
}

// Streams reports whether s is a replica whose link is up and in use.
func (s *Server) Streams() bool { return s.Role == RoleReplica && s.LinkUp && !s.Unheard() }

// FedAt returns when the replica s last received anything from its primary, or lost its link.
func (s *Server) FedAt() time.Duration { return s.InfoAt - max(s.LinkDown, s.linkIdle) }

// CouldResumeFrom reports whether the backlog of source has all that the replica s lacks, so that s would need no full
// sync to follow it.
func (s *Server) CouldResumeFrom(source *Server) bool {
	hasPosition := s.Role == RoleReplica && !s.Loading && s.Offset != 1 // INFO shows 1 for an unknown offset.
	precedesFork := s.ReplID == source.ReplID2 && int64(s.Offset) < source.ForkOffset
	return hasPosition && (s.ReplID == source.ReplID || precedesFork) && s.Offset+1 >= source.backlogStart
}

// OutlastsDisk reports whether the replica s refuses PING for its failed disk, but runs and goes on replicating.
func (s *Server) OutlastsDisk() bool {
	refusesPing := s.Up() && s.LastPong > s.LastGood && s.Fleet.Now-s.LastPong <= contactFresh*s.Fleet.Timings.PingPeriod
	goesOn := s.Profile.Refusal == outlook.DiskError && s.Profile.IgnoresDisk || s.RecentIllness().IsDiskError()
	return refusesPing && s.Role == RoleReplica && goesOn
}
