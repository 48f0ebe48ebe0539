package discovery

import (
	"slices"
	"time"

	"valkey/internal/hosts"
	"valkey/protocol/checkin"
)

// group is the group of sentinels that a front port follows, and so decides whom it asks and believes.
type group struct {
	// seeds are the addresses of --sentinels.
	seeds []Address
	// fleet is the last current roster of the group. While it has no Group, only the epochs decide.
	fleet checkin.Fleet
	// primary came with fleet, whose Servers lack it while it is down.
	primary string
	// down is the last primary that its roster has lacked, until a roster has it again.
	down string
	// former is the group that some members have left for this one, as by FORCE-NEW-GROUP. It may yet prevail.
	former string

	beganAt time.Duration
	// isPastStart is set once the sentinels have had the time to answer, so that the fastest does not decide alone.
	isPastStart bool
	// ledAt is when a current member last answered.
	ledAt time.Duration
}

func (g *group) isSeed(s *source) bool { return slices.Contains(g.seeds, s.Address) }

// isMember reports whether the last answer from s came from a sentinel of the group.
func (g *group) isMember(s *source) bool {
	return g.fleet.Has(s.roster.Self) || s.roster.IsCurrent && s.roster.Group == g.fleet.Group
}

// belongs reports whether s watches this fleet, in the group or beside it.
func (g *group) belongs(s *source) bool {
	namesOurServer := s.view.primary == g.primary ||
		slices.Contains(g.fleet.Servers, s.view.primary) && s.view.primary != g.fleet.WayBack
	isOfFormerGroup := g.former != "" && s.roster.Group == g.former
	return s.wasHeard() && (g.isMember(s) || namesOurServer || isOfFormerGroup)
}

// believes reports whether the view of s counts.
func (g *group) believes(s *source) bool {
	return g.isMember(s) || g.isPastStart && (g.belongs(s) || g.fleet.Group == "" && !s.hasLeft)
}

// views returns the input of choose.
func (g *group) views(sources []*source) (all []view) {
	for _, s := range sources {
		if s.wasHeard() && g.believes(s) || !s.wasHeard() && g.isSeed(s) && !s.hasLeft {
			all = append(all, s.view)
		}
	}
	return all
}

// review draws the conclusions from the sentinels' last answers.
func (g *group) review(sources []*source, now time.Duration) {
	g.isPastStart = g.isPastStart || now-g.beganAt >= startMax || g.hasHeardEnough(sources)
	switch leader := g.newestMember(sources); {
	case leader != nil:
		g.ledAt = now
		g.update(leader, sources)
	case !g.isPastStart:
	case g.fleet.Group == "":
		g.elect(sources)
	default:
		g.succeed(sources, now)
	}
	for _, s := range sources {
		if s.answers() && g.belongs(s) {
			s.hasLeft = false
		}
	}
}

func (g *group) hasHeardEnough(sources []*source) bool {
	hasMajority := func(s *source) bool { return 2*count(sources, s.agreesWith) > len(sources) }
	hasAskedAll := !slices.ContainsFunc(sources, (*source).isUnasked)
	return hasAskedAll || g.fleet.Group == "" && slices.ContainsFunc(sources, hasMajority)
}

// newestMember returns the current member whose roster has come last, or nil.
func (g *group) newestMember(sources []*source) (newest *source) {
	for _, s := range sources {
		if s.answers() && s.roster.IsCurrent && g.isMember(s) && (newest == nil || s.toldAt > newest.toldAt) {
			newest = s
		}
	}
	return newest
}

// update takes the roster of a current member, and notes which addresses the fleet has given up.
func (g *group) update(member *source, sources []*source) {
	before := g.fleet
	g.adopt(member)
	if g.fleet.Group != before.Group {
		g.former = before.Group
	}
	lost := len(g.lost(&g.fleet, sources))
	isWhole, hasMajority := lost == 0, 2*lost < len(g.fleet.Members)
	for _, s := range sources {
		isSpare := !g.fleet.Lists(s.String()) && (before.Lists(s.String()) || isWhole && !s.isUnasked())
		s.hasLeft = s.hasLeft || isSpare || hasMajority && s.answers() && !g.belongs(s)
		s.hadMember = s.hadMember || g.isMember(s)
	}
}

func (g *group) adopt(s *source) {
	servers := g.fleet.Servers
	g.fleet, g.primary = s.roster.Fleet, s.view.primary
	if !slices.Contains(g.fleet.Servers, g.primary) {
		g.down = g.primary
	} else if slices.Contains(g.fleet.Servers, g.down) {
		g.down = ""
	}
	if len(g.fleet.Servers) == 0 { // While all are down, the last ones still identify the fleet.
		g.fleet.Servers = servers
	}
}

