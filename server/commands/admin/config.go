package admin

import (
	"errors"
	"slices"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
)

// Config shows and changes the configuration; package configs does the work.
var Config = engine.Command{
	Spec: command.Spec{
		Name: "config", Group: command.GroupServer, Since: "2.0.0",
		Complexity: "As that of the subcommand",
		Summary:    "Groups the commands about the server's configuration.",
		Arity:      -2,
	},
	Sub: []engine.Command{configGet, configHelp, configInfo, configResetStat, configRewrite, configSet},
}

var configGet = engine.Command{
	Spec: command.Spec{
		Name: "get", Group: command.GroupServer, Since: "2.0.0",
		Complexity: "O(N) for N patterns",
		Summary:    "Returns the directives whose names match patterns, with their values.",
		Arity:      -3,
		Flags:      command.Admin | command.NoScript | command.Loading | command.Stale,
		Args:       []command.Arg{command.Str("parameter").Many()},
		History: []command.Change{
			{Version: "7.0.0", Text: "Takes more than one pattern."},
		},
	},
	Run: func(c *engine.Call) error {
		settings := c.Config.Get(patternsOf(c)...)
		c.Reply.Map(len(settings))
		for _, s := range settings {
			c.Reply.BulkString(s.Name)
			c.Reply.BulkString(s.Value)
		}
		return nil
	},
}

func patternsOf(c *engine.Call) []string {
	patterns := make([]string, 0, len(c.Argv)-2)
	for _, a := range c.Argv[2:] {
		patterns = append(patterns, string(a))
	}
	return patterns
}

var configInfo = engine.Command{
	Spec: command.Spec{
		Name: "info", Group: command.GroupServer, Since: "9.2.0",
		Complexity: "O(N) for N patterns",
		Summary:    "Returns the types, flags and valid values of the directives whose names match patterns.",
		Arity:      -3,
		Flags:      command.Admin | command.NoScript | command.Loading | command.Stale,
		Args:       []command.Arg{command.Str("parameter").Many()},
	},
	Run: func(c *engine.Call) error {
		all := c.Config.Describe(patternsOf(c)...)
		c.Reply.Array(len(all))
		for i := range all {
			writeDescription(c.Reply, &all[i])
		}
		return nil
	},
}

func writeDescription(w *resp.Writer, d *configs.Description) {
	word := func(name, value string) {
		w.BulkString(name)
		w.BulkString(value)
	}
	list := func(name string, values []string) {
		w.BulkString(name)
		w.Array(len(values))
		for _, v := range values {
			w.BulkString(v)
		}
	}
	fields := 3
	if d.Alias != "" {
		fields++
	}
	if d.Values != nil || d.Range != nil {
		fields++
	}
	w.Map(fields)
	word("name", d.Name)
	word("type", d.Type)
	list("flags", d.Flags)
	if d.Alias != "" {
		word("alias", d.Alias)
	}
	switch {
	case d.Values != nil:
		list("values", d.Values)
	case d.Range != nil:
		list("range", d.Range)
	}
}

var configSet = engine.Command{
	Spec: command.Spec{
		Name: "set", Group: command.GroupServer, Since: "2.0.0",
		Complexity: "O(N) for N directives",
		Summary:    "Changes directives while the server runs, all of them or none.",
		Arity:      -4,
		Flags:      command.Admin | command.NoScript | command.Loading | command.Stale,
		Args:       []command.Arg{command.Block("data", command.Str("parameter"), command.Str("value")).Many()},
		Tips:       []string{"request_policy:all_nodes", "response_policy:all_succeeded"},
		History: []command.Change{
			{Version: "7.0.0", Text: "Takes more than one directive."},
		},
	},
	Run: setConfig,
}

func setConfig(c *engine.Call) error {
	if len(c.Argv)%2 != 0 {
		return engine.ErrSyntax
	}
	var settings []configs.Setting
	var names []string
	for i := 2; i < len(c.Argv); i += 2 {
		name := string(c.Argv[i])
		names = append(names, name)
		settings = append(settings, configs.Setting{Name: name, Value: string(c.Argv[i+1])})
		// Redact before validating, so that a mistake in another argument does not expose a password in the logs.
		if d, ok := c.Config.Lookup(name); ok && d.Has(configs.Sensitive) {
			c.Redact(i + 1)
		}
	}
	allowed := engine.ProtectedAllowed(c.Config.EnableProtectedConfigs, c.Client)
	loading := c.Server.States.Any(state.Loading | state.AsyncLoading)
	idle := c.Config.Ineffective()
	err := c.Config.Set(settings, configs.Situation{Protected: allowed, Loading: loading})
	var refused *configs.SetError
	switch {
	case err == nil:
		for _, d := range c.Config.Ineffective() {
			if !slices.Contains(idle, d) {
				c.Front.Host.Log(session.LogWarning, d.NoEffect())
			}
		}
		c.Server.Observers.Announce(observe.Announcement{Kind: observe.Configured, Directives: names})
		c.Reply.OK()
		return nil
	case errors.As(err, &refused):
		if refused.Rollback != nil {
			c.Front.Host.Log(session.LogWarning, "Restoring previous settings failed", session.LogErr(refused.Rollback))
		}
		return engine.Errorf("%s", refused.Error())
	default:
		return c.Server.LoadingError()
	}
}

var configRewrite = engine.Command{
	Spec: command.Spec{
		Name: "rewrite", Group: command.GroupServer, Since: "2.8.0",
		Complexity: "O(1)",
		Summary:    "Writes the present configuration to the file it was read from.",
		Arity:      2,
		Flags:      command.Admin | command.NoScript | command.Loading | command.Stale,
		Tips:       []string{"request_policy:all_nodes", "response_policy:all_succeeded"},
	},
	Run: func(c *engine.Call) error {
		if c.Config.File == "" {
			return errNoConfigFile
		}
		if err := c.Server.Process.RewriteConfig(false); err != nil {
			return errRewriteConfig(configs.Strerror(err))
		}
		c.Reply.OK()
		return nil
	},
}

var configResetStat = engine.Command{
	Spec: command.Spec{
		Name: "resetstat", Group: command.GroupServer, Since: "2.0.0",
		Complexity: "O(1)",
		Summary:    "Sets the statistics of INFO back to zero.",
		Arity:      2,
		Flags:      command.Admin | command.NoScript | command.Loading | command.Stale,
		Tips:       []string{"request_policy:all_nodes", "response_policy:all_succeeded"},
	},
	Run: func(c *engine.Call) error {
		c.Server.ResetStats()
		c.Reply.OK()
		return nil
	},
}

var configHelp = engine.Command{
	Spec: command.Spec{
		Name: "help", Group: command.GroupServer, Since: "5.0.0",
		Complexity: "O(1)",
		Summary:    "Lists the subcommands with a line on each.",
		Arity:      2,
		Flags:      command.Loading | command.Stale,
	},
	Run: func(c *engine.Call) error {
		c.WriteHelp(
			"GET <pattern> [<pattern> ...]",
			"    Show the directives whose names match, with their values.",
			"INFO <pattern> [<pattern> ...]",
			"    Show their types, flags and valid values.",
			"SET <directive> <value> [<directive> <value> ...]",
			"    Change directives: all of them, or none if one is refused.",
			"RESETSTAT",
			"    Set the counters that INFO shows back to zero.",
			"REWRITE",
			"    Write the present configuration to the configuration file.",
		)
		return nil
	},
}
