package keys

import (
	"valkey/frontend/command"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
)

// Scan lists the keys of the database a few at a time.
var Scan = engine.Command{
	Spec: command.Spec{
		Name: "scan", Group: command.GroupGeneric, Since: "2.8.0",
		Complexity: "O(1) a call, O(N) for the whole walk over N keys",
		Summary:    "Walks through the keys of the database a few at a time.",
		Arity:      -2,
		Flags:      command.Readonly | command.TouchesArbitraryKeys,
		Args: []command.Arg{
			command.Int("cursor"),
			command.Pattern("pattern").Tok("MATCH").Opt(),
			command.Int("count").Tok("COUNT").Opt(),
			command.Str("type").Tok("TYPE").Opt().From("6.0.0"),
		},
		Tips: []string{"nondeterministic_output", "request_policy:special", "response_policy:special"},
		History: []command.Change{
			{Version: "6.0.0", Text: "Can select by `TYPE`."},
		},
	},
	Run: scan,
}

// scan examines about COUNT keys, in at most ten times as many buckets, and replies with those that match, possibly
// none. Every key that exists from the first call to the last is returned at least once.
func scan(c *engine.Call) error {
	cursor, ok := args.ParseCursor(c.Argv[1])
	if !ok {
		return args.ErrCursor
	}
	o := args.Scan{OpaqueType: c.Store.OpaqueTypeNamed}
	if err := o.Parse(&c.Call, 2, args.OfKeys); err != nil {
		return err
	}
	emit := func(en store.Entry) {
		if o.Selects(en) && c.Live(en) {
			c.Reply.Bulk(en.Key())
			o.Sent++
		}
	}
	if n, ok := patternSlot(c, o.Pattern); ok {
		o.Reply(c.Reply, cursor, func(cursor uint64) uint64 { return c.ScanSlots(n, n, cursor, emit) })
		return nil
	}
	o.Reply(c.Reply, cursor, func(cursor uint64) uint64 { return c.DB.Scan(cursor, emit) })
	return nil
}

// patternSlot returns, in cluster mode, the single slot of all keys that pattern can match. ok is false if there is no
// such slot.
func patternSlot(c *engine.Call, pattern []byte) (n int, ok bool) {
	if !c.Config.ClusterEnabled || pattern == nil {
		return 0, false
	}
	return args.PatternSlot(pattern)
}
