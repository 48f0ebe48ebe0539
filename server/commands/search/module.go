// Package search has the commands of the search module, FT.*. They parse and validate their arguments under the engine
// lock, and do the remaining work in a job outside it (job.go). In a cluster a job asks every shard (cluster.go,
// shard.go). The indexes themselves are in package server/search, whose DESIGN.md describes both packages.
package search

import (
	"errors"
	"slices"
	"strings"

	"valkey/configs"
	"valkey/configs/upgrade"
	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/search"
	"valkey/server/search/schema"
	"valkey/server/snapshot"
)

// Module registers the search module with the engine.
var Module = engine.Module{
	Module: &configs.SearchModule, Version: 1<<16 | 2<<8 | 1, Category: command.CategorySearch,
	RedisName: "search", RedisVersion: 80000,
	RedisCategories: redisCategories,
	Commands:        Commands,
	Attach:          attach,
	Info:            sections,
}

// redisCategories returns the ACL categories that a command has in RediSearch. An FT._SHARD subcommand gets the
// categories of the command that it stands for.
func redisCategories(name string) command.Category {
	const byFlags = command.CategoryRead | command.CategoryWrite
	switch name {
	case "ft.drop", "ft.dropindex", "ft._dropifx", "ft._dropindexifx", "ft.tagvals", "ft._shard|drop", "ft._shard|purge":
		return byFlags | command.CategorySlow | command.CategoryDangerous
	case "ft._list":
		return command.CategorySlow
	case "ft.search", "ft.aggregate", "ft.hybrid", "ft.profile", "ft.cursor|read", "ft.cursor|del", "ft.get", "ft.mget",
		"ft.del", "ft.sugadd", "ft.sugdel", "ft.sugget", "ft.suglen":
		return byFlags
	}
	if strings.HasPrefix(name, "ft._shard|") {
		return command.CategoryRead
	}
	return 0
}

// Commands are the commands of the module.
var Commands = slices.Concat(definingCommands, []engine.Command{
	Aggregate, AliasList, Config, Cursor, Del, DictAdd, DictDel, DictDump, Explain, ExplainCLI, Get, Hybrid, Info,
	List, MGet, Profile, Search, Shard, SpellCheck, SugAdd, SugDel, SugGet, SugLen, SynDump, SynUpdate, TagVals,
})

const (
	since = "1.0.0"
	// sinceAdded is the Since of the commands that valkey-search lacks.
	sinceAdded = "1.2.1"
)

var indexArg = command.Str("index")

// module is the module's state in one engine. The engine lock guards it.
type module struct {
	*search.Registry
	server *engine.Parts

	// peers holds the connections to the other nodes, keyed by host:port.
	peers   map[string]*remote
	rounds  rounds
	queries queryCounts
	cursors *cursors
	budget  budget
	// spreading is closed once the latest change passed to spreadLater has been sent to the other shards. Later requests
	// to other nodes wait for it.
	spreading chan struct{}
	// unanswered has the oldest first.
	unanswered []unanswered
}

func attach(e *engine.Engine) {
	m := &module{Registry: search.Attach(e), server: &e.Parts, peers: map[string]*remote{}}
	m.cursors = attachCursors(e, m.Registry, &m.budget)
	e.Observers.Add(observe.Observer{When: m.Indexed(), Memory: func() observe.Memory {
		return observe.Memory{Streams: uint64(m.budget.used.Load())}
	}})
	engine.Register[*module](e, m)
	engine.Register[snapshot.IndexDefinitions](e, m)
	engine.Register[engine.Dictionaries](e, m)
	engine.Register[upgrade.Catalog](e, m)
	e.OnClose(m.Close)
	e.AddStepper(engine.Stepper{When: m.Indexed(), Step: m.step})
}

func moduleOf(server *engine.Parts) *module { return engine.Feature[*module](server) }

// handler adapts a method of module to an engine.Handler. When the command runs again because its job has finished, the
// handler sends the job's reply instead of calling run.
func handler(run func(*module, *engine.Call) error) engine.Handler {
	return func(c *engine.Call) error {
		m := moduleOf(c.Server)
		if j, done := c.Deferred().(*job); done && !m.wasReplaced(c, j) {
			return coded(m.answer(c, j))
		}
		return coded(run(m, c))
	}
}

// wasReplaced reports whether j failed because FT.ALTER replaced its index, or its keys have gone to another shard. The
// command then starts over.
func (m *module) wasReplaced(c *engine.Call, j *job) bool {
	return errors.Is(j.err, errKeysLeft) ||
		errors.Is(j.err, search.ErrDropped) && c.Cmd.Parent == nil && m.Find(c.Client.DB, string(c.Argv[1])) != nil
}

// index returns the index that an argument names, if the client may read all of its keys.
func (m *module) index(c *engine.Call, name string) (*search.Index, error) {
	ix := m.Find(c.Client.DB, name)
	if ix == nil {
		return nil, m.errNoIndex(name, c.Client.DB)
	}
	return ix, permit(c, ix.Schema.Prefixes, command.Access)
}

// permit returns an error, and logs an ACL denial, unless the client has the access given by use to every key with one
// of the prefixes.
func permit(c *engine.Call, prefixes []string, use command.KeyFlag) error {
	u := c.Client.User
	r := acl.Request{Command: c.Cmd, Argv: c.Argv, DB: c.Client.DB, Databases: int(c.Config.Databases)}
	if u == nil || c.Client.Replays || c.Front.Users.CheckPrefixes(u, r, prefixes, use) {
		return nil
	}
	patterns := strings.Join(prefixes, "* ") + "*"
	c.Front.LogDenial(c.Client, acl.Entry{Reason: acl.DeniedKey, Object: patterns, User: u.Name()})
	return errPrefix
}

// simple writes text as a simple string, as valkey-search does for names. If text contains CR or LF, it writes a bulk
// string instead.
func simple(w *resp.Writer, text string) {
	if strings.ContainsAny(text, "\r\n") {
		w.BulkString(text)
	} else {
		w.Simple(text)
	}
}

// arguments returns a copy of the command's arguments, without the command name and any subcommand name.
func arguments(c *engine.Call) *schema.Args {
	if c.Cmd.Parent != nil {
		return schema.ArgsOf(c.Argv[2:])
	}
	return schema.ArgsOf(c.Argv[1:])
}
