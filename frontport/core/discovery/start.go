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
	open := count(t.sources, func(s *source) bool { return g.isSeed(s) && s.isOpen(now-g.beganAt) })
	// A name that has been pointed elsewhere leads somewhere, even if nobody names a primary there yet.
	unsettled := open + count(t.sources, func(s *source) bool { return !s.answers() && t.hasNewAddress(s) })
	// A few addresses pass to another fleet by chance, and a survivor of this fleet can look like a stranger.
	areStrays := unsettled == 0
	switch {
	case opposing > agreeing+open && 2*opposing >= len(g.seeds):
		t.givenUp, t.learned = t.learned, nil
		*g = group{seeds: g.seeds, beganAt: g.beganAt}
		t.updateSources()
	case t.usesMemory && !t.hasAskedAgain && agreeing == 0 && t.hasLateAnswer():
		t.askSeedsAgain(now)
	case t.usesMemory:
	case agreeing >= opposing+unsettled, agreeing > opposing && now-g.beganAt >= startMax, areStrays:
		t.usesMemory = true
		*g = group{seeds: g.seeds, fleet: *t.learned, beganAt: now}
		// A copy of a fleet may have the same ids, so only the seed knows where its members are.
		knowsMembers := func(s *source) bool { return confirms(s) && s.roster.IsCurrent && !s.wasLeftBy(t.learned) }
		if i := slices.IndexFunc(t.sources, knowsMembers); i >= 0 {
			g.adopt(t.sources[i])
		}
		t.updateSources()
	}
}

// isOpen reports whether a seed has yet to say where it leads, so long after the start. A name that denies the login
// leads somewhere, perhaps to the fleet that is meant.
func (s *source) isOpen(waited time.Duration) bool {
	if hosts.IsAddress(s.Host) {
		return s.isUnasked() && waited < addressWait
	}
	return s.isUnasked() && waited < nameWait || s.deniesLogin()
}

// hasLateAnswer reports whether a learned sentinel answers that did not at first.
func (t *Tracker) hasLateAnswer() bool {
	g := &t.group
	return slices.ContainsFunc(t.sources, func(s *source) bool {
		return !g.isSeed(s) && s.answers() && (s.hasFailed || s.answersSince-g.beganAt >= lateAnswerMin)
	})
}

// askSeedsAgain discards the seeds' failures, and waits for them once more. They may have failed only because this
// machine had no network yet. A learned address would then answer before a name is looked up.
func (t *Tracker) askSeedsAgain(now time.Duration) {
	t.group = group{seeds: t.group.seeds, beganAt: now}
	t.usesMemory, t.hasAskedAgain = false, true
	t.updateSources()
	for _, s := range t.sources {
		if !s.answers() {
			s.view.trouble = unasked
		}
	}
}

// GivenUp returns the learned fleet that the options no longer lead to, once. Otherwise it returns nil. The shell
// must forget that fleet before it serves a client, or a reload would return to it.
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
	if s.roster.Group != fleet.Group {
		return s.wasLeftBy(fleet)
	}
	isSelf := func(m checkin.Member) bool { return m.ID == s.roster.Self }
	isAsLearned := func(m checkin.Member) bool { return isSelf(m) && slices.Contains(fleet.Members, m) }
	hasMoved := fleet.Has(s.roster.Self) && !slices.ContainsFunc(s.roster.Members, isAsLearned)
	return s.sharesServer(fleet) || !hasMoved && !s.roster.IsCurrent
}

// wasLeftBy reports whether s is outside the fleet's group, but its roster still lists one of that group's members.
// FORCE causes that, since it moves the survivor into a new group.
func (s *source) wasLeftBy(fleet *checkin.Fleet) bool {
	return fleet.Group != "" && s.roster.Group != fleet.Group && !fleet.Has(s.roster.Self) && s.sharesMember(fleet)
}
