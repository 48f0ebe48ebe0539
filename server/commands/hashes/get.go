package hashes

import (
	"valkey/frontend/command"
	"valkey/server/engine"
)

// HGet returns the value of a field.
var HGet = engine.Command{
	Spec: command.Spec{
		Name: "hget", Group: command.GroupHash, Since: "2.0.0",
		Complexity: "O(1)",
		Summary:    "Returns the value of a field of a hash.",
		Arity:      3,
		Flags:      command.Readonly | command.Fast | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("field")},
	},
	Run: hGet,
}

// HMGet returns the values of several fields.
var HMGet = engine.Command{
	Spec: command.Spec{
		Name: "hmget", Group: command.GroupHash, Since: "2.0.0",
		Complexity: "O(N) for N fields",
		Summary:    "Returns the values of several fields of a hash.",
		Arity:      -3,
		Flags:      command.Readonly | command.Fast | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("field").Many()},
	},
	Run: hMGet,
}

// HStrLen returns the length of a field's value.
var HStrLen = engine.Command{
	Spec: command.Spec{
		Name: "hstrlen", Group: command.GroupHash, Since: "3.2.0",
		Complexity: "O(1)",
		Summary:    "Returns how many bytes the value of a field has.",
		Arity:      3,
		Flags:      command.Readonly | command.Fast | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, 0)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("field")},
	},
	Run: hStrLen,
}

// HExists reports whether a field exists.
var HExists = engine.Command{
	Spec: command.Spec{
		Name: "hexists", Group: command.GroupHash, Since: "2.0.0",
		Complexity: "O(1)",
		Summary:    "Tells whether a hash has a field.",
		Arity:      3,
		Flags:      command.Readonly | command.Fast | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, 0)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("field")},
	},
	Run: hExists,
}

// HLen returns the number of fields.
var HLen = engine.Command{
	Spec: command.Spec{
		Name: "hlen", Group: command.GroupHash, Since: "2.0.0",
		Complexity: "O(1)",
		Summary:    "Returns how many fields a hash has.",
		Arity:      2,
		Flags:      command.Readonly | command.Fast | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, 0)},
		Args:       []command.Arg{command.KeyArg("key", 0)},
	},
	Run: hLen,
}

func hGet(c *engine.Call) error {
	v, err := read(c, c.Key(1))
	if err != nil {
		return err
	}
	replyField(c, &v, c.Argv[2])
	return nil
}

func replyField(c *engine.Call, v *view, name []byte) {
	if f, ok := v.find(name); ok {
		c.Reply.Bulk(f.Value)
	} else {
		c.Reply.Null()
	}
}

func hMGet(c *engine.Call) error {
	v, err := read(c, c.Key(1))
	if err != nil {
		return err
	}
	c.Reply.Array(len(c.Argv) - 2)
	for _, name := range c.Argv[2:] {
		replyField(c, &v, name)
		if c.Overflowing() {
			break
		}
	}
	return nil
}

func hStrLen(c *engine.Call) error {
	v, err := read(c, c.Key(1))
	if err != nil {
		return err
	}
	f, ok := v.find(c.Argv[2])
	if !ok {
		f.Value = nil
	}
	c.Reply.Int(int64(len(f.Value)))
	return nil
}

func hExists(c *engine.Call) error {
	v, err := read(c, c.Key(1))
	if err != nil {
		return err
	}
	n := int64(0)
	if _, ok := v.find(c.Argv[2]); ok {
		n = 1
	}
	c.Reply.Int(n)
	return nil
}

// hLen also counts expired fields that are still stored, as Valkey does, because it never examines the fields.
func hLen(c *engine.Call) error {
	v, err := read(c, c.Key(1))
	if err != nil {
		return err
	}
	n := 0
	if v.has {
		n = v.hash.Len()
	}
	c.Reply.Int(int64(n))
	return nil
}
