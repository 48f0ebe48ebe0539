package search

import (
	"slices"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/schema"
)

// Create is FT.CREATE.
var Create = engine.Command{
	Spec: command.Spec{
		Name: "ft.create", Since: since,
		Complexity: "O(1); the backfill takes O(N) for N keys in the database, in the background",
		Summary:    "Creates an index of hashes or JSON documents.",
		Arity:      -5,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Args:       definitionArgs,
	},
	Run: changing((*change).create),
}

var createIfMissing = quietForm(Create, (*change).create, "ft._createifnx",
	"Is FT.CREATE, unless an index has the name.",
	func(ch *change) bool {
		_, err := schema.Parse(ch.args, schema.Widest)
		return err == nil && ch.m.Named(ch.db, ch.args[0]) != nil
	})

var definitionArgs = []command.Arg{
	indexArg,
	command.OneOf("type", command.Token("hash", "HASH"), command.Token("json", "JSON")).Tok("ON").Opt(),
	command.Block("prefixes", command.Int("count"), command.Str("prefix").Many()).Tok("PREFIX").Opt(),
	command.Dbl("score").Tok("SCORE").Opt(),
	command.Str("score-field").Tok("SCORE_FIELD").Opt(),
	command.Str("language").Tok("LANGUAGE").Opt(),
	command.Token("skipinitialscan", "SKIPINITIALSCAN").Opt(),
	command.Int("size").Tok("MINSTEMSIZE").Opt(),
	command.OneOf("offsets", command.Token("withoffsets", "WITHOFFSETS"), command.Token("nooffsets", "NOOFFSETS")).Opt(),
	command.OneOf("stop", command.Token("nostopwords", "NOSTOPWORDS"),
		command.Block("stopwords", command.Int("count"), command.Str("word").Many().Opt()).Tok("STOPWORDS")).Opt(),
	command.Str("punctuation").Tok("PUNCTUATION").Opt(),
	command.Token("schema", "SCHEMA"),
	fieldsArg,
}

var fieldsArg = command.Block("field",
	command.Str("identifier"),
	command.Str("alias").Tok("AS").Opt(),
	command.OneOf("field-type",
		command.Token("numeric", "NUMERIC"),
		command.Token("geo", "GEO"),
		command.Block("tag", command.Token("tag", "TAG"), command.Str("separator").Tok("SEPARATOR").Opt(),
			command.Token("casesensitive", "CASESENSITIVE").Opt()),
		command.Block("text", command.Token("text", "TEXT"), command.Dbl("weight").Tok("WEIGHT").Opt(),
			command.Token("nostem", "NOSTEM").Opt(),
			command.Token("withsuffixtrie", "WITHSUFFIXTRIE").Opt()),
		command.Block("vector", command.Token("vector", "VECTOR"),
			command.OneOf("algorithm", command.Token("hnsw", "HNSW"), command.Token("flat", "FLAT")),
			command.Int("count"), command.Block("parameter", command.Str("name"), command.Str("value")).Many())),
	command.Token("indexmissing", "INDEXMISSING").Opt(),
	command.Token("indexempty", "INDEXEMPTY").Opt(),
	command.Block("sorting", command.Token("sortable", "SORTABLE"), command.Token("unf", "UNF").Opt()).Opt(),
	command.Token("noindex", "NOINDEX").Opt(),
).Many()

func (ch *change) create() error {
	created, err := ch.m.createHere(ch.c, ch.args)
	if err != nil {
		return err
	}
	s := ch.m.Named(ch.db, ch.args[0]).Schema
	return ch.announce(notice{
		name: s.Name, changed: created, unchanged: ch.m.errExists(s.Name, ch.db),
		older: [][]string{slices.Concat([]string{shardCommand, "CREATE"}, s.Words)},
	})
}

// emptyIndexBytes is the memory that a new index maps for its first keys, plus a margin.
const emptyIndexBytes = 8 << 20

// createHere creates an index on this node. It reports false if one with the same definition exists. A definition from
// a primary or the append-only file has already been accepted once, so it is exempt from the configured limits and
// replaces any index of that name.
func (m *module) createHere(c *engine.Call, words []string) (created bool, err error) {
	s, err := schema.Parse(words, m.limitsFor(c))
	if err != nil {
		return false, err
	}
	if !c.Client.Replays {
		if err := m.mayCreate(c, s); err != nil || m.Named(c.Client.DB, s.Name) != nil {
			return false, err
		}
	}
	if err := m.define(c, s, !s.SkipInitialScan); err != nil {
		return false, err
	}
	m.stampNow(c, search.IndexSubject(s))
	return true, nil
}

func (m *module) mayCreate(c *engine.Call, s *schema.Schema) error {
	if err := permit(c, s.Prefixes, command.Update); err != nil {
		return err
	}
	old := m.Named(c.Client.DB, s.Name)
	switch {
	case old != nil && !slices.Equal(old.Schema.Words, s.Words):
		return m.errExists(s.Name, c.Client.DB)
	case old == nil && int64(len(m.All())) >= c.Config.SearchMaxIndexes:
		return errTooManyIndexes(c.Config.SearchMaxIndexes)
	}
	return nil
}

// define creates the index and propagates its FT.CREATE. If scan is true, the index is backfilled from the existing
// keys. An index that replaces another is always backfilled: from the existing keys or, with KeepsKeys, from the old
// index's keys.
func (m *module) define(c *engine.Call, s *schema.Schema, scan bool) error {
	switch {
	case c.Client.Replays:
	case s.JSON && !c.Config.HasModule(&configs.JSONModule):
		return errNoJSON
	case !c.Server.Memory.CanAllocate(emptyIndexBytes):
		return engine.ErrNoMemory
	}
	if err := m.Create(c.Client.DB, s, scan || m.Named(c.Client.DB, s.Name) != nil); err != nil {
		return err
	}
	recordChange(c, slices.Concat([]string{"FT.CREATE"}, s.Words)...)
	return nil
}

// limitsFor returns the limits that apply to an index definition in call. Replayed commands get the widest limits.
func (m *module) limitsFor(call *engine.Call) schema.Limits {
	if call.Client.Replays {
		return schema.Widest
	}
	c := call.Config
	return schema.Limits{
		Prefixes: int(c.SearchMaxPrefixes), Fields: int(c.SearchMaxAttributes),
		TagNameBytes: int(c.SearchMaxTagFieldLength), NumberNameBytes: int(c.SearchMaxNumericFieldLength),
		Dimensions: int(c.SearchMaxVectorDimensions), M: int(c.SearchMaxVectorM),
		EFConstruction: int(c.SearchMaxVectorEfConstruction), EFRuntime: int(c.SearchMaxVectorEfRuntime),
		Lenient: m.asRedis(),
		// WholeJSONTags adds words to the definition. One sent by another shard (FT._SHARD) must stay exactly as it is, or
		// the two shards would disagree.
		WholeJSONTags: m.asRedis() && call.Cmd.Parent == nil,
	}
}
