package search

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/server/search"
)

// DropIndex is FT.DROPINDEX.
var DropIndex = engine.Command{
	Spec: command.Spec{
		Name: "ft.dropindex", Since: since,
		Complexity: "O(1); the memory is freed in the background",
		Summary:    "Removes an index, and leaves its keys.",
		Arity:      2,
		Flags:      command.Write | command.Fast,
		Args:       []command.Arg{indexArg},
	},
	Run: handler((*module).dropIndex),
}

func (m *module) dropIndex(c *engine.Call) error {
	name, spreads := string(c.Argv[1]), m.spreads(c)
	dropped, err := m.dropHere(c, name)
	missing := search.ErrNoIndex(name, c.Client.DB)
	switch {
	case err != nil:
		return err
	case spreads && !dropped && permit(c, []string{""}, command.Update) != nil: // its prefixes elsewhere are unknown
		return missing
	case spreads:
		return m.spread(c, []string{shardCommand, "DROP", name}, dropped, missing)
	case !dropped && !c.Client.Obeyed:
		return missing
	}
	c.Reply.OK()
	return nil
}

// dropHere removes an index from this node, and reports whether there was one.
func (m *module) dropHere(c *engine.Call, name string) (dropped bool, err error) {
	ix := m.Find(c.Client.DB, name)
	if ix == nil {
		return false, nil
	}
	if err := permit(c, ix.Schema.Prefixes, command.Update); err != nil {
		return false, err
	}
	m.Drop(ix)
	recordChange(c, "FT.DROPINDEX", []string{name})
	return true, nil
}
