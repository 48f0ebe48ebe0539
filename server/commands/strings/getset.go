package strings

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
)

// GetSet stores a string and returns the previous one.
var GetSet = engine.Command{
	Spec: command.Spec{
		Name: "getset", Group: command.GroupString, Since: "1.0.0",
		Complexity: "O(1)",
		Summary:    "Sets a key's string value and returns the old one.",
		Arity:      3,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Access|command.Update)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("value")},
	},
	Run: getSet,
}

// GetDel returns a string and removes its key.
var GetDel = engine.Command{
	Spec: command.Spec{
		Name: "getdel", Group: command.GroupString, Since: "6.2.0",
		Complexity: "O(1)",
		Summary:    "Returns the string stored at a key and removes the key.",
		Arity:      2,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Access|command.Delete)},
		Args:       []command.Arg{command.KeyArg("key", 0)},
	},
	Run: getDel,
}

func getSet(c *engine.Call) error {
	k := c.Key(1)
	w, err := c.ReadWrite(k, store.String)
	if err != nil {
		return err
	}
	replyValue(c, w.Entry())
	put(&w, c.Argv[2], store.NoExpire)
	c.Effect(wordSet, k.Name, c.Argv[2])
	return nil
}

func getDel(c *engine.Call) error {
	w, err := c.ReadWrite(c.Key(1), store.String)
	if err != nil {
		return err
	}
	replyValue(c, w.Entry())
	if w.Exists() {
		w.Remove()
	}
	return nil
}
