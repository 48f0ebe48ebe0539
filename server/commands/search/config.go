package search

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/internal/glob"
	"valkey/server/engine"
	"valkey/server/search/schema"
	"valkey/server/search/text"
)

// Config is FT.CONFIG, by which RediSearch's clients read and change settings.
var Config = engine.Command{
	Spec: command.Spec{
		Name: "ft.config", Since: sinceAdded, Complexity: "Depends on subcommand.",
		Summary: "Groups the commands for the settings that RediSearch has too.", Arity: -2,
	},
	Sub: []engine.Command{
		{
			Spec: command.Spec{
				Name: "get", Since: sinceAdded, Complexity: "O(1)", Summary: "Returns the settings that match a pattern.",
				Arity: 3, Flags: command.Admin, Args: []command.Arg{command.Str("option")},
			},
			Run: handler((*module).getConfig),
		},
		{
			Spec: command.Spec{
				Name: "set", Since: sinceAdded, Complexity: "O(1)", Summary: "Changes a setting on this node.",
				Arity: 4, Flags: command.Admin | command.NoScript,
				Args: []command.Arg{command.Str("option"), command.Str("value")},
			},
			Run: handler((*module).setConfig),
		},
	},
}

// setting is an option of FT.CONFIG.
type setting struct {
	name string
	get  func(*module) string
	set  func(m *module, value string) error
}

var settings = []setting{
	fixed("CURSOR_MAX_IDLE", strconv.Itoa(idleMaxMs)),
	{"DEFAULT_DIALECT", (*module).dialect, (*module).setDialect},
	{"DEFAULT_SCORER", (*module).scorer, (*module).setScorer},
	fixed("INDEX_CURSOR_LIMIT", strconv.Itoa(cursorsMax)),
	unlimited("MAXAGGREGATERESULTS"),
	directive("MAXEXPANSIONS", "search.max-term-expansions", expansions),
	directive("MAXPREFIXEXPANSIONS", "search.max-term-expansions", expansions),
	unlimited("MAXSEARCHRESULTS"),
	directive("MINPREFIX", "search.tag-min-prefix-length",
		func(c *configs.Config) int64 { return c.SearchTagMinPrefixLength }),
	fixed("ON_TIMEOUT", "fail"),
	{"TIMEOUT", (*module).timeout, (*module).setTimeout},
}

func expansions(c *configs.Config) int64 { return c.SearchMaxTermExpansions }

// directive returns a setting that is an alias for a config directive.
func directive(name, directive string, value func(*configs.Config) int64) setting {
	return setting{
		name: name,
		get:  func(m *module) string { return strconv.FormatInt(value(m.server.Config), 10) },
		set:  func(m *module, value string) error { return m.setDirective(directive, value) },
	}
}

// fixed returns a read-only setting. Setting it succeeds only with one of the spellings of its constant value.
func fixed(name string, spellings ...string) setting {
	return setting{
		name: name,
		get:  func(*module) string { return spellings[0] },
		set: func(_ *module, value string) error {
			if !slices.Contains(spellings, strings.ToLower(value)) {
				return errFixedSetting
			}
			return nil
		},
	}
}

func unlimited(name string) setting { return fixed(name, "unlimited", "-1") }

func (m *module) setDirective(name, value string) error {
	if err := m.server.Config.Set([]configs.Setting{{Name: name, Value: value}}, configs.Situation{}); err != nil {
		return engine.Errorf("%s", err.Error())
	}
	return nil
}

func (m *module) timeout() string {
	return strconv.FormatInt(m.server.Config.SearchDefaultTimeoutMs, 10)
}

// setTimeout sets the default query timeout. It maps 0, and values above timeoutMaxMs, to timeoutMaxMs.
func (m *module) setTimeout(ms string) error {
	if n, err := schema.Count(ms); err == nil && (n == 0 || n > timeoutMaxMs) {
		ms = strconv.Itoa(timeoutMaxMs)
	}
	return m.setDirective("search.default-timeout-ms", ms)
}

func (m *module) dialect() string { return strconv.FormatInt(m.server.Config.SearchDefaultDialect, 10) }

func (m *module) setDialect(value string) error {
	n, err := takeDialect(&schema.Args{Words: []string{value}})
	if err != nil {
		return err
	}
	return m.setDirective("search.default-dialect", strconv.Itoa(n))
}

func (m *module) scorer() string {
	return cmp.Or(m.server.Config.SearchDefaultScorer, text.BM25Std.String())
}

func (m *module) setScorer(name string) error { return m.setDirective("search.default-scorer", name) }

func (m *module) getConfig(c *engine.Call) error {
	found := slices.DeleteFunc(slices.Clone(settings), func(s setting) bool {
		return !glob.MatchFold(c.Argv[2], []byte(s.name))
	})
	l := m.layout(c)
	l.beginTuples(c.Reply, len(found))
	for _, s := range found {
		l.beginTuple(c.Reply, s.name)
		c.Reply.BulkString(s.get(m))
	}
	return nil
}

func (m *module) setConfig(c *engine.Call) error {
	i := slices.IndexFunc(settings, func(s setting) bool { return strings.EqualFold(string(c.Argv[2]), s.name) })
	if i < 0 {
		return errNoSetting
	}
	if err := settings[i].set(m, string(c.Argv[3])); err != nil {
		return err
	}
	c.Reply.OK()
	return nil
}
