package replication

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/protocol/syncset"
	"valkey/server/engine"
)

// PSync starts replication to the client, as a partial resync from the client's offset if possible.
var PSync = engine.Command{
	Spec: command.Spec{
		Name: "psync", Group: command.GroupServer, Since: "2.8.0",
		Summary: "Begins replication to the client, from an offset in a history or from a snapshot.",
		Arity:   -3,
		Flags: command.NoAsyncLoading | command.Admin | command.NoMulti | command.NoScript |
			command.NoMandatoryReply,
		Args: []command.Arg{command.Str("replicationid"), command.Int("offset")},
	},
	Run: psync,
}

// Sync always starts a full sync. Old replicas use it, and so do tools that want a snapshot.
var Sync = engine.Command{
	Spec: command.Spec{
		Name: "sync", Group: command.GroupServer, Since: "1.0.0",
		Summary: "Begins replication to the client with a snapshot.",
		Arity:   1,
		Flags: command.NoAsyncLoading | command.Admin | command.NoMulti | command.NoScript |
			command.NoMandatoryReply,
	},
	Run: func(c *engine.Call) error { return synchronize(c, engine.Sync{Old: true}) },
}

func psync(c *engine.Call) error {
	s := engine.Sync{ID: string(c.Argv[1])}
	s.Failover = len(c.Argv) > 3 && c.Is(3, "failover")
	if s.Failover && len(c.Argv) > 4 {
		// A malformed number for the in-sync set that the former primary has ended is ignored. This server then waits for
		// that primary's lease to expire.
		s.Ended, _ = syncset.ParseNumber(string(c.Argv[4]))
	}
	s.Offset, s.WrongOffset = c.Int(2)
	return synchronize(c, s)
}

// synchronize makes the client a replica. It writes no reply, because package primary sends the reply on the
// replication link, ahead of the snapshot or the stream.
func synchronize(c *engine.Call, s engine.Sync) error {
	cl := c.Client
	if cl.IsReplica() || cl.IsMonitor {
		return nil
	}
	if cl.Replica == nil {
		cl.Replica = &session.Replica{}
	}
	return c.Server.Replicas.Synchronize(cl, s)
}
