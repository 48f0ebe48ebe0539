package engine

import (
	"slices"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/frontend/session/report"
	"valkey/store"
)

// Module is the registration of a built-in module: everything that the loadmodule directive switches on. While a module
// is off, the server has none of its commands, types or state.
type Module struct {
	// Module supplies the module's name and file names. Its directives are in the table of package configs.
	*configs.Module
	// Version is the version that MODULE LIST shows: that of the external module whose commands and file formats this one
	// implements.
	Version int
	// RedisName and RedisVersion, if set, are listed in place of Name and Version when loadmodule names Redis's library.
	RedisName    string
	RedisVersion int
	// Category is the ACL category that each of its commands has.
	Category command.Category
	// RedisCategories returns a command's additional ACL categories for when loadmodule names Redis's library. @read and
	// @write count only if the command's flags imply them. A subcommand is named as in an ACL rule.
	RedisCategories func(name string) command.Category
	// Commands are the module's commands, with Group and Module unset; Family fills those in.
	Commands []Command
	// Types are the module's value types, as listed in package kinds.
	Types []store.Type
	// Attach adds the module's state, checks, observers and steppers to a new engine. It may be nil.
	Attach func(*Engine)
	// Info returns the module's sections of INFO, whose names begin with the module's name and an underscore. It may be
	// nil.
	Info func(*Parts) []report.Section
}

// Family returns the module's commands, ready to be added to the command table.
func (m *Module) Family() []Command { return m.complete(m.Commands) }

// AsRedis returns the module for a server that loads it by the name of Redis's library.
func (m *Module) AsRedis() *Module {
	named := *m
	named.Commands = m.categorize("", m.Commands)
	return &named
}

// categorize returns commands with the ACL categories that they have in Redis, where the flags of a module's command
// imply no category. A rule such as +@write would otherwise allow more than it does in Redis.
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

// BesideLibrary returns a variant of m for a server that also loads the external module that m replaces. A command on a
// value of the loaded module is passed on to that module. New values belong to the built-in module, so that every
// replica can read them.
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
	// Every built-in module can handle an async load on a replica, and an atomic slot migration.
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
