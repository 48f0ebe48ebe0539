package hashes

import (
	"errors"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
)

// The commands that return the TTL or the expiry time of fields.
var (
	HTTL = ttlCommand("httl", "Returns how many seconds fields of a hash have to live.",
		func(c *engine.Call, at int64) int64 { return toSeconds(max(at-c.Wall().Ms(), 0)) })
	HPTTL = ttlCommand("hpttl", "Returns how many milliseconds fields of a hash have to live.",
		func(c *engine.Call, at int64) int64 { return max(at-c.Wall().Ms(), 0) })
	HExpireTime = ttlCommand("hexpiretime", "Returns the Unix times in seconds at which fields of a hash expire.",
		func(_ *engine.Call, at int64) int64 { return toSeconds(at) })
	HPExpireTime = ttlCommand("hpexpiretime",
		"Returns the Unix times in milliseconds at which fields of a hash expire.",
		func(_ *engine.Call, at int64) int64 { return at })
)

func toSeconds(ms int64) int64 { return (ms + 500) / 1000 }

func ttlCommand(name, summary string, reply func(c *engine.Call, at int64) int64) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Group: command.GroupHash, Since: "9.0.0",
			Complexity: "O(N) for N fields",
			Summary:    summary,
			Arity:      -5,
			Flags:      command.Readonly | command.Fast | command.Parallel,
			Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
			Args:       []command.Arg{command.KeyArg("key", 0), fieldsArg},
		},
		Run: func(c *engine.Call) error { return ttl(c, reply) },
	}
}

func ttl(c *engine.Call, reply func(c *engine.Call, at int64) int64) error {
	fields, err := fieldsAt2(c)
	if errors.Is(err, errFieldCount) {
		err = engine.ErrSyntax
	}
	if err != nil {
		return err
	}
	v, err := read(c, c.Key(1))
	if err != nil {
		return err
	}
	c.Reply.Array(len(fields))
	for _, name := range fields {
		switch f, ok := v.find(name); {
		case !ok:
			c.Reply.Int(replyMissing)
		case f.Deadline == store.NoExpire:
			c.Reply.Int(replyNone)
		default:
			c.Reply.Int(reply(c, f.Deadline))
		}
	}
	return nil
}
