package strings

import (
	"valkey/server/commands/args"
	"valkey/server/engine"
)

// options holds the options of SET, MSETEX and GETEX.
type options struct {
	condition condition
	// operand is the value or digest that a comparison such as IFEQ checks against.
	operand []byte
	get     bool
	args.Expiry
}

// condition is what must hold for a value to be stored.
type condition uint8

const (
	always condition = iota
	ifMissing
	ifExists
	ifEqual // This and all later conditions compare the current value.
	ifUnequal
	ifDigestEqual
	ifDigestUnequal
)

// takes is the set of options that a command accepts besides EX, PX, EXAT and PXAT.
type takes uint8

const (
	takesConditions takes = 1 << iota // NX, XX, KEEPTTL
	takesEqual                        // IFEQ and the other comparisons, GET
	takesPersist
)

// parse reads the options from argument i on. Options of the same kind exclude each other, but one may be repeated.
func (o *options) parse(c *engine.Call, i int, t takes) error {
	for ; i < len(c.Argv); i++ {
		switch {
		case t&takesConditions != 0 && c.Is(i, "nx") && o.needs(c, ifMissing):
		case t&takesConditions != 0 && c.Is(i, "xx") && o.needs(c, ifExists):
		case t&takesEqual != 0 && c.Is(i, "get"):
			o.get = true
		case t&takesEqual != 0 && i+1 < len(c.Argv) && o.compares(c, i):
			i++
			o.operand = c.Argv[i]
		default:
			var err error
			if i, err = o.Take(&c.Call, i, t.allowed()); err != nil {
				return err
			}
		}
	}
	return nil
}

// allowed returns the extra expiry options, KEEPTTL and PERSIST, that t accepts.
func (t takes) allowed() (a args.Allowed) {
	if t&takesConditions != 0 {
		a |= args.AllowKeepTTL
	}
	if t&takesPersist != 0 {
		a |= args.AllowPersist
	}
	return a
}

// needs sets the condition to want, NX or XX, and reports false if another condition is already set. A replayed command
// may have NX or XX after a comparison: Redis accepts that, and replicates the command if both held.
func (o *options) needs(c *engine.Call, want condition) bool {
	if o.condition != always && o.condition != want {
		return o.condition >= ifEqual && c.Client.Replays
	}
	o.condition = want
	return true
}

// compares sets the comparison that argument i names. It reports false if the argument is no comparison, or a condition
// is already set. A replayed command may repeat a comparison, because Redis accepts that.
func (o *options) compares(c *engine.Call, i int) bool {
	// A fast path for the common options, none of which starts with "i".
	if len(c.Argv[i]) < len("ifeq") || c.Argv[i][0]|0x20 != 'i' {
		return false
	}
	named := comparisonAt(c, i)
	repeated := named == o.condition && c.Client.Replays
	if named == always || o.condition != always && !repeated {
		return false
	}
	o.condition = named
	return true
}
