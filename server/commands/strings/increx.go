package strings

import (
	"math"
	"math/big"
	"strconv"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/internal/integer"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
)

// IncrEx adds a number within bounds, and may change the key's expiry time.
var IncrEx = engine.Command{
	Spec: command.Spec{
		Name: "increx", Group: command.GroupString, Since: "9.2.0",
		Complexity: "O(1)",
		Summary:    "Adds a number to the one at a key, within bounds, and may change when the key expires.",
		Arity:      -2,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Access|command.Update)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.OneOf("condition", command.Token("nx", "NX"), command.Token("xx", "XX")).Opt(),
			command.OneOf("increment", command.Int("integer").Tok("BYINT"), command.Dbl("float").Tok("BYFLOAT")).Opt(),
			command.Str("lower-bound").Tok("LBOUND").Opt(),
			command.Str("upper-bound").Tok("UBOUND").Opt(),
			command.Token("saturate", "SATURATE").Opt(),
			command.OneOf("expiration",
				command.Block("deadline",
					command.OneOf("time",
						command.Int("seconds").Tok("EX"),
						command.Int("milliseconds").Tok("PX"),
						command.UnixTime("unix-time-seconds").Tok("EXAT"),
						command.UnixTime("unix-time-milliseconds").Tok("PXAT")),
					command.Token("enx", "ENX").Opt()),
				command.Token("persist", "PERSIST")).Opt(),
		},
	},
	Run: incrEx,
}

// increment holds the parsed options of INCREX.
type increment struct {
	condition condition
	// byInt, byFloat, lower and upper are the indexes of the arguments that hold the values of BYINT, BYFLOAT, LBOUND and
	// UBOUND, or 0 if the option is absent.
	byInt, byFloat, lower, upper int
	saturate                     bool
	// onlyFirstDeadline is the ENX option: set the expiry time only if the key has none.
	onlyFirstDeadline bool
	args.Expiry
	// at is the expiry time that Expiry gives, in Unix milliseconds, or store.NoExpire.
	at int64
}

func incrEx(c *engine.Call) error {
	var o increment
	if err := o.parse(c); err != nil {
		return err
	}
	if o.byFloat != 0 {
		return o.addFloat(c)
	}
	return o.addInt(c)
}

func (o *increment) parse(c *engine.Call) (err error) {
	for i := 2; i < len(c.Argv); i++ {
		switch number := o.numberAt(c, i); {
		case number != nil && i+1 < len(c.Argv):
			i++
			*number = i
		case c.Is(i, "nx") && o.condition != ifExists:
			o.condition = ifMissing
		case c.Is(i, "xx") && o.condition != ifMissing:
			o.condition = ifExists
		case c.Is(i, "saturate"):
			o.saturate = true
		case c.Is(i, "enx"):
			o.onlyFirstDeadline = true
		default:
			if i, err = o.Take(&c.Call, i, args.AllowPersist); err != nil {
				return err
			}
		}
	}
	switch {
	case o.byInt != 0 && o.byFloat != 0, o.onlyFirstDeadline && o.Lifetime == args.Persist:
		return engine.ErrSyntax
	case o.onlyFirstDeadline && !o.Timed():
		return errENXAlone
	}
	o.at, err = o.Deadline(&c.Call)
	return err
}

// numberAt returns a pointer to the field of o for the option at argument i, if that is BYINT, BYFLOAT, LBOUND or
// UBOUND. Otherwise it returns nil.
func (o *increment) numberAt(c *engine.Call, i int) *int {
	switch {
	case c.Is(i, "byint"):
		return &o.byInt
	case c.Is(i, "byfloat"):
		return &o.byFloat
	case c.Is(i, "lbound"):
		return &o.lower
	case c.Is(i, "ubound"):
		return &o.upper
	}
	return nil
}

// permits reports whether the NX or XX condition, if any, holds.
func (o *increment) permits(w *engine.Write) bool {
	return o.condition == always || w.Exists() == (o.condition == ifExists)
}

// intAt parses the integer at argument i. If i is 0, the option was not given, and it returns absent.
func intAt(c *engine.Call, i int, absent int64) (n int64, ok bool) {
	if i == 0 {
		return absent, true
	}
	return integer.Parse(c.Argv[i])
}

func (o *increment) addInt(c *engine.Call) error {
	step, stepOK := intAt(c, o.byInt, 1)
	lower, lowerOK := intAt(c, o.lower, math.MinInt64)
	upper, upperOK := intAt(c, o.upper, math.MaxInt64)
	switch {
	case !stepOK:
		return errStepInteger
	case !lowerOK:
		return errLowerInteger
	case !upperOK:
		return errUpperInteger
	case lower > upper:
		return errBounds
	}
	w, err := c.Write(c.Key(1), store.String)
	if err != nil {
		return err
	}
	var old int64
	if w.Exists() {
		var ok bool
		if old, ok = w.Entry().Int(); !ok {
			return engine.ErrNotInteger
		}
	}
	sum, fits := saturatingAdd(old, step)
	n := min(max(sum, lower), upper)
	switch {
	case !o.permits(&w), !o.saturate && (!fits || n != sum):
		n = old
	case (n-old < 0) != (n < old):
		return errAppliedOverflow
	case o.deletesInstead(c, &w):
	default:
		var text [20]byte
		w.SetInt(n)
		o.done(c, &w, "incrby", strconv.AppendInt(text[:0], n, 10))
	}
	c.Reply.Array(2)
	c.Reply.Int(n)
	c.Reply.Int(n - old)
	return nil
}

