package frontport

import (
	"slices"
	"strings"
	"time"

	"valkey/frontport/core/discovery"
	"valkey/frontport/core/paths"
	"valkey/protocol/checkin"
)

// publishContact replaces f.contact, and tells the prober.
func (f *follower) publishContact() {
	c, fleet := new(f.tracker.Contact(f.port.now())), f.tracker.Fleet()
	scene := f.scene(c, &fleet)
	if f.isRemoved {
		scene = scene.OfRemovedShard(f.tracker.WasDown(scene.Primary))
	}
	f.port.prober.follow(scene)
	if before := f.contact.Swap(c); c.IsStranded && !before.IsStranded && !f.awaitsFirstList() {
		f.log.Error().Str("cause", f.tracker.Troubles()).Msg("No sentinel is in reach, so a failover would not be followed")
	}
	if learned := f.tracker.GivenUp(); learned != nil {
		f.memory.forget()
		f.log.Warn().Str("learned_group", learned.Group).Strs("learned_servers", learned.Servers).
			Msg("--sentinels leads to another fleet than the one that was learned earlier; serving the one that it leads to")
	}
	f.logMembers(fleet)
}

func (f *follower) scene(c *discovery.Contact, fleet *checkin.Fleet) paths.Scene {
	r, config := f.route.Load(), f.tls.Load()
	s := paths.Scene{
		Primary: r.primary, IsStranded: c.IsStranded, IsCrowded: c.IsCrowded, LacksMajority: 2*c.Reached <= c.Known,
	}
	switch {
	case fleet.Group != "":
		s.Servers = fleet.Servers
		s.UsesTLS = fleet.UsesTLS || f.options.SessionTLS != nil // Kept sessions use it even if the servers do not.
	case r.keepsSessions(): // Without a roster, only that shows whether the primary uses TLS.
		s.UsesTLS = f.options.SessionTLS != nil
	default:
		return s
	}
	s.CanAsk = !s.UsesTLS || config != nil && len(config.Certificates) > 0
	return s
}

// logAnswer logs the first answer of a row.
func (f *follower) logAnswer(sentinel Address, primary string) {
	if f.tracker.IsStranger(sentinel) {
		f.log.Warn().Stringer("sentinel", sentinel).Str("its_primary", primary).
			Msg("A sentinel watches another fleet; this front port stays with its own until it is restarted")
	} else if f.port.distance == 0 {
		f.log.Info().Stringer("sentinel", sentinel).Msg("A sentinel names the primary")
	}
}

// logMembers logs a change of the group or its members.
func (f *follower) logMembers(fleet checkin.Fleet) {
	if fleet.Group == f.logged.Group && slices.Equal(fleet.Members, f.logged.Members) {
		return
	}
	f.logged = fleet
	var addresses []string
	for _, m := range fleet.Members {
		addresses = append(addresses, m.Address)
	}
	f.log.Info().Str("group", fleet.Group).Strs("sentinels", addresses).Msg("Learned the group's sentinels")
}

// remember keeps the fleet for the next start.
func (f *follower) remember() {
	if f.port.distance > 0 {
		return
	}
	switch fleet, isKnown := f.tracker.Memory(); {
	case fleet != nil:
		f.memory.keep(&learning{Fleet: *fleet, Lookups: f.tracker.Lookups()})
	case isKnown:
		f.memory.keep(nil)
	}
}

// checkIn reports to s, which answers when something has changed, or after its hold.
func (f *follower) checkIn(s *source) {
	words := []string{"SENTINEL", "FRONT", s.asked.Name, s.roster.Stamp}
	if lost, isBelieved := f.tracker.LostFrom(s.Address); isBelieved && f.port.isPortOf(s.asked) {
		report := f.port.describe()
		report.LostSentinels = lost
		words = append(words, report.String())
	}
	s.asking, s.askedAt = true, time.Now()
	s.isCheckingIn = true
	f.links.Send(s.number, askStamp, [][]string{words})
}

// checkedIn handles the answer to a check-in. After an error, the next tick asks again.
func (f *follower) checkedIn(s *source, stamp string) {
	s.isCheckingIn = false
	switch s.asking = false; {
	case stamp == s.roster.Stamp && !f.awaitsShards(s):
		f.tracker.Confirm(s.Address, f.port.now())
		f.checkIn(s)
	case !strings.HasPrefix(stamp, "-"):
		f.ask(s)
	}
}

// describe returns the report for any sentinel. Any goroutine may call it.
func (f *port) describe() checkin.Report {
	r := checkin.Report{
		ID: f.id, Port: f.number, Clients: uint32(f.stats.clients.Load()), KeepsSessions: f.options.KeepSessions,
		IsFormer: f.isFormer.Load(), LostServers: f.prober.lostServers(), HasServed: f.stats.hasServed.Load(),
		// Clients that came before the move began are relayed.
		CarriesMove: f.options.KeepSessions && f.stats.relayed.Load() == 0,
	}
	if f.cluster != nil {
		r.Cluster = new(*f.cluster.report.Load())
		r.Cluster.IsClosed = f.isClosed.Load()
	}
	if f.follower.isMoving.Load() {
		r.Reached = f.prober.reachedServers()
		r.HasAnonymous = f.hasAnonymous()
	}
	return r
}
