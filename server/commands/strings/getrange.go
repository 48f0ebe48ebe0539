package strings

import (
	"valkey/frontend/command"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
)

// GetRange returns a part of a string.
var GetRange = engine.Command{
	Spec: command.Spec{
		Name: "getrange", Group: command.GroupString, Since: "2.4.0",
		Complexity: "O(N) for the N bytes returned",
		Summary:    "Returns the part of a string between two offsets.",
		Arity:      4,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Int("start"), command.Int("end")},
	},
	Run: getRange,
}

// Substr is the old name of GETRANGE.
var Substr = engine.Command{
	Spec: command.Spec{
		Name: "substr", Group: command.GroupString, Since: "1.0.0",
		Complexity: "O(N) for the N bytes returned",
		Summary:    "Returns the part of a string between two offsets, under the old name of GETRANGE.",
		Arity:      4,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Int("start"), command.Int("end")},
	},
	Run: getRange,
}

func getRange(c *engine.Call) error {
	start, err := c.Int(2)
	if err != nil {
		return err
	}
	end, err := c.Int(3)
	if err != nil {
		return err
	}
	en, err := c.ReadTyped(c.Key(1), store.String)
	if err != nil {
		return err
	}
	// A reversed range is empty even if both indexes lie before the start, where clamping would make them equal.
	if !en.Exists() || start < 0 && end < 0 && start > end {
		c.Reply.Bulk(nil)
		return nil
	}
	from, to := args.Range(start, end, en.Len())
	c.ReplyRange(en, from, to)
	return nil
}
