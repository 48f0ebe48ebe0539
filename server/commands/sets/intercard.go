package sets

import (
	"math"

	"valkey/frontend/command"
	"valkey/internal/integer"
	"valkey/server/engine"
)

// SInterCard counts what several sets have in common.
var SInterCard = engine.Command{
	Spec: command.Spec{
		Name: "sintercard", Group: command.GroupSet, Since: "7.0.0",
		Complexity: "O(N*M) for M sets of which the smallest has N members",
		Summary:    "Returns how many members several sets have in common.",
		Arity:      -3,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyNum(1, command.RO, command.Access)},
		Args: []command.Arg{
			command.Int("numkeys"), command.KeyArg("key", 0).Many(), command.Int("limit").Tok("LIMIT").Opt(),
		},
	},
	Run: sInterCard,
}

func sInterCard(c *engine.Call) error {
	keys, ok := integer.Parse(c.Argv[1])
	switch {
	case !ok || keys < 1:
		return errNumKeys
	case keys > int64(len(c.Argv)-2):
		return errTooManyKeys
	}
	limit, end := int64(math.MaxInt64), 2+int(keys)
	for i := end; i < len(c.Argv); i += 2 {
		if !c.Is(i, "limit") || i+1 == len(c.Argv) {
			return engine.ErrSyntax
		}
		if limit, ok = integer.Parse(c.Argv[i+1]); !ok || limit < 0 {
			return errLimit
		}
		if limit == 0 { // LIMIT 0 means no limit.
			limit = math.MaxInt64
		}
	}
	all, err := readAll(c, 2, end)
	if err != nil {
		return err
	}
	n := int64(0)
	for range common(all) {
		n++
		if n == limit {
			break
		}
	}
	c.Reply.Int(n)
	return nil
}
