package strings

import (
	"strconv"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
)

// GetEx returns a string and changes its expiry time.
var GetEx = engine.Command{
	Spec: command.Spec{
		Name: "getex", Group: command.GroupString, Since: "6.2.0",
		Complexity: "O(1)",
		Summary:    "Returns the string stored at a key and may change when the key expires.",
		Arity:      -2,
		Flags:      command.Write | command.Fast,
		Keys: []command.KeySpec{
			command.KeyAt(1, command.RW, command.Access|command.Update).
				Note("RW and UPDATE because the time to live may change."),
		},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.OneOf("expiration",
				command.Int("seconds").Tok("EX"),
				command.Int("milliseconds").Tok("PX"),
				command.UnixTime("unix-time-seconds").Tok("EXAT"),
				command.UnixTime("unix-time-milliseconds").Tok("PXAT"),
				command.Token("persist", "PERSIST")).Opt(),
		},
	},
	Run: getEx,
}

func getEx(c *engine.Call) error {
	var o options
	if err := o.parse(c, 2, takesPersist); err != nil {
		return err
	}
	at, err := o.Deadline(&c.Call)
	if err != nil {
		return err
	}
	k := c.Key(1)
	w, err := c.ReadWrite(k, store.String)
	if err != nil {
		return err
	}
	replyValue(c, w.Entry())
	switch {
	case !w.Exists():
	case (o.Lifetime == args.AtSeconds || o.Lifetime == args.AtMillis) && c.Past(at):
		w.DeletePast()
	case o.Timed():
		w.SetExpire(at)
		w.Done(configs.NotifyGeneric, "expire")
		if c.WantsEffects() {
			c.Effect(wordPExpireAt, k.Name, strconv.AppendInt(nil, at, 10))
		}
	case o.Lifetime == args.Persist && w.Entry().ExpireAt() != store.NoExpire:
		w.SetExpire(store.NoExpire)
		w.Done(configs.NotifyGeneric, "persist")
		c.Effect(wordPersist, k.Name)
	}
	return nil
}
