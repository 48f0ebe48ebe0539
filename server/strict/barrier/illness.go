package barrier

import (
	"valkey/frontend/command"
	"valkey/protocol/outlook"
	"valkey/server/engine"
	"valkey/server/engine/state"
)

// disksWaitMs is how long an ordinary client's write waits for the replicas' disks, as it would for a lease.
const disksWaitMs = 2000

// mayWrite includes scripts, which cannot wait once they run.
func mayWrite(c *engine.Call) bool {
	return c.Flags()&(command.Write|command.MayReplicate) != 0 && c.Cmd.Group != command.GroupPubsub
}

// awaitSuccessor holds back a command that this primary's illness would fail, while a successor is to be expected.
func (b *Barrier) awaitSuccessor(c *engine.Call) engine.Verdict {
	hasDiskError := b.server.States.Any(state.Disk)
	// Another client's PING may be a sentinel's, whose orders follow on the same connection.
	checksHealth := c.Cmd.Is("ping") && c.Client.Kept != nil
	switch {
	case hasDiskError && !b.on() && b.former.diverged: // Unlike MISCONF, READONLY sends libraries to the successor.
		return b.formerPrimary(c)
	case !b.access.Covered:
	case hasDiskError && checksHealth, mayWrite(c) && (hasDiskError || c.MeetsShortage()):
		return engine.Pause().Owed(nil)
	}
	return engine.Proceed()
}

// awaitDisks holds writes back for replicas without disks, for as long as it would if they had crashed. A primary whose
// own disk is full has nothing to wait for.
func (b *Barrier) awaitDisks(c *engine.Call) engine.Verdict {
	waitMs := int64(disksWaitMs)
	if c.Client.CrashProtected() {
		waitMs = max(waitMs, c.Client.Kept.WaitMs)
	}
	hasDisk := b.access.Illness != outlook.LowDisk && !b.access.Illness.IsDiskError()
	if mayWrite(c) && hasDisk && c.Now().MsSince(b.readOnlyMs) < waitMs {
		return engine.Pause()
	}
	return b.refuseUnstored(c)
}

// refuseUnstored refuses a write that would reach too few disks.
func (b *Barrier) refuseUnstored(c *engine.Call) engine.Verdict {
	switch {
	case !c.Flags().Has(command.Write):
		return engine.Proceed()
	case b.access.Illness == outlook.LowDisk:
		return engine.Refuse(engine.ErrDiskLog("No space left on device"))
	}
	return engine.Refuse(errReplicasDisks)
}
