package strict

import (
	"strings"

	"valkey/protocol/syncset"
	"valkey/server/engine"
)

// Status returns strict mode's fields of INFO, or nil while the mode is off.
func (m *Mode) Status() *engine.StrictStatus {
	if !m.on {
		return nil
	}
	r := m.rules.Report(m.data(), m.now)
	s := &engine.StrictStatus{
		State: string(r.State), Set: r.Last.Number.String(), Members: members(r.Last),
		LeaseMs: m.rules.LeaseLeft(m.now).Milliseconds(), Committed: m.rules.Committed(), Retained: m.retainer.bytes(),
	}
	s.Illness, _ = m.Illness()
	s.Covered = m.rules.AwaitsSuccessor(m.now)
	// Report at least 1 ms: health checks treat 0 as an outage, but a short lease that is renewed late is not one.
	if r.Leased {
		s.LeaseMs = max(s.LeaseMs, 1)
	}
	if !r.Leased && !m.following() {
		why, _ := m.obstacle()
		_, s.Obstacle, _ = strings.Cut(why.Error(), " ")
	}
	return s
}

// members joins the addresses of an in-sync set with commas, the primary's first.
func members(x syncset.Set) string {
	addresses := make([]string, len(x.Members))
	for i, member := range x.Members {
		addresses[i] = member.Address
	}
	return strings.Join(addresses, ",")
}
