package frontsim

import (
	"slices"
	"time"

	"valkey/frontport/core"
	"valkey/frontport/core/discovery"
	"valkey/protocol/checkin"
)

// follower is the shell around the real discovery.Tracker. Its connections are no sockets: a sentinel answers while
// packets pass both ways.
type follower struct {
	tracker discovery.Tracker
	sources []*source
}

// source is an address at which a sentinel is asked.
type source struct {
	address discovery.Address
	// sentinel is at the other end of the connection, or nil. A name is resolved only for a new connection.
	sentinel *sentinel
	heardAt  time.Duration
	// version is world.version at the last answer.
	version  int
	isAsking bool
}

const (
	tendEvery = 250 * time.Millisecond
	// answerMax is how long a sentinel may be silent before its connection is closed.
	answerMax = 2 * time.Second
	// answerDelayMax spreads the answers, so that they come in any order.
	answerDelayMax = 30 * time.Millisecond
)

func (r *portProcess) follow() {
	r.tracker.Start(r.port.seeds, r.port.learned, r.w.Now)
	r.After(0, r.tend)
	r.Every(tendEvery, r.tend)
}

func (r *portProcess) tend() {
	r.tracker.Tick(r.w.Now)
	r.setSources()
	r.askAll()
	if fleet, isKnown := r.tracker.Memory(); isKnown && fleet != nil {
		r.port.learned = *fleet
	} else if isKnown {
		r.port.learned = checkin.Fleet{}
	}
	r.turnAway(r.route == nil)
	r.publish()
}

// setSources asks a new address at once.
func (r *portProcess) setSources() {
	addresses := r.tracker.Addresses()
	r.sources = slices.DeleteFunc(r.sources, func(s *source) bool { return !slices.Contains(addresses, s.address) })
	for _, address := range addresses {
		if !slices.ContainsFunc(r.sources, func(s *source) bool { return s.address == address }) {
			s := &source{address: address, heardAt: r.w.Now}
			r.sources = append(r.sources, s)
			r.After(0, func() { r.ask(s) })
		}
	}
}

func (r *portProcess) askAll() {
	for _, s := range slices.Clone(r.sources) {
		r.ask(s)
	}
}

func (r *portProcess) ask(s *source) {
	w, here := r.w, r.port.machine
	there := here.resolve(s.address.Host)
	if s.sentinel != nil {
		there = s.sentinel.machine
	}
	switch {
	case s.isAsking || !slices.Contains(r.sources, s):
	case !here.talksTo(there):
		if w.Now-s.heardAt >= answerMax {
			r.lose(s, "does not answer")
		}
	case there.sentinel.isRetired:
		r.lose(s, "connection refused")
	case s.sentinel != nil && s.version == w.version:
		s.heardAt = w.Now
		r.tracker.Confirm(s.address, w.Now)
	default:
		s.sentinel, s.isAsking = there.sentinel, true
		r.After(w.Between(0, answerDelayMax), func() { r.hear(s) })
	}
}

func (r *portProcess) lose(s *source, why string) {
	s.sentinel, s.heardAt = nil, r.w.Now
	r.tracker.Lose(s.address, why, r.w.Now)
	r.setSources()
}

func (r *portProcess) hear(s *source) {
	w := r.w
	s.isAsking = false
	if !slices.Contains(r.sources, s) || !s.sentinel.answers(r.port.machine) {
		return
	}
	s.heardAt, s.version = w.Now, w.version
	r.pool.Timeouts = core.Fleet{Settings: w.shape.settings, IsStrict: true}.Timeouts(defaultWait, false)
	r.standing.hear(s.sentinel)
	r.tracker.Hear(s.address, s.sentinel.answer(), w.Now)
	r.setSources()
	r.publish()
}

// publish tells the probes what the sentinels say, and wakes the event loop if the primary has changed.
func (r *portProcess) publish() {
	if r.tracker.GivenUp() != nil {
		r.port.learned = checkin.Fleet{}
	}
	r.followScene()
	if r.w.byAddress[r.tracker.Primary()] != r.route {
		r.turnWithin(turnTime)
	}
}
