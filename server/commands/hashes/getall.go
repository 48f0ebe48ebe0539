package hashes

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store/block"
)

// HGetAll returns all fields and values.
var HGetAll = engine.Command{
	Spec: command.Spec{
		Name: "hgetall", Group: command.GroupHash, Since: "2.0.0",
		Complexity: "O(N) for N fields",
		Summary:    "Returns all fields of a hash with their values.",
		Arity:      2,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0)},
		Tips:       []string{"nondeterministic_output_order"},
	},
	Run: func(c *engine.Call) error { return all(c, names|values) },
}

// HKeys returns all field names.
var HKeys = engine.Command{
	Spec: command.Spec{
		Name: "hkeys", Group: command.GroupHash, Since: "2.0.0",
		Complexity: "O(N) for N fields",
		Summary:    "Returns the names of all fields of a hash.",
		Arity:      2,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0)},
		Tips:       []string{"nondeterministic_output_order"},
	},
	Run: func(c *engine.Call) error { return all(c, names) },
}

// HVals returns all values.
var HVals = engine.Command{
	Spec: command.Spec{
		Name: "hvals", Group: command.GroupHash, Since: "2.0.0",
		Complexity: "O(N) for N fields",
		Summary:    "Returns the values of all fields of a hash.",
		Arity:      2,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0)},
		Tips:       []string{"nondeterministic_output_order"},
	},
	Run: func(c *engine.Call) error { return all(c, values) },
}

// parts selects whether a reply has the fields' names, their values, or both.
type parts uint8

const (
	names parts = 1 << iota
	values
)

func all(c *engine.Call, p parts) error {
	v, err := read(c, c.Key(1))
	if err != nil {
		return err
	}
	w := c.Reply
	mark, n := w.Later(), 0
	reply := func(name, value []byte) {
		n++
		if p&names != 0 {
			w.Bulk(name)
		}
		if p&values != 0 {
			w.Bulk(value)
		}
	}
	if k, ok := v.hash.Dense(); ok {
		var at block.Cursor
		var room [2]block.Digits
		for range k.Len() {
			reply(k.Next(&at, &room))
		}
	} else {
		for e := range v.all {
			reply(e.Key, e.Value)
		}
	}
	if p == names|values {
		w.EndMap(mark, n)
	} else {
		w.EndArray(mark, n)
	}
	return nil
}
