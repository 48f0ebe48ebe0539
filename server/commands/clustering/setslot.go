package clustering

import (
	"slices"
	"strings"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/internal/integer"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/topology"
	"valkey/server/commands/args"
	"valkey/server/engine"
)

var slotVerbs = map[string]topology.Verb{
	"migrating": topology.SlotMigrating, "importing": topology.SlotImporting, "node": topology.SlotNode,
	"stable": topology.SlotStable,
}

const (
	// setSlotWaitMs is the default of TIMEOUT.
	setSlotWaitMs = 2000
	// setSlotSince is the lowest replica version that accepts CLUSTER SETSLOT from its primary, encoded like
	// session.Replica.Version.
	setSlotSince = 7<<16 | 3<<8
)

// setSlot makes the replicas apply CLUSTER SETSLOT before their primary does, so that a failover cannot lose a change
// that other nodes may have heard of. The command blocks, and runs again once the replicas have acknowledged. Where it
// cannot block, as in EXEC, it applies and replicates the change without waiting.
func setSlot(c *engine.Call) error {
	cl := c.Client
	switch exports, imports := routing.MoverOf(c.Server).Jobs().Running(); {
	case cl.Replays:
	case routing.View(c.Server).Myself.Replica:
		return errSetSlotOnReplica
	case imports:
		return errImportRuns
	case exports:
		return errExportRuns
	}
	o, words, waitMs, err := parseSetSlot(c)
	if err != nil {
		return err
	}
	if cl.Replays {
		routing.MoverOf(c.Server).Follow(o)
		return replyOK(c, nil)
	}
	o.HasKeys = c.Server.Keyspace.SlotKeys(o.Slot) > 0
	o.DryRun = !cl.Route.Replicated && c.MayBlock() && slices.ContainsFunc(c.Server.Repl.Replicas(), takesSetSlot)
	if err := routing.BusOf(c.Server).Order(o); err != nil {
		return err
	}
	if !cl.Route.Replicated {
		c.Replicate(c.Argv[:words]...)
	}
	switch {
	case o.DryRun:
		awaitReplicas(c, waitMs)
	case o.Verb == topology.SlotImporting, o.Verb == topology.SlotMigrating:
		awaitSave(c)
	default:
		c.Reply.OK()
	}
	return nil
}

// awaitSave delays the reply until the slot's importing or migrating state is in the nodes file, so that no key moves
// earlier. A target that restarts without that state deletes the keys it has received, and a source without it answers
// for keys that have left.
func awaitSave(c *engine.Call) {
	saved := routing.BusOf(c.Server).AwaitSave()
	c.Client.Route.Replicated = false // Otherwise the command would run again when the wait ends.
	c.Block(engine.BlockOptions{
		Kind: session.BlockReplicas, TimedOut: (*resp.Writer).OK,
		Ready: func(w *resp.Writer) bool {
			if !saved() {
				return false
			}
			w.OK()
			return true
		},
	})
}

func takesSetSlot(cl *session.Client) bool {
	return cl.Replica.State == session.ReplicaOnline && cl.Replica.Version >= setSlotSince
}

// awaitReplicas blocks the client until the replicas have acknowledged its write, for at most waitMs (0 means no
// limit). It stops waiting for a replica that disconnects, which happens when the shard loses its last slot and the
// replica follows the new owner.
func awaitReplicas(c *engine.Call, waitMs int64) {
	e, cl := c.Server, c.Client
	var deadline clock.Instant
	if waitMs > 0 {
		deadline = c.Now().AddMs(waitMs)
	}
	behind := func(r *session.Client) bool { return takesSetSlot(r) && r.Replica.AckOffset < cl.WriteOffset }
	c.Block(engine.BlockOptions{
		Kind: session.BlockReplicas, Deadline: deadline,
		TimedOut: func(w *resp.Writer) { w.Error(engine.ErrNoReplicas.Error()) },
		Ready: func(*resp.Writer) bool {
			cl.Route.Replicated = !slices.ContainsFunc(e.Repl.Replicas(), behind)
			return cl.Route.Replicated
		},
	})
	e.Repl.RequestAcks()
}

// parseSetSlot parses CLUSTER SETSLOT. words is the number of arguments before the TIMEOUT option.
func parseSetSlot(c *engine.Call) (o topology.Order, words int, waitMs int64, err error) {
	o.Verb = slotVerbs[strings.ToLower(string(c.Argv[3]))]
	words = 5
	waitMs = setSlotWaitMs
	if o.Verb == topology.SlotStable {
		words = 4
	}
	timed := len(c.Argv) > words && c.Is(words, "timeout")
	if timed {
		if waitMs, err = parseTimeout(c.Argv[words+1:]); err != nil {
			return o, 0, 0, err
		}
	}
	if o.Slot, err = args.Slot(c.Argv[2]); err != nil {
		return o, 0, 0, err
	}
	if whole := len(c.Argv) == words || timed && len(c.Argv) == words+2; o.Verb == 0 || !whole {
		return o, 0, 0, errSetSlotAction
	}
	if o.Verb != topology.SlotStable {
		o.ID = string(c.Argv[4])
	}
	return o, words, waitMs, nil
}

func parseTimeout(rest [][]byte) (ms int64, err error) {
	if len(rest) == 0 {
		return 0, errMissingTimeout
	}
	ms, ok := integer.Parse(rest[0])
	switch {
	case !ok:
		return 0, errSetSlotTimeout
	case ms < 0:
		return 0, errSetSlotNegative
	}
	return ms, nil
}
