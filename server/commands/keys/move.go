package keys

import (
	"math"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/server/engine/effects"
)

// Move moves a key to another database.
var Move = engine.Command{
	Spec: command.Spec{
		Name: "move", Group: command.GroupGeneric, Since: "1.0.0",
		Complexity: "O(1)",
		Summary:    "Moves a key to another database of the same server.",
		Arity:      -3,
		LastWord:   "REPLACE",
		Flags:      command.Write | command.Fast,
		Databases:  command.DatabaseArgs{At: [2]int{2}},
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Access|command.Update)},
		Args: []command.Arg{
			command.KeyArg("key", 0), command.Int("db"), command.Token("replace", "REPLACE").Opt().From("9.2.0"),
		},
		History: []command.Change{{Version: "9.2.0", Text: "Knows `REPLACE`."}},
	},
	Run: move,
}

func move(c *engine.Call) error {
	replace := len(c.Argv) == 4
	to, err := database(c, 2)
	if err != nil {
		return err
	}
	if to == c.Client.DB {
		return engine.ErrSameObject
	}
	k := c.Key(1)
	source := c.WriteAny(k)
	if !source.Exists() {
		c.Reply.Int(0)
		return nil
	}
	target := c.WriteAnyIn(to, k)
	occupied := target.Exists()
	if occupied && !replace {
		c.Reply.Int(0)
		return nil
	}
	source.MoveTo(&target)
	source.Done(configs.NotifyGeneric, "move_from")
	target.Also(configs.NotifyGeneric, "move_to")
	if occupied { // Valkey 9.1 has no MOVE REPLACE, so replicate it as a deletion and a plain MOVE.
		c.EffectIn(to, effects.Deletion(c.Config.LazyfreeLazyServerDel), k.Name)
	}
	if replace {
		c.Effect(c.Argv[:3]...)
	}
	c.Reply.Int(1)
	return nil
}

// database parses and validates the database number at argument i.
func database(c *engine.Call, i int) (int, error) {
	n, err := c.Int(i)
	switch {
	case err != nil:
		return 0, err
	case n < math.MinInt32 || n > math.MaxInt32:
		return 0, engine.ErrInt32
	}
	return int(n), c.CheckDB(int(n))
}
