package hashes

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/hashes"
)

// HDel removes fields.
var HDel = engine.Command{
	Spec: command.Spec{
		Name: "hdel", Group: command.GroupHash, Since: "2.0.0",
		Complexity: "O(N) for N fields",
		Summary:    "Removes fields from a hash, which goes with its last one.",
		Arity:      -3,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Delete)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("field").Many()},
		History:    []command.Change{{Version: "2.4.0", Text: "Takes several fields."}},
	},
	Run: hDel,
}

func hDel(c *engine.Call) error {
	k := c.Key(1)
	w, err := c.Write(k, store.Hash)
	if err != nil {
		return err
	}
	v := viewOf(c, w.Entry())
	volatile := v.has && v.hash.Volatile()
	n, gone := 0, [][]byte(nil)
	for i, name := range c.Argv[2:] {
		if _, ok := v.find(name); !ok { // Do not start an edit until one of the fields exists.
			continue
		}
		ed := w.Edit(hashes.Kind{})
		if !volatile {
			n = hashes.DeleteEach(ed, c.Argv[2+i:])
			break
		}
		ed.Batch(len(c.Argv) - 2)
		hashes.Delete(ed, name)
		n, v = n+1, viewOf(c, w.Entry())
		if c.WantsEffects() {
			gone = append(gone, name)
		}
	}
	if n > 0 {
		w.DoneMany(n, configs.NotifyHash, "hdel")
	}
	// Replicate only the fields that were deleted. A field skipped here as expired may still be live on a replica.
	if len(gone) > 0 {
		c.Effect(append([][]byte{wordHDel, k.Name}, gone...)...)
	}
	c.Reply.Int(int64(n))
	return nil
}
