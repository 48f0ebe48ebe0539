package search

import (
	"valkey/frontend/command"
	"valkey/server/engine"
)

// AliasList is FT.ALIASLIST.
var AliasList = engine.Command{
	Spec: command.Spec{
		Name: "ft.aliaslist", Since: sinceAdded, Complexity: "O(N) for N aliases",
		Summary: "Returns the aliases of an index.", Arity: 2, Flags: command.Readonly, Args: []command.Arg{indexArg},
	},
	Run: handler((*module).listAliases),
}

// listAliases implements FT.ALIASLIST. As in RediSearch, the argument must be the name of an index and not an alias.
func (m *module) listAliases(c *engine.Call) error {
	name := string(c.Argv[1])
	if m.Named(c.Client.DB, name) == nil {
		return m.errNoIndex(name, c.Client.DB)
	}
	ix, err := m.index(c, name)
	if err == nil {
		m.layout(c).writeSet(c.Reply, m.Aliases(ix))
	}
	return err
}
