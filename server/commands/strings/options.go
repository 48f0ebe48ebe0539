package strings

import (
	"valkey/server/commands/args"
	"valkey/server/engine"
)

// options are the words after the fixed arguments of SET, MSETEX and GETEX.
type options struct {
	condition condition
	operand   []byte // of a comparison
	get       bool
	args.Expiry
}

// condition is what must hold for a value to be stored.
type condition uint8

const (
	always condition = iota
	ifMissing
	ifExists
	ifEqual // the first of the comparisons
	ifUnequal
	ifDigestEqual
	ifDigestUnequal
)

// takes says which words a command knows beside the four that name a time.
type takes uint8

const (
	takesConditions takes = 1 << iota // NX, XX, KEEPTTL
	takesEqual                        // comparisons, GET
	takesPersist
)

// parse reads the options from argument i on. Words of one kind exclude each other, repeating one is harmless.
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

// allowed are the words about deadlines.
func (t takes) allowed() (a args.Allowed) {
	if t&takesConditions != 0 {
		a |= args.AllowKeepTTL
	}
	if t&takesPersist != 0 {
		a |= args.AllowPersist
	}
	return a
}

// needs sets the condition unless another one stands. Redis lets NX or XX follow a comparison, and passes the command
// on if both held.
func (o *options) needs(c *engine.Call, want condition) bool {
	if o.condition != always && o.condition != want {
		return o.condition >= ifEqual && c.Client.Replays
	}
	o.condition = want
	return true
}

// compares sets the comparison that argument i names, if no condition stands. Redis lets one be repeated.
func (o *options) compares(c *engine.Call, i int) bool {
	if len(c.Argv[i]) < len("ifeq") || c.Argv[i][0]|0x20 != 'i' { // spares the usual options the comparisons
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
