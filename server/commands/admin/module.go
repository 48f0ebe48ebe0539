package admin

import (
	"slices"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine"
)

// Module is the command MODULE. Modules are compiled in and switched on at the start, because the command table, ACLs
// and statistics are built once.
var Module = engine.Command{
	Spec: command.Spec{
		Name: "module", Group: command.GroupServer, Since: "4.0.0",
		Complexity: "Depends on subcommand.",
		Summary:    "Groups the commands about modules.",
		Arity:      -2,
	},
	Sub: []engine.Command{moduleHelp, moduleList, moduleLoad, moduleLoadEx, moduleUnload},
}

var moduleHelp = engine.Command{
	Spec: command.Spec{
		Name: "help", Group: command.GroupServer, Since: "5.0.0",
		Complexity: "O(1)",
		Summary:    "Lists the subcommands with a line on each.",
		Arity:      2,
		Flags:      command.Loading | command.Stale,
	},
	Run: func(c *engine.Call) error {
		c.WriteHelp(
			"LIST",
			"    List the modules.",
			"LOAD <path> [<arg> ...]",
			"    Refused: the directive loadmodule switches a built-in module on at the start.",
			"LOADEX <path> [[CONFIG NAME VALUE] [CONFIG NAME VALUE]] [ARGS ...]",
			"    Refused, as LOAD.",
			"UNLOAD <name>",
			"    Refused: a module stays on until the server stops.",
		)
		return nil
	},
}

var moduleList = engine.Command{
	Spec: command.Spec{
		Name: "list", Group: command.GroupServer, Since: "4.0.0",
		Complexity: "O(N) for N modules",
		Summary:    "Lists the modules.",
		Arity:      2,
		Flags:      command.Admin | command.NoScript,
		Tips:       []string{"nondeterministic_output_order"},
	},
	Run: func(c *engine.Call) error {
		session.WriteModules(c.Reply, c.Front.Listed)
		return nil
	},
}

// moduleChange is what the subcommands have in common that would change the list.
const moduleChange = command.Admin | command.NoScript | command.Protected | command.NoAsyncLoading

var moduleLoad = engine.Command{
	Spec: command.Spec{
		Name: "load", Group: command.GroupServer, Since: "4.0.0",
		Complexity: "O(1)",
		Summary:    "Loads a module.",
		Arity:      -3,
		Flags:      moduleChange,
		Args:       []command.Arg{command.Str("path"), command.Str("arg").Many().Opt()},
	},
	Run: loadModule,
}

var moduleLoadEx = engine.Command{
	Spec: command.Spec{
		Name: "loadex", Group: command.GroupServer, Since: "7.0.0",
		Complexity: "O(1)",
		Summary:    "Loads a module with its own configuration.",
		Arity:      -3,
		Flags:      moduleChange,
		Args: []command.Arg{
			command.Str("path"),
			command.Block("configs", command.Str("name"), command.Str("value")).Tok("CONFIG").Opt().ManyTok(),
			command.Str("args").Tok("ARGS").Many().Opt(),
		},
	},
	Run: loadModule,
}

var moduleUnload = engine.Command{
	Spec: command.Spec{
		Name: "unload", Group: command.GroupServer, Since: "4.0.0",
		Complexity: "O(1)",
		Summary:    "Unloads a module.",
		Arity:      3,
		Flags:      moduleChange,
		Args:       []command.Arg{command.Str("name")},
	},
	Run: unloadModule,
}

func loadModule(c *engine.Call) error {
	m := configs.ModuleAt(string(c.Argv[2]))
	switch {
	case m == nil:
		return errModuleLoad("this server loads no libraries. Its built-in modules are " + configs.ModuleList())
	case c.Config.HasModule(m):
		return errModuleLoad("Module name is busy")
	}
	return errModuleLoad("modules are switched on at the start: " + m.Advice())
}

func unloadModule(c *engine.Call) error {
	if slices.ContainsFunc(c.Front.Listed, func(m session.Module) bool { return m.Name == string(c.Argv[2]) }) {
		return errModuleStays
	}
	return errModuleUnload
}
