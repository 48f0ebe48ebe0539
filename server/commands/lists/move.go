package lists

import (
	"slices"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/lists"
	"valkey/store/packed"
)

// moveKeys declares the source and destination keys of all commands that move elements.
var moveKeys = []command.KeySpec{
	command.KeyAt(1, command.RW, command.Access|command.Delete),
	command.KeyAt(2, command.RW, command.Insert),
}

var moveArgs = []command.Arg{command.KeyArg("source", 0), command.KeyArg("destination", 1)}

// moveArgsWith returns moveArgs followed by more.
func moveArgsWith(more ...command.Arg) []command.Arg {
	return append(slices.Clip(moveArgs), more...)
}

// doubleTimeout is the history entry of the older blocking commands, whose timeout was an integer before version 6.0.
var doubleTimeout = []command.Change{{Version: "6.0.0", Text: "`timeout` may have a fraction."}}

// LMove moves an element from an end of a list to an end of another, or of the same.
var LMove = engine.Command{
	Spec: command.Spec{
		Name: "lmove", Group: command.GroupList, Since: "6.2.0",
		Complexity: "O(1)",
		Summary:    "Moves an element from one list to another and returns it.",
		Arity:      5,
		Flags:      command.Write | command.DenyOOM,
		Keys:       moveKeys,
		Args:       moveArgsWith(whichEnd("wherefrom"), whichEnd("whereto")),
	},
	Run: lmove,
}

// RPopLPush is LMOVE RIGHT LEFT.
var RPopLPush = engine.Command{
	Spec: command.Spec{
		Name: "rpoplpush", Group: command.GroupList, Since: "1.2.0",
		Complexity: "O(1)",
		Summary:    "Moves the last element of a list to the front of another and returns it.",
		Arity:      3,
		Flags:      command.Write | command.DenyOOM,
		Keys:       moveKeys,
		Args:       moveArgs,
	},
	Run: func(c *engine.Call) error {
		_, err := move(c, right, left)
		return err
	},
}

// BLMove is LMOVE that waits for an element.
var BLMove = engine.Command{
	Spec: command.Spec{
		Name: "blmove", Group: command.GroupList, Since: "6.2.0",
		Complexity: "O(1)",
		Summary:    "Moves an element from one list to another and returns it, or waits for one.",
		Arity:      6,
		Flags:      command.Write | command.DenyOOM | command.Blocking,
		Keys:       moveKeys,
		Args:       moveArgsWith(whichEnd("wherefrom"), whichEnd("whereto"), command.Dbl("timeout")),
	},
	Run: blmove,
}

// BRPopLPush is RPOPLPUSH that waits for an element.
var BRPopLPush = engine.Command{
	Spec: command.Spec{
		Name: "brpoplpush", Group: command.GroupList, Since: "2.2.0",
		Complexity: "O(1)",
		Summary:    "Moves the last element of a list to the front of another and returns it, or waits for one.",
		Arity:      4,
		Flags:      command.Write | command.DenyOOM | command.Blocking,
		Keys:       moveKeys,
		Args:       moveArgsWith(command.Dbl("timeout")),
		History:    doubleTimeout,
	},
	Run: brpoplpush,
}

var wordLMove, wordRPopLPush = []byte("LMOVE"), []byte("RPOPLPUSH")

func bothEnds(c *engine.Call) (from, to end, err error) {
	if from, err = endOf(c, 3); err == nil {
		to, err = endOf(c, 4)
	}
	return from, to, err
}

func lmove(c *engine.Call) error {
	from, to, err := bothEnds(c)
	if err != nil {
		return err
	}
	_, err = move(c, from, to)
	return err
}

func blmove(c *engine.Call) error {
	from, to, err := bothEnds(c)
	if err != nil {
		return err
	}
	deadline, err := args.Timeout(&c.Call, 5)
	if err != nil {
		return err
	}
	if moved, err := moveOrWait(c, from, to, deadline); !moved {
		return err
	}
	c.Effect(wordLMove, c.Argv[1], c.Argv[2], c.Argv[3], c.Argv[4])
	return nil
}

func brpoplpush(c *engine.Call) error {
	deadline, err := args.Timeout(&c.Call, 3)
	if err != nil {
		return err
	}
	if moved, err := moveOrWait(c, right, left, deadline); !moved {
		return err
	}
	c.Effect(wordRPopLPush, c.Argv[1], c.Argv[2])
	return nil
}

func moveOrWait(c *engine.Call, from, to end, deadline clock.Instant) (moved bool, err error) {
	source, err := c.Write(c.Key(1), store.List)
	if err != nil || source.Exists() || !c.MayBlock() {
		if err != nil {
			return false, err
		}
		return move(c, from, to)
	}
	c.Block(engine.BlockOptions{Kind: session.BlockKeys, Keys: c.Argv[1:2], Type: store.List, Deadline: deadline})
	return false, nil
}

// move pops an element from the first key's list, pushes it onto the second key's list, and replies with it. If the
// first list does not exist, it replies nil.
func move(c *engine.Call, from, to end) (moved bool, err error) {
	source, err := c.Write(c.Key(1), store.List)
	if err != nil {
		return false, err
	}
	if !source.Exists() {
		c.Reply.Null()
		return false, nil
	}
	target, err := c.Write(c.Key(2), store.List)
	if err != nil {
		return false, err
	}
	l := lists.Of(source.Entry().Value())
	// Removing the element frees its memory, so the copy in the reply buffer is what gets pushed.
	var digits [packed.IntTextMax]byte
	text := c.Reply.BulkKept(first(&l, from).Bytes(&digits))
	if string(c.Argv[1]) == string(c.Argv[2]) {
		ed := source.Edit(lists.Kind{})
		remove(ed, from, 1)
		lists.Grow(ed, len(text), 1)
		push(ed, to, text)
		lists.Shrink(ed)
		source.Done(configs.NotifyList, to.pushed())
		source.Event(configs.NotifyList, from.popped())
		return true, nil
	}
	ed := target.Edit(lists.Kind{})
	lists.Grow(ed, len(text), 1)
	push(ed, to, text)
	target.Also(configs.NotifyList, to.pushed())
	// Look the source up again, since writing to the target has invalidated its entry.
	if source, err = c.Write(c.Key(1), store.List); err == nil {
		taken(&source, from, 1)
	}
	return true, err
}
