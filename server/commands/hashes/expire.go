package hashes

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
)

// The commands that set the expiry time of fields.
var (
	HExpire = expireCommand("hexpire", "Gives fields of a hash a time to live in seconds.",
		command.Int("seconds"), args.InSeconds)
	HPExpire = expireCommand("hpexpire", "Gives fields of a hash a time to live in milliseconds.",
		command.Int("milliseconds"), args.InMillis)
	HExpireAt = expireCommand("hexpireat", "Has fields of a hash expire at a Unix time in seconds.",
		command.Int("unix-time-seconds"), args.AtSeconds)
	HPExpireAt = expireCommand("hpexpireat", "Has fields of a hash expire at a Unix time in milliseconds.",
		command.Int("unix-time-milliseconds"), args.AtMillis)
)

func expireCommand(name, summary string, time command.Arg, l args.Lifetime) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Group: command.GroupHash, Since: "9.0.0",
			Complexity: "O(N) for N fields",
			Summary:    summary,
			Arity:      -6,
			Flags:      command.Write | command.Fast,
			Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
			Args: []command.Arg{
				command.KeyArg("key", 0),
				time,
				command.OneOf("condition",
					command.Token("nx", "NX"), command.Token("xx", "XX"),
					command.Token("gt", "GT"), command.Token("lt", "LT")).Opt().From("9.0.0"),
				fieldsArg,
			},
		},
		Run: func(c *engine.Call) error { return expire(c, l) },
	}
}

// The per-field reply codes of the commands on field expiry.
const (
	replyMissing = -2
	replyNone    = -1 // the field has no expiry time
	replyUnmet   = 0  // the NX, XX, GT or LT condition does not hold
	replyDone    = 1
	replyGone    = 2 // the expiry time is in the past, so the field was deleted
)

func expire(c *engine.Call, l args.Lifetime) error {
	var o args.DeadlineConditions
	at := wordFieldsAt(c, 3, 1)
	if at > 0 {
		if err := o.Parse(&c.Call, 3, at); err != nil {
			return err
		}
	}
	fields, err := fieldsBehind(c, at, 1)
	if err != nil {
		return err
	}
	var f fate
	if f.at, err = deadline(c, c.Argv[2], l); err != nil {
		return err
	}
	f.past = c.Past(f.at)
	k := c.Key(1)
	w, err := c.Write(k, store.Hash)
	if err != nil {
		return err
	}
	c.Reply.Array(len(fields))
	for _, name := range fields {
		v := viewOf(c, w.Entry())
		old, ok := v.find(name)
		switch {
		case !ok:
			c.Reply.Int(replyMissing)
			continue
		case !o.Hold(old.Deadline, f.at):
			c.Reply.Int(replyUnmet)
			continue
		case f.past:
			c.Reply.Int(replyGone)
		default:
			c.Reply.Int(replyDone)
		}
		f.apply(c, &w, name)
	}
	f.done(c, &w, k)
	return nil
}

// HPersist removes the expiry times of fields.
var HPersist = engine.Command{
	Spec: command.Spec{
		Name: "hpersist", Group: command.GroupHash, Since: "9.0.0",
		Complexity: "O(N) for N fields",
		Summary:    "Takes the deadlines of fields of a hash away.",
		Arity:      -5,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args:       []command.Arg{command.KeyArg("key", 0), fieldsArg},
	},
	Run: hPersist,
}

func hPersist(c *engine.Call) error {
	fields, err := fieldsAt2(c)
	if err != nil {
		return err
	}
	k := c.Key(1)
	w, err := c.Write(k, store.Hash)
	if err != nil {
		return err
	}
	f := fate{at: store.NoExpire}
	c.Reply.Array(len(fields))
	for _, name := range fields {
		v := viewOf(c, w.Entry())
		switch old, ok := v.find(name); {
		case !ok:
			c.Reply.Int(replyMissing)
		case old.Deadline == store.NoExpire:
			c.Reply.Int(replyNone)
		default:
			c.Reply.Int(replyDone)
			f.apply(c, &w, name)
		}
	}
	f.done(c, &w, k)
	return nil
}

const notifyHash = configs.NotifyHash

var wordHDel, wordHPersist, wordHPExpireAt = []byte("HDEL"), []byte("HPERSIST"), []byte("HPEXPIREAT")
