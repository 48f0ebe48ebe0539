package search

import (
	"valkey/frontend/command"
	"valkey/server/engine"
)

// List is FT._LIST.
var List = engine.Command{
	Spec: command.Spec{
		Name: "ft._list", Since: since,
		Complexity: "O(N) for N indexes",
		Summary:    "Returns the names of the database's indexes.",
		Arity:      1,
		Flags:      command.Readonly | command.Admin,
	},
	Run: handler((*module).list),
}

func (m *module) list(c *engine.Call) error {
	names := m.Names(c.Client.DB)
	c.Reply.Array(len(names))
	for _, name := range names {
		simple(c.Reply, name)
	}
	return nil
}
