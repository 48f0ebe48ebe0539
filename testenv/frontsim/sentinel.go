package frontsim

import (
	"fmt"
	"net/netip"
	"slices"

	"valkey/frontport/core/discovery"
	"valkey/protocol/checkin"
)

// sentinel knows its fleet's shards and their primaries while it is in contact with another member, and otherwise keeps
// its last views.
type sentinel struct {
	fleet     *fleet
	machine   *machine
	id        string
	isRetired bool
	// lags is set while it has no contact with the other members, whatever its machine has.
	lags bool
	// hiddenFrom is a machine that it does not answer, or nil.
	hiddenFrom *machine

	layout *layout
	views  []view
}

// view is what a sentinel knows of a shard.
type view struct {
	primary *server
	epoch   uint64
}

func newSentinel(f *fleet, m *machine) *sentinel {
	m.sentinel = &sentinel{fleet: f, machine: m, id: f.w.newID()}
	return m.sentinel
}

func (w *world) newID() string { return fmt.Sprintf("%040x", w.Rand.Uint64()) }

func (s *sentinel) reaches(m *machine) bool { return !s.isRetired && s.machine.talksTo(m) }

// answers is about a front port on that machine.
func (s *sentinel) answers(to *machine) bool { return s.reaches(to) && s.hiddenFrom != to }

func (s *sentinel) isCurrent() bool {
	return !s.lags && slices.ContainsFunc(s.fleet.sentinels, func(other *sentinel) bool {
		return other != s && !other.lags && other.reaches(s.machine)
	})
}

// review brings the views up to date.
func (s *sentinel) review() {
	if s.layout != nil && !s.isCurrent() {
		return
	}
	s.layout = s.fleet.layout()
	s.views = nil
	for _, shard := range s.fleet.watched() {
		s.views = append(s.views, view{shard.primary, shard.epoch})
	}
}

// viewOf returns nil if it watches no shard of that name.
func (s *sentinel) viewOf(name string) *view {
	if i := slices.IndexFunc(s.views, func(v view) bool { return v.primary.shard.Name == name }); i >= 0 {
		return &s.views[i]
	}
	return nil
}

func (s *sentinel) answer(v *view) discovery.Answer {
	f := s.fleet
	roster := checkin.Roster{Fleet: checkin.Fleet{Group: f.group}, Self: s.id, IsCurrent: s.isCurrent()}
	for _, member := range f.sentinels {
		address := netip.AddrPortFrom(member.machine.ip, sentinelPortNumber)
		roster.Members = append(roster.Members, checkin.Member{ID: member.id, Address: address.String()})
	}
	for _, server := range v.primary.shard.servers {
		if server.Up && server.machine.talksTo(s.machine) {
			roster.Servers = append(roster.Servers, server.address)
		}
	}
	return discovery.Answer{Primary: v.primary.address, Epoch: v.epoch, Shard: v.primary.shard.ID, Roster: roster}
}
