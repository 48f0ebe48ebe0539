package admin

import (
	"fmt"
	"slices"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine"
)

// Module is the MODULE command. It loads and unloads shared libraries; built-in modules are enabled only at startup.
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
			"    Load a shared library, and pass it the arguments.",
			"LOADEX <path> [[CONFIG NAME VALUE] [CONFIG NAME VALUE]] [ARGS ...]",
			"    Load a shared library, with values for its directives.",
			"UNLOAD <name>",
			"    Unload a module that came from a shared library.",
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
		session.WriteModules(c.Reply, c.Front.Modules())
		return nil
	},
}

// moduleChange holds the flags shared by the subcommands that load or unload a module.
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
	Run: func(c *engine.Call) error { return loadModule(c, configs.Library{Args: texts(c.Argv[3:])}) },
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
	Run: loadModuleEx,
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

func loadModuleEx(c *engine.Call) error {
	var l configs.Library
	at := 3
	for ; at+2 < len(c.Argv) && c.Is(at, "config"); at += 3 {
		l.Settings = append(l.Settings, configs.Setting{Name: string(c.Argv[at+1]), Value: string(c.Argv[at+2])})
		c.Redact(at + 2) // Only the module knows which of its directives are secret, so redact every value.
	}
	switch {
	case at == len(c.Argv):
	case c.Is(at, "args"):
		l.Args = texts(c.Argv[at+1:])
	default:
		c.Front.Host.Log(session.LogWarning, "MODULE LOADEX: expected CONFIG with a name and a value, or ARGS",
			session.LogInt("argument", at))
		return errModuleFailed
	}
	return loadModule(c, l)
}

func texts(args [][]byte) []string {
	out := make([]string, len(args))
	for i, arg := range args {
		out[i] = string(arg)
	}
	return out
}

// loadModule loads the shared library whose path is argument 2. A library with the file name of a built-in module is
// refused: after CONFIG REWRITE and a restart, the built-in module would be loaded in its place.
func loadModule(c *engine.Call, l configs.Library) error {
	l.Path = string(c.Argv[2])
	m, host := configs.ModuleAt(l.Path), engine.Feature[engine.Libraries](c.Server)
	switch {
	case m != nil && c.Config.HasModule(m):
		return errModuleLoad("Module name is busy")
	case m != nil:
		return errModuleLoad("built-in modules are switched on at the start: " + m.Advice() +
			". To load the library itself, link it under another file name")
	case host == nil:
		return errModuleLoad(fmt.Sprintf("this build of the server loads no libraries: install %[1]s, then start that or "+
			"name the library in a loadmodule line. The built-in modules are %[2]s", configs.HostProgram, configs.ModuleList()))
	}
	if err := host.Load(l); err != nil {
		c.Front.Host.Log(session.LogWarning, "Cannot load the module", session.LogText("path", l.Path), session.LogErr(err))
		return errModuleFailed
	}
	c.Reply.OK()
	return nil
}

func unloadModule(c *engine.Call) error {
	name, modules := string(c.Argv[2]), c.Front.Modules()
	i := slices.IndexFunc(modules, func(m session.Module) bool { return m.Name == name })
	switch {
	case i < 0:
		return errModuleUnknown
	case i < len(c.Front.Listed):
		return errModuleStays
	}
	if err := engine.Feature[engine.Libraries](c.Server).Unload(name); err != nil {
		c.Front.Host.Log(session.LogWarning, "Cannot unload the module", session.LogText("module", name), session.LogErr(err))
		return errModuleUnload(err)
	}
	c.Config.NoteUnloaded(modules[i].Path)
	c.Reply.OK()
	return nil
}
