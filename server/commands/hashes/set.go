package hashes

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/hashes"
)

// HSet sets the values of fields.
var HSet = engine.Command{
	Spec: command.Spec{
		Name: "hset", Group: command.GroupHash, Since: "2.0.0",
		Complexity: "O(N) for N fields",
		Summary:    "Gives fields of a hash values, and returns how many fields are new.",
		Arity:      -4,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args:       setArgs,
		History:    []command.Change{{Version: "4.0.0", Text: "Takes several fields with their values."}},
	},
	Run: hSet,
}

// HMSet is HSET, but replies OK.
var HMSet = engine.Command{
	Spec: command.Spec{
		Name: "hmset", Group: command.GroupHash, Since: "2.0.0",
		Complexity: "O(N) for N fields",
		Summary:    "Gives fields of a hash values.",
		Arity:      -4,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args:       setArgs,
	},
	Run: hMSet,
}

// HSetNX sets a field unless it already exists.
var HSetNX = engine.Command{
	Spec: command.Spec{
		Name: "hsetnx", Group: command.GroupHash, Since: "2.0.0",
		Complexity: "O(1)",
		Summary:    "Gives a field of a hash a value, unless there is such a field.",
		Arity:      4,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Insert)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("field"), command.Str("value")},
	},
	Run: hSetNX,
}

var setArgs = []command.Arg{
	command.KeyArg("key", 0),
	command.Block("data", command.Str("field"), command.Str("value")).Many(),
}

func hSet(c *engine.Call) error {
	added, err := setAll(c)
	if err == nil {
		c.Reply.Int(int64(added))
	}
	return err
}

func hMSet(c *engine.Call) error {
	_, err := setAll(c)
	if err == nil {
		c.Reply.OK()
	}
	return err
}

func setAll(c *engine.Call) (added int, err error) {
	pairs := c.Argv[2:]
	if len(pairs)%2 != 0 {
		return 0, session.ErrArity(c.Cmd)
	}
	w, err := c.Write(c.Key(1), store.Hash)
	if err != nil {
		return 0, err
	}
	ch := change{w: &w}
	if len(pairs) > 2 {
		hashes.Expect(w.Edit(hashes.Kind{}), len(pairs)/2)
	}
	for i := 0; i < len(pairs); i += 2 {
		if ch.set(c, pairs[i], pairs[i+1], hashes.NoDeadline) {
			added++
		}
	}
	ch.done(c, len(pairs)/2, "hset")
	return added, nil
}

func hSetNX(c *engine.Call) error {
	k := c.Key(1)
	w, err := c.Write(k, store.Hash)
	if err != nil {
		return err
	}
	v := viewOf(c, w.Entry())
	if _, ok := v.find(c.Argv[2]); ok {
		c.Reply.Int(0)
		return nil
	}
	volatile := v.has && v.hash.Volatile()
	ch := change{w: &w}
	ch.set(c, c.Argv[2], c.Argv[3], hashes.NoDeadline)
	ch.done(c, 1, "hset")
	if volatile { // A field that has expired here may still exist on a replica, so replicate as HSET.
		c.Effect(wordHSet, k.Name, c.Argv[2], c.Argv[3])
	}
	c.Reply.Int(1)
	return nil
}

var wordHSet = []byte("HSET")
