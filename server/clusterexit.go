package server

import (
	"errors"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
	"valkey/server/engine/effects"
)

// heirVersionMin is the first version of Valkey, 9.0.0, whose replicas know CLUSTER FAILOVER REPLICAID.
const heirVersionMin = 9 << 16

var errOwnsSlots = errors.New("this primary owns slots")

// checkSafeExit refuses SHUTDOWN SAFE on a primary that owns slots, unless it is forced.
func (s *Server) checkSafeExit(o engine.ShutdownOptions) error {
	const risk = "This primary owns slots and votes, so its exit may make the cluster unavailable: "
	switch v := routing.View(&s.engine.Parts); {
	case !o.Safe || v == nil || v.Myself.Slots.Empty():
		return nil
	case o.Force:
		s.log.Warn().Msg(risk + "exiting because of FORCE")
		return nil
	}
	s.log.Warn().Msg(risk + "SHUTDOWN SAFE is refused")
	return errOwnsSlots
}

// movesSlots reports whether a shutdown has to wait for a slot move that is too far along to be cancelled.
func (s *Server) movesSlots() bool { return s.cluster != nil && s.loaded && s.cluster.DelaysExit() }

// redirectsClients reports whether a shutdown has to wait because this server has just stopped being its shard's
// primary, and still redirects clients to the new primary with MOVED.
func (s *Server) redirectsClients() bool { return s.shard != nil && s.shard.DelaysExit() }

// nameHeir implements SHUTDOWN FAILOVER in a cluster. It picks a replica that has the whole replication stream and
// knows the shard's slots, and appends a last command that tells it to take over. If the command does not arrive, the
// cluster fails over as it does after a crash.
func (s *Server) nameHeir() {
	v := routing.View(&s.engine.Parts)
	if v == nil || v.Myself.Replica || s.shard != nil {
		return
	}
	heir := ""
	for _, c := range s.engine.Repl.Replicas() {
		r := c.Replica
		if r.Version < heirVersionMin {
			// Matched by Valkey's tests: the whole sentence.
			s.log.Info().Msg("Unable to perform auto failover on shutdown since there are legacy replicas.")
			return
		}
		if r.State == session.ReplicaOnline && r.AckOffset >= s.engine.History.Offset() && s.cluster.MayName(r.NodeID) {
			heir = r.NodeID
		}
	}
	if heir == "" {
		// Matched by Valkey's tests: the whole sentence.
		s.log.Info().Msg("Unable to find a replica to perform the auto failover on shutdown.")
		return
	}
	s.engine.History.Append(effects.AnyDB, resp.AppendCommand(nil, "CLUSTER", "FAILOVER", "FORCE", "REPLICAID", heir))
	s.log.Info().Str("replica", heir).Msg("Handing over to a replica before the shutdown")
}
