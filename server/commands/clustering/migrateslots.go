package clustering

import (
	"strings"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/slotjob"
	"valkey/server/engine"
	"valkey/server/engine/effects"
)

func replyOK(c *engine.Call, err error) error {
	if err == nil {
		c.Reply.OK()
	}
	return err
}

func migrateSlots(c *engine.Call) error {
	for i := range c.Argv { // Redact first, since the call may fail before AUTH is parsed.
		if c.Is(i, "auth") {
			c.Redact(i + 1)
			c.Redact(i + 2)
		}
	}
	return replyOK(c, routing.MoverOf(c.Server).Export(c.Argv[2:]))
}

func cancelSlotMigrations(c *engine.Call) error {
	return replyOK(c, routing.MoverOf(c.Server).Cancel())
}

func getSlotMigrations(c *engine.Call) error {
	jobs := routing.MoverOf(c.Server).Jobs()
	c.Reply.Array(jobs.Len())
	for _, j := range jobs.All() {
		describeJob(c.Reply, j)
	}
	return nil
}

func describeJob(w *resp.Writer, j *slotjob.Job) {
	mark, fields := w.Later(), 0
	text := func(name, value string) { fields++; w.BulkString(name); w.BulkString(value) }
	number := func(name string, value int64) { fields++; w.BulkString(name); w.Int(value) }
	operation := "IMPORT"
	if j.Export {
		operation = "EXPORT"
	}
	text("name", j.Name)
	text("operation", operation)
	text("slot_ranges", slot.RangesText(j.Ranges))
	if !j.Tracked {
		text("target_node", j.Target)
		text("source_node", j.Source)
	}
	number("create_time", j.CreatedMs.Seconds())
	number("last_update_time", j.UpdatedMs.Seconds())
	number("last_ack_time", j.AckedMs.Seconds())
	text("state", string(j.State))
	text("message", j.Message)
	number("cow_size", j.OldBytes)
	number("remaining_repl_size", j.BacklogBytes)
	w.EndMap(mark, fields)
}

func syncSlots(c *engine.Call) error {
	cl, word := c.Client, slotjob.Word(strings.ToUpper(string(c.Argv[2])))
	switch {
	case cl.SlotLink == session.SlotImport && word == slotjob.Capabilities:
		routing.MoverOf(c.Server).Announced(cl, c.Argv[3:])
		return nil
	case cl.SlotLink == session.SlotImport:
		if word == slotjob.SnapshotEOF {
			// Valkey 9.1.2 assumes that the stream after the snapshot starts in database 0, whichever database the snapshot
			// ended in.
			c.SelectDB(0)
		}
		routing.MoverOf(c.Server).Post(cl, slotjob.Heard{Word: word})
		return nil
	case c.Is(2, "establish") && cl.Replays:
		return passOn(c, routing.ImportTrackerOf(c.Server).Track(c.Argv[3:]))
	case c.Is(2, "establish"):
		return establish(c)
	case c.Is(2, "ask") && routing.ShardOf(c.Server) != nil:
		return answerShard(c)
	case c.Is(2, "relay") && routing.ShardOf(c.Server) != nil && !cl.Replays:
		return relayQuestion(c)
	case c.Is(2, "finish"):
		return passOn(c, routing.ImportTrackerOf(c.Server).Finish(c.Argv[3:], cl.Replays))
	case cl.Replays, word == slotjob.Capabilities:
		// A Valkey import target forwards everything from the source to its own replicas, so a replica accepts the other
		// SYNCSLOTS messages and ignores them.
		return replyOK(c, nil)
	case word.Known():
		return errNotMigrating(word)
	}
	return engine.ErrSyntax
}

// passOn finishes a command received from the primary: unless err is set, it records the command for this replica's AOF
// and replies OK.
func passOn(c *engine.Call, err error) error {
	if err == nil {
		c.EffectIn(effects.AnyDB, c.Argv...)
	}
	return replyOK(c, err)
}

// establish handles CLUSTER SYNCSLOTS ESTABLISH, which turns the connection into a slot import link. Its OK is the last
// ordinary reply on that connection.
func establish(c *engine.Call) error {
	cl := c.Client
	if !c.MayBlock() || cl.IsReplica() || cl.IsMonitor {
		return errEstablishInside
	}
	if err := routing.MoverOf(c.Server).Import(cl, c.Argv[3:]); err != nil {
		return err
	}
	cl.Replays = true
	cl.SlotLink = session.SlotImport
	cl.Reply = session.ReplyOff
	c.SelectDB(0)
	cl.Push([]byte("+OK\r\n"))
	return nil
}
