package keys

import (
	"math"

	"valkey/frontend/command"
	"valkey/internal/integer"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
)

// SwapDB swaps the contents of two databases.
var SwapDB = engine.Command{
	Spec: command.Spec{
		Name: "swapdb", Group: command.GroupServer, Since: "4.0.0",
		Complexity: "O(N) for N clients that watch keys of either database or wait for them",
		Summary:    "Lets two databases change places.",
		Arity:      3,
		Flags:      command.Write | command.Fast,
		Databases:  command.DatabaseArgs{At: [2]int{1, 2}},
		Categories: command.CategoryDangerous | command.CategoryKeyspace,
		Args:       []command.Arg{command.Int("index1"), command.Int("index2")},
	},
	Run: swapDB,
}

func swapDB(c *engine.Call) error {
	if !c.FromAOF() && routing.Unavailable(c) { // The AOF may predate the switch to cluster mode.
		return errSwapInCluster
	}
	a, ok := parseInt32(c.Argv[1])
	if !ok {
		return errFirstDB
	}
	b, ok := parseInt32(c.Argv[2])
	if !ok {
		return errSecondDB
	}
	if min(a, b) < 0 {
		return engine.ErrDBIndex
	}
	if err := c.CheckDB(max(a, b)); err != nil {
		return err
	}
	c.SwapDB(a, b)
	c.Reply.OK()
	return nil
}

func parseInt32(b []byte) (int, bool) {
	n, ok := integer.Parse(b)
	return int(n), ok && n >= math.MinInt32 && n <= math.MaxInt32
}
