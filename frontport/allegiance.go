package frontport

import (
	"net/netip"
	"slices"
	"time"

	"valkey/internal/hosts"
	"valkey/protocol/checkin"
)

// allegiance decides which group of sentinels a front port follows, and so whom it asks and believes. An address proves
// little, since another fleet may inherit it. A group's id is not enough either: a group can be re-created, and stock
// and older sentinels show none. It reads no clock, and does no I/O.
type allegiance struct {
	// seeds are the addresses of --sentinels.
	seeds []Address
	// fleet is the last current roster of the group. While it has no Group, only the epochs decide.
	fleet checkin.Fleet
	// primary came with fleet, whose Servers lack it while it is down.
	primary string
	// former is the group that some members have left for this one, as by FORCE-NEW-GROUP. It may yet prevail.
	former string

	beganAt time.Time
	// isPastStart is set once the sentinels have had the time to answer, so that the fastest does not decide alone.
	isPastStart bool
	// ledAt is when a current member last answered.
	ledAt time.Time
	// reachesServer is set while one of fleet.Servers takes connections.
	reachesServer bool
}

func (s *source) answers() bool  { return s.view.trouble == "" }
func (s *source) wasHeard() bool { return s.view.primary != "" }

func (a *allegiance) isSeed(s *source) bool { return slices.Contains(a.seeds, s.Address) }

// isMember reports whether the last answer from s came from a sentinel of the group.
func (a *allegiance) isMember(s *source) bool {
	return a.fleet.Has(s.roster.Self) || s.roster.IsCurrent && s.roster.Group == a.fleet.Group
}

// belongs reports whether s watches this fleet, in the group or beside it. The servers in a file may lack the present
// primary, so until a member has answered, any of them counts.
func (a *allegiance) belongs(s *source) bool {
	if !s.wasHeard() {
		return false
	}
	isOurs := func(server string) bool { return server == a.primary || slices.Contains(a.fleet.Servers, server) }
	return a.isMember(s) || isOurs(s.view.primary) || a.ledAt.IsZero() && slices.ContainsFunc(s.roster.Servers, isOurs) ||
		a.former != "" && s.roster.Group == a.former
}

// believes reports whether the view of s counts.
func (a *allegiance) believes(s *source) bool {
	return a.isMember(s) || a.isPastStart && (a.belongs(s) || a.fleet.Group == "" && !s.hasLeft)
}

// views returns the input of choose.
func (a *allegiance) views(sources []*source) (all []view) {
	for _, s := range sources {
		if s.wasHeard() && a.believes(s) || !s.wasHeard() && a.isSeed(s) && !s.hasLeft {
			all = append(all, s.view)
		}
	}
	return all
}

// review draws the conclusions from the sentinels' last answers.
func (a *allegiance) review(sources []*source, now time.Time) {
	a.isPastStart = a.isPastStart || now.Sub(a.beganAt) >= startMax || a.hasHeardEnough(sources)
	switch leader := a.newestMember(sources); {
	case leader != nil:
		a.ledAt = now
		a.update(leader, sources)
	case !a.isPastStart:
	case a.fleet.Group == "":
		a.elect(sources)
	default:
		a.succeed(sources, now)
	}
	for _, s := range sources {
		if s.answers() && a.belongs(s) {
			s.hasLeft = false
		}
	}
}

func (a *allegiance) hasHeardEnough(sources []*source) bool {
	isUnasked := func(s *source) bool { return s.view.trouble == unasked }
	hasMajority := func(s *source) bool { return 2*count(sources, s.agreesWith) > len(sources) }
	return !slices.ContainsFunc(sources, isUnasked) || a.fleet.Group == "" && slices.ContainsFunc(sources, hasMajority)
}

func (s *source) agreesWith(other *source) bool {
	return s.answers() && other.answers() && s.view.primary == other.view.primary
}

// newestMember returns the current member whose roster has come last, or nil.
func (a *allegiance) newestMember(sources []*source) (newest *source) {
	for _, s := range sources {
		if s.answers() && s.roster.IsCurrent && a.isMember(s) && (newest == nil || s.toldAt.After(newest.toldAt)) {
			newest = s
		}
	}
	return newest
}

// update takes the roster of a current member, and notes which addresses the fleet has given up.
func (a *allegiance) update(member *source, sources []*source) {
	before := a.fleet
	a.adopt(member)
	if a.fleet.Group != before.Group {
		a.former = before.Group
	}
	lost := len(a.lost(&a.fleet, sources))
	isWhole, hasMajority := lost == 0, 2*lost < len(a.fleet.Members)
	for _, s := range sources {
		isSpare := !a.fleet.Lists(s.String()) && (before.Lists(s.String()) || isWhole && s.view.trouble != unasked)
		s.hasLeft = s.hasLeft || isSpare || hasMajority && s.answers() && !a.belongs(s)
		s.hadMember = s.hadMember || a.isMember(s)
	}
}

func (a *allegiance) adopt(s *source) {
	servers := a.fleet.Servers
	a.fleet, a.primary = s.roster.Fleet, s.view.primary
	if len(a.fleet.Servers) == 0 { // While all are down, the last ones still identify the fleet.
		a.fleet.Servers = servers
	}
}

