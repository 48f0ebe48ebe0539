package streams

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/streams"
)

// XGroup manages groups of consumers.
var XGroup = engine.Command{
	Spec: command.Spec{
		Name: "xgroup", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "as the subcommand",
		Summary:    "Manages the groups of a stream and their consumers.",
		Arity:      -2,
	},
	Sub: []engine.Command{groupCreate, groupCreateConsumer, groupDelConsumer, groupDestroy, groupHelp, groupSetID},
}

var (
	groupID   = command.OneOf("id-selector", command.Str("id"), command.Token("new-id", "$"))
	readCount = command.Int("entriesread").Tok("ENTRIESREAD").Shown("entries-read").Opt()
)

var groupCreate = engine.Command{
	Spec: command.Spec{
		Name: "create", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(1)",
		Summary:    "Creates a group that is delivered the entries above an ID.",
		Arity:      -5,
		Flags:      command.Write | command.DenyOOM,
		Keys:       []command.KeySpec{command.KeyAt(2, command.RW, command.Insert)},
		Args: []command.Arg{
			command.KeyArg("key", 0), command.Str("group"), groupID, command.Token("mkstream", "MKSTREAM").Opt(), readCount,
		},
		History: []command.Change{{Version: "7.0.0", Text: "Takes the option `ENTRIESREAD`."}},
	},
	Run: createGroup,
}

var groupSetID = engine.Command{
	Spec: command.Spec{
		Name: "setid", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(1)",
		Summary:    "Sets the ID above which a group is delivered entries.",
		Arity:      -5,
		Flags:      command.Write,
		Keys:       []command.KeySpec{command.KeyAt(2, command.RW, command.Update)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("group"), groupID, readCount},
		History:    []command.Change{{Version: "7.0.0", Text: "Takes the option `ENTRIESREAD`."}},
	},
	Run: setGroupID,
}

var groupDestroy = engine.Command{
	Spec: command.Spec{
		Name: "destroy", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(N) for N pending entries",
		Summary:    "Removes a group, its consumers and its pending entries.",
		Arity:      4,
		Flags:      command.Write,
		Keys:       []command.KeySpec{command.KeyAt(2, command.RW, command.Delete)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("group")},
	},
	Run: destroyGroup,
}

var groupCreateConsumer = engine.Command{
	Spec: command.Spec{
		Name: "createconsumer", Group: command.GroupStream, Since: "6.2.0",
		Complexity: "O(1)",
		Summary:    "Creates a consumer in a group.",
		Arity:      5,
		Flags:      command.Write | command.DenyOOM,
		Keys:       []command.KeySpec{command.KeyAt(2, command.RW, command.Insert)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("group"), command.Str("consumer")},
	},
	Run: createConsumer,
}

var groupDelConsumer = engine.Command{
	Spec: command.Spec{
		Name: "delconsumer", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(N) for N entries that are pending for it",
		Summary:    "Removes a consumer from a group, with its pending entries.",
		Arity:      5,
		Flags:      command.Write,
		Keys:       []command.KeySpec{command.KeyAt(2, command.RW, command.Delete)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("group"), command.Str("consumer")},
	},
	Run: deleteConsumer,
}

var groupHelp = engine.Command{
	Spec: command.Spec{
		Name: "help", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(1)",
		Summary:    "Lists the subcommands with a line on each.",
		Arity:      2,
		Flags:      command.Loading | command.Stale,
	},
	Run: func(c *engine.Call) error {
		c.WriteHelp(
			"CREATE <key> <group> <id|$> [MKSTREAM] [ENTRIESREAD <number>]",
			"    Create a group that is delivered the entries above an ID; $ is the last one.",
			"    MKSTREAM creates the stream if it does not exist. ENTRIESREAD is for replication.",
			"CREATECONSUMER <key> <group> <consumer>",
			"    Create a consumer in a group.",
			"DELCONSUMER <key> <group> <consumer>",
			"    Remove a consumer with its pending entries.",
			"DESTROY <key> <group>",
			"    Remove a group.",
			"SETID <key> <group> <id|$> [ENTRIESREAD <number>]",
			"    Set the ID above which a group is delivered entries.",
		)
		return nil
	},
}

// groupOptions holds the options of XGROUP CREATE and XGROUP SETID.
type groupOptions struct {
	makes bool  // MKSTREAM: create the stream if it is missing
	read  int64 // ENTRIESREAD, or streams.ReadUnknown
}

