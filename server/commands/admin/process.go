package admin

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine"
)

// Time returns the server's current time.
var Time = engine.Command{
	Spec: command.Spec{
		Name: "time", Group: command.GroupServer, Since: "2.6.0",
		Complexity: "O(1)",
		Summary:    "Returns the server's time in seconds, and the microseconds within the second.",
		Arity:      1,
		Flags:      command.Loading | command.Stale | command.Fast,
		Tips:       []string{"nondeterministic_output"},
	},
	Run: func(c *engine.Call) error {
		c.Reply.Array(2)
		c.Reply.BulkInt(c.TimeUs() / 1e6)
		c.Reply.BulkInt(c.TimeUs() % 1e6)
		return nil
	},
}

// Monitor shows a client every command that the server runs.
var Monitor = engine.Command{
	Spec: command.Spec{
		Name: "monitor", Group: command.GroupServer, Since: "1.0.0",
		Summary: "Shows every command that the server runs, as it happens.",
		Arity:   1,
		Flags:   command.Admin | command.NoScript | command.Loading | command.Stale | command.NoMandatoryReply,
	},
	Run: func(c *engine.Call) error {
		if c.Client.DenyBlocking {
			return errMonitorBlocks
		}
		if !c.Client.IsMonitor {
			c.Server.Monitors.Add(c.Client)
			c.Reply.OK()
		}
		return nil
	},
}

// Shutdown stops the server.
var Shutdown = engine.Command{
	Spec: session.ShutdownSpec,
	Run:  shutdown,
}

func shutdown(c *engine.Call) error {
	var o engine.ShutdownOptions
	abort := false
	for i := 1; i < len(c.Argv); i++ {
		switch {
		case c.Is(i, "nosave"):
			o.NoSave = true
		case c.Is(i, "save"):
			o.Save = true
		case c.Is(i, "now"):
			o.Now = true
		case c.Is(i, "force"):
			o.Force = true
		case c.Is(i, "abort"):
			abort = true
		case c.Is(i, "safe"):
			o.Safe = true
		case c.Is(i, "failover"):
			o.Failover = true
		default:
			return engine.ErrSyntax
		}
	}
	switch {
	case abort && o != engine.ShutdownOptions{}, o.NoSave && o.Save:
		return engine.ErrSyntax
	case o.Failover && !c.Config.ElectingCluster() && !c.Front.HasSentinels():
		return errShutdownFailover
	case abort && c.Server.Process.CancelShutdown():
		c.Reply.OK()
		return nil
	case abort:
		return errNoShutdown
	case !o.Now && c.Client.DenyBlocking:
		return errShutdownBlocks
	}
	if err := c.BusyError(); err != nil && !o.NoSave {
		return err // A busy script is in the middle of a change, so the data must not be saved.
	}
	waiting, err := c.Server.Process.Shutdown(o, " (user request from '"+c.Front.ClientForLog(c.Client)+"')")
	switch {
	case err != nil:
		return err
	case waiting:
		c.Block(engine.BlockOptions{Kind: session.BlockShutdown})
	default:
		c.Client.CloseASAP = true // A successful SHUTDOWN sends no reply; it closes the connection.
	}
	return nil
}
