package rehearsal

import (
	"slices"
	"time"

	"valkey/protocol/outlook"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
)

// changes polls the fleet for changes that may invalidate the results of the last failover rehearsal.
type changes struct {
	lookAt time.Duration
	// last has the servers' state as of the last poll. buffer is reused for the next poll, so that polling allocates
	// nothing.
	last, buffer []mark
	// own is Standing.Certificates at the last poll, which changes when this sentinel reloads its certificates.
	own        uint64
	ownExpired bool
	// pending is set if the last poll found a change, for which no rehearsal has been scheduled yet.
	pending bool
}

// mark is a snapshot of everything that connections to a server depend on, as far as a sentinel can see it.
type mark struct {
	server      *observe.Server
	connectedAt time.Duration
	runID       string
	users       string
	changes     uint64
	expired     bool
	isPrimary   bool
	isCandidate bool
	isDown      bool
	disputed    bool

	isDestination bool
}

// settled polls the fleet if that is due. It reports true if the previous poll found a change and this one finds no
// further change. So a series of changes, such as a failover or a new password on each server, triggers only one
// rehearsal.
func (c *changes) settled(f *observe.Fleet) bool {
	if !f.Timer.Due(c.lookAt) {
		return false
	}
	c.lookAt = env.Beat(f.Now, lookEvery)
	f.Timer.At(c.lookAt)
	now := c.buffer[:0]
	for s := range f.Servers {
		if s.Informed() {
			now = append(now, mark{
				server: s, connectedAt: s.UpSince(), runID: s.RunID, users: s.UsersDigest, changes: s.Profile.Changes,
				expired: s.Profile.Expired, isPrimary: s.IsPrimary(), isCandidate: s.Priority != 0, isDown: s.Down(),
				disputed: isDisputed(s), isDestination: IsDestination(s),
			})
		}
	}
	own := &f.Standing
	changed := !slices.Equal(now, c.last) || c.own != own.Certificates || c.ownExpired != own.Expiry.Expired
	c.last, c.buffer = now, c.last
	c.own, c.ownExpired = own.Certificates, own.Expiry.Expired
	settled := c.pending && !changed
	c.pending = changed
	return settled
}

// isDisputed reports whether another sentinel says that it cannot use a server on a new connection.
func isDisputed(s *observe.Server) bool {
	return slices.ContainsFunc(s.Fleet.Peers, func(p *observe.Peer) bool {
		return !p.Down() && slices.Contains(p.Reach.Unreached, outlook.Tag(s.RunID))
	})
}
