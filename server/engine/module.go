package engine

import (
	"slices"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/frontend/session/report"
	"valkey/store"
)

// Module is the registration of a built-in module: all that loadmodule switches on. While a module is off, the server
// has none of it.
type Module struct {
	// Module has the name, the file names and, through the table of package configs, the directives.
	*configs.Module
	// Version is the release of the outside module whose commands and files this one has, as MODULE LIST numbers it.
	Version int
	// RedisName and RedisVersion, unless empty, are listed instead where loadmodule names Redis's library.
	RedisName    string
	RedisVersion int
	// Category is the ACL category that each of its commands has.
	Category command.Category
	// RedisCategories returns a command's further categories where loadmodule names Redis's library. @read and @write
	// count only if its flags imply them. A subcommand is named as in an ACL rule.
	RedisCategories func(name string) command.Category
	// Commands leave Group and Module out; see Family.
	Commands []Command
	// Types are the rows of package kinds that belong to it.
	Types []store.Type
	// Attach adds its state, checks, observers and steppers to a new engine. It may be nil.
	Attach func(*Engine)
	// Info returns its sections of INFO, whose names begin with the module's name and an underscore. It may be nil.
	Info func(*Parts) []report.Section
}

// Family returns the module's commands, completed for the command table.
func (m *Module) Family() []Command { return m.complete(m.Commands) }

// AsRedis returns the module for a server that loads it by the name of Redis's library.
func (m *Module) AsRedis() *Module {
	named := *m
	named.Commands = m.categorize("", m.Commands)
	return &named
}

// categorize keeps a rule such as +@write from allowing more than it does in Redis, where flags imply no category of a
// module's command.
func (m *Module) categorize(prefix string, commands []Command) []Command {
	const implied = command.CategoryRead | command.CategoryWrite | command.CategoryFast | command.CategorySlow
	commands = slices.Clone(commands)
	for i := range commands {
		c := &commands[i]
		c.Sub = m.categorize(c.Name+"|", c.Sub)
		inRedis := m.RedisCategories(prefix + c.Name)
		c.Categories |= inRedis &^ (command.CategoryRead | command.CategoryWrite)
		c.Withheld = implied &^ inRedis
	}
	return commands
}

// BesideLibrary returns the module for a server that also loads the outside module which it stands in for. A command
// on a value of the loaded module is passed on to that module. New values are the built-in module's, which every
// replica can read.
func (m *Module) BesideLibrary() *Module {
	shared := *m
	shared.Commands = slices.Clone(m.Commands)
	for i, own := range m.Commands {
		shared.Commands[i].Flags &^= command.Parallel // A loaded module needs the exclusive lock.
		shared.Commands[i].Run = func(c *Call) error {
			if en := c.Peek(c.Key(1)); en.Exists() && en.Type() == store.Opaque {
				if run := Feature[Libraries](c.Server).SharedHandler(c.Cmd); run != nil {
					return run(c)
				}
			}
			return own.Run(c)
		}
	}
	return &shared
}

func (m *Module) complete(commands []Command) []Command {
	commands = slices.Clone(commands)
	for i := range commands {
		c := &commands[i]
		c.Group = command.GroupModule
		c.Module = m.Name
		c.Sub = m.complete(c.Sub)
		c.Categories |= m.Category
	}
	return commands
}

// listModules returns what MODULE LIST and HELLO show. Valkey lists its Lua engine as a module.
func listModules(modules []*Module, lines []configs.LoadedModule) []session.Module {
	// None can fail on a replica that loads, or on a slot that moves.
	options := []string{"handle-repl-async-load", "handle-atomic-slot-migration"}
	list := []session.Module{{Name: "lua", Version: 1, Path: "lua", Options: options}}
	for _, m := range modules {
		listed := session.Module{Name: m.Name, Version: m.Version, Path: m.Name, Options: options}
		for _, line := range lines {
			if line.Module != m.Module {
				continue
			}
			listed.Path, listed.Args = line.Path, line.Args
			if line.AsRedis() && m.RedisName != "" {
				listed.Name, listed.Version = m.RedisName, m.RedisVersion
			}
		}
		list = append(list, listed)
	}
	return list
}