// elect picks the first group: one that most of the sentinels are part of, or share their servers with.
func (a *allegiance) elect(sources []*source) {
	for _, s := range sources {
		if !s.answers() || !s.roster.IsCurrent || s.hasLeft {
			continue
		}
		candidate := allegiance{fleet: s.roster.Fleet}
		supports := func(o *source) bool { return candidate.belongs(o) || s.roster.Lists(o.String()) }
		opposes := func(o *source) bool { return o.wasHeard() && !o.hasLeft && !supports(o) }
		if count(sources, supports) > count(sources, opposes) {
			a.adopt(s)
			return
		}
	}
}

// succeed goes over to other sentinels if they have taken the group's place. No current member answers.
func (a *allegiance) succeed(sources []*source, now time.Time) {
	at := slices.IndexFunc(sources, func(s *source) bool { return a.isSuccessor(s, sources, now) })
	if at < 0 {
		return
	}
	s := sources[at]
	a.former, a.primary = "", ""
	if s.roster.IsCurrent {
		a.adopt(s)
		return
	}
	// These sentinels name no members, as after a downgrade, so the addresses that have answered stay.
	members := slices.DeleteFunc(slices.Clone(a.fleet.Members), func(m checkin.Member) bool {
		return !slices.ContainsFunc(sources, func(o *source) bool { return o.wasHeard() && o.String() == m.Address })
	})
	a.fleet = checkin.Fleet{Members: members, Servers: []string{s.view.primary}}
}

func (a *allegiance) isSuccessor(s *source, sources []*source, now time.Time) bool {
	isNew := func(o *source) bool { return s.agreesWith(o) && !o.hasLeft && !a.isMember(o) }
	// A member may have two addresses, so the announced ones and the seeds are counted apart.
	taken := max(count(sources, func(o *source) bool { return isNew(o) && a.fleet.Lists(o.String()) }),
		count(sources, func(o *source) bool { return isNew(o) && a.isSeed(o) && o.hadMember }))
	switch {
	case !isNew(s):
		return false
	case 2*taken > len(a.fleet.Members):
		return true
	case now.Sub(a.ledAt) < succeedAfter || now.Sub(s.answersSince) < succeedAfter:
		return false
	case s.roster.IsCurrent && a.belongs(s):
		return true
	case a.ledAt.IsZero() && a.reachesServer && len(s.roster.Servers) > 0: // The fleet in the file still exists.
		return false
	case slices.ContainsFunc(sources, func(o *source) bool { return o.answers() && a.isMember(o) }):
		return false
	}
	return 2*count(sources, func(o *source) bool { return isNew(o) && a.isSeed(o) }) > len(a.seeds)
}

// lost returns the addresses of the members of fleet that do not answer at any address.
func (a *allegiance) lost(fleet *checkin.Fleet, sources []*source) (addresses []string) {
	// An older sentinel shows no id. At an address that none announces, it is taken for one of the missing.
	nameless := count(sources, func(s *source) bool {
		return s.answers() && s.roster.Self == "" && a.believes(s) && !fleet.Lists(s.String())
	})
	for _, m := range fleet.Members {
		if !slices.ContainsFunc(sources, func(s *source) bool { return s.answers() && a.believes(s) && s.leadsTo(m) }) {
			addresses = append(addresses, m.Address)
		}
	}
	if len(addresses) <= nameless {
		return nil
	}
	return addresses
}

func (s *source) leadsTo(m checkin.Member) bool {
	return s.roster.Self == m.ID || s.roster.Self == "" && s.String() == m.Address
}

// addresses returns the seeds, and the members that do not answer at one of those.
func (a *allegiance) addresses(sources []*source) []Address {
	all := slices.Clone(a.seeds)
	isHere := slices.ContainsFunc(a.seeds, Address.isLoopback)
	for _, m := range a.fleet.Members {
		answers := func(s *source) bool { return a.isSeed(s) && s.answers() && s.roster.Self == m.ID }
		// A loopback address from another machine would lead to a stranger on this one.
		if at := parseAddress(m.Address); !slices.ContainsFunc(sources, answers) && (isHere || !at.isLoopback()) {
			all = append(all, at)
		}
	}
	return all
}

func (a Address) isLoopback() bool {
	ip, err := netip.ParseAddr(a.Host)
	return a.Host == "localhost" || err == nil && ip.IsLoopback()
}

// shuns reports whether s is not worth dialing. A seed that has left is still tried while a member is missing, since
// that may be behind it, and a name may lead elsewhere at any time.
func (a *allegiance) shuns(s *source, sources []*source) bool {
	return s.hasLeft && hosts.IsAddress(s.Host) && a.fleet.Group != "" && !a.fleet.Lists(s.String()) &&
		len(a.lost(&a.fleet, sources)) == 0
}

// exceedsSeeds reports whether a restart would lose something: a member, or the group that tells a stranger.
func (a *allegiance) exceedsSeeds(sources []*source) bool {
	isLearned := func(m checkin.Member) bool {
		return !slices.ContainsFunc(sources, func(s *source) bool {
			return a.isSeed(s) && (s.roster.Self == m.ID || s.String() == m.Address)
		})
	}
	hasLeft := func(s *source) bool { return s.hasLeft }
	return slices.ContainsFunc(a.fleet.Members, isLearned) || a.fleet.Group != "" && slices.ContainsFunc(sources, hasLeft)
}

func count(sources []*source, matches func(*source) bool) (n int) {
	for _, s := range sources {
		if matches(s) {
			n++
		}
	}
	return n
}
