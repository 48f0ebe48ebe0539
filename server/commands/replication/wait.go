package replication

import (
	"math"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/internal/integer"
	"valkey/server/engine"
)

// Wait waits until replicas have what the connection wrote.
var Wait = engine.Command{
	Spec: command.Spec{
		Name: "wait", Group: command.GroupGeneric, Since: "3.0.0",
		Complexity: "O(1)",
		Summary:    "Waits until replicas have acknowledged the connection's writes so far.",
		Arity:      3,
		Flags:      command.Blocking,
		Categories: command.CategoryConnection,
		Args:       []command.Arg{command.Int("numreplicas"), command.Int("timeout")},
		Tips:       []string{"request_policy:all_shards", "response_policy:agg_min"},
	},
	Run: wait,
}

// WaitAOF waits until append-only files hold what the connection wrote.
var WaitAOF = engine.Command{
	Spec: command.Spec{
		Name: "waitaof", Group: command.GroupGeneric, Since: "7.2.0",
		Complexity: "O(1)",
		Summary:    "Waits until the connection's writes so far are on disk, here or at replicas.",
		Arity:      4,
		Flags:      command.Blocking,
		Categories: command.CategoryConnection,
		Args: []command.Arg{
			command.Int("numlocal"), command.Int("numreplicas"), command.Int("timeout"),
		},
		Tips: []string{"request_policy:all_shards", "response_policy:agg_min"},
	},
	Run: waitAOF,
}

func wait(c *engine.Call) error {
	if c.Server.Topology.Replication().Primary != nil {
		return engine.ErrWaitOnReplica
	}
	want, err := c.Int(1)
	if err != nil {
		return err
	}
	deadline, err := timeout(c, 2)
	if err != nil {
		return err
	}
	e, offset := c.Server, c.Client.WriteOffset
	if n := e.Repl.Acked(offset); n >= want || !c.MayBlock() {
		c.Reply.Int(n)
		return nil
	}
	c.Block(engine.BlockOptions{
		Kind: session.BlockReplicas, Deadline: deadline,
		TimedOut: func(w *resp.Writer) { w.Int(e.Repl.Acked(offset)) },
		Ready: func(w *resp.Writer) bool {
			n := e.Repl.Acked(offset)
			if n < want {
				return false
			}
			w.Int(n)
			return true
		},
	})
	e.Repl.RequestAcks()
	return nil
}

// syncGraceMs is how long WAITAOF waits for a local fsync that it has started, even if numlocal is 0. With appendfsync
// everysec, Valkey 9.1.2 reports the local AOF as synced before the fsync has happened. The short wait gives the same
// reply here, but truthfully.
const syncGraceMs = 100

func waitAOF(c *engine.Call) error {
	local, ok := integer.Parse(c.Argv[1])
	if !ok {
		return engine.ErrNotInteger
	}
	if local < 0 || local > 1 {
		return errNoFlag
	}
	want, ok := integer.Parse(c.Argv[2])
	if !ok {
		return engine.ErrNotInteger
	}
	if want < 0 {
		return engine.ErrNotPositive
	}
	deadline, err := timeout(c, 3)
	switch {
	case err != nil:
		return err
	case c.Server.Topology.Replication().Primary != nil:
		return engine.ErrWaitAOFOnReplica
	case local > 0 && !c.Config.Appendonly:
		return engine.ErrWaitAOFWithoutFile
	}
	e, offset := c.Server, c.Client.WriteOffset
	var syncedBy clock.Instant
	if inFile(e, offset) == 0 && c.Config.Appendonly && c.Config.Appendfsync == configs.FsyncEverysec {
		c.Server.Storage.HurryLog()
		syncedBy = c.Now() + syncGraceMs
	}
	reply := func(w *resp.Writer) {
		w.Array(2)
		w.Int(inFile(e, offset))
		w.Int(e.Repl.AckedInFile(offset))
	}
	enough := func() bool { return inFile(e, offset) >= local && e.Repl.AckedInFile(offset) >= want }
	ready := func() bool { return enough() && (inFile(e, offset) == 1 || e.Now() >= syncedBy) }
	if ready() || !c.MayBlock() {
		reply(c.Reply)
		return nil
	}
	if enough() && (deadline == 0 || deadline > syncedBy) {
		deadline = syncedBy
	}
	c.Block(engine.BlockOptions{
		Kind: session.BlockReplicas, Deadline: deadline, TimedOut: reply,
		Ready: func(w *resp.Writer) bool {
			if local > 0 && !e.Config.Appendonly { // The AOF was turned off during the wait.
				w.Error(engine.ErrWaitAOFWithoutFile.Error())
				return true
			}
			if !ready() {
				return false
			}
			reply(w)
			return true
		},
	})
	if e.Repl.AckedInFile(offset) < want {
		e.Repl.RequestAcks()
	}
	return nil
}

// inFile returns 1 if the local AOF has been fsynced up to the replication offset given, and otherwise 0.
func inFile(e *engine.Parts, offset int64) int64 {
	if e.Topology.Replication().FileOffset >= offset {
		return 1
	}
	return 0
}

// timeout parses argument i, a timeout in milliseconds, and returns the deadline; 0 means no deadline.
func timeout(c *engine.Call, i int) (deadline clock.Instant, err error) {
	ms, ok := integer.Parse(c.Argv[i])
	switch {
	case !ok:
		return 0, engine.ErrTimeoutInt
	case ms < 0:
		return 0, engine.ErrTimeoutNeg
	case ms > math.MaxInt64-c.Wall().Ms():
		return 0, engine.ErrTimeoutRange
	case ms == 0:
		return 0, nil
	}
	return c.Front.Clocks().After(ms), nil
}
