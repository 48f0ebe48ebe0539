package search

import (
	"strings"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/schema"
)

// Alter is FT.ALTER.
var Alter = engine.Command{
	Spec: command.Spec{
		Name: "ft.alter", Since: since,
		Complexity: "O(1); the index is built again in the background, in O(N) for N keys in the database",
		Summary:    "Adds fields to an index.",
		Arity:      -6,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Args: []command.Arg{
			indexArg, command.Token("skipinitialscan", "SKIPINITIALSCAN").Opt(), command.Token("schema", "SCHEMA"),
			command.Token("add", "ADD"), fieldsArg,
		},
	},
	Run: changing((*change).alter),
}

var alterIfMissing = quietForm(Alter, (*change).alter, "ft._alterifnx",
	"Is FT.ALTER, unless the index has the first of the fields.", (*change).isAltered)

// alter replaces the index with one that has more fields. Replicas, the AOF and other shards receive it as an
// FT.CREATE.
func (ch *change) alter() error {
	ix, err := ch.writable(ch.args[0])
	if err != nil {
		return err
	}
	fields, err := ch.addedFields()
	if err != nil {
		return err
	}
	scan := !strings.EqualFold(ch.args[1], "SKIPINITIALSCAN")
	s, err := ix.Schema.Alter(fields, scan, ch.m.limitsFor(ch.c))
	if err != nil {
		return err
	}
	if ch.outdated != nil {
		return ch.outdated
	}
	if err := ch.m.define(ch.c, s, true); err != nil {
		return err
	}
	ch.m.stampNow(ch.c, search.IndexSubject(s))
	return ch.announce(notice{name: s.Name, changed: true})
}

func (ch *change) addedFields() ([]string, error) {
	args := schema.Args{Words: ch.args, At: 1}
	args.Take("SKIPINITIALSCAN")
	switch {
	case !args.Take("SCHEMA"):
		return nil, errAlterSchema
	case !args.Take("ADD"):
		return nil, errAlterAction
	}
	return args.Words[args.At:], nil
}

func (ch *change) isAltered() bool {
	fields, err := ch.addedFields()
	ix := ch.m.Find(ch.db, ch.args[0])
	if err != nil || ix == nil {
		return false
	}
	alias := fields[0]
	if args := (schema.Args{Words: fields, At: 1}); args.Take("AS") {
		alias, _ = args.Next()
	}
	return ix.Schema.Field(alias) != nil
}
