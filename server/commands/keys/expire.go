package keys

import (
	"math"
	"strconv"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/commands/args"
	"valkey/server/engine"
)

// deadlineCondition declares the NX, XX, GT and LT options, which make a new expiry time depend on the current one.
var deadlineCondition = command.OneOf("condition",
	command.Token("nx", "NX"),
	command.Token("xx", "XX"),
	command.Token("gt", "GT"),
	command.Token("lt", "LT")).Opt().From("7.0.0")

// Expire gives a key a time to live in seconds.
var Expire = engine.Command{
	Spec: command.Spec{
		Name: "expire", Group: command.GroupGeneric, Since: "1.0.0",
		Complexity: "O(1)",
		Summary:    "Lets a key expire after a number of seconds.",
		Arity:      -3,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.Int("seconds"),
			deadlineCondition,
		},
		History: []command.Change{
			{Version: "7.0.0", Text: "Takes the conditions `NX`, `XX`, `GT` and `LT`."},
		},
	},
	Run: expire,
}

// PExpire gives a key a time to live in milliseconds.
var PExpire = engine.Command{
	Spec: command.Spec{
		Name: "pexpire", Group: command.GroupGeneric, Since: "2.6.0",
		Complexity: "O(1)",
		Summary:    "Lets a key expire after a number of milliseconds.",
		Arity:      -3,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.Int("milliseconds"),
			deadlineCondition,
		},
		History: []command.Change{
			{Version: "7.0.0", Text: "Takes the conditions `NX`, `XX`, `GT` and `LT`."},
		},
	},
	Run: pExpire,
}

// ExpireAt sets a key's expiry time in Unix seconds.
var ExpireAt = engine.Command{
	Spec: command.Spec{
		Name: "expireat", Group: command.GroupGeneric, Since: "1.2.0",
		Complexity: "O(1)",
		Summary:    "Lets a key expire at a Unix time in seconds.",
		Arity:      -3,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.UnixTime("unix-time-seconds"),
			deadlineCondition,
		},
		History: []command.Change{
			{Version: "7.0.0", Text: "Takes the conditions `NX`, `XX`, `GT` and `LT`."},
		},
	},
	Run: expireAt,
}

// PExpireAt sets a key's expiry time in Unix milliseconds.
var PExpireAt = engine.Command{
	Spec: command.Spec{
		Name: "pexpireat", Group: command.GroupGeneric, Since: "2.6.0",
		Complexity: "O(1)",
		Summary:    "Lets a key expire at a Unix time in milliseconds.",
		Arity:      -3,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.UnixTime("unix-time-milliseconds"),
			deadlineCondition,
		},
		History: []command.Change{
			{Version: "7.0.0", Text: "Takes the conditions `NX`, `XX`, `GT` and `LT`."},
		},
	},
	Run: pExpireAt,
}

var wordPExpireAt = []byte("PEXPIREAT")

func expire(c *engine.Call) error { return setDeadline(c, c.Wall().Ms(), 1000) }

func pExpire(c *engine.Call) error { return setDeadline(c, c.Wall().Ms(), 1) }

func expireAt(c *engine.Call) error { return setDeadline(c, 0, 1000) }

func pExpireAt(c *engine.Call) error { return setDeadline(c, 0, 1) }

// setDeadline sets the key's expiry time to base plus argument 2 times unit. base and unit are in milliseconds.
func setDeadline(c *engine.Call, base, unit int64) error {
	var o args.DeadlineConditions
	if err := o.Parse(&c.Call, 3, len(c.Argv)); err != nil {
		return err
	}
	at, err := c.Int(2)
	if err != nil {
		return err
	}
	if at > math.MaxInt64/unit || at < math.MinInt64/unit || at*unit > math.MaxInt64-base {
		return args.ErrExpireTime(&c.Call)
	}
	at = max(at*unit+base, 0)
	k := c.Key(1)
	w := c.WriteAny(k)
	if !w.Exists() || !o.Hold(w.Entry().ExpireAt(), at) {
		c.Reply.Int(0)
		return nil
	}
	if c.Past(at) {
		w.DeletePast()
		c.Reply.Int(1)
		return nil
	}
	w.SetExpire(at)
	w.Done(configs.NotifyGeneric, "expire")
	if c.WantsEffects() {
		c.Effect(wordPExpireAt, k.Name, strconv.AppendInt(nil, at, 10))
	}
	c.Reply.Int(1)
	return nil
}
