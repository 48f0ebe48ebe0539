package discovery

import (
	"slices"
	"time"

	"valkey/internal/hosts"
	"valkey/protocol/checkin"
)

// This file decides what a start makes of the fleet that an earlier process has learned. The options may lead elsewhere
// by now: a name has been pointed at a new fleet, or the machine is a clone. So the learned sentinels are not even
// asked until the seeds have had their say.

// weighMemory takes the learned fleet up or gives it up, once the seeds allow that.
func (t *Tracker) weighMemory(now time.Duration) {
	g := &t.group
	answers := func(s *source) bool { return g.isSeed(s) && s.answers() }
	confirms := func(s *source) bool { return answers(s) && s.watches(t.learned) }
	agreeing := count(t.sources, confirms)
	opposing := count(t.sources, answers) - agreeing
	// A name's lookup may take longer, so only its failure shows that it leads nowhere.
	isOverdue := func(s *source) bool { return now-g.beganAt >= succeedAfter && hosts.IsAddress(s.Host) }
	open := count(t.sources, func(s *source) bool { return g.isSeed(s) && s.isUnasked() && !isOverdue(s) })
	switch {
	// If the other seeds are only down, a single stray one may be either a mistake or the first of a new fleet. A wrong
	// guess would misdirect writes, so neither fleet is served until more seeds answer.
	case opposing > agreeing+open && 2*opposing >= len(g.seeds):
		t.givenUp, t.learned = t.learned, nil
		t.isMemoryWrong = true
		*g = group{seeds: g.seeds, beganAt: g.beganAt}
		t.updateSources()
	case t.usesMemory:
	case agreeing >= opposing+open, agreeing > opposing && now-g.beganAt >= startMax:
		t.usesMemory = true
		*g = group{seeds: g.seeds, fleet: *t.learned, beganAt: now}
		// A copy of a fleet may have the same ids, so only the seed knows where its members are.
		if i := slices.IndexFunc(t.sources, func(s *source) bool { return confirms(s) && s.roster.IsCurrent }); i >= 0 {
			g.adopt(t.sources[i])
		}
		t.updateSources()
	}
}

// GivenUp returns the learned fleet that the options no longer lead to, once. Otherwise it returns nil.
func (t *Tracker) GivenUp() (fleet *checkin.Fleet) {
	fleet, t.givenUp = t.givenUp, nil
	return fleet
}

// watches reports whether s is a sentinel of the fleet, and not of another or of a copy. One that is cut off or retired
// may know none of the present servers, so its group counts too. A copy has that as well, but at other addresses.
func (s *source) watches(fleet *checkin.Fleet) bool {
	if s.roster.Group == "" || fleet.Group == "" {
		return s.sharesServer(fleet)
	}
	isSelf := func(m checkin.Member) bool { return m.ID == s.roster.Self }
	isAsLearned := func(m checkin.Member) bool { return isSelf(m) && slices.Contains(fleet.Members, m) }
	hasMoved := fleet.Has(s.roster.Self) && !slices.ContainsFunc(s.roster.Members, isAsLearned)
	return s.roster.Group == fleet.Group && (s.sharesServer(fleet) || !hasMoved && !s.roster.IsCurrent)
}
