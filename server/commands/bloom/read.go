package bloom

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/bloom"
)

// Exists is BF.EXISTS.
var Exists = engine.Command{
	Spec: command.Spec{
		Name: "bf.exists", Since: since, Complexity: perItem,
		Summary: "Says whether an item may have been added to a Bloom filter.",
		Arity:   3, Flags: reads, Keys: readKey,
		Args: []command.Arg{keyArg, command.Str("value")},
	},
	Run: func(c *engine.Call) error {
		en, err := c.ReadTyped(c.Key(1), store.Bloom)
		if err == nil {
			c.Reply.Int(has(en, c.Argv[2]))
		}
		return err
	},
}

// MExists is BF.MEXISTS.
var MExists = engine.Command{
	Spec: command.Spec{
		Name: "bf.mexists", Since: since, Complexity: perItem,
		Summary: "Says for each item whether it may have been added to a Bloom filter.",
		Arity:   -3, Flags: reads, Keys: readKey,
		Args: []command.Arg{keyArg, command.Str("value").Many()},
	},
	Run: func(c *engine.Call) error {
		en, err := c.ReadTyped(c.Key(1), store.Bloom)
		if err != nil {
			return err
		}
		c.Reply.Array(len(c.Argv) - 2)
		for _, item := range c.Argv[2:] {
			c.Reply.Int(has(en, item))
		}
		return nil
	},
}

// Card is BF.CARD.
var Card = engine.Command{
	Spec: command.Spec{
		Name: "bf.card", Since: since, Complexity: "O(1)",
		Summary: "Returns the number of items that were added to a Bloom filter.",
		Arity:   2, Flags: reads, Keys: readKey,
		Args: []command.Arg{keyArg},
	},
	Run: func(c *engine.Call) error {
		en, err := c.ReadTyped(c.Key(1), store.Bloom)
		if err != nil {
			return err
		}
		var items int64
		if en.Exists() {
			items = bloom.At(en.Value()).Items()
		}
		c.Reply.Int(items)
		return nil
	},
}

func has(en store.Entry, item []byte) int64 {
	if !en.Exists() {
		return 0
	}
	if b := bloom.At(en.Value()); b.Has(b.Hash(item)) {
		return 1
	}
	return 0
}
