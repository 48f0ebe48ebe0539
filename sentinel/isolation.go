package sentinel

import "slices"

// switchChannel is where client libraries listen for a new primary.
const switchChannel = "+switch-master"

// releaseListeners closes the subscribers of switchChannel when close-when-isolated begins to apply to a primary.
// Some libraries ask again only then, and would otherwise wait for news that this sentinel cannot get. It happens once
// for each isolation, because the subscribers that return may follow another primary.
func (s *Sentinel) releaseListeners() {
	before := s.isolated
	s.isolated = nil
	if !s.config.Sentinel.CloseWhenIsolated || s.standing.InContact {
		return
	}
	begins := false
	for _, name := range s.monitor.Names() {
		if s.monitor.Isolated(name) {
			s.isolated = append(s.isolated, name)
			begins = begins || !slices.Contains(before, name)
		}
	}
	if !begins {
		return
	}
	for _, cl := range slices.Collect(s.front.Clients.All) {
		if cl.Subs.Channels.Has(switchChannel) {
			s.front.Kill(cl)
		}
	}
}
