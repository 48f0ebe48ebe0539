package sentinel

import "slices"

// switchChannel is where client libraries listen for a new primary.
const switchChannel = "+switch-master"

// closesWhenIsolated reports whether close-when-isolated is in effect: either it is configured, or this sentinel cannot
// apply its Raft log. The second case mirrors stock Sentinel, which stops answering when its disk hangs, and so sends
// clients to the next sentinel.
func (s *Sentinel) closesWhenIsolated() bool {
	return s.config.Sentinel.CloseWhenIsolated || s.standing.Behind
}

// releaseListeners disconnects the subscribers of switchChannel when this sentinel is cut off from the group's
// decisions about a primary. Some client libraries ask for the address again only after a disconnect, and would
// otherwise wait for an event that this sentinel cannot get. They are disconnected only when the isolation begins,
// because subscribers that reconnect may care about another primary.
func (s *Sentinel) releaseListeners() {
	before := s.isolated
	s.isolated = nil
	if !s.closesWhenIsolated() || s.standing.InContact && !s.standing.Behind {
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