// elect picks the first group: one that most of the sentinels are part of, or share their servers with.
func (g *group) elect(sources []*source) {
	for _, s := range sources {
		if !s.answers() || !s.roster.IsCurrent || s.hasLeft {
			continue
		}
		candidate := group{fleet: s.roster.Fleet}
		supports := func(o *source) bool {
			return candidate.isMember(o) || o.sharesServer(&candidate.fleet) || s.roster.Lists(o.String())
		}
		opposes := func(o *source) bool { return o.wasHeard() && !o.hasLeft && !supports(o) }
		if count(sources, supports) > count(sources, opposes) {
			g.adopt(s)
			return
		}
	}
}

// succeed goes over to other sentinels if they have taken the group's place. No current member answers.
func (g *group) succeed(sources []*source, now time.Duration) {
	at := slices.IndexFunc(sources, func(s *source) bool { return g.isSuccessor(s, sources, now) })
	if at < 0 {
		return
	}
	s := sources[at]
	g.former, g.primary = "", ""
	if s.roster.IsCurrent {
		g.adopt(s)
		return
	}
	// These sentinels name no members, as after a downgrade, so the addresses that have answered stay.
	members := slices.DeleteFunc(slices.Clone(g.fleet.Members), func(m checkin.Member) bool {
		return !slices.ContainsFunc(sources, func(o *source) bool { return o.wasHeard() && o.String() == m.Address })
	})
	g.fleet = checkin.Fleet{Members: members, Servers: []string{s.view.primary}}
}

func (g *group) isSuccessor(s *source, sources []*source, now time.Duration) bool {
	isNew := func(o *source) bool { return s.agreesWith(o) && !o.hasLeft && !g.isMember(o) }
	// A member may have two addresses, so the announced ones and the seeds are counted apart.
	taken := max(count(sources, func(o *source) bool { return isNew(o) && g.fleet.Lists(o.String()) }),
		count(sources, func(o *source) bool { return isNew(o) && g.isSeed(o) && o.hadMember }))
	switch {
	case !isNew(s):
		return false
	case 2*taken > len(g.fleet.Members):
		return true
	case now-max(g.ledAt, s.answersSince) < succeedAfter:
		return false
	case s.roster.IsCurrent && g.belongs(s):
		return true
	case slices.ContainsFunc(sources, func(o *source) bool { return o.answers() && g.isMember(o) }):
		return false
	}
	return 2*count(sources, func(o *source) bool { return isNew(o) && g.isSeed(o) }) > len(g.seeds)
}

// lost returns the addresses of the members of fleet that do not answer at any address.
func (g *group) lost(fleet *checkin.Fleet, sources []*source) (addresses []string) {
	// An older sentinel shows no id. At an address that none announces, it is taken for one of the missing.
	nameless := count(sources, func(s *source) bool {
		return s.answers() && s.roster.Self == "" && g.believes(s) && !fleet.Lists(s.String())
	})
	for _, m := range fleet.Members {
		if !slices.ContainsFunc(sources, func(s *source) bool { return s.answers() && g.believes(s) && s.leadsTo(m) }) {
			addresses = append(addresses, m.Address)
		}
	}
	if len(addresses) <= nameless {
		return nil
	}
	return addresses
}

// addresses returns the seeds, and the members that do not answer at one of those.
func (g *group) addresses(sources []*source) []Address {
	all := slices.Clone(g.seeds)
	isHere := slices.ContainsFunc(g.seeds, Address.isLoopback)
	for _, m := range g.fleet.Members {
		answers := func(s *source) bool { return g.isSeed(s) && s.answers() && s.roster.Self == m.ID }
		// A loopback address from another machine would lead to a stranger on this one.
		if at := parseAddress(m.Address); !slices.ContainsFunc(sources, answers) && (isHere || !at.isLoopback()) {
			all = append(all, at)
		}
	}
	return all
}

// shuns reports whether s is not worth dialing. A seed that has left is still tried while a member is missing, since
// that may be behind it, and a name may lead elsewhere at any time.
func (g *group) shuns(s *source, sources []*source) bool {
	return s.hasLeft && hosts.IsAddress(s.Host) && g.fleet.Group != "" && !g.fleet.Lists(s.String()) &&
		len(g.lost(&g.fleet, sources)) == 0
}

// exceedsSeeds reports whether a restart would lose something: a member, or the group that tells a stranger.
func (g *group) exceedsSeeds(sources []*source) bool {
	isLearned := func(m checkin.Member) bool {
		return !slices.ContainsFunc(sources, func(s *source) bool {
			return g.isSeed(s) && (s.roster.Self == m.ID || s.String() == m.Address)
		})
	}
	hasLeft := func(s *source) bool { return s.hasLeft }
	return slices.ContainsFunc(g.fleet.Members, isLearned) || g.fleet.Group != "" && slices.ContainsFunc(sources, hasLeft)
}
