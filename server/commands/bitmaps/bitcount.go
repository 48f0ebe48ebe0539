package bitmaps

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
)

// spanArg declares the range arguments of BITCOUNT and BITPOS.
var spanArg = command.Block("range",
	command.Int("start"),
	command.Block("end-unit-block",
		command.Int("end"),
		command.OneOf("unit", command.Token("byte", "BYTE"), command.Token("bit", "BIT")).Opt().From("7.0.0")).Opt()).Opt()

// BitCount counts bits.
var BitCount = engine.Command{
	Spec: command.Spec{
		Name: "bitcount", Group: command.GroupBitmap, Since: "2.6.0",
		Complexity: "O(N) for N bytes",
		Summary:    "Returns how many bits of a string are set.",
		Arity:      -2,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), spanArg},
		History: []command.Change{
			{Version: "7.0.0", Text: "Takes `BYTE|BIT`."}, {Version: "8.0.0", Text: "Takes a start without an end."},
		},
	},
	Run: bitCount,
}

// BitPos looks for a bit.
var BitPos = engine.Command{
	Spec: command.Spec{
		Name: "bitpos", Group: command.GroupBitmap, Since: "2.8.7",
		Complexity: "O(N) for N bytes",
		Summary:    "Returns the first bit of a string that is set or clear.",
		Arity:      -3,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Int("bit"), spanArg},
		History:    []command.Change{{Version: "7.0.0", Text: "Takes `BYTE|BIT`."}},
	},
	Run: bitPos,
}

func bitCount(c *engine.Call) error {
	var s span
	if err := s.parse(c, 2); err != nil {
		return err
	}
	en, err := c.ReadTyped(c.Key(1), store.String)
	if err != nil {
		return err
	}
	var scratch [20]byte
	b := text(en, &scratch)
	from, to := s.of(len(b))
	if s.first < 0 && s.last < 0 && s.first > s.last { // Clamping could otherwise turn both into index 0.
		from, to = 0, 0
	}
	c.Reply.Int(int64(ones(b, from, to)))
	return nil
}

func bitPos(c *engine.Call) error {
	on, err := flag(c.Argv[2])
	if err != nil {
		return err
	}
	var s span
	if err := s.parse(c, 3); err != nil {
		return err
	}
	en, err := c.ReadTyped(c.Key(1), store.String)
	if err != nil {
		return err
	}
	var scratch [20]byte
	b := text(en, &scratch)
	from, to := s.of(len(b))
	at := find(b, from, to, on)
	switch {
	case !en.Exists() && !on:
		at = 0
	case at < 0 && !on && !s.ends && from < to: // All bits past the end of the string count as clear.
		at = to
	}
	c.Reply.Int(at)
	return nil
}
