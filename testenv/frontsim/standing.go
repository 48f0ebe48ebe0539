package frontsim

import (
	"slices"
	"time"
)

// standing is the truth about one process of a front port, from which the checkers take their premises. It is derived
// from machines, paths and packets, and never from what the process believes.
type standing struct {
	process *portProcess
	// fleet is the one that the process forwards to. Before that, it is the one that it should choose.
	fleet     *fleet
	hasChosen bool
	// option is the fleet that the options have led to ever since the start, or nil.
	option *fleet
	// learned is the fleet that the front port had been told of before the start, or nil.
	learned *fleet
	// told is the primary that the fleet's sentinels have last named to the process, in toldEpoch.
	told      *server
	toldEpoch uint64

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

func newStanding(r *portProcess) standing {
	p := r.port
	s := standing{process: r, option: p.optionsLeadTo(), fleet: r.w.fleets[0]}
	if len(p.told) > 0 {
		s.fleet, s.learned = p.told[0].fleet, p.told[0].fleet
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
	s.troubled.set(true, s.process.w.Now)
	s.hindered.set(true, s.process.w.Now)
}

// hear records a sentinel's answer.
func (s *standing) hear(from *sentinel) {
	if from.fleet != s.fleet {
		return
	}
	if from.epoch > s.toldEpoch {
		s.severedAt = s.process.w.Now
		s.told, s.toldEpoch = from.primary, from.epoch
	}
	if from.isCurrent() {
		r, members := s.process, slices.Clone(from.fleet.sentinels)
		r.After(time.Second, func() { r.port.told = members })
	}
}

func (s *standing) update() {
	r := s.process
	p, now := r.port, r.w.Now
	option := p.optionsLeadTo()
	if option != s.option {
		s.option = nil
	}
	if !s.hasChosen && option != nil && option != s.fleet {
		s.follow(option)
	}
	f, m := s.fleet, p.machine
	// In a failover, what counts is the path to the next primary.
	next := f.primary
	if f.successor != nil {
		next = f.successor
	}
	isInformed := s.reachesSentinel()
	hasPath := !f.isTornDown && m.talksTo(next.machine) && (isInformed || s.told == next)
	hasWay := hasPath && f.primary.hasLease()
	isImpaired := !r.Alive() || !hasPath || p.isRefused()
	s.outages.set(!f.primary.Up || !m.talksTo(f.primary.machine), now)
	s.wayless.set(!hasWay, now)
	s.unwelcome.set(!hasWay || p.isRefused(), now)
	s.troubled.set(isImpaired || m.largeCuts[next.machine] > 0, now)
	s.hindered.set(isImpaired || !hasWay || s.told != f.primary, now)
	s.stalled.set(!r.Alive(), now)
	s.refused.set(p.isRefused(), now)
	s.orphaned.set(!isInformed, now)
}

func (s *standing) follow(f *fleet) {
	s.fleet = f
	s.told, s.toldEpoch = nil, 0
	s.disturb()
}

// reachesSentinel reports whether a current sentinel of its fleet answers at an address that the front port has.
func (s *standing) reachesSentinel() bool {
	p := s.process.port
	return p.optionsLeadTo() == s.fleet || slices.ContainsFunc(p.told, func(member *sentinel) bool {
		return member.fleet == s.fleet && member.answers(p.machine) && member.isCurrent()
	})
}

// calmFor returns for how long nothing at all has been wrong.
func (s *standing) calmFor() time.Duration {
	now := s.process.w.Now
	return min(s.troubled.freeFor(now), s.hindered.freeFor(now))
}
