package enginetest

import (
	"strconv"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/store"
)

const errBusy = resp.Error("BUSY come back later")

// Commands are the commands that exist only for tests.
var Commands = []engine.Command{Slow}

// Slow is the test command "SLOW times first second". It sets the key first, yields the given number of times, and then
// sets the key second to the wall time that it sees.
var Slow = engine.Command{
	Spec: command.Spec{
		Name: "slow", Group: command.GroupGeneric, Since: "1.0.0", Complexity: "O(N)", Summary: "Takes its time.",
		Arity: 4, Flags: command.Write | command.Yields,
		Keys: []command.KeySpec{command.KeyRange(2, 1, 1, command.OW, command.Update)},
		Args: []command.Arg{command.Int("times"), command.KeyArg("first", 0), command.KeyArg("second", 0)},
	},
	Run: func(c *engine.Call) error {
		times, err := c.Int(1)
		if err != nil {
			return err
		}
		set := func(arg int, text string) {
			w := c.WriteAny(c.KeyOf(c.Argv[arg]))
			w.SetString([]byte(text), store.NoExpire)
			w.Done(configs.NotifyString, "set")
			c.Effect([]byte("SET"), c.Argv[arg], []byte(text))
		}
		set(2, "begun")
		for range times {
			c.Yield(errBusy)
		}
		set(3, strconv.FormatInt(c.Wall().Ms(), 10))
		c.Reply.Int(times)
		return nil
	},
}
