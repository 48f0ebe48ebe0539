package engine_test

import (
	"slices"
	"testing"

	"github.com/cockroachdb/datadriven"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/commands/families"
	"valkey/server/commands/lists"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
	"valkey/store"
	"valkey/store/kindtest"
)

// toyCommands are the commands of a test-only type. Together with its store.Kind, they are all that a new type needs.
var toyCommands = []engine.Command{
	{
		Spec: command.Spec{
			Name: "rpush", Group: command.GroupList, Since: "1.0.0", Complexity: "O(1)", Summary: "Adds elements.",
			Arity: -3, Flags: command.Write | command.DenyOOM | command.Fast,
			Keys: []command.KeySpec{command.KeyAt(1, command.RW, command.Insert)},
			Args: []command.Arg{command.KeyArg("key", 0), command.Str("element").Many()},
		},
		Run: func(c *engine.Call) error {
			w, err := c.Write(c.Key(1), store.List)
			if err != nil {
				return err
			}
			ed := w.Edit(kindtest.Toy{})
			for _, text := range c.Argv[2:] {
				if err := (kindtest.Toy{}).Add(ed, store.Element{Key: text}); err != nil {
					return err
				}
			}
			c.Reply.Int(int64(ed.Entry().Elements()))
			w.Done(configs.NotifyList, "rpush")
			return nil
		},
	},
	{
		Spec: command.Spec{
			Name: "lpop", Group: command.GroupList, Since: "1.0.0", Complexity: "O(1)", Summary: "Takes the first.",
			Arity: 2, Flags: command.Write | command.Fast,
			Keys: []command.KeySpec{command.KeyAt(1, command.RW, command.Access|command.Delete)},
			Args: []command.Arg{command.KeyArg("key", 0)},
		},
		Run: func(c *engine.Call) error {
			w, err := c.Write(c.Key(1), store.List)
			if err != nil {
				return err
			}
			if !w.Exists() {
				c.Reply.Null()
				return nil
			}
			first := true
			kindtest.Toy{}.Walk(w.Entry().Value(), 0, 1, func(e store.Element) {
				if first {
					c.Reply.Bulk(e.Key)
				}
				first = false
			})
			kindtest.Toy{}.Pop(w.Edit(kindtest.Toy{}))
			w.Done(configs.NotifyList, "lpop")
			return nil
		},
	},
}

// TestAKindInTheEngine runs the generic key commands on a type that they know nothing about.
func TestAKindInTheEngine(t *testing.T) {
	commands := slices.DeleteFunc(families.All(), func(f []engine.Command) bool { return &f[0] == &lists.Commands[0] })
	// The toy kind takes the place of the list type.
	s := enginetest.NewWith(t, []store.Kind{kindtest.Toy{}}, append(commands, toyCommands)...)
	s.Config.EnableDebugCommand = configs.ProtectedYes
	datadriven.RunTest(t, "testdata/kind", func(_ *testing.T, d *datadriven.TestData) string {
		return s.Step(d.Cmd, d.Input)
	})
}
