package sets

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/sets"
)

// SAdd adds members.
var SAdd = engine.Command{
	Spec: command.Spec{
		Name: "sadd", Group: command.GroupSet, Since: "1.0.0",
		Complexity: "O(1) per member",
		Summary:    "Adds members to the set at a key, which is created if missing.",
		Arity:      -3,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Insert)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("member").Many()},
		History:    []command.Change{{Version: "2.4.0", Text: "Takes several members."}},
	},
	Run: sAdd,
}

// SRem removes members.
var SRem = engine.Command{
	Spec: command.Spec{
		Name: "srem", Group: command.GroupSet, Since: "1.0.0",
		Complexity: "O(1) per member",
		Summary:    "Removes members from the set at a key, which is deleted with the last one.",
		Arity:      -3,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Delete)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("member").Many()},
		History:    []command.Change{{Version: "2.4.0", Text: "Takes several members."}},
	},
	Run: sRem,
}

func sAdd(c *engine.Call) error {
	w, err := c.Write(c.Key(1), store.Set)
	if err != nil {
		return err
	}
	members := c.Argv[2:]
	known := 0
	added := 0
	for s := sets.Of(w.Entry()); known < len(members) && s.Has(members[known]); {
		known++
	}
	if known == len(members) && known > 1 {
		// Nothing is added, but the encoding may still change: Valkey converts a set before it checks for existing members.
		w.Reform(func(ed *store.Edit) { sets.Expect(ed, members[0], known) })
	} else if known < len(members) {
		ed := w.Edit(kind)
		sets.Expect(ed, members[0], len(members))
		added = sets.AddEach(ed, members[known:])
		w.DoneMany(added, configs.NotifySet, "sadd")
	}
	c.Reply.Int(int64(added))
	return nil
}

func sRem(c *engine.Call) error {
	w, err := c.Write(c.Key(1), store.Set)
	if err != nil {
		return err
	}
	members := c.Argv[2:]
	strange := 0
	removed := 0
	for s := sets.Of(w.Entry()); strange < len(members) && !s.Has(members[strange]); {
		strange++
	}
	if strange < len(members) {
		removed = sets.RemoveEach(w.Edit(kind), members[strange:])
		w.DoneMany(removed, configs.NotifySet, "srem")
	}
	c.Reply.Int(int64(removed))
	return nil
}
