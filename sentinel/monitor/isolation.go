package monitor

import "valkey/sentinel/monitor/observe"

// Isolated reports whether this sentinel has no majority and cannot see a primary serve. Another sentinel may then know
// a newer one.
func (m *Monitor) Isolated(name string) bool {
	isolated, _ := view(m, name, func(w *watch) bool { return !w.hasMajority() && !w.seesService() })
	return isolated
}

// hasMajority counts stock sentinels too, whose hellos would bring a new address.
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
