package frontsim

import (
	"fmt"
	"net/netip"
	"slices"

	"valkey/frontport/core/discovery"
	"valkey/protocol/checkin"
)

// sentinel knows its fleet's primary while it is in contact with another member, and otherwise keeps its last view.
type sentinel struct {
	fleet     *fleet
	machine   *machine
	id        string
	isRetired bool
	primary   *server
	epoch     uint64
}

func newSentinel(f *fleet, m *machine) *sentinel {
	m.sentinel = &sentinel{fleet: f, machine: m, id: f.w.newID()}
	return m.sentinel
}

func (w *world) newID() string { return fmt.Sprintf("%040x", w.Rand.Uint64()) }

func (s *sentinel) answers(to *machine) bool { return !s.isRetired && s.machine.talksTo(to) }

func (s *sentinel) isCurrent() bool {
	return slices.ContainsFunc(s.fleet.sentinels, func(other *sentinel) bool {
		return other != s && other.answers(s.machine)
	})
}

// review brings the view up to date.
func (s *sentinel) review() {
	if s.primary == nil || s.isCurrent() {
		s.primary, s.epoch = s.fleet.primary, s.fleet.epoch
	}
}

func (s *sentinel) answer() discovery.Answer {
	f := s.fleet
	roster := checkin.Roster{Fleet: checkin.Fleet{Group: f.group}, Self: s.id, IsCurrent: s.isCurrent()}
	for _, member := range f.sentinels {
		address := netip.AddrPortFrom(member.machine.ip, sentinelPortNumber)
		roster.Members = append(roster.Members, checkin.Member{ID: member.id, Address: address.String()})
	}
	for _, server := range f.servers {
		if server.Up && server.machine.talksTo(s.machine) {
			roster.Servers = append(roster.Servers, server.address)
		}
	}
	return discovery.Answer{Primary: s.primary.address, Epoch: s.epoch, Roster: roster}
}
