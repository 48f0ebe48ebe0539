package debug

import (
	"valkey/frontend/session"
	"valkey/server/engine"
)

// replicate sends its arguments to the replicas as a command, without executing it here.
func replicate(c *engine.Call) error {
	c.Replicate(c.Argv[2:]...)
	c.Reply.OK()
	return nil
}

// renewID starts a new replication id, so that no replica can resume with a partial resync.
func renewID(c *engine.Call) error {
	c.Front.Host.Log(session.LogNotice, "DEBUG CHANGE-REPL-ID starts a new replication history")
	c.Server.History.Renew()
	c.Reply.OK()
	return nil
}
