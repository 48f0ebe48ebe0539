package streams

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/streams"
)

// XDel deletes entries.
var XDel = engine.Command{
	Spec: command.Spec{
		Name: "xdel", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(1) for each entry",
		Summary:    "Deletes a stream's entries by ID, and returns how many existed.",
		Arity:      -3,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Delete)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("id").Many()},
	},
	Run: del,
}

func del(c *engine.Call) error {
	w, err := c.Write(c.Key(1), store.Stream)
	if err != nil {
		return err
	}
	if !w.Exists() {
		c.Reply.Int(0)
		return nil
	}
	var room [usualIDs]streams.ID
	ids, err := exactIDs(c.Argv[2:], room[:0])
	if err != nil {
		return err
	}
	s, n := streams.Of(w.Entry().Value()), 0
	for _, id := range ids {
		if r := s.Range(id, id, false); r.Next() {
			s = streams.Open(w.Edit(streams.Kind{}))
			s.DeleteAt(&r, id)
			n++
		}
	}
	if n > 0 {
		w.DoneMany(n, configs.NotifyStream, "xdel")
	}
	c.Reply.Int(int64(n))
	return nil
}
