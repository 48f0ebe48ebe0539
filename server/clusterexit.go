package server

import (
	"errors"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/engine"
)

// heirVersionMin is the first version of Valkey, 9.0.0, whose replicas know CLUSTER FAILOVER REPLICAID.
const heirVersionMin = 9 << 16

var errOwnsSlots = errors.New("this primary owns slots")

// checkSafeExit refuses SHUTDOWN SAFE on a primary that owns slots, unless it is forced.
func (s *Server) checkSafeExit(o engine.ShutdownOptions) error {
	const risk = "This is a voting primary. Shutting down may cause the cluster to go down. "
	switch v := s.engine.ClusterView(); {
	case !o.Safe || v == nil || v.Myself.Slots.Empty():
		return nil
	case o.Force:
		s.log.Warn().Msg(risk + "Exit anyway.")
		return nil
	}
	s.log.Warn().Msg(risk + "Can't exit.")
	return errOwnsSlots
}

// nameHeir is SHUTDOWN FAILOVER: the last command of the stream tells a replica that has all of it to take over. If
// that does not arrive, the cluster fails over as it does after a crash.
func (s *Server) nameHeir() {
	v := s.engine.ClusterView()
	if v == nil || v.Myself.Replica {
		return
	}
	heir := ""
	for _, c := range s.engine.Followers {
		r := c.Replica
		if r.Version < heirVersionMin {
			s.log.Info().Msg("Unable to perform auto failover on shutdown since there are legacy replicas.")
			return
		}
		if r.State == session.ReplicaOnline && r.AckOffset >= s.engine.History.Offset() && v.Node(r.NodeID) != nil {
			heir = r.NodeID
		}
	}
	if heir == "" {
		s.log.Info().Msg("Unable to find a replica to perform the auto failover on shutdown.")
		return
	}
	s.engine.History.Append(engine.AnyDB, resp.AppendCommand(nil, "CLUSTER", "FAILOVER", "FORCE", "REPLICAID", heir))
	s.log.Info().Msg("Perform auto failover to replica " + heir + " on shutdown.")
}
