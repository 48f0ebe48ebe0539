package strings

import (
	"math/big"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
)

// IncrByFloat adds a floating-point number.
var IncrByFloat = engine.Command{
	Spec: command.Spec{
		Name: "incrbyfloat", Group: command.GroupString, Since: "2.6.0",
		Complexity: "O(1)",
		Summary:    "Adds a floating point number to the one at a key, a missing one counting as zero.",
		Arity:      3,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Access|command.Update)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Dbl("increment")},
	},
	Run: incrByFloat,
}

func incrByFloat(c *engine.Call) error {
	k := c.Key(1)
	w, err := c.Write(k, store.String)
	if err != nil {
		return err
	}
	text := []byte("0")
	var scratch [20]byte
	if w.Exists() {
		text = w.Entry().Bytes(&scratch)
	}
	var room [32]byte
	out, ok := args.AppendShortSum(room[:0], text, c.Argv[2])
	if !ok {
		if out, err = longSum(text, c.Argv[2]); err != nil {
			return err
		}
	}
	w.SetText(out)
	w.Done(configs.NotifyString, "incrbyfloat")
	c.Reply.Bulk(out)
	// Replicate the sum instead of the command, since another machine might round differently.
	c.Effect(wordSet, k.Name, out, wordKeepTTL)
	return nil
}

func longSum(a, b []byte) ([]byte, error) {
	value, okA := args.ParseDecimal(a)
	delta, okB := args.ParseDecimal(b)
	if !okA || !okB {
		return nil, engine.ErrNotFloat
	}
	if value.IsInf() || delta.IsInf() {
		return nil, engine.ErrNaNOrInfinity
	}
	sum := new(big.Float).Add(value, delta)
	if args.TooLarge(sum) {
		return nil, engine.ErrNaNOrInfinity
	}
	return args.AppendDecimal(nil, sum), nil
}
