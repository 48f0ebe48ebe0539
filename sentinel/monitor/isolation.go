package monitor

import (
	"slices"

	"valkey/sentinel/monitor/observe"
)

// Isolated reports whether this sentinel could miss a failover of the named primary, because it is cut off from the
// majority or its disk lags, and also has reason to doubt that primary. Another sentinel may then know a newer address.
func (m *Monitor) Isolated(name string) bool {
	isolated, _ := view(m, name, (*watch).isolated)
	return isolated
}

func (w *watch) isolated() bool {
	if w.fleet.Standing.Behind {
		return !w.seesService() || slices.ContainsFunc(w.fleet.Peers, w.namesSuccessor)
	}
	return !w.hasMajority() && !w.seesService()
}

// namesSuccessor reports whether another sentinel's hello message names a different primary, with a later epoch.
func (w *watch) namesSuccessor(p *observe.Peer) bool {
	f := w.fleet
	return p.Announcing() && p.Hello.ConfigEpoch > f.Config.ConfigEpoch && !f.Same(p.Hello.Primary, f.Address())
}

// hasMajority reports whether this sentinel is in contact with its Raft group, or reaches a majority of the known
// sentinels. Stock Valkey sentinels count too, since their hello messages would tell it of a new primary.
func (w *watch) hasMajority() bool {
	f, reachable := w.fleet, 1
	for _, p := range f.Peers {
		if !p.Down() {
			reachable++
		}
	}
	return f.Standing.InContact || 2*reachable > 1+len(f.Peers)
}

func (w *watch) seesService() bool {
	s := w.fleet.Current()
	fenced := s.Report.Min > 0 && !s.Report.Leased
	return !s.Down() && s.Role == observe.RolePrimary && !fenced
}
