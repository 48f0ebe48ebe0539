package discovery

import (
	"slices"

	"valkey/protocol/checkin"
)

// This file notices that a name among the seeds leads elsewhere than it did for an earlier process. That shows even
// if no sentinel answers there, as on a cloned machine that boots before its own fleet.

// Lookups has the ip:ports for each seed with a host name, by its host:port.
type Lookups map[string][]string

// Recall takes what Lookups has returned in an earlier process. It is due after Start or Continue.
func (t *Tracker) Recall(earlier Lookups) {
	for _, s := range t.sources {
		s.resolvedBefore = earlier[s.String()]
	}
}

// Resolve takes the ip:ports that the name in one of Addresses leads to, if any. It is due before Lose and Tick.
func (t *Tracker) Resolve(at Address, to []string) {
	if len(to) > 0 {
		t.source(at).resolved = slices.Sorted(slices.Values(to))
	}
}

// Lookups returns what to keep with Memory. A start that has served no fleet yet changes nothing in that.
func (t *Tracker) Lookups() Lookups {
	all := Lookups{}
	for _, s := range t.sources {
		to := s.resolved
		if to == nil || t.learned != nil {
			to = s.resolvedBefore
		}
		if to != nil && t.group.isSeed(s) {
			all[s.String()] = to
		}
	}
	return all
}

// hasNewAddress reports whether the name of s leads neither where it did, nor to a member of the learned fleet.
func (s *source) hasNewAddress(learned *checkin.Fleet) bool {
	isKnown := func(address string) bool { return slices.Contains(s.resolvedBefore, address) || learned.Lists(address) }
	return s.resolvedBefore != nil && s.resolved != nil && !slices.ContainsFunc(s.resolved, isKnown)
}
