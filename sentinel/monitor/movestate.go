package monitor

import (
	"slices"
	"strings"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// What operators are told of a move. move.go has the decisions.

// unseenAfter is how long an old replica may be unknown before that is reported. It covers a lookup and a dial.
const unseenAfter = 5 * time.Second

// originState says in a word what the old server does after the cut-over.
func (m *move) originState() string {
	f := m.fleet
	switch s := f.Replica(f.Config.MoveFrom); {
	case s == nil || s.Down() || s.InfoAt == 0 || s.InfoAsked < f.MovedAt:
		return "unknown"
	case s.Role == observe.RolePrimary:
		return "writable"
	case s.LinkUp && f.Includes(s.Upstream):
		return "linked"
	}
	return "unlinked"
}

// oldServers returns the old servers in a role that answer, apart from the one that move-from names.
func (m *move) oldServers(role observe.Role) []*observe.Server {
	return slices.DeleteFunc(slices.Clone(m.fleet.Replicas), func(s *observe.Server) bool {
		return !s.IsOld() || s.IsOrigin() || !s.Informed() || s.Down() || s.Role != role
	})
}

// otherPrimary returns a primary of the old side that the fleet does not follow. ok is false if none is known.
func (m *move) otherPrimary() (a ledger.Addr, ok bool) {
	f, p := m.fleet, m.fleet.Primary
	switch others := m.oldServers(observe.RolePrimary); {
	case len(others) > 0:
		return others[0].Addr, true
	case p.Role == observe.RoleReplica && p.InfoAsked >= f.MovedAt && p.Upstream.Port != 0 && !f.Includes(p.Upstream):
		return p.Upstream, true
	}
	return m.named, p.Down() && m.isRecent(m.heardAt) && m.named != m.usualName && !f.Same(m.named, p.Addr)
}

func (m *move) warnings() []warning.Warning {
	switch f := m.fleet; {
	case f.Failover() != nil:
		return nil
	case !f.IsMoving():
		return m.warningsAfterEnd()
	case f.FollowsOld():
		return m.warningsWhileFollowing()
	}
	return m.warningsAfterCutOver()
}

// warningsWhileFollowing returns where the fleet does not follow the old side, could not, or disturbs it.
func (m *move) warningsWhileFollowing() (list []warning.Warning) {
	f := m.fleet
	if a, ok := m.otherPrimary(); ok {
		list = append(list, warning.OtherOldPrimary.With(f.Shown(a).String()))
	}
	var astray, announced []string
	for _, s := range m.survey.Replicas {
		if s.Hidden || !s.Informed() || s.Down() {
			continue
		}
		if !s.Follows {
			astray = append(astray, f.Shown(s.Addr).String())
		}
		if s.Announced && m.isRecent(m.heardAt) {
			announced = append(announced, f.Shown(s.Addr).String())
		}
	}
	add := func(kind *warning.Kind, servers []string) {
		if len(servers) > 0 {
			list = append(list, kind.With(warning.List(servers, ", ", strings.Clone)))
		}
	}
	add(warning.NotFollowing, astray)
	add(warning.OldReplicaUnseen, m.unseenReplicas())
	add(warning.AnnouncedToOld, announced)
	return list
}

// unseenReplicas returns the old primary's replicas that this sentinel cannot ask, each with the cause.
func (m *move) unseenReplicas() (list []string) {
	f := m.fleet
	if f.Now < max(f.Primary.Met, f.MovedAt)+unseenAfter {
		return nil
	}
	for _, a := range f.Primary.Downstream {
		switch s := f.Replica(a); {
		case s == nil && !f.Accepts(a.Host) && f.Hosts[a.Host] == "":
			list = append(list, a.String()+" (its name does not resolve)")
		case s != nil && s.Hidden && s.Troubles.First().Found() && f.Now >= s.Met+unseenAfter:
			list = append(list, a.String()+" ("+s.Troubles.First().Kind.Code+")")
		}
	}
	return list
}

// warningsAfterCutOver returns what may still split the two sides.
func (m *move) warningsAfterCutOver() (list []warning.Warning) {
	f := m.fleet
	if m.originState() == "writable" {
		list = append(list, warning.OldServerWrites.With(f.Shown(f.Config.MoveFrom).String()))
	}
	if others := m.oldServers(observe.RolePrimary); len(others) > 0 {
		list = append(list, warning.OldPrimaryLeft.With(f.Shown(others[0].Addr).String()))
	}
	if m.isRecent(m.heardAt) && m.heardAt > f.MovedAt {
		list = append(list, warning.OldSentinels.With())
	}
	return list
}

func (m *move) warningsAfterEnd() (list []warning.Warning) {
	for _, s := range m.fleet.Replicas {
		if s.IsRetired() && s.Informed() && !s.Down() {
			list = append(list, warning.OldServerBack.With(m.fleet.Shown(s.Addr).String()))
		}
	}
	return list
}

// addTo adds the fields of a move to the primary's record.
func (m *move) addTo(r *record) {
	f := m.fleet
	if !f.IsMoving() {
		if a, ok := f.Retired(); ok {
			r.text("moved-from", a.String())
		}
		return
	}
	r.text("move-from", f.Shown(f.Config.MoveFrom).String())
	if f.FollowsOld() {
		r.text("move-state", "following")
		if a, ok := m.otherPrimary(); ok {
			r.text("move-other-primary", f.Shown(a).String())
		}
	} else {
		r.text("move-state", "moved")
		r.text("move-old-server", m.originState())
	}
	var replicas []string
	for _, s := range m.oldServers(observe.RoleReplica) {
		replicas = append(replicas, f.Shown(s.Addr).String())
	}
	// The field is there even if it is empty: it shows the role that this sentinel has the rule of isShown.
	r.text("move-old-replicas", strings.Join(replicas, ","))
}
