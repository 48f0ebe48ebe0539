package discovery

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"valkey/protocol/checkin"
	"valkey/protocol/shardlist"
)

// Tracker follows one fleet. Its shell asks the sentinels at Addresses, reports each outcome with Hear, Confirm or
// Lose, calls Tick a few times a second, and forwards clients to Primary.
type Tracker struct {
	group   group
	sources []*source
	primary string
	// wanted is the argument of Want, and chosenFor what that was when the views last yielded primary.
	wanted, chosenFor string
	// reachedAt is when a sentinel was last in reach, or the start.
	reachedAt time.Duration

	// learned is the fleet of an earlier process. It is nil once it has been given up, or this start has led to a primary.
	// usesMemory is set once the group is that fleet.
	learned    *checkin.Fleet
	usesMemory bool
	// recalled is where names led in that process.
	recalled Lookups
	// hasAskedAgain is set by askSeedsAgain.
	hasAskedAgain bool
	// givenUp is the next result of GivenUp.
	givenUp *checkin.Fleet
}

// Answer is what a sentinel says about the primary.
type Answer struct {
	// Primary is a host:port, and Epoch its config epoch.
	Primary string
	Epoch   uint64
	// Shard is the ID of the shard that the primary leads, or "".
	Shard string
	// Shards is the sentinel's list of a cluster's ports, if it was asked for that and has one.
	Shards *shardlist.Ports
	// Roster is empty for a stock or older sentinel.
	Roster checkin.Roster
}

// Start begins with a list of seeds, and with what Memory has returned for that list in an earlier process, if
// anything.
func (t *Tracker) Start(seeds []Address, learned checkin.Fleet, now time.Duration) {
	t.Continue(seeds, checkin.Fleet{}, now)
	if len(learned.Members) > 0 {
		t.learned = &learned
	}
}

// Continue is Start for a reload. It stays with the learned fleet, so that all processes of a front port serve the
// same one. It keeps the answers of the sentinels that are still asked, and the primary until they name another.
func (t *Tracker) Continue(seeds []Address, learned checkin.Fleet, now time.Duration) {
	t.group = group{seeds: seeds, fleet: learned, beganAt: now}
	t.learned = nil
	t.usesMemory = false
	t.reachedAt = cmp.Or(t.reachedAt, now)
	for _, s := range t.sources {
		s.hasLeft = false
	}
	t.updateSources()
}

// Addresses returns where to ask now. Any other call may change that, and a new address is to be asked at once. An
// outcome elsewhere is ignored.
func (t *Tracker) Addresses() (all []Address) {
	for _, s := range t.sources {
		if !s.isShunned {
			all = append(all, s.Address)
		}
	}
	return all
}

// Hear takes an answer from one of Addresses, and reports whether the last outcome there was none.
func (t *Tracker) Hear(at Address, a Answer, now time.Duration) (isNews bool) {
	s := t.source(at)
	if isNews = !s.answers(); isNews {
		s.answersSince = now
	}
	s.view = view{primary: a.Primary, epoch: a.Epoch, shard: a.Shard, heardAt: now}
	s.roster, s.toldAt = a.Roster, now
	s.shards = a.Shards
	t.review(now)
	return isNews
}

// Confirm records that a sentinel stands by its last answer.
func (t *Tracker) Confirm(at Address, now time.Duration) { t.source(at).view.heardAt = now }

// Lose records why one of Addresses gives no answer, and reports whether the last outcome there was no failure.
func (t *Tracker) Lose(at Address, why string, now time.Duration) (isNews bool) {
	s := t.source(at)
	isNews = s.answers() || s.isUnasked()
	s.view.trouble, s.hasFailed = why, true
	t.review(now)
	return isNews
}

// Tick lets time pass.
func (t *Tracker) Tick(now time.Duration) {
	t.review(now)
	t.updateSources()
}

// Primary returns the host:port to forward to, or "" until a sentinel that is believed has named one.
func (t *Tracker) Primary() string { return t.primary }

// Want makes only the answers about the shard with that ID count, or all if it is "". A name is not enough, since a
// sentinel that has missed a shard's removal may still watch it under the name of another, with a higher epoch.
func (t *Tracker) Want(shard string, now time.Duration) {
	if shard != t.wanted {
		t.wanted = shard
		t.review(now)
	}
}

// HasWanted reports whether Primary is that of the wanted shard. Until a sentinel has named that, it is the former one.
func (t *Tracker) HasWanted() bool { return t.primary != "" && t.chosenFor == t.wanted }

