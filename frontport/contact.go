package frontport

import (
	"slices"
	"strings"
	"time"

	"valkey/protocol/checkin"
)

// contact is how a front port stands with its sentinels. The follower publishes a new one on each tick.
type contact struct {
	known, reached int
	// isStranded is set once none has been reached for strandedAfter.
	isStranded bool
	// servers are those for the scout to visit.
	servers   []string
	usesTLS   bool
	isCrowded bool
}

// publishContact replaces f.contact.
func (f *follower) publishContact() {
	a, c := &f.allegiance, new(contact)
	c.known = count(f.sources, func(s *source) bool { return !s.hasLeft })
	c.reached = count(f.sources, func(s *source) bool { return s.answers() && a.believes(s) })
	c.isCrowded = slices.ContainsFunc(f.sources, func(s *source) bool { return s.roster.IsCrowded })
	r := f.route.Load()
	if a.fleet.Group != "" {
		c.known = len(a.fleet.Members)
		c.reached = max(c.known-len(a.lost(&a.fleet, f.sources)), min(c.reached, 1))
		c.servers, c.usesTLS = a.fleet.Servers, a.fleet.UsesTLS
	}
	if c.reached > 0 {
		f.reachedAt = time.Now()
	}
	c.isStranded = time.Since(f.reachedAt) >= strandedAfter
	// Without a roster, only kept sessions show whether the primary uses TLS.
	if known := r.support.Load(); c.isStranded && c.servers == nil && known != nil && known.keeps {
		c.servers, c.usesTLS = []string{r.primary}, f.options.SessionTLS != nil
	}
	if before := f.contact.Swap(c); c.isStranded && !before.isStranded {
		f.log.Error().Str("cause", f.troubles()).Msg("No sentinel is in reach, so a failover would not be followed")
	}
}

// review applies the last answers to the allegiance, and logs a change of the members.
func (f *follower) review() {
	a := &f.allegiance
	before := a.fleet
	a.reachesServer = f.port.scout.reachesAny.Load()
	a.review(f.sources, time.Now())
	if a.fleet.Group == before.Group && slices.Equal(a.fleet.Members, before.Members) {
		return
	}
	var addresses []string
	for _, m := range a.fleet.Members {
		addresses = append(addresses, m.Address)
	}
	f.log.Info().Str("group", a.fleet.Group).Strs("sentinels", addresses).Msg("Learned the group's sentinels")
}

// remember keeps the fleet for the next start, if --sentinels does not say the same.
func (f *follower) remember() {
	switch a := &f.allegiance; {
	case !a.isPastStart:
	case a.exceedsSeeds(f.sources):
		f.memory.keep(&a.fleet)
	case count(f.sources, (*source).answers) == len(f.sources):
		f.memory.keep(nil)
	}
}

// checkIn reports to s, which answers when something has changed, or after its hold.
func (f *follower) checkIn(s *source) {
	words := []string{"SENTINEL", "FRONT", f.options.Name, s.roster.Stamp}
	if f.allegiance.believes(s) {
		report := f.port.describe()
		report.LostSentinels = f.allegiance.lost(&s.roster.Fleet, f.sources)
		words = append(words, report.String())
	}
	s.asking, s.askedAt = true, time.Now()
	f.links.Send(s.number, askStamp, [][]string{words})
}

// checkedIn handles the answer to a check-in. After an error, the next tick asks again.
func (f *follower) checkedIn(s *source, stamp string) {
	switch s.asking = false; {
	case stamp == s.roster.Stamp:
		s.view.heardAt = time.Now()
		f.checkIn(s)
	case !strings.HasPrefix(stamp, "-"):
		f.ask(s)
	}
}

// describe returns the report for any sentinel. Any goroutine may call it.
func (f *port) describe() checkin.Report {
	return checkin.Report{
		ID: f.id, Port: f.number, Clients: uint32(f.stats.clients.Load()), KeepsSessions: f.options.KeepSessions,
		IsFormer: f.isFormer.Load(), LostServers: f.scout.lostServers(),
	}
}
