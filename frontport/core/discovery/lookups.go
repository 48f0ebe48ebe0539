package discovery

import "slices"

// This file notices that a name among the seeds leads elsewhere than it did for an earlier process. That shows even
// if no sentinel answers there, as on a cloned machine that boots before its own fleet.

// Lookups has the ip:ports for each seed and member with a host name, by its host:port.
type Lookups map[string][]string

// Recall takes what Lookups has returned in an earlier process. It is due after Start or Continue.
func (t *Tracker) Recall(earlier Lookups) { t.recalled = earlier }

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
			to = t.recalled[s.String()]
		}
		if to != nil {
			all[s.String()] = to
		}
	}
	return all
}

// hasNewAddress reports whether the name of s leads neither where any name did, nor to a member of the learned fleet.
func (t *Tracker) hasNewAddress(s *source) bool {
	isKnown := func(address string) bool {
		for _, earlier := range t.recalled {
			if slices.Contains(earlier, address) {
				return true
			}
		}
		return t.learned.Lists(address)
	}
	return t.recalled[s.String()] != nil && s.resolved != nil && !slices.ContainsFunc(s.resolved, isKnown)
}
