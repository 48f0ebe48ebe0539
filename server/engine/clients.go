package engine

import (
	"slices"

	"valkey/frontend/session"
	"valkey/server/cluster/migration"
)

// Disconnect forgets a client: what it waits for, watches, listens to. Its link is gone or going. It may be called
// again.
func (e *Engine) Disconnect(c *session.Client) {
	c.CloseASAP = true
	if c.Block != nil {
		e.unlink(c, c.Block)
	}
	if e.Busy() && e.aside.call.Client == c {
		e.StopWaiting()
	}
	e.Discard(c)
	if c.IsMonitor {
		e.Monitors = slices.DeleteFunc(e.Monitors, func(o *session.Client) bool { return o == c })
	}
	if c.IsReplica() {
		e.unfollow(c)
	}
	if c.SlotLink != session.NoSlotLink {
		e.Mover.Post(c, migration.Closed{})
	}
	e.Forget(c)
	if e.Trackers.Known == 0 {
		e.dropRead()
	}
}

// Reset brings a client back to the state of a new connection: RESET.
func (e *Engine) Reset(c *session.Client) {
	if c.IsMonitor {
		c.IsMonitor = false
		e.Monitors = slices.DeleteFunc(e.Monitors, func(o *session.Client) bool { return o == c })
	}
	e.Discard(c)
	e.UnsubscribeAll(c)
	e.Untrack(c)
	c.DB, c.Route.Asking = 0, false
	c.W.Proto = 2
	c.Name = "" // what CLIENT SETINFO and CAPA told of the library stays true
	c.ReadOnly, c.ImportSource, c.NoEvict, c.NoTouch = false, false, false, false
	if c.Reply == session.ReplyOff { // one that is skipped may be this command's
		c.Reply = session.ReplyOn
	}
	e.LogInDefault(c)
}
