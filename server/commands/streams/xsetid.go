package streams

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store/streams"
)

// XSetID sets a stream's metadata: its last ID, the count of entries ever added, and the highest deleted ID.
var XSetID = engine.Command{
	Spec: command.Spec{
		Name: "xsetid", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(1)",
		Summary:    "Sets the last ID of a stream, as replication needs it.",
		Arity:      -3,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args: []command.Arg{
			command.KeyArg("key", 0), command.Str("last-id"),
			command.Int("entries-added").Tok("ENTRIESADDED").Opt().From("7.0.0"),
			command.Str("max-deleted-id").Tok("MAXDELETEDID").Opt().From("7.0.0"),
		},
		History: []command.Change{{Version: "7.0.0", Text: "Takes the number of entries ever added and the highest " +
			"deleted ID."}},
	},
	Run: setID,
}

func setID(c *engine.Call) error {
	last, err := exactID(c.Argv[2])
	if err != nil {
		return err
	}
	added, deleted := int64(-1), streams.ID{}
	for i := 3; i < len(c.Argv); i += 2 {
		switch more := i+1 < len(c.Argv); {
		case c.Is(i, "entriesadded") && more:
			if added, err = c.Int(i + 1); err == nil && added < 0 {
				err = errAddedSign
			}
		case c.Is(i, "maxdeletedid") && more:
			if deleted, err = exactID(c.Argv[i+1]); err == nil && last.Compare(deleted) < 0 {
				err = errBelowDeleted
			}
		default:
			err = engine.ErrSyntax
		}
		if err != nil {
			return err
		}
	}
	w, err := openExisting(c)
	if err != nil {
		return err
	}
	s := streams.Of(w.Entry().Value())
	if err := checkSetID(s, last, added); err != nil {
		return err
	}
	s = streams.Open(w.Edit(streams.Kind{}))
	s.SetID(last, added, deleted)
	w.Noted(1)
	w.Event(configs.NotifyStream, "xsetid")
	c.Reply.OK()
	return nil
}

func checkSetID(s streams.Stream, last streams.ID, added int64) error {
	if last.Compare(s.MaxDeletedID()) < 0 {
		return errBelowCurrent
	}
	top, ok := s.Top()
	switch {
	case ok && last.Compare(top) < 0:
		return errBelowTop
	case ok && added >= 0 && int64(s.Len()) > added:
		return errBelowLength
	}
	return nil
}
