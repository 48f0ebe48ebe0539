package barrier

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/server/engine/state"
)

// awaitSuccessor holds back a command that this primary's illness would fail, while a successor is to be expected. A
// script that may write waits too, since it cannot once it runs.
func (b *Barrier) awaitSuccessor(c *engine.Call) engine.Verdict {
	if !b.access.Covered {
		return engine.Proceed()
	}
	mayWrite := c.Flags()&(command.Write|command.MayReplicate) != 0 && !engine.IsSentinelHello(c)
	// Another client's PING may be a sentinel's, whose orders follow on the same connection.
	checksHealth := c.Cmd.Is("ping") && c.Client.Kept != nil
	if b.server.States.Any(state.Disk) && (mayWrite || checksHealth) || mayWrite && c.MeetsShortage() {
		return engine.Pause().Owed(nil)
	}
	return engine.Proceed()
}

// refuseUnstored refuses a write that would reach too few disks.
func refuseUnstored(c *engine.Call) engine.Verdict {
	if c.Flags().Has(command.Write) {
		return engine.Refuse(errReplicasDisks)
	}
	return engine.Proceed()
}
