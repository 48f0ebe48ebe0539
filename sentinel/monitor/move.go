package monitor

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/observe"
)

// oldHelloLasts is how long the hello of an old sentinel counts.
const oldHelloLasts = 5 * time.Second

// move watches the old side of a move, and follows its failovers until the cut-over. observe/move.go says how the two
// sides are kept apart.
type move struct {
	fleet  *observe.Fleet
	survey *classify.Survey
	// heardAt is when an old sentinel was last heard, or 0.
	heardAt time.Duration
	// announced is the last primary other than the fleet's that an old sentinel has named, and announcedAt is when.
	announced   ledger.Addr
	announcedAt time.Duration
	// named is the primary in the last hello of an old sentinel, be it known here or not. usualName is the last one that
	// was named while the fleet's primary served, and so is the old side's spelling of that.
	named, usualName ledger.Addr
}

// set applies SENTINEL SET move-from.
func (m *move) set(host, port string) error {
	f := m.fleet
	if strings.EqualFold(host, "no") && strings.EqualFold(port, "one") {
		m.end()
		return nil
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil || n == 0 || !f.Accepts(host) {
		return ErrBadValue
	}
	f.Config.MoveFrom = ledger.Addr{Host: host, Port: int(n)}
	f.ForgetRetired()
	return nil
}

// end ends the move. An old server that still leads or follows the fleet is meant to be one of it, and any other is
// retired.
func (m *move) end() {
	f := m.fleet
	if f.IsMoving() && !f.FollowsOld() && (m.originState() != "linked" || !f.Replica(f.Config.MoveFrom).Answers()) {
		f.Retire(f.Config.MoveFrom)
	}
	f.Config.MoveFrom = ledger.Addr{}
}

// isShown reports whether SENTINEL REPLICAS has the replica s. The fleet's servers follow with replica-announced no,
// which is meant for the old sentinels alone, and the tasks have to find each one until cut-over has made it strict.
func (m *move) isShown(s *observe.Server) bool {
	return s.Announced || m.fleet.IsMoving() && s.MinSync == 0
}

// overhear takes a hello that a server has delivered, and reports whether it is from an old sentinel. That may have
// any name for the primary.
func (m *move) overhear(h observe.Hello) bool {
	f := m.fleet
	if !f.IsMoving() || h.Moving || h.ID == f.ID || f.Peer(h.ID) != nil || f.Standing.Has(h.ID) {
		return false
	}
	if h.Primary != m.named {
		f.LookUp(h.Primary.Host)
	}
	m.heardAt, m.named = f.Now, h.Primary
	if f.Primary.Answers() && f.Primary.Role == observe.RolePrimary {
		m.usualName = h.Primary
	}
	if s := f.Replica(h.Primary); s != nil && f.FollowsOld() {
		m.announced, m.announcedAt = h.Primary, f.Now
		s.InfoSent = 0
		f.Timer.Touch()
	}
	return true
}

func (m *move) isRecent(at time.Duration) bool { return at != 0 && m.fleet.Now < at+oldHelloLasts }

// update keeps the old servers watched and hidden, and move-from at the last of them that was the primary.
func (m *move) update() {
	f := m.fleet
	if !f.IsMoving() {
		m.keepRetiredOut()
		return
	}
	if f.FollowsOld() && !f.Current().IsOrigin() && f.Accepts(f.Current().Addr.Host) {
		f.Config.MoveFrom = f.Current().Addr
		f.Do(Save{})
	}
	if !f.Primary.IsOrigin() {
		f.Inspect(f.Config.MoveFrom)
	}
	m.hideOld()
}

// keepRetiredOut hides the retired server, and forgets it once a server in strict mode has its address.
func (m *move) keepRetiredOut() {
	f := m.fleet
	if _, ok := f.Retired(); !ok {
		return
	}
	for s := range f.Servers {
		if s.HasRetiredAddress() && s.MinSync > 0 {
			f.ForgetRetired()
			f.Do(Save{})
		}
	}
	m.hideOld()
}

func (m *move) hideOld() {
	f := m.fleet
	for _, s := range f.Replicas {
		if s.IsOld() && !s.Hidden {
			s.Hidden = true
			f.Do(Save{})
		}
	}
}

// follow adopts the server that the old side has made its primary. That is one of the fleet's only if the old server
// itself follows it, as after a hand-over by hand.
func (m *move) follow() {
	f := m.fleet
	isOutdated := f.Primary.InfoAsked < f.MovedAt && !f.Primary.Down()
	if !f.FollowsOld() || f.Agreed == nil || isOutdated {
		return
	}
	var copied []*observe.Server
	if f.Primary.Down() || f.Primary.Role == observe.RoleReplica {
		copied = m.inspectUpstreams()
	}
	for _, s := range m.survey.Replicas {
		isSuccessor := s.Server == m.survey.Successor()
		mayLead := s.IsOld() || isSuccessor
		if !mayLead || s.Role != observe.RolePrimary || !s.Informed() || s.Down() || s.Lineage == classify.None {
			continue
		}
		// A replaced primary takes writes for a while, and late hellos still name it. It never continues the history.
		continues := s.ForkOffset > 0 && (s.ReplID2 == f.Primary.ReplID || f.Primary.ReplID == "" || m.survey.Unproven)
		isAnnounced := m.isRecent(m.announcedAt) && f.Same(m.announced, s.Addr)
		if continues && (isAnnounced || isSuccessor || m.isHeir(s)) || slices.Contains(copied, s.Server) {
			f.Adopt(s.Server, f.Config.ConfigEpoch+1)
			return
		}
	}
}

// isHeir reports whether an operator has replaced the dead old primary by s, and following it costs the fleet no data.
// A replica also becomes a primary by booting from a file without replicaof. Of two that were promoted, only the
// operator knows the right one.
func (m *move) isHeir(s classify.Server) bool {
	isAhead := func(own *observe.Server) bool { return !own.IsOld() && own.Offset >= uint64(s.ForkOffset) }
	return s.ByHand && s.StartedAt < m.fleet.Primary.LastGood && len(m.oldServers(observe.RolePrimary)) == 1 &&
		!slices.ContainsFunc(m.fleet.Replicas, isAhead)
}

// inspectUpstreams watches and returns the servers, other than the primary, that the fleet's servers are linked to.
func (m *move) inspectUpstreams() (upstreams []*observe.Server) {
	f := m.fleet
	for _, s := range slices.Collect(f.Visible) {
		isLinked := s.Role == observe.RoleReplica && s.LinkUp && s.InfoAsked >= f.MovedAt && !s.Down()
		if a, ok := f.Watchable(s.Upstream); ok && isLinked && !f.Same(a, f.Primary.Addr) {
			upstreams = append(upstreams, f.Inspect(a))
		}
	}
	return upstreams
}
