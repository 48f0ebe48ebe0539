package streams

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/streams"
)

// XAck acknowledges entries.
var XAck = engine.Command{
	Spec: command.Spec{
		Name: "xack", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(1) for each entry",
		Summary:    "Acknowledges entries that are pending in a group, and counts them.",
		Arity:      -4,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args: []command.Arg{
			command.KeyArg("key", 0), command.Str("group"), command.Str("id").Many(),
		},
	},
	Run: ack,
}

func ack(c *engine.Call) error {
	w, err := c.ReadWrite(c.Key(1), store.Stream)
	if err != nil {
		return err
	}
	g, ok := groupAt(&w, c.Argv[2])
	if !ok {
		replayNote(c, &w)
		c.Reply.Int(0)
		return nil
	}
	var room [usualIDs]streams.ID
	ids, err := exactIDs(c.Argv[3:], room[:0])
	if err != nil {
		return err
	}
	n := int64(0)
	for _, id := range ids {
		if n == 0 {
			if _, found := g.Get(id); !found {
				continue // Do not start an edit until an entry is actually pending.
			}
			g = g.In(w.Edit(streams.Kind{}))
		}
		if g.Ack(id) {
			n++
		}
	}
	if n > 0 {
		w.Noted(n)
	}
	c.Reply.Int(n)
	return nil
}

// groupAt returns the named group of the stream that w has open. ok is false if the stream or the group does not exist.
func groupAt(w *engine.Write, name []byte) (g streams.Group, ok bool) {
	if !w.Exists() {
		return g, false
	}
	return streams.Of(w.Entry().Value()).Group(name)
}
