package frontsim

import (
	"slices"
	"time"
)

// standing is the truth about one port of a front port's process, from which the checkers take their premises. It is
// derived from machines, paths and packets, and never from what the process believes.
type standing struct {
	of *servicePort
	// fleet is the one that the process forwards to. Before that, it is the one that it should choose.
	fleet     *fleet
	hasChosen bool
	chosenAt  time.Duration
	// shard is the one of fleet that is agreed for the port. Without a current sentinel, it is the one last told of.
	shard *shard
	// replacedAt is when that last took the place of another shard of the fleet, or 0.
	replacedAt time.Duration
	// removalNewsAt is when the port could first have learned that shard has been removed, or 0.
	removalNewsAt time.Duration
	// mayHangUp is set from the port's first trouble since then, until it is told of a new shard.
	mayHangUp bool
	// option is the fleet that the options have led to ever since the start, or nil.
	option *fleet
	// learned is the fleet that the front port had been told of before the start, or nil.
	learned *fleet
	// told is the primary that the fleet's sentinels have last named to the process, in toldEpoch.
	told      *server
	toldEpoch uint64
	// news is kept only for the first port of a cluster, oldest first.
	news []news

	// severedAt is when its flows were last reset, or closed by a crash, or it was told of another primary.
	severedAt time.Duration
	// switchedAt is when it last went over to another fleet, or 0.
	switchedAt time.Duration
	// outages are the times in which no packet passed between it and the primary, one way or both.
	outages history
	// wayless are the times in which it had no primary that would run its clients' requests.
	wayless history
	// unwelcome are the times in which it could not have begun a session. They include wayless.
	unwelcome history
	// troubled are the times in which anything but a failover was wrong with it or with its paths.
	troubled history
	// hindered is like troubled, but with failovers, and without the loss of full-sized packets.
	hindered history
	stalled  history
	// refused are the times in which the servers refused its certificate.
	refused history
	// orphaned are the times in which it reached no current sentinel of its fleet.
	orphaned history

	// clients and links are its connections to either side. They may have closed ones until the next look.
	clients []*connection
	links   []*socket
	// dials has the times of the recent dials.
	dials []time.Duration
}

// span is a stretch of time. It ends at forever while it lasts.
type span struct{ from, to time.Duration }

const forever = 1000 * time.Hour

// history lists the spans in which a condition held, oldest first.
type history []span

func (h *history) set(holds bool, now time.Duration) {
	switch {
	case holds && !h.holds():
		*h = append(*h, span{now, forever})
	case !holds && h.holds():
		(*h)[len(*h)-1].to = now
	}
}

func (h *history) holds() bool { return len(*h) > 0 && (*h)[len(*h)-1].to == forever }

// heldFor returns for how long the condition has held now, or 0.
func (h *history) heldFor(now time.Duration) time.Duration {
	if !h.holds() {
		return 0
	}
	return now - (*h)[len(*h)-1].from
}

// freeFor returns for how long the condition has not held.
func (h *history) freeFor(now time.Duration) time.Duration {
	if len(*h) == 0 {
		return now
	}
	return max(now-(*h)[len(*h)-1].to, 0)
}

// within returns for how much of a span the condition held.
func (h *history) within(s span) (total time.Duration) {
	for _, each := range *h {
		total += max(min(each.to, s.to)-max(each.from, s.from), 0)
	}
	return total
}

func newStanding(r *servicePort) standing {
	p := r.port
	s := standing{of: r, option: p.optionsLeadTo(), fleet: r.w.fleets[0]}
	if len(p.told) > 0 {
		s.fleet, s.learned = p.told[0].fleet, p.told[0].fleet
	}
	if r.distance > 0 { // A further port must stay with the fleet of the first.
		first := r.first()
		s = standing{
			of: r, fleet: r.w.byAddress[first.tracker.Primary()].shard.fleet, hasChosen: true, chosenAt: r.w.Now,
			orphaned: slices.Clone(first.standing.orphaned),
		}
	}
	s.shard = s.fleet.layout().behind(r.distance)
	s.mayHangUp = s.shard == nil || s.shard.isRemoved
	if s.shard == nil { // The list in force is still that of the former fleet, which had more ports.
		s.shard = r.first().standing.shard
	}
	s.disturb()
	return s
}

// optionsLeadTo returns the fleet of the current sentinels that answer at --sentinels, or nil if none does.
func (p *frontPort) optionsLeadTo() *fleet {
	for _, seed := range p.seeds {
		if s := p.machine.resolve(seed.Host).sentinel; s.answers(p.machine) && s.isCurrent() {
			return s.fleet
		}
	}
	return nil
}

// disturb records a fault that takes no time.
func (s *standing) disturb() {
	s.troubled.set(true, s.of.w.Now)
	s.hindered.set(true, s.of.w.Now)
}