func (o *groupOptions) parse(c *engine.Call, creates bool) (err error) {
	o.read = streams.ReadUnknown
	for i := 5; i < len(c.Argv); i++ {
		switch {
		case creates && c.Is(i, "mkstream"):
			o.makes = true
		case c.Is(i, "entriesread") && i+1 < len(c.Argv):
			i++
			if o.read, err = c.Int(i); err != nil {
				return err
			}
			if o.read < 0 && o.read != streams.ReadUnknown {
				return errEntriesRead
			}
		default:
			return c.ErrSubcommandSyntax()
		}
	}
	return nil
}

// openGroup opens a subcommand's stream, which must exist, and looks up its group. A missing group is an error only if
// must is set.
func openGroup(c *engine.Call, must bool) (w engine.Write, g streams.Group, ok bool, err error) {
	w, err = c.Write(c.Key(2), store.Stream)
	switch {
	case err != nil:
	case !w.Exists():
		err = errGroupNoKey
	default:
		if g, ok = groupAt(&w, c.Argv[3]); must && !ok {
			err = errNoGroupAt(c.Argv[2], c.Argv[3])
		}
	}
	return w, g, ok, err
}

func createGroup(c *engine.Call) error {
	var o groupOptions
	if err := o.parse(c, true); err != nil {
		return err
	}
	w, err := c.Write(c.Key(2), store.Stream)
	if err != nil {
		return err
	}
	existed := w.Exists()
	if !existed && !o.makes {
		return errGroupNoKey
	}
	var id streams.ID
	if string(c.Argv[4]) != "$" {
		if id, err = exactID(c.Argv[4]); err != nil {
			return err
		}
	} else if existed {
		id = streams.Of(w.Entry().Value()).LastID()
	}
	if _, ok := groupAt(&w, c.Argv[3]); ok {
		return errBusyGroup
	}
	s := streams.Open(w.Edit(streams.Kind{}))
	s.CreateGroup(c.Argv[3], id, o.read)
	if existed {
		w.Noted(1)
		w.Event(configs.NotifyStream, "xgroup-create")
	} else {
		w.Done(configs.NotifyStream, "xgroup-create")
	}
	c.Reply.OK()
	return nil
}

func setGroupID(c *engine.Call) error {
	var o groupOptions
	if err := o.parse(c, false); err != nil {
		return err
	}
	w, g, _, err := openGroup(c, true)
	if err != nil {
		return err
	}
	id := streams.Of(w.Entry().Value()).LastID()
	if string(c.Argv[4]) != "$" {
		if id, err = looseID(c.Argv[4], 0); err != nil {
			return err
		}
	}
	g.In(w.Edit(streams.Kind{})).SetID(id, o.read)
	w.Noted(1)
	w.Event(configs.NotifyStream, "xgroup-setid")
	c.Reply.OK()
	return nil
}

func destroyGroup(c *engine.Call) error {
	w, g, ok, err := openGroup(c, false)
	if err != nil {
		return err
	}
	if !ok {
		c.Reply.Int(0)
		return nil
	}
	g.Destroy(w.Edit(streams.Kind{}))
	w.Wake() // Clients that are blocked on the group must learn that it is gone.
	w.Noted(1)
	w.Event(configs.NotifyStream, "xgroup-destroy")
	c.Reply.Int(1)
	return nil
}

func createConsumer(c *engine.Call) error {
	w, g, _, err := openGroup(c, true)
	if err != nil {
		return err
	}
	if _, ok := g.Consumer(c.Argv[4]); ok {
		c.Reply.Int(0)
		return nil
	}
	g.In(w.Edit(streams.Kind{})).CreateConsumer(c.Argv[4], c.Wall().Ms())
	w.Noted(1)
	w.Event(configs.NotifyStream, "xgroup-createconsumer")
	c.Reply.Int(1)
	return nil
}

func deleteConsumer(c *engine.Call) error {
	w, g, _, err := openGroup(c, true)
	if err != nil {
		return err
	}
	if _, ok := g.Consumer(c.Argv[4]); !ok {
		c.Reply.Int(0)
		return nil
	}
	consumer, _ := g.In(w.Edit(streams.Kind{})).Consumer(c.Argv[4])
	n := consumer.Delete()
	w.Noted(1)
	w.Event(configs.NotifyStream, "xgroup-delconsumer")
	c.Reply.Int(int64(n))
	return nil
}
