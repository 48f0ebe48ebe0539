package search

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/server/search"
)

var aliasArg = command.Str("alias")

// AliasAdd is FT.ALIASADD.
var AliasAdd = engine.Command{
	Spec: command.Spec{
		Name: "ft.aliasadd", Since: since,
		Complexity: "O(1)",
		Summary:    "Gives an index a further name.",
		Arity:      3,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Args:       []command.Arg{aliasArg, indexArg},
	},
	Run: changing((*change).addAlias),
}

// AliasUpdate is FT.ALIASUPDATE.
var AliasUpdate = engine.Command{
	Spec: command.Spec{
		Name: "ft.aliasupdate", Since: since,
		Complexity: "O(1)",
		Summary:    "Gives an index a further name, and takes it from the index that has it.",
		Arity:      3,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Args:       []command.Arg{aliasArg, indexArg},
	},
	Run: changing((*change).updateAlias),
}

// AliasDel is FT.ALIASDEL.
var AliasDel = engine.Command{
	Spec: command.Spec{
		Name: "ft.aliasdel", Since: since,
		Complexity: "O(1)",
		Summary:    "Removes an alias of an index.",
		Arity:      2,
		Flags:      command.Write | command.Fast,
		Args:       []command.Arg{aliasArg},
	},
	Run: changing((*change).deleteAlias),
}

var aliasAddIfMissing = quietForm(AliasAdd, (*change).addAlias, "ft._aliasaddifnx",
	"Is FT.ALIASADD, unless the index has the alias.", func(ch *change) bool {
		ix := ch.m.Aliased(ch.db, ch.args[0])
		return ix != nil && ix.Schema.Name == ch.args[1]
	})

var aliasDelIfExists = quietForm(AliasDel, (*change).deleteAlias, "ft._aliasdelifx",
	"Is FT.ALIASDEL, if the alias exists.", func(ch *change) bool { return ch.m.Aliased(ch.db, ch.args[0]) == nil })

func (ch *change) addAlias() error {
	if ch.m.Named(ch.db, ch.args[1]) != nil && ch.m.Aliased(ch.db, ch.args[0]) != nil {
		return errAliasExists
	}
	return ch.updateAlias()
}

func (ch *change) updateAlias() error {
	m, alias := ch.m, ch.args[0]
	ix := m.Named(ch.db, ch.args[1])
	switch {
	case ix == nil:
		return errAliasOfNoName
	case m.Named(ch.db, alias) != nil && !ch.c.Client.Replays:
		return errAliasIsIndex
	}
	if err := ch.mayAlias(ix, m.Aliased(ch.db, alias)); err != nil {
		return err
	}
	m.setAlias(ch.c, ix, alias)
	m.stampNow(ch.c, search.AliasSubject(alias))
	return ch.announce(notice{name: alias, changed: true})
}

func (ch *change) deleteAlias() error {
	m, alias := ch.m, ch.args[0]
	ix := m.Aliased(ch.db, alias)
	if ix == nil {
		return errNoAlias
	}
	if err := permit(ch.c, ix.Schema.Prefixes, command.Update); err != nil {
		return err
	}
	m.unsetAlias(ch.c, ix, alias)
	m.stampNow(ch.c, search.AliasSubject(alias))
	return ch.announce(notice{name: alias, changed: true})
}

// mayAlias checks that the client may point an alias at ix, and may take it from former, which is nil for a new alias.
func (ch *change) mayAlias(ix, former *search.Index) error {
	for _, each := range []*search.Index{ix, former} {
		if each == nil {
			continue
		}
		if err := permit(ch.c, each.Schema.Prefixes, command.Update); err != nil {
			return err
		}
	}
	return ch.outdated
}

func (m *module) setAlias(c *engine.Call, ix *search.Index, alias string) {
	m.SetAlias(ix, alias)
	recordChange(c, "FT.ALIASUPDATE", alias, ix.Schema.Name)
}

func (m *module) unsetAlias(c *engine.Call, ix *search.Index, alias string) {
	m.DeleteAlias(ix, alias)
	recordChange(c, "FT._ALIASDELIFX", alias)
}
