package bloom

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/bloom"
)

// Load is BF.LOAD, which creates a value from the serialized form that a rewritten append-only file holds.
var Load = engine.Command{
	Spec: command.Spec{
		Name: "bf.load", Since: since, Complexity: "O(N) for N bytes",
		Summary: "Creates a Bloom filter from its serialized form.",
		Arity:   3, Flags: command.Write | command.DenyOOM, Keys: writtenKey,
		Args: []command.Arg{keyArg, command.Str("dump")},
	},
	Run: load,
}

func load(c *engine.Call) error {
	w, err := c.Write(c.Key(1), store.Bloom)
	if err != nil {
		return err
	}
	if w.Exists() {
		return errBusyKey
	}
	dump, err := bloom.ParseDump(c.Argv[2])
	if err != nil {
		return dumpError(err)
	}
	if err := afford(c, dump.Size, dump.Size); err != nil {
		return err
	}
	dump.Load(w.Edit(bloom.Kind{}))
	w.Done(configs.NotifyGeneric, "bloom.reserve")
	c.Reply.OK()
	return nil
}
