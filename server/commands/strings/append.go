package strings

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
)

// Append adds to the end of a string.
var Append = engine.Command{
	Spec: command.Spec{
		Name: "append", Group: command.GroupString, Since: "2.0.0",
		Complexity: "O(1) amortized, as strings grow with room to spare",
		Summary:    "Adds a string to the end of the one at a key, which is created if missing.",
		Arity:      3,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Insert)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("value")},
	},
	Run: appendTo,
}

func appendTo(c *engine.Call) error {
	k, tail := c.Key(1), c.Argv[2]
	w, err := c.Write(k, store.String)
	if err != nil {
		return err
	}
	n := len(tail)
	if w.Exists() {
		old := w.Entry().Len()
		if n, err = grown(c, old, len(tail)); err != nil {
			return err
		}
		copy(w.Bytes(n, old, n), tail)
	} else {
		w.SetString(tail, store.NoExpire)
	}
	w.Done(configs.NotifyString, "append")
	c.Reply.Int(int64(n))
	return nil
}

// grown returns stay+added, the new length of a string, or an error if that exceeds the maximum string size.
func grown(c *engine.Call, stay, added int) (int, error) {
	if stay > c.StringMax()-added { // Subtract, because the sum could overflow.
		return 0, engine.ErrTooBigString
	}
	return stay + added, nil
}
