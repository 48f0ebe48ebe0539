//go:build cgo

package modhost

import (
	"slices"
	"strings"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine"
)

// Command is a command or subcommand of a module. It enters the command table when OnLoad has succeeded.
type Command struct {
	handle
	module *Module
	// function is the zero callback for a container of subcommands.
	function callback
	spec     command.Spec
	asks     question
	parent   *Command
	children []*Command
}

// question is a bit set of what the server may ask a module command's function instead of running the command: which
// arguments are keys, and which are channels.
type question uint8

const (
	asksKeys question = 1 << iota
	asksChannels
)

// commandFlags maps the words in CreateCommand's flags string to command flags.
var commandFlags = map[string]command.Flag{
	"write": command.Write, "readonly": command.Readonly, "admin": command.Admin, "deny-oom": command.DenyOOM,
	"deny-script": command.NoScript, "allow-loading": command.Loading, "pubsub": command.Pubsub, "random": 0,
	"blocking": command.Blocking, "allow-stale": command.Stale, "no-monitor": command.SkipMonitor,
	"no-slowlog": command.SkipCommandlog, "no-commandlog": command.SkipCommandlog, "fast": command.Fast,
	"no-auth": command.NoAuth, "may-replicate": command.MayReplicate, "no-mandatory-keys": command.NoMandatoryKeys,
	"allow-busy": command.AllowBusy, "all-dbs": command.AllDBs,
}

// keyRange holds the key positions given to CreateCommand. first is 0 for a command without keys.
type keyRange struct{ first, last, step int }

// newCommand creates a command of m. It returns nil if the declaration is invalid, or if OnLoad has already returned.
func newCommand(m *Module, name string, function callback, flags string, keys keyRange) *Command {
	if !m.loading || !command.IsLibraryName(name) {
		return nil
	}
	cmd := &Command{module: m, function: function, spec: command.Spec{
		Name: name, Arity: -1, Group: command.GroupModule, Module: m.name, Library: true,
	}}
	if !cmd.setFlags(flags) {
		m.log(session.LogWarning, "A module cannot add its command: one of the flags is unknown, or rules out a cluster",
			session.LogText("command", name), session.LogText("flags", flags))
		return nil
	}
	if keys.first != 0 {
		if keys.last >= 0 {
			keys.last -= keys.first
		}
		spec := command.KeyRange(keys.first, keys.last, keys.step, command.RW, command.Access|command.Update)
		if cmd.asks&asksKeys != 0 {
			spec.Flags |= command.VariableFlags
		}
		cmd.spec.Keys = []command.KeySpec{spec}
	}
	cmd.handle = newHandle(cmd)
	m.cleanups = append(m.cleanups, cmd.release)
	return cmd
}

func (cmd *Command) setFlags(words string) (ok bool) {
	for word := range strings.FieldsSeq(strings.ToLower(words)) {
		flag, known := commandFlags[word]
		switch {
		case known:
			cmd.spec.Flags |= flag
		case word == "getkeys-api":
			cmd.asks |= asksKeys
		case word == "getchannels-api":
			cmd.asks |= asksChannels
		case word != "no-cluster" || host.engine.Config.ClusterEnabled:
			return false
		}
	}
	return true
}

func findCommand(list []*Command, name string) *Command {
	i := slices.IndexFunc(list, func(cmd *Command) bool { return strings.EqualFold(cmd.spec.Name, name) })
	if i < 0 {
		return nil
	}
	return list[i]
}

func apiCreateCommand(ctx *Context, name string, function callback, flags string, first, last, step int) error {
	m := ctx.module
	if findCommand(m.commands, name) != nil || host.engine.Cmds.ByFullName([]byte(name)) != nil && !m.shares(name) {
		m.log(session.LogWarning, "A module cannot add its command: the command exists", session.LogText("command", name))
		return errFailed
	}
	cmd := newCommand(m, name, function, flags, keyRange{first, last, step})
	if cmd == nil {
		return errFailed
	}
	if !function.exists() {
		cmd.spec.Arity = -2
	}
	m.commands = append(m.commands, cmd)
	return nil
}

func apiCreateSubcommand(parent *Command, name string, function callback, flags string, first, last, step int) error {
	if parent.parent != nil || parent.function.exists() || findCommand(parent.children, name) != nil {
		return errFailed
	}
	cmd := newCommand(parent.module, name, function, flags, keyRange{first, last, step})
	if cmd == nil {
		return errFailed
	}
	cmd.parent, cmd.spec.Arity = parent, -2
	parent.children = append(parent.children, cmd)
	return nil
}

func apiGetCommand(ctx *Context, fullName string) *Command {
	name, child, nested := strings.Cut(fullName, "|")
	cmd := findCommand(ctx.module.commands, name)
	if cmd != nil && nested {
		return findCommand(cmd.children, child)
	}
	return cmd
}

// addCommands puts the module's commands into the table, until it is unloaded.
func (m *Module) addCommands() error {
	var list []engine.Command
	for _, cmd := range m.commands {
		if !m.shares(cmd.spec.Name) {
			list = append(list, cmd.declaration())
		}
	}
	m.cleanups = append(m.cleanups, func() { host.engine.RemoveCommands(m.name) })
	return host.engine.AddCommands(list)
}

// shares reports whether a command also exists in the built-in module that has the same name as m and is loaded with
// it.
func (m *Module) shares(name string) bool {
	d := host.engine.Cmds.ByFullName([]byte(name))
	return d != nil && !d.Library && m.source.Beside != nil && d.Module == m.source.Beside.Name
}

// SharedHandler returns the loaded module's handler for d, a command that a built-in module also has, or nil. It
// implements engine.Libraries.
func (h *Host) SharedHandler(d *command.Decl) engine.Handler {
	if m := h.find(d.Module); m != nil {
		if cmd := findCommand(m.commands, d.Name); cmd != nil {
			return cmd.run
		}
	}
	return nil
}

func (cmd *Command) declaration() engine.Command {
	d := engine.Command{Spec: cmd.spec}
	if cmd.function.exists() {
		d.Run = cmd.run
		if cmd.asks&asksKeys != 0 {
			d.FindKeys = cmd.findKeys
		}
		if cmd.asks&asksChannels != 0 {
			d.FindChannels = cmd.findChannels
		}
	}
	for _, child := range cmd.children {
		d.Sub = append(d.Sub, child.declaration())
	}
	return d
}

// run is the command's handler.
func (cmd *Command) run(c *engine.Call) error {
	if c.Retrying() {
		host.blocked.byClient[c.Client].retry(c)
		return nil
	}
	ctx := host.enterCommand(cmd.module, c, forCommand)
	ctx.callWithArguments(cmd.function, c.Argv)
	ctx.leave()
	return nil
}

func apiGetCurrentCommandName(ctx *Context) *byte {
	if ctx == nil || ctx.origin == nil {
		return nil
	}
	return host.names.of(ctx.origin.Cmd.FullName)
}
