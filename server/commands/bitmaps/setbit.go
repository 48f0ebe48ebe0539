package bitmaps

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/internal/integer"
	"valkey/server/engine"
	"valkey/store"
)

// SetBit changes a bit.
var SetBit = engine.Command{
	Spec: command.Spec{
		Name: "setbit", Group: command.GroupBitmap, Since: "2.2.0",
		Complexity: "O(1)",
		Summary:    "Sets or clears a bit of the string at a key, which is created or grows if needed.",
		Arity:      4,
		Flags:      command.Write | command.DenyOOM,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Access|command.Update)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Int("offset"), command.Int("value")},
	},
	Run: setBit,
}

// GetBit returns one bit of a string.
var GetBit = engine.Command{
	Spec: command.Spec{
		Name: "getbit", Group: command.GroupBitmap, Since: "2.2.0",
		Complexity: "O(1)",
		Summary:    "Returns a bit of the string at a key.",
		Arity:      3,
		Flags:      command.Readonly | command.Fast | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Int("offset")},
	},
	Run: getBit,
}

func setBit(c *engine.Call) error {
	at, err := offset(c, c.Argv[2])
	if err != nil {
		return err
	}
	on, ok := integer.Parse(c.Argv[3])
	if !ok || on&^1 != 0 {
		return errBit
	}
	w, err := c.Write(c.Key(1), store.String)
	if err != nil {
		return err
	}
	place, n := int(at/8), length(&w)
	if err := w.AffordPadding(place - n); err != nil {
		return err
	}
	was := field{at: at, width: 1}.get(&w)
	switch {
	case place < n && was == uint64(on):
		w.Unshare()
	default: // Growing the string is a change, even if the bit keeps its value.
		b := w.Bytes(max(n, place+1), place, place+1)
		put(b, at%8, 1, uint64(on))
		w.Done(configs.NotifyString, "setbit")
	}
	c.Reply.Int(int64(was))
	return nil
}

func length(w *engine.Write) int {
	if !w.Exists() {
		return 0
	}
	return w.Entry().Len()
}

func getBit(c *engine.Call) error {
	at, err := offset(c, c.Argv[2])
	if err != nil {
		return err
	}
	en, err := c.ReadTyped(c.Key(1), store.String)
	if err != nil {
		return err
	}
	var scratch [20]byte
	c.Reply.Int(int64(get(text(en, &scratch), at, 1)))
	return nil
}
