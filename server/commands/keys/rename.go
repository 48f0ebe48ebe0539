package keys

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
)

// Rename gives a key another name.
var Rename = engine.Command{
	Spec: command.Spec{
		Name: "rename", Group: command.GroupGeneric, Since: "1.0.0",
		Complexity: "O(1)",
		Summary:    "Gives a key another name, replacing a key that has it.",
		Arity:      3,
		Flags:      command.Write,
		Keys: []command.KeySpec{
			command.KeyAt(1, command.RW, command.Access|command.Delete),
			command.KeyAt(2, command.OW, command.Update),
		},
		Args: []command.Arg{command.KeyArg("key", 0), command.KeyArg("newkey", 1)},
	},
	Run: rename,
}

// RenameNX is like RENAME, but only if the new name is not in use.
var RenameNX = engine.Command{
	Spec: command.Spec{
		Name: "renamenx", Group: command.GroupGeneric, Since: "1.0.0",
		Complexity: "O(1)",
		Summary:    "Gives a key another name, unless a key has it.",
		Arity:      3,
		Flags:      command.Write | command.Fast,
		Keys: []command.KeySpec{
			command.KeyAt(1, command.RW, command.Access|command.Delete),
			command.KeyAt(2, command.OW, command.Insert),
		},
		Args: []command.Arg{command.KeyArg("key", 0), command.KeyArg("newkey", 1)},
		History: []command.Change{
			{Version: "3.2.0", Text: "Source and destination may be equal without an error."},
		},
	},
	Run: renameNX,
}

func rename(c *engine.Call) error {
	if _, err := renameKey(c, true); err != nil {
		return err
	}
	c.Reply.OK()
	return nil
}

func renameNX(c *engine.Call) error {
	done, err := renameKey(c, false)
	if err != nil {
		return err
	}
	n := int64(0)
	if done {
		n = 1
	}
	c.Reply.Int(n)
	return nil
}

// renameKey moves the value to the new key and reports whether it did. It does nothing if both names are the same, or
// if the target exists and replace is false.
func renameKey(c *engine.Call, replace bool) (bool, error) {
	from, to := c.Key(1), c.Key(2)
	source := c.WriteAny(from)
	if !source.Exists() {
		return false, engine.ErrNoKey
	}
	if string(from.Name) == string(to.Name) {
		return false, nil
	}
	target := c.WriteAny(to)
	if target.Exists() && !replace {
		return false, nil
	}
	source.MoveTo(&target)
	source.Done(configs.NotifyGeneric, "rename_from")
	target.Also(configs.NotifyGeneric, "rename_to")
	return true, nil
}
