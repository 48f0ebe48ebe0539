package hashes

import (
	"valkey/frontend/command"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/hashes"
)

// HGetEx returns the values of fields and changes their expiry times.
var HGetEx = engine.Command{
	Spec: command.Spec{
		Name: "hgetex", Group: command.GroupHash, Since: "9.0.0",
		Complexity: "O(N) for N fields",
		Summary:    "Returns the values of fields of a hash and may change when they expire.",
		Arity:      -5,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Access|command.Update)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.OneOf("expiration",
				command.Int("seconds").Tok("EX"),
				command.Int("milliseconds").Tok("PX"),
				command.UnixTime("unix-time-seconds").Tok("EXAT"),
				command.UnixTime("unix-time-milliseconds").Tok("PXAT"),
				command.Token("persist", "PERSIST")).Opt(),
			fieldsArg,
		},
	},
	Run: hGetEx,
}

// HGetDel returns the values of fields and removes the fields.
var HGetDel = engine.Command{
	Spec: command.Spec{
		Name: "hgetdel", Group: command.GroupHash, Since: "9.1.0",
		Complexity: "O(N) for N fields",
		Summary:    "Returns the values of fields of a hash and removes them.",
		Arity:      -5,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Access|command.Delete)},
		Args:       []command.Arg{command.KeyArg("key", 0), fieldsArg},
	},
	Run: hGetDel,
}

func hGetEx(c *engine.Call) error {
	var o args.Expiry
	at := wordFieldsAt(c, 2, 1)
	for i := 2; i < at; i++ {
		var err error
		if i, err = o.Take(&c.Call, i, args.AllowPersist); err != nil {
			return err
		}
		if i >= at {
			return engine.ErrSyntax
		}
	}
	fields, err := fieldsBehind(c, at, 1)
	if err != nil {
		return err
	}
	k := c.Key(1)
	w, err := c.ReadWrite(k, store.Hash)
	if err != nil {
		return err
	}
	f := fate{at: hashes.NoDeadline}
	if o.Timed() {
		if f.at, err = deadline(c, o.Time, o.Lifetime); err != nil {
			return err
		}
		f.past = c.Past(f.at)
	}
	c.Reply.Array(len(fields))
	for _, name := range fields {
		v := viewOf(c, w.Entry())
		old, ok := v.find(name)
		if !ok {
			c.Reply.Null()
			continue
		}
		c.Reply.Bulk(old.Value)
		if o.Timed() || o.Lifetime == args.Persist && old.Deadline != hashes.NoDeadline {
			f.apply(c, &w, name)
		}
	}
	f.done(c, &w, k)
	return nil
}

func hGetDel(c *engine.Call) error {
	fields, err := fieldsAt2(c)
	if err != nil {
		return err
	}
	w, err := c.Write(c.Key(1), store.Hash)
	if err != nil {
		return err
	}
	n, gone := 0, [][]byte(nil)
	c.Reply.Array(len(fields))
	for _, name := range fields {
		v := viewOf(c, w.Entry())
		old, ok := v.find(name)
		if !ok {
			c.Reply.Null()
			continue
		}
		c.Reply.Bulk(old.Value)
		hashes.Delete(w.Edit(hashes.Kind{}), name)
		n++
		if c.WantsEffects() {
			gone = append(gone, name)
		}
	}
	if n > 0 {
		w.DoneMany(n, notifyHash, "hdel")
	}
	if len(gone) > 0 {
		c.Effect(append([][]byte{wordHDel, c.Argv[1]}, gone...)...)
	}
	return nil
}
