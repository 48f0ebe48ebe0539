package frontsim

import (
	"slices"
	"time"

	"valkey/frontport/core"
	"valkey/frontport/core/discovery"
	"valkey/protocol/checkin"
	"valkey/protocol/shardlist"
)

// follower is the shell around the real discovery.Tracker. Its connections are no sockets: a sentinel answers while
// packets pass both ways.
type follower struct {
	tracker discovery.Tracker
	sources []*source
	// shard is the one that a cluster's port asks about, or zero while none is known.
	shard shardlist.Named
	// isRemoved is set if the port's own shard has been removed, and hangsUp once it has given that shard's primary up.
	isRemoved, hangsUp bool
	// chosen is the address of the primary to forward to, or "".
	chosen string
}

// source is an address at which a sentinel is asked.
type source struct {
	address discovery.Address
	// sentinel is at the other end of the connection, or nil. A name is resolved only for a new connection.
	sentinel *sentinel
	heardAt  time.Duration
	// version is world.version at the last answer, or 0 if that has named no primary.
	version  int
	isAsking bool
	// asked is the primary that the last question was about.
	asked shardlist.Named
	// group is that of the last roster.
	group string
	// list is the last that the sentinel has sent on this connection, or nil.
	list *shardlist.Ports
}

const (
	tendEvery = 250 * time.Millisecond
	// answerMax is how long a sentinel may be silent before its connection is closed.
	answerMax = 2 * time.Second
	// answerDelayMax spreads the answers, so that they come in any order.
	answerDelayMax = 30 * time.Millisecond
)

func (r *servicePort) follow() {
	if r.distance == 0 {
		r.tracker.Start(r.port.seeds, r.port.learned, r.w.Now)
	} else { // The first port has chosen the fleet.
		fleet := r.fleet
		fleet.Servers = nil
		r.tracker.Continue(r.port.seeds, fleet, r.w.Now)
	}
	r.After(0, r.tend)
	r.Every(tendEvery, r.tend)
}

func (r *servicePort) tend() {
	r.followShard()
	r.tracker.Tick(r.w.Now)
	r.setSources()
	r.askAll()
	r.remember()
	r.turnAway(r.route == nil)
	r.publish()
}

func (r *servicePort) remember() {
	switch fleet, isKnown := r.tracker.Memory(); {
	case r.distance > 0 || !isKnown:
	case fleet != nil:
		r.port.learned = *fleet
	default:
		r.port.learned = checkin.Fleet{}
	}
}

// setSources asks a new address at once.
func (r *servicePort) setSources() {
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

func (r *servicePort) askAll() {
	for _, s := range slices.Clone(r.sources) {
		r.ask(s)
	}
}

func (r *servicePort) ask(s *source) {
	w, here := r.w, r.port.machine
	there := here.resolve(s.address.Host)
	if s.sentinel != nil {
		there = s.sentinel.machine
	}
	switch {
	case s.isAsking || !slices.Contains(r.sources, s):
	case !here.talksTo(there) || there.sentinel.hiddenFrom == here:
		if w.Now-s.heardAt >= answerMax {
			r.lose(s, "does not answer")
		}
	case there.sentinel.isRetired:
		r.lose(s, "connection refused")
	case s.sentinel != nil && s.version == w.version && s.asked == r.targetAt(s):
		s.heardAt = w.Now
		r.tracker.Confirm(s.address, w.Now)
	default:
		s.sentinel, s.isAsking = there.sentinel, true
		s.asked = r.targetAt(s)
		r.After(w.Between(0, answerDelayMax), func() { r.hear(s) })
	}
}

func (r *servicePort) lose(s *source, why string) {
	s.sentinel, s.heardAt = nil, r.w.Now
	s.list = nil
	r.tracker.Lose(s.address, why, r.w.Now)
	r.setSources()
}

func (r *servicePort) hear(s *source) {
	w := r.w
	s.isAsking = false
	if !slices.Contains(r.sources, s) || !s.sentinel.answers(r.port.machine) {
		return
	}
	s.heardAt = w.Now
	s.version = 0
	if r.isLeader() {
		s.list = s.sentinel.layout.list
	}
	if r.isLeader() && s.asked == r.targetAt(s) { // Otherwise the exchange goes on, and a fault can still cut it short.
		r.standing.hearLayout(s.sentinel)
	}
	switch v := s.sentinel.viewOf(s.asked.Name); {
	case s.asked != r.targetAt(s):
		r.ask(s)
	case v == nil:
		r.tracker.Lose(s.address, "ERR No such master with that name", w.Now)
	case s.asked.ID != "" && v.primary.shard.ID != s.asked.ID:
		r.tracker.Lose(s.address, "watches another shard under that name", w.Now)
	default:
		s.version = w.version
		r.pool.Timeouts = core.Fleet{Settings: w.shape.settings, IsStrict: true}.Timeouts(defaultWait, false)
		r.standing.hear(s.sentinel, v)
		answer := s.sentinel.answer(v)
		answer.Shards = s.list
		s.group = answer.Roster.Group
		r.tracker.Hear(s.address, answer, w.Now)
	}
	r.setSources()
	r.publish()
}

// publish tells the probes what the sentinels say, and wakes the event loop if the primary has changed.
func (r *servicePort) publish() {
	if r.tracker.GivenUp() != nil {
		r.port.learned = checkin.Fleet{}
	}
	r.reviewShards()
	r.chooseRoute()
	r.followScene()
	if r.primary() != r.route {
		r.turnWithin(turnTime)
	}
}
