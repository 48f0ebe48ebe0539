package shard

import (
	"cmp"
	"net/netip"
	"slices"

	"valkey/frontend/session"
	"valkey/internal/hosts"
	"valkey/server/cluster/topology"
)

// meetAfterMs delays the MEET to the replicas after a shard has written its first slot map to the replication stream,
// since they admit no node on the cluster bus until they have read that map.
const meetAfterMs = 20

// tendReplicas sends a MEET to each replica that the bus does not know, so that a new or moved server needs only
// REPLICAOF. It disconnects replicas that would ignore the slot map, since sentinels could promote them.
func (s *Shard) tendReplicas() {
	if s.rules.Map() == nil {
		return
	}
	for _, cl := range slices.Clone(s.Engine.Repl.Replicas()) {
		switch r := cl.Replica; {
		case r.WouldIgnoreMap():
			s.Log.Warn().Err(errReplicaUnready(cl)).Msg("A replica is disconnected")
			s.Engine.Front.Kill(cl)
		case (s.unmet(r) || s.hasMoved(cl)) && r.State == session.ReplicaOnline && r.AckOffset > 0:
			s.meet(cl)
		}
	}
}

// unmet reports whether r is a cluster node that the bus does not know yet.
func (s *Shard) unmet(r *session.Replica) bool {
	v := s.Router.View()
	return r.Bus.Port != 0 && v.Node(r.NodeID) == nil
}

// hasMoved reports whether the bus seeks the replica cl at another address, in vain.
func (s *Shard) hasMoved(cl *session.Client) bool {
	r := cl.Replica
	known := s.Router.View().Node(r.NodeID)
	if known == nil || r.Bus.Port == 0 || s.Node.Report().Linked(r.NodeID) {
		return false
	}
	return known.IP != busIP(cl) || known.BusPort != r.Bus.Port
}

func busIP(cl *session.Client) string { return cmp.Or(cl.Replica.Bus.IP, hosts.Of(cl.Link.Remote())) }

func (s *Shard) meet(cl *session.Client) {
	r := cl.Replica
	ip, err := netip.ParseAddr(busIP(cl))
	if err == nil {
		err = s.Node.Order(topology.Order{Verb: topology.Meet, IP: ip.String(), Port: r.Port, BusPort: r.Bus.Port})
	}
	if err != nil && s.mayComplain(s.Engine.Now()) {
		s.Log.Warn().Err(err).Msg("A replica cannot be met on the cluster bus: give it cluster-announce-ip")
	}
}
