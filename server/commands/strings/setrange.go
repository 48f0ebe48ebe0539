package strings

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
)

// SetRange writes over a part of a string.
var SetRange = engine.Command{
	Spec: command.Spec{
		Name: "setrange", Group: command.GroupString, Since: "2.2.0",
		Complexity: "O(M) for the M bytes written, O(1) for few",
		Summary:    "Writes over part of the string at a key, from an offset on, and grows the string as needed.",
		Arity:      4,
		Flags:      command.Write | command.DenyOOM,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Int("offset"), command.Str("value")},
	},
	Run: setRange,
}

func setRange(c *engine.Call) error {
	offset, err := c.Int(2)
	if err != nil {
		return err
	}
	if offset < 0 {
		return errOffset
	}
	part := c.Argv[3]
	w, err := c.Write(c.Key(1), store.String)
	if err != nil {
		return err
	}
	n := 0
	if w.Exists() {
		n = w.Entry().Len()
	}
	if len(part) == 0 {
		c.Reply.Int(int64(n))
		return nil
	}
	end, err := grown(c, int(offset), len(part))
	if err != nil {
		return err
	}
	if err := w.AffordPadding(int(offset) - n); err != nil {
		return err
	}
	n = max(n, end)
	copy(w.Bytes(n, int(offset), end), part)
	w.Done(configs.NotifyString, "setrange")
	c.Reply.Int(int64(n))
	return nil
}
