package core

import (
	"slices"

	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// A nodes file that was written at another address has either moved with its server, or is a copy whose original still
// runs. The node cannot tell which, and the bus has no password that would. In a strict cluster it need not guess: it
// forgets the file's addresses, and its own sentinels or its own primary tell it where its cluster is.

// isElsewhere reports whether the configured endpoint cannot be that of the process that has stored the other. One port
// in common is enough, since a switch to TLS changes the rest.
func isElsewhere(configured, stored topology.Endpoint) bool {
	otherIP := configured.IP != "" && stored.IP != "" && configured.IP != stored.IP
	ports := []int{stored.TCPPort, stored.TLSPort, stored.BusPort}
	isKept := func(port int) bool { return port != 0 && slices.Contains(ports, port) }
	return otherIP || !slices.ContainsFunc([]int{configured.TCPPort, configured.TLSPort, configured.BusPort}, isKept)
}

// relocate forgets where the other members of a strict cluster are. The primaries stay in the roster, because a shard
// that has restarted waits to compare its slots with theirs.
func (s *membership) relocate() {
	n := s.n
	if !n.settings.Strict || len(n.members) == 1 {
		return
	}
	n.note(Warning, "The cluster config file was written at another address, and may be a copy. This node forgets the "+
		"addresses in it, and waits for its sentinels, its primary or CLUSTER MEET to introduce it")
	for _, m := range slices.Backward(n.members) { // Going backward makes it safe to drop members.
		switch {
		case m == n.myself:
		case m.is(wire.Primary):
			m.Endpoint = topology.Endpoint{}
			m.flags = m.flags&^wire.Failed | wire.NoAddress
		default:
			s.drop(m)
		}
	}
	n.changed = true
}

// isUnplaced reports whether m is a member of a strict cluster to which no client can be sent.
func (m *member) isUnplaced() bool { return m.settings.Strict && m.is(wire.NoAddress) }