// saturatingAdd returns a+b, clamped to the range of int64, and whether the sum fit without clamping.
func saturatingAdd(a, b int64) (sum int64, fits bool) {
	switch {
	case b > 0 && a > math.MaxInt64-b:
		return math.MaxInt64, false
	case b < 0 && a < math.MinInt64-b:
		return math.MinInt64, false
	}
	return a + b, true
}

// floatAt is intAt for BYFLOAT.
func floatAt(c *engine.Call, i int, absent *big.Float) (f *big.Float, ok bool) {
	if i == 0 {
		return absent, true
	}
	return args.ParseDecimal(c.Argv[i])
}

// floats reads the numbers of a call with BYFLOAT.
func (o *increment) floats(c *engine.Call) (step, lower, upper *big.Float, err error) {
	largest := args.LargestDecimal()
	step, stepOK := args.ParseDecimal(c.Argv[o.byFloat])
	lower, lowerOK := floatAt(c, o.lower, new(big.Float).Neg(largest))
	upper, upperOK := floatAt(c, o.upper, largest)
	switch {
	case !stepOK:
		err = errStepFloat
	case step.IsInf():
		err = errStepInfinite
	case !lowerOK:
		err = errLowerFloat
	case !upperOK:
		err = errUpperFloat
	case lower.Cmp(upper) > 0:
		err = errBounds
	}
	return step, lower, upper, err
}

func (o *increment) addFloat(c *engine.Call) error {
	step, lower, upper, err := o.floats(c)
	if err != nil {
		return err
	}
	w, err := c.Write(c.Key(1), store.String)
	if err != nil {
		return err
	}
	old, err := storedFloat(&w)
	if err != nil {
		return err
	}
	sum := new(big.Float).Add(old, step)
	if args.TooLarge(sum) {
		sum.SetInf(sum.Signbit())
	}
	n := sum
	switch {
	case sum.Cmp(lower) < 0:
		n = lower
	case sum.Cmp(upper) > 0:
		n = upper
	}
	declined := !o.permits(&w) || !o.saturate && (sum.IsInf() || n != sum)
	if declined {
		n = old
	}
	applied := new(big.Float).Sub(n, old)
	if args.TooLarge(applied) {
		return errAppliedInfinite
	}
	text := args.AppendDecimal(nil, n)
	if !declined && !o.deletesInstead(c, &w) {
		w.SetText(text)
		o.done(c, &w, "incrbyfloat", text)
	}
	c.Reply.Array(2)
	c.Reply.DoubleText(text)
	c.Reply.DoubleText(args.AppendDecimal(nil, applied))
	return nil
}

// storedFloat reads the finite number at a key, a missing one counting as zero.
func storedFloat(w *engine.Write) (*big.Float, error) {
	if !w.Exists() {
		return new(big.Float), nil
	}
	var scratch [20]byte
	f, ok := args.ParseDecimal(w.Entry().Bytes(&scratch))
	switch {
	case !ok:
		return nil, engine.ErrNotFloat
	case f.IsInf():
		return nil, errValueInfinite
	}
	return f, nil
}

func hasDeadline(w *engine.Write) bool { return w.Exists() && w.Entry().ExpireAt() != store.NoExpire }

// setsDeadline reports whether the call sets the key's expiry time: it gives one, and ENX does not prevent it.
func (o *increment) setsDeadline(w *engine.Write) bool {
	return o.Timed() && !(o.onlyFirstDeadline && hasDeadline(w))
}

// deletesInstead reports whether the call would set an expiry time that is already in the past. If so, it deletes the
// key.
func (o *increment) deletesInstead(c *engine.Call, w *engine.Write) bool {
	over := o.setsDeadline(w) && c.Past(o.at)
	if over && w.Exists() {
		w.DeletePast()
	}
	return over
}

// done updates the key's expiry time after number has been stored, and ends the write. It is replicated as a SET of the
// result, which servers without INCREX understand.
func (o *increment) done(c *engine.Call, w *engine.Write, event string, number []byte) {
	timed, persists := o.setsDeadline(w), o.Lifetime == args.Persist && hasDeadline(w)
	if timed || persists {
		w.SetExpire(o.at)
	}
	w.Done(configs.NotifyString, event)
	switch {
	case timed:
		w.Event(configs.NotifyGeneric, "expire")
	case persists:
		w.Event(configs.NotifyGeneric, "persist")
	}
	switch {
	case !c.WantsEffects():
	case timed:
		effectSetAt(c, number, o.at)
	case persists:
		c.Effect(wordSet, c.Argv[1], number)
	default:
		c.Effect(wordSet, c.Argv[1], number, wordKeepTTL)
	}
}
