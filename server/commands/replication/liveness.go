package replication

import (
	"valkey/frontend/session"
	"valkey/protocol/outlook"
	"valkey/server/engine"
)

// Liveness is the part of the server that shows sentinels, apart from the engine, that it lives.
type Liveness interface {
	// Adopt takes over cl's connection once its reply is sent, and reports whether it can.
	Adopt(cl *session.Client) bool
}

// showLife answers the first question on a sentinel's liveness connection, and leaves the others to [Liveness].
func showLife(c *engine.Call) error {
	liveness := engine.Feature[Liveness](c.Server)
	if liveness == nil || !c.MayBlock() || c.Client.IsReplica() || !liveness.Adopt(c.Client) {
		return errLiveness
	}
	c.Reply.Simple(outlook.Life{}.String())
	return nil
}