// hear records a sentinel's answer.
func (s *standing) hear(from *sentinel, v *view) {
	if from.fleet != s.fleet {
		return
	}
	if s.isNews(v) && !s.isAboutOther(v) {
		s.severedAt = s.of.w.Now
		s.told, s.toldEpoch = v.primary, v.epoch
	}
	if from.isCurrent() && s.of.distance == 0 {
		r, members := s.of, slices.Clone(from.fleet.sentinels)
		r.After(time.Second, func() { r.port.told = members })
	}
}

// isAboutOther reports whether v is about a shard that has never had the port, as a vacant port hears.
func (s *standing) isAboutOther(v *view) bool {
	hasPort := func(l *layout) bool { return l.behind(s.of.distance) == v.primary.shard }
	return !slices.ContainsFunc(s.fleet.layouts, hasPort)
}

// isNews reports whether v replaces the primary that the port knows. A view of another shard does so only if the layout
// assigns the port a different shard than that primary's.
func (s *standing) isNews(v *view) bool {
	switch {
	case s.told == nil:
		return true
	case v.primary.shard != s.told.shard:
		return s.told.shard != s.fleet.layout().behind(s.of.distance)
	}
	return v.epoch > s.toldEpoch
}

func (s *standing) update() {
	r := s.of
	p, now := r.port, r.w.Now
	option := p.optionsLeadTo()
	if option != s.option {
		s.option = nil
	}
	if !s.hasChosen && option != nil && option != s.fleet {
		s.follow(option)
	}
	isInformed := s.reachesSentinel()
	s.followShard(isInformed)
	shard, m := s.shard, p.machine
	// In a failover, what counts is the path to the next primary.
	next := shard.primary
	if shard.successor != nil {
		next = shard.successor
	}
	hasPath := !shard.isGone() && m.talksTo(next.machine) && (isInformed || s.told == next)
	hasWay := hasPath && shard.primary.hasLease()
	isImpaired := !r.Alive() || !hasPath || p.isRefused()
	if shard.isRemoved {
		s.followRemoval(isInformed, isImpaired || !hasWay)
	} else if s.told != nil && s.told.shard == shard && s.fleet.layout().behind(r.distance) == shard {
		s.mayHangUp, s.removalNewsAt = false, 0
	}
	s.mayHangUp = s.mayHangUp || s.isVacantInNewFleet()
	isImpaired = isImpaired || s.mayHangUp
	s.outages.set(!shard.primary.Up || !m.talksTo(shard.primary.machine), now)
	s.wayless.set(!hasWay, now)
	s.unwelcome.set(!hasWay || p.isRefused(), now)
	s.troubled.set(isImpaired || m.largeCuts[next.machine] > 0, now)
	s.hindered.set(isImpaired || !hasWay || s.told != shard.primary, now)
	s.stalled.set(!r.Alive(), now)
	s.refused.set(p.isRefused(), now)
	s.orphaned.set(!isInformed, now)
}

// followRemoval is due while the port's shard is a removed one. An outage that has ended by the time the port can know
// of that is no reason to hang up.
func (s *standing) followRemoval(isInformed, isInTrouble bool) {
	now := s.of.w.Now
	if isInformed && s.removalNewsAt == 0 {
		s.removalNewsAt = now
	}
	hasHadTrouble := s.removalNewsAt != 0 && (isInTrouble || s.calmFor() < now-s.removalNewsAt)
	s.mayHangUp = s.mayHangUp || s.told != s.shard.primary || s.shard.isGone() || hasHadTrouble
}

func (s *standing) follow(f *fleet) {
	s.fleet = f
	s.told, s.toldEpoch = nil, 0
	s.news = nil
	s.disturb()
}

// isVacantInNewFleet reports whether the first port has followed its options to a fleet that has no shard for this one.
func (s *standing) isVacantInNewFleet() bool {
	if s.of.distance == 0 {
		return false
	}
	followed := s.of.first().standing.fleet
	return followed != s.fleet && followed.layout().isVacant(s.of.distance)
}

func (s *standing) followShard(isInformed bool) {
	next := s.fleet.layout().behind(s.of.distance)
	if next == nil { // The fleet has been replaced by one with fewer ports.
		s.mayHangUp = true
		return
	}
	if !isInformed && s.told != nil {
		next = s.told.shard
	}
	if next == s.shard {
		return
	}
	if next.fleet == s.shard.fleet {
		s.replacedAt = s.of.w.Now
		s.of.w.noteReplacement(s.shard, next)
	}
	s.shard = next
	s.disturb()
}

// reachesSentinel reports whether a current sentinel of its fleet answers at an address that the front port has.
func (s *standing) reachesSentinel() bool {
	p := s.of.port
	return p.optionsLeadTo() == s.fleet || slices.ContainsFunc(p.told, func(member *sentinel) bool {
		return member.fleet == s.fleet && member.answers(p.machine) && member.isCurrent()
	})
}

// calmFor returns for how long nothing at all has been wrong.
func (s *standing) calmFor() time.Duration {
	now := s.of.w.Now
	return min(s.troubled.freeFor(now), s.hindered.freeFor(now))
}
