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
	Run: handler((*module).create),
}

var definitionArgs = []command.Arg{
	indexArg,
	command.OneOf("type", command.Token("hash", "HASH"), command.Token("json", "JSON")).Tok("ON").Opt(),
	command.Block("prefixes", command.Int("count"), command.Str("prefix").Many()).Tok("PREFIX").Opt(),
	command.Dbl("score").Tok("SCORE").Opt(),
	command.Str("language").Tok("LANGUAGE").Opt(),
	command.Token("skipinitialscan", "SKIPINITIALSCAN").Opt(),
	command.Int("size").Tok("MINSTEMSIZE").Opt(),
	command.OneOf("offsets", command.Token("withoffsets", "WITHOFFSETS"), command.Token("nooffsets", "NOOFFSETS")).Opt(),
	command.OneOf("stop", command.Token("nostopwords", "NOSTOPWORDS"),
		command.Block("stopwords", command.Int("count"), command.Str("word").Many().Opt()).Tok("STOPWORDS")).Opt(),
	command.Str("punctuation").Tok("PUNCTUATION").Opt(),
	command.Token("schema", "SCHEMA"),
	command.Block("field",
		command.Str("identifier"),
		command.Str("alias").Tok("AS").Opt(),
		command.OneOf("field-type",
			command.Token("numeric", "NUMERIC"),
			command.Block("tag", command.Token("tag", "TAG"), command.Str("separator").Tok("SEPARATOR").Opt(),
				command.Token("casesensitive", "CASESENSITIVE").Opt()),
			command.Block("text", command.Token("text", "TEXT"), command.Token("nostem", "NOSTEM").Opt(),
				command.Token("withsuffixtrie", "WITHSUFFIXTRIE").Opt()),
			command.Block("vector", command.Token("vector", "VECTOR"),
				command.OneOf("algorithm", command.Token("hnsw", "HNSW"), command.Token("flat", "FLAT")),
				command.Int("count"), command.Block("parameter", command.Str("name"), command.Str("value")).Many())),
		command.Token("sortable", "SORTABLE").Opt(),
	).Many(),
}

func (m *module) create(c *engine.Call) error {
	args := arguments(c)
	created, err := m.createHere(c, args.Words)
	if err != nil {
		return err
	}
	exists := search.ErrExists(args.Words[0], c.Client.DB)
	switch {
	case m.spreads(c):
		return m.spread(c, slices.Concat([]string{shardCommand, "CREATE"}, args.Words), created, exists)
	case !created:
		return exists
	}
	c.Reply.OK()
	return nil
}

// createHere creates an index on this node. It reports false if one with the same definition exists. What a primary or
// the append-only file says was accepted once, so it is held to no directive and replaces what has its name.
func (m *module) createHere(c *engine.Call, words []string) (created bool, err error) {
	db, limits := c.Client.DB, schema.Widest
	if !c.Client.Obeyed {
		limits = limitsOf(c.Config)
	}
	s, err := schema.Parse(words, limits)
	if err != nil {
		return false, err
	}
	if !c.Client.Obeyed {
		if err := m.mayCreate(c, s); err != nil || m.Find(db, s.Name) != nil {
			return false, err
		}
	}
	if err := m.Create(db, s, !s.SkipInitialScan); err != nil {
		return false, err
	}
	recordChange(c, "FT.CREATE", words)
	return true, nil
}

func (m *module) mayCreate(c *engine.Call, s *schema.Schema) error {
	if err := permit(c, s.Prefixes, command.Update); err != nil {
		return err
	}
	old := m.Find(c.Client.DB, s.Name)
	switch {
	case old != nil && !slices.Equal(old.Schema.Words, s.Words):
		return search.ErrExists(s.Name, c.Client.DB)
	case s.JSON && !c.Config.HasModule(&configs.JSONModule):
		return errNoJSON
	case old == nil && int64(len(m.All())) >= c.Config.SearchMaxIndexes:
		return errTooManyIndexes(c.Config.SearchMaxIndexes)
	}
	return nil
}

func limitsOf(c *configs.Config) schema.Limits {
	return schema.Limits{
		Prefixes: int(c.SearchMaxPrefixes), Fields: int(c.SearchMaxAttributes),
		TagNameBytes: int(c.SearchMaxTagFieldLength), NumberNameBytes: int(c.SearchMaxNumericFieldLength),
		Dimensions: int(c.SearchMaxVectorDimensions), M: int(c.SearchMaxVectorM),
		EFConstruction: int(c.SearchMaxVectorEfConstruction), EFRuntime: int(c.SearchMaxVectorEfRuntime),
	}
}

// recordChange counts a change of the definitions, and gives replicas and the append-only file its command.
func recordChange(c *engine.Call, name string, words []string) {
	argv := [][]byte{[]byte(name)}
	for _, word := range words {
		argv = append(argv, []byte(word))
	}
	c.Dirty++
	c.Effect(argv...)
}
