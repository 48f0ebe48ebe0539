package keys

import (
	"valkey/frontend/command"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
)

// Keys lists the keys that match a pattern.
var Keys = engine.Command{
	Spec: command.Spec{
		Name: "keys", Group: command.GroupGeneric, Since: "1.0.0",
		Complexity: "O(N) for the N keys of the database, if names and pattern are short",
		Summary:    "Lists the keys whose names match a pattern.",
		Arity:      2,
		Flags:      command.Readonly,
		Categories: command.CategoryDangerous,
		Args:       []command.Arg{command.Pattern("pattern")},
		Tips:       []string{"request_policy:all_shards", "nondeterministic_output_order"},
	},
	Run: keys,
}

func keys(c *engine.Call) error {
	pattern := c.Argv[1]
	mark, n := c.Reply.Later(), 0
	emit := func(en store.Entry) {
		if key := en.Key(); args.Matches(pattern, key) && !c.Hidden(en) {
			c.Reply.Bulk(key)
			n++
		}
	}
	if slot, ok := patternSlot(c, pattern); ok {
		for cursor := c.ScanSlots(slot, slot, 0, emit); cursor != 0; {
			cursor = c.ScanSlots(slot, slot, cursor, emit)
		}
	} else {
		for en := range c.DB.All {
			emit(en)
		}
	}
	c.Reply.EndArray(mark, n)
	return nil
}
