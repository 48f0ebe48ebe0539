package hyperloglog

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/bits"
)

// PFCount estimates how many elements there are.
var PFCount = engine.Command{
	Spec: command.Spec{
		Name: "pfcount", Group: command.GroupHyperloglog, Since: "2.8.9",
		Complexity: "O(1) per key, much less for one whose count was asked for since it changed",
		Summary:    "Returns about how many different elements one or several HyperLogLogs have seen.",
		Arity:      -2,
		Flags:      command.Readonly | command.MayReplicate,
		Keys: []command.KeySpec{
			command.KeyRange(1, -1, 1, command.RW, command.Access).
				Note("RW because the count is kept in the value, also on replicas."),
		},
		Args: []command.Arg{command.KeyArg("key", 0).Many()},
	},
	Run: pfCount,
}

// PFMerge merges several HyperLogLogs into one.
var PFMerge = engine.Command{
	Spec: command.Spec{
		Name: "pfmerge", Group: command.GroupHyperloglog, Since: "2.8.9",
		Complexity: "O(N) for N keys",
		Summary:    "Merges HyperLogLogs into the one at a key, which is created if missing.",
		Arity:      -2,
		Flags:      command.Write | command.DenyOOM,
		Keys: []command.KeySpec{
			command.KeyAt(1, command.RW, command.Access|command.Insert), command.KeyRange(2, -1, 1, command.RO, command.Access),
		},
		Args: []command.Arg{command.KeyArg("destkey", 0), command.KeyArg("sourcekey", 1).Many().Opt()},
	},
	Run: pfMerge,
}

func pfCount(c *engine.Call) error {
	if len(c.Argv) > 2 {
		var all bits.Raw
		if _, err := merge(c, &all); err != nil {
			return err
		}
		c.Reply.Int(int64(all.Count()))
		return nil
	}
	w, err := c.ReadWrite(c.Key(1), store.String)
	if err != nil {
		return err
	}
	if !w.Exists() {
		c.Reply.Int(0)
		return nil
	}
	b, err := hllOf(w.Entry())
	if err != nil {
		return err
	}
	n, ok := b.Cached()
	if !ok {
		if n, ok = b.Count(); !ok {
			return errCorrupt
		}
		bits.HLL(w.Bytes(len(b), 0, len(b))).SetCached(n)
		w.DoneMany(1, 0, "")
	}
	c.Reply.Int(int64(n))
	return nil
}

// merge merges the registers of the HyperLogLogs at all of the command's keys into all, and reports whether any of them
// is dense.
func merge(c *engine.Call, all *bits.Raw) (dense bool, err error) {
	simd := !c.Server.Switches.NoSIMD
	for i := 1; i < len(c.Argv); i++ {
		en, err := c.ReadTyped(c.Key(i), store.String)
		if err != nil {
			return false, err
		}
		if !en.Exists() {
			continue
		}
		b, err := hllOf(en)
		if err != nil {
			return false, err
		}
		var ok bool
		if simd { // Calling through a method value instead would make the array `all` escape to the heap.
			ok = b.MergeInto(all)
		} else {
			ok = b.MergeInGo(all)
		}
		if !ok {
			return false, errCorrupt
		}
		dense = dense || b.Dense()
	}
	return dense, nil
}

func pfMerge(c *engine.Call) error {
	var all bits.Raw
	dense, err := merge(c, &all)
	if err != nil {
		return err
	}
	w, err := c.Write(c.Key(1), store.String)
	if err != nil {
		return err
	}
	var room [bits.HLLDenseSize]byte
	b := bits.HLL(room[:0])
	if w.Exists() {
		b = append(b, w.Entry().Bytes(nil)...)
	} else {
		b = bits.NewHLL(b)
	}
	if dense {
		b = all.Dense(b)
	} else {
		b = b.SetAll(&all, int(c.Config.HllSparseMaxBytes)) // b is not corrupt, since merge has already read all of it.
	}
	b.Stale()
	keep(&w, b)
	w.Done(configs.NotifyString, "pfadd")
	c.Reply.OK()
	return nil
}
