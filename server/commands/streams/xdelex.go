package streams

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/internal/integer"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/streams"
)

var idsArg = command.Block("ids", command.Int("numids"), command.Str("id").Many()).Tok("IDS")

// XDelEx deletes entries, with a choice of what happens to the groups that refer to them. It is a Redis command, and is
// replicated as XDEL and XACK.
var XDelEx = engine.Command{
	Spec: command.Spec{
		Name: "xdelex", Group: command.GroupStream, Since: "8.2.0",
		Complexity: "O(1) for each entry; with DELREF or ACKED, O(N) for N groups",
		Summary:    "Deletes a stream's entries by ID, with a choice of what happens where they are pending.",
		Arity:      -5,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Delete)},
		Args:       []command.Arg{command.KeyArg("key", 0), referencesArg, idsArg},
	},
	Run: delEx,
}

// XAckDel acknowledges entries in a group, and then deletes them like XDelEx.
var XAckDel = engine.Command{
	Spec: command.Spec{
		Name: "xackdel", Group: command.GroupStream, Since: "8.2.0",
		Complexity: "O(1) for each entry; with DELREF or ACKED, O(N) for N groups",
		Summary:    "Acknowledges entries that are pending in a group, and deletes them.",
		Arity:      -6,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update|command.Delete)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("group"), referencesArg, idsArg},
	},
	Run: ackDel,
}

// The per-ID reply codes of XDELEX and XACKDEL.
const (
	replyMissing    = -1
	replyDeleted    = 1
	replyReferenced = 2
)

// deletion is the state of one XDELEX or XACKDEL call.
type deletion struct {
	refs references
	// words holds the ID arguments, not yet parsed.
	words   [][]byte
	deleted []streams.ID
}

func (d *deletion) parse(c *engine.Call, i int) error {
	for ; i < len(c.Argv); i++ {
		if d.refs.take(c, i) {
			continue
		}
		if !c.Is(i, "ids") || i+1 == len(c.Argv) {
			return engine.ErrSyntax
		}
		n, ok := integer.Parse(c.Argv[i+1])
		rest := c.Argv[i+2:]
		switch {
		case !ok || n < 1:
			return errIDCount
		case n > int64(len(rest)):
			return errIDsMissing
		}
		d.words, i = rest[:n], i+1+int(n)
	}
	if d.words == nil {
		return errNoIDs
	}
	return nil
}

func (d *deletion) replyAllMissing(c *engine.Call) error {
	c.Reply.Array(len(d.words))
	for range d.words {
		c.Reply.Int(replyMissing)
	}
	return nil
}

// delete deletes the entry id, unless ACKED was given and a group still needs it. It returns the reply code.
func (d *deletion) delete(s streams.Stream, id streams.ID) int64 {
	switch {
	case d.refs == onlyAcked && s.Referenced(id):
		return replyReferenced
	case !s.Delete(id):
		return replyMissing
	}
	d.deleted = append(d.deleted, id)
	return replyDeleted
}

// end finishes the write and records what to propagate. With DELREF, it first removes the IDs in asked from all pending
// lists. acks is the number of acknowledgements that the command has made so far.
func (d *deletion) end(c *engine.Call, w *engine.Write, s streams.Stream, asked []streams.ID, acks int) {
	c.NoEffect()
	if d.refs == deleteRefs {
		acks += release(c, s, asked)
	}
	tellIDs(c, d.deleted, wordXDel, c.Argv[1])
	if len(d.deleted) == 0 {
		w.Noted(int64(acks))
		return
	}
	w.DoneMany(max(acks, len(d.deleted)), configs.NotifyStream, "xdel")
}

func delEx(c *engine.Call) error {
	w, err := c.Write(c.Key(1), store.Stream)
	if err != nil {
		return err
	}
	var d deletion
	if err := d.parse(c, 2); err != nil {
		return err
	}
	if !w.Exists() {
		return d.replyAllMissing(c)
	}
	var room [usualIDs]streams.ID
	ids, err := exactIDs(d.words, room[:0])
	if err != nil {
		return err
	}
	s := streams.Open(w.Edit(streams.Kind{}))
	c.Reply.Array(len(ids))
	for _, id := range ids {
		c.Reply.Int(d.delete(s, id))
	}
	d.end(c, &w, s, ids, 0)
	return nil
}

func ackDel(c *engine.Call) error {
	w, err := c.ReadWrite(c.Key(1), store.Stream)
	if err != nil {
		return err
	}
	var d deletion
	if err := d.parse(c, 3); err != nil {
		return err
	}
	g, ok := groupAt(&w, c.Argv[2])
	if !ok {
		return d.replyAllMissing(c)
	}
	var room [usualIDs]streams.ID
	ids, err := exactIDs(d.words, room[:0])
	if err != nil {
		return err
	}
	g = g.In(w.Edit(streams.Kind{}))
	acked := ids[:0]
	c.Reply.Array(len(ids))
	for _, id := range ids {
		reply := int64(replyMissing)
		if g.Ack(id) {
			acked = append(acked, id)
			reply = max(d.delete(g.Stream(), id), replyDeleted) // An entry that was already deleted also counts as deleted.
		}
		c.Reply.Int(reply)
	}
	tellIDs(c, acked, wordXAck, c.Argv[1], c.Argv[2])
	d.end(c, &w, g.Stream(), acked, len(acked))
	return nil
}
