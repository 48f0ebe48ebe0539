package strings

import (
	"math"
	"slices"
	"strconv"

	"valkey/frontend/command"
	"valkey/internal/integer"
	"valkey/server/commands/args"
	"valkey/server/engine"
)

// MSetEx is MSET with an optional condition, and an optional expiry time for all keys.
var MSetEx = engine.Command{
	Spec: command.Spec{
		Name: "msetex", Group: command.GroupString, Since: "9.1.0",
		Complexity: "O(N) for N keys",
		Summary:    "Stores strings at several keys in one step, under a condition and with an expiry if wanted.",
		Arity:      -4,
		Flags:      command.Write | command.DenyOOM,
		Keys:       []command.KeySpec{command.KeyNum(1, command.OW, command.Update).Every(2)},
		FindKeys:   findMSetExKeys,
		Args: []command.Arg{
			command.Int("numkeys"),
			command.Block("data", command.KeyArg("key", 0), command.Str("value")).Many(),
			command.OneOf("condition", command.Token("nx", "NX"), command.Token("xx", "XX")).Opt(),
			command.OneOf("expiration",
				command.Int("seconds").Tok("EX"),
				command.Int("milliseconds").Tok("PX"),
				command.UnixTime("unix-time-seconds").Tok("EXAT"),
				command.UnixTime("unix-time-milliseconds").Tok("PXAT"),
				command.Token("keepttl", "KEEPTTL")).Opt(),
		},
		Tips: []string{"request_policy:multi_shard", "response_policy:all_succeeded"},
	},
	Run: mSetEx,
}

// parseMSetEx parses the options of MSETEX into o. end is the index of the first argument after the key-value pairs.
func parseMSetEx(c *engine.Call, o *options) (end int, err error) {
	n, ok := integer.Parse(c.Argv[1])
	if !ok || n < 1 || n > math.MaxInt32 {
		return 0, errNumKeys
	}
	end = 2 + 2*int(n)
	if end > len(c.Argv) {
		return 0, engine.ErrSyntax
	}
	return end, o.parse(c, end, takesConditions)
}

// findMSetExKeys returns the keys of MSETEX. A malformed call has none, so that a cluster node replies with the actual
// error rather than a redirection.
func findMSetExKeys(argv [][]byte, dst []command.KeyRef) ([]command.KeyRef, error) {
	var c engine.Call
	var o options
	c.Argv = argv
	end, err := parseMSetEx(&c, &o)
	if err != nil {
		return dst, command.ErrKeys
	}
	if n, ok := integer.Parse(o.Time); o.Timed() && (!ok || n <= 0) {
		return dst, command.ErrKeys
	}
	for i := 2; i < end; i += 2 {
		dst = append(dst, command.KeyRef{Index: i, Flags: command.OW | command.Update})
	}
	return dst, nil
}

func mSetEx(c *engine.Call) error {
	var o options
	end, err := parseMSetEx(c, &o)
	if err != nil {
		return err
	}
	at, err := o.Deadline(&c.Call)
	if err != nil {
		return err
	}
	pairs := c.Argv[2:end]
	if o.condition != always && !pairsMeet(c, pairs, o.condition) {
		c.Reply.Int(0)
		return nil
	}
	putPairs(c, pairs, at)
	if o.Timed() && o.Lifetime != args.AtMillis && c.WantsEffects() {
		c.Effect(append(slices.Clone(c.Argv[:end]), wordPXAT, strconv.AppendInt(nil, at, 10))...)
	}
	c.Reply.Int(1)
	return nil
}
