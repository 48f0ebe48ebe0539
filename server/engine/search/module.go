// Package search has the commands of the search module, FT.*. They parse and check under the engine lock, and leave
// the rest to a job (job.go). In a cluster a job asks every shard (cluster.go, shard.go). The indexes themselves are in
// package server/search, whose DESIGN.md describes both.
package search

import (
	"strings"

	"valkey/configs"
	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/peer"
	"valkey/server/search/schema"
)

// Module is the registration of the module.
var Module = engine.Module{
	Module:   &configs.SearchModule,
	Version:  1<<16 | 2<<8 | 1,
	Category: command.CategorySearch,
	Commands: Commands,
	Indexes: func(e *engine.Engine) *engine.Indexes {
		m := &module{Registry: search.NewRegistry(e), engine: e}
		return &engine.Indexes{KeyspaceListener: m, IndexBuilder: m, IndexDefinitions: m}
	},
	Info: sections,
}

// Commands are the commands of the module.
var Commands = []engine.Command{Aggregate, Create, DropIndex, Info, List, Search, Shard}

const since = "1.0.0"

var indexArg = command.Str("index")

// module is the module's state in one engine. The engine lock guards it.
type module struct {
	*search.Registry
	engine *engine.Engine

	peers   map[string]*peer.Peer // by address
	greeted *topology.View        // see Step
	queries queryCounts
	// spreading is closed when the last change of spreadLater has been sent; later requests to other nodes wait for that.
	spreading chan struct{}
}

func moduleOf(e *engine.Engine) *module { return e.Indexes.IndexBuilder.(*module) }

// handler makes a command's handler of a method. When the command runs again for its job, the job replies.
func handler(run func(*module, *engine.Call) error) engine.Handler {
	return func(c *engine.Call) error {
		m := moduleOf(c.Engine)
		if j, done := c.Deferred().(*job); done {
			return coded(m.answer(c, j))
		}
		return coded(run(m, c))
	}
}

// index returns the index that an argument names, if the client may read all of its keys.
func (m *module) index(c *engine.Call, name string) (*search.Index, error) {
	ix := m.Find(c.Client.DB, name)
	if ix == nil {
		return nil, search.ErrNoIndex(name, c.Client.DB)
	}
	return ix, permit(c, ix.Schema.Prefixes, command.Access)
}

// permit refuses a client that may not use every key with one of some prefixes in a way.
func permit(c *engine.Call, prefixes []string, use command.KeyFlag) error {
	u := c.Client.User
	r := acl.Request{Command: c.Cmd, Argv: c.Argv, DB: c.Client.DB, Databases: int(c.Config.Databases)}
	if u == nil || c.Client.Obeyed || c.Users.CheckPrefixes(u, r, prefixes, use) {
		return nil
	}
	c.LogDenial(c.Client, acl.Entry{Reason: acl.DeniedKey, Object: strings.Join(prefixes, "* ") + "*", User: u.Name()})
	return errPrefix
}

// simple writes a name as a simple string, as valkey-search does, unless it cannot be one.
func simple(w *resp.Writer, text string) {
	if strings.ContainsAny(text, "\r\n") {
		w.BulkString(text)
	} else {
		w.Simple(text)
	}
}

// arguments returns a copy of what follows the command's name and that of its subcommand.
func arguments(c *engine.Call) *schema.Args {
	if c.Cmd.Parent != nil {
		return schema.ArgsOf(c.Argv[2:])
	}
	return schema.ArgsOf(c.Argv[1:])
}
