package hashes

import (
	"math"
	"math/big"
	"strconv"

	"valkey/frontend/command"
	"valkey/internal/integer"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/hashes"
)

// HIncrBy adds a number to a field.
var HIncrBy = engine.Command{
	Spec: command.Spec{
		Name: "hincrby", Group: command.GroupHash, Since: "2.0.0",
		Complexity: "O(1)",
		Summary:    "Adds a number to the integer in a field of a hash, a missing one counting as zero.",
		Arity:      4,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Access|command.Update)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("field"), command.Int("increment")},
	},
	Run: hIncrBy,
}

// HIncrByFloat adds a floating-point number to a field.
var HIncrByFloat = engine.Command{
	Spec: command.Spec{
		Name: "hincrbyfloat", Group: command.GroupHash, Since: "2.6.0",
		Complexity: "O(1)",
		Summary:    "Adds a floating point number to the one in a field of a hash, a missing one counting as zero.",
		Arity:      4,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Access|command.Update)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("field"), command.Dbl("increment")},
	},
	Run: hIncrByFloat,
}

func hIncrBy(c *engine.Call) error {
	delta, err := c.Int(3)
	if err != nil {
		return err
	}
	w, err := c.Write(c.Key(1), store.Hash)
	if err != nil {
		return err
	}
	v := viewOf(c, w.Entry())
	f, ok := v.find(c.Argv[2])
	n := int64(0)
	if !ok {
		f.Deadline = hashes.NoDeadline
	} else if n, ok = integer.Parse(f.Value); !ok {
		return errValueInteger
	}
	if delta < 0 && n < math.MinInt64-delta || delta > 0 && n > math.MaxInt64-delta {
		return engine.ErrIntOverflow
	}
	n += delta
	var room [20]byte
	volatile := v.has && v.hash.Volatile()
	storeSum(c, &w, strconv.AppendInt(room[:0], n, 10), f.Deadline, "hincrby", volatile)
	c.Reply.Int(n)
	return nil
}

func hIncrByFloat(c *engine.Call) error {
	var room [32]byte
	if _, short := args.AppendShortSum(room[:0], wordZero, c.Argv[3]); !short {
		if delta, ok := args.ParseDecimal(c.Argv[3]); !ok {
			return engine.ErrNotFloat
		} else if delta.IsInf() {
			return errInfinite
		}
	}
	w, err := c.Write(c.Key(1), store.Hash)
	if err != nil {
		return err
	}
	v := viewOf(c, w.Entry())
	f, ok := v.find(c.Argv[2])
	if !ok {
		f = hashes.Field{Value: wordZero, Deadline: hashes.NoDeadline}
	}
	text, ok := args.AppendShortSum(room[:0], f.Value, c.Argv[3])
	if !ok {
		if text, err = longSum(f.Value, c.Argv[3]); err != nil {
			return err
		}
	}
	// Always replicate the sum instead of the command, since another machine might round differently.
	storeSum(c, &w, text, f.Deadline, "hincrbyfloat", true)
	c.Reply.Bulk(text)
	return nil
}

// longSum is the big.Float path of HINCRBYFLOAT. It adds finite, an increment that the caller has validated, to a
// field's value.
func longSum(value, finite []byte) ([]byte, error) {
	sum, ok := args.ParseDecimal(value)
	if !ok {
		return nil, errValueFloat
	}
	delta, _ := args.ParseDecimal(finite)
	if sum = new(big.Float).Add(sum, delta); args.TooLarge(sum) {
		return nil, engine.ErrNaNOrInfinity
	}
	return args.AppendDecimal(nil, sum), nil
}

// storeSum stores value in the field that argument 2 names. If asValue is set, the write is replicated as the new value
// and its expiry time instead of as an increment, which is needed when a replica may disagree on whether the field has
// expired.
func storeSum(c *engine.Call, w *engine.Write, value []byte, deadline int64, event string, asValue bool) {
	ch := change{w: w}
	ch.set(c, c.Argv[2], value, deadline)
	ch.done(c, 1, event)
	switch {
	case !asValue || !c.WantsEffects():
	case deadline == hashes.NoDeadline:
		c.Effect(wordHSet, c.Argv[1], c.Argv[2], value)
	default:
		at := strconv.AppendInt(nil, deadline, 10)
		c.Effect(wordHSetEx, c.Argv[1], wordPXAt, at, wordFields, wordOne, c.Argv[2], value)
	}
}

var wordHSetEx, wordPXAt, wordFields, wordOne = []byte("HSETEX"), []byte("PXAT"), []byte("FIELDS"), []byte("1")

var wordZero = []byte("0")