// Troubles says why each sentinel names no primary.
func (t *Tracker) Troubles() string {
	var all []string
	for _, s := range t.sources {
		trouble := cmp.Or(s.view.trouble, "is not known to watch this fleet")
		if t.learned != nil && !t.usesMemory && t.hasNewAddress(s) {
			trouble += " (its name has a new address, so the learned sentinels are not asked)"
		}
		all = append(all, "sentinel "+s.String()+": "+trouble)
	}
	return strings.Join(all, "; ")
}

// Fleet returns the last current roster of the group that the tracker follows, or one whose Group is "".
func (t *Tracker) Fleet() checkin.Fleet { return t.group.fleet }

// WasDown reports whether a primary did not answer the sentinels when they last told of it.
func (t *Tracker) WasDown(primary string) bool { return primary == t.group.down }

// Memory returns what to keep for the next start: the fleet, or nil if the seeds say the same. While isKnown is false,
// what was kept earlier should stay.
func (t *Tracker) Memory() (fleet *checkin.Fleet, isKnown bool) {
	switch g := &t.group; {
	case !g.isPastStart:
		return nil, false
	case g.exceedsSeeds(t.sources):
		return new(g.fleet), true
	}
	return nil, count(t.sources, (*source).answers) == len(t.sources)
}

// IsStranger reports whether the sentinel at an address names a primary of another fleet than the one that is served.
func (t *Tracker) IsStranger(at Address) bool {
	s := t.source(at)
	return t.primary != "" && t.group.fleet.Group != "" && s.answers() && !t.group.belongs(s)
}

// LostFrom returns the members in the roster of a sentinel that do not answer. A sentinel that is not believed gets no
// such report.
func (t *Tracker) LostFrom(at Address) (addresses []string, isBelieved bool) {
	s := t.source(at)
	return t.group.lost(&s.roster.Fleet, t.sources), t.group.believes(s)
}

// Contact is how a front port stands with its sentinels.
type Contact struct {
	Known, Reached int
	// IsStranded is set once none has been reached for strandedAfter.
	IsStranded bool
	// IsCrowded is checkin.Roster.IsCrowded of any of them.
	IsCrowded bool
}

// Contact sums up the last outcomes.
func (t *Tracker) Contact(now time.Duration) Contact {
	g := &t.group
	c := Contact{
		Known: count(t.sources, func(s *source) bool { return !s.hasLeft }), Reached: t.reached(),
		IsCrowded: slices.ContainsFunc(t.sources, func(s *source) bool { return s.roster.IsCrowded }),
	}
	if g.fleet.Group != "" {
		c.Known = len(g.fleet.Members)
		c.Reached = max(c.Known-len(g.lost(&g.fleet, t.sources)), min(c.Reached, 1))
	}
	c.IsStranded = now-t.reachedAt >= strandedAfter
	return c
}

func (t *Tracker) reached() int {
	return count(t.sources, func(s *source) bool { return s.answers() && t.group.believes(s) })
}

// source returns a throwaway for an address that is no longer asked.
func (t *Tracker) source(at Address) *source {
	if i := slices.IndexFunc(t.sources, func(s *source) bool { return s.Address == at }); i >= 0 {
		return t.sources[i]
	}
	return &source{hasLeft: true}
}

func (t *Tracker) review(now time.Duration) {
	if t.learned != nil {
		t.weighMemory(now)
	}
	if t.learned != nil && !t.usesMemory {
		return
	}
	t.group.review(t.sources, now)
	// A member that is cut off may name a deposed primary, so its answer waits for the others.
	canChoose := t.group.isPastStart || t.group.newestMember(t.sources) != nil
	views := slices.DeleteFunc(t.group.views(t.sources), func(v view) bool {
		return t.wanted != "" && v.primary != "" && v.shard != t.wanted
	})
	if primary := choose(views, t.primary, now); primary != "" && canChoose {
		t.primary, t.learned = primary, nil
		t.chosenFor = t.wanted
	}
	if t.reached() > 0 {
		t.reachedAt = now
	}
}

// updateSources adds and drops sources, so that there is one for each address of the group.
func (t *Tracker) updateSources() {
	addresses := t.group.addresses(t.sources)
	t.sources = slices.DeleteFunc(t.sources, func(s *source) bool { return !slices.Contains(addresses, s.Address) })
	for _, a := range addresses {
		if !slices.ContainsFunc(t.sources, func(s *source) bool { return s.Address == a }) {
			t.sources = append(t.sources, &source{Address: a, view: view{trouble: unasked}})
		}
	}
	for _, s := range t.sources {
		if s.isShunned = t.group.shuns(s, t.sources); s.isShunned {
			s.view.trouble = "has left the group"
		}
	}
}
