package clustering

import (
	"valkey/frontend/command"
	"valkey/internal/slot"
	"valkey/server/cluster/routing"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
)

// ClusterScan lists the keys of a whole cluster a few at a time.
var ClusterScan = engine.Command{
	Spec: command.Spec{
		Name: "clusterscan", Group: command.GroupCluster, Since: "9.1.0",
		Complexity: "O(1) a call, O(N) for the whole walk over N keys",
		Summary:    "Walks through the keys of the cluster a few at a time.",
		Arity:      -2,
		Flags:      command.Readonly | command.TouchesArbitraryKeys,
		Categories: command.CategoryKeyspace,
		Tips:       []string{"nondeterministic_output", "request_policy:special", "response_policy:special"},
		Keys:       []command.KeySpec{command.KeyAt(1, 0, command.NotKey)},
		Args: []command.Arg{
			command.Str("cursor"),
			command.Pattern("match-pattern").Tok("MATCH").Opt(),
			command.Int("count").Tok("COUNT").Opt(),
			command.Str("type").Tok("TYPE").Opt(),
			command.Int("slot").Tok("SLOT").Opt(),
		},
	},
	Run: inCluster(clusterScan),
}

// anySlot means that the scan is not restricted to one slot.
const anySlot = -1

// clusterScan scans the consecutive slots that this node owns, starting at the cursor's slot. Once they are finished,
// it returns a cursor that routes to the owner of the next slot.
func clusterScan(c *engine.Call) error {
	o := args.Scan{Slot: anySlot, OpaqueType: c.Store.OpaqueTypeNamed}
	if err := o.Parse(&c.Call, 2, args.OfCluster); err != nil {
		return err
	}
	only, exclusive := onlySlot(&o)
	if string(c.Argv[1]) == "0" {
		return replyCursor(c, !exclusive, max(only, 0))
	}
	first, position, err := parseCursor(c)
	switch {
	case err != nil:
		return err
	case o.Slot != anySlot && o.Slot != first:
		return errCursorSlot
	case exclusive, only != anySlot && only != first:
		return replyCursor(c, !exclusive && only > first, only)
	}
	last := first
	if only == anySlot {
		last = routing.View(c.Server).LastOfRun(first)
	}
	emit := func(en store.Entry) {
		if o.Selects(en) && c.Live(en) {
			c.Reply.Bulk(en.Key())
			o.Sent++
		}
	}
	visit := func(position uint64) uint64 { return c.ScanSlots(first, last, position, emit) }
	o.ReplyAs(c.Reply, position, visit, func(position uint64) string {
		switch {
		case position != 0:
			return cursorAt(fingerprint(c), int(position%slot.Count), position)
		case only == anySlot && last+1 < slot.Count:
			return startOf(last + 1)
		}
		return "0"
	})
	return nil
}

// onlySlot returns the single slot to which SLOT or the MATCH pattern restricts the scan, or anySlot. exclusive is true
// if the two name different slots, so that nothing can match.
func onlySlot(o *args.Scan) (n int, exclusive bool) {
	n, ok := args.PatternSlot(o.Pattern)
	if o.Pattern == nil || !ok {
		return o.Slot, false
	}
	return n, o.Slot != anySlot && o.Slot != n
}

// replyCursor replies with no keys. The cursor points to the start of slot n if more is true, and otherwise ends the
// scan.
func replyCursor(c *engine.Call, more bool, n int) error {
	c.Reply.Array(2)
	if more {
		c.Reply.BulkString(startOf(n))
	} else {
		c.Reply.BulkString("0")
	}
	c.Reply.Array(0)
	return nil
}
