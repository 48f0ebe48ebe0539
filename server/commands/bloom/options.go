package bloom

import (
	"bytes"
	"encoding/binary"
	"errors"
	"strconv"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/store/bloom"
)

// options holds the settings for a Bloom value that a command creates.
type options struct {
	bloom.Settings
	capacity int64
	// seeded is true if Seed is already set. Otherwise a random seed is drawn when the value is created.
	seeded bool
}

func defaultOptions(c *engine.Call) options {
	o := &c.Config.BloomOptions
	return options{
		Settings: bloom.Settings{
			Rate: o.BfBloomFpRate.Value, Tightening: o.BfBloomTighteningRatio.Value,
			Expansion: uint32(o.BfBloomExpansion), RandomSeed: o.BfBloomUseRandomSeed, Seed: bloom.FixedSeed,
		},
		capacity: o.BfBloomCapacity, seeded: !o.BfBloomUseRandomSeed,
	}
}

func (o *options) drawSeed(c *engine.Call) {
	for i := 0; i < len(o.Seed) && !o.seeded; i += 8 {
		binary.LittleEndian.PutUint64(o.Seed[i:], c.Rand.Uint64())
	}
}

// replicate propagates, instead of the command, a BF.INSERT that creates an identical value on any server and adds
// items to it.
func (o *options) replicate(c *engine.Call, items [][]byte) {
	word := func(s string) []byte { return []byte(s) }
	decimal := func(f float64) []byte { return strconv.AppendFloat(nil, f, 'f', -1, 64) }
	argv := [][]byte{
		word("BF.INSERT"), c.Argv[1], word("CAPACITY"), strconv.AppendInt(nil, o.capacity, 10),
		word("ERROR"), decimal(o.Rate), word("TIGHTENING"), decimal(o.Tightening), word("SEED"), bytes.Clone(o.Seed[:]),
	}
	if o.Expansion == 0 {
		argv = append(argv, word("NONSCALING"))
	} else {
		argv = append(argv, word("EXPANSION"), strconv.AppendUint(nil, uint64(o.Expansion), 10))
	}
	if len(items) > 0 {
		argv = append(append(argv, word("ITEMS")), items...)
	}
	c.Effect(argv...)
}

// insertOptions are the options of BF.INSERT.
type insertOptions struct {
	options
	noCreate bool
	// goal is the capacity given by VALIDATESCALETO, or 0 without that option.
	goal int64
	// items is the index in Argv of the first item.
	items int
}

func (o *insertOptions) parse(c *engine.Call) error {
	o.options, o.items = defaultOptions(c), len(c.Argv)
	for i := 2; i < len(c.Argv); i++ {
		switch {
		case c.Is(i, "nocreate"):
			o.noCreate = true
		case c.Is(i, "nonscaling"):
			o.Expansion = 0
		case c.Is(i, "items") && i+1 < len(c.Argv):
			o.items = i + 1
			return nil
		default:
			if err := o.parsePair(c, i); err != nil {
				return err
			}
			i++
		}
	}
	return nil
}

// parsePair parses the option at c.Argv[i] and the value after it.
func (o *insertOptions) parsePair(c *engine.Call, i int) (err error) {
	var value []byte
	if i+1 < len(c.Argv) {
		value = c.Argv[i+1]
	}
	switch {
	case c.Is(i, "error"):
		o.Rate, err = parseRate(value, errRate, errRateRange)
	case c.Is(i, "tightening"):
		o.Tightening, err = parseRate(value, errTightening, errTighteningRange)
	case c.Is(i, "capacity"):
		o.capacity, err = parseCapacity(value)
	case c.Is(i, "validatescaleto"):
		o.goal, err = parseCapacity(value)
	case c.Is(i, "expansion"):
		o.Expansion, err = parseExpansion(value)
	case c.Is(i, "seed"):
		if len(value) != len(o.Seed) {
			err = errSeed
			break
		}
		o.Seed = bloom.Seed(value)
		o.seeded, o.RandomSeed = true, o.Seed != bloom.FixedSeed
	case !c.Is(i, "items"):
		return errUnknownArgument
	}
	if i+1 == len(c.Argv) {
		return session.ErrArity(c.Cmd)
	}
	return err
}

// checkGoal refuses a VALIDATESCALETO that a value with these options would not reach.
func (o *insertOptions) checkGoal(limit int64) error {
	switch {
	case o.goal == 0:
		return nil
	case o.Expansion == 0:
		return errGoalFixed
	}
	if _, err := o.Reach(o.capacity, o.goal, limit); err != nil {
		return goalError(err)
	}
	return nil
}

func parseRate(arg []byte, malformed, outOfRange resp.Error) (float64, error) {
	f, err := strconv.ParseFloat(string(arg), 64)
	switch {
	case errors.Is(err, strconv.ErrSyntax), bytes.ContainsAny(arg, "xX"):
		return 0, malformed
	case !bloom.IsRate(f):
		return 0, outOfRange
	}
	return f, nil
}

func parseCapacity(arg []byte) (int64, error) {
	n, err := strconv.ParseInt(string(arg), 10, 64)
	switch {
	case err != nil || n < 0:
		return 0, errCapacity
	case n == 0:
		return 0, errCapacityZero
	}
	return n, nil
}

func parseExpansion(arg []byte) (uint32, error) {
	n, err := strconv.ParseUint(string(bytes.TrimPrefix(arg, []byte("+"))), 10, 32)
	if err != nil || n == 0 {
		return 0, errExpansion
	}
	return uint32(n), nil
}
