package clustering

import (
	"math"
	"slices"
	"strings"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/integer"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/engine/args"
)

var slotVerbs = map[string]topology.Verb{
	"migrating": topology.SlotMigrating, "importing": topology.SlotImporting, "node": topology.SlotNode,
	"stable": topology.SlotStable,
}

const (
	// setSlotWaitMs is the default of TIMEOUT.
	setSlotWaitMs = 2000
	// setSlotSince is the first version, as in session.Replica, that takes CLUSTER SETSLOT from its primary.
	setSlotSince = 7<<16 | 3<<8
)

// setSlot has the replicas apply the order before their primary does, so that no failover loses what the other nodes
// may have heard. The command runs again once they have. Where it cannot wait, as in EXEC, it only passes the order on.
func setSlot(c *engine.Call) error {
	cl := c.Client
	switch exports, imports := c.Mover.Jobs().Running(); {
	case cl.Obeyed:
	case c.ClusterView().Myself.Replica:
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
	if cl.Obeyed {
		c.Mover.Follow(o)
		return replyOK(c, nil)
	}
	o.HasKeys = c.SlotKeys(o.Slot) > 0
	o.DryRun = !cl.Route.Replicated && c.MayBlock() && slices.ContainsFunc(c.Followers, takesSetSlot)
	if err := c.Cluster.Order(o); err != nil {
		return err
	}
	if !cl.Route.Replicated {
		c.Replicate(c.Argv[:words]...)
	}
	if o.DryRun {
		awaitReplicas(c, waitMs)
		return nil
	}
	return replyOK(c, nil)
}

func takesSetSlot(cl *session.Client) bool {
	return cl.Replica.State == session.ReplicaOnline && cl.Replica.Version >= setSlotSince
}

// awaitReplicas does not wait for a replica that leaves, as one does that follows its shard's last slot.
func awaitReplicas(c *engine.Call, waitMs int64) {
	e, cl := c.Engine, c.Client
	var deadline int64
	if waitMs > 0 {
		deadline = c.NowMs() + min(waitMs, math.MaxInt64-c.NowMs())
	}
	behind := func(r *session.Client) bool { return takesSetSlot(r) && r.Replica.AckOffset < cl.WriteOffset }
	c.Block(engine.BlockOptions{
		Kind: session.BlockReplicas, Deadline: deadline,
		TimedOut: func(w *resp.Writer) { w.Error(engine.ErrNoReplicas.Error()) },
		Ready: func(*resp.Writer) bool {
			cl.Route.Replicated = !slices.ContainsFunc(e.Followers, behind)
			return cl.Route.Replicated
		},
	})
	e.RequestAcks()
}

// parseSetSlot also returns how many arguments stand before TIMEOUT.
func parseSetSlot(c *engine.Call) (o topology.Order, words int, waitMs int64, err error) {
	o.Verb, words, waitMs = slotVerbs[strings.ToLower(string(c.Argv[3]))], 5, setSlotWaitMs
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
