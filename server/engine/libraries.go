package engine

import (
	"valkey/configs"
	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/frontend/session"
)

// Libraries is the host of the modules that are loaded from shared libraries. Feature finds it; the static server has
// none. All methods are called under the engine lock.
type Libraries interface {
	// Load opens a module's library and runs its OnLoad. After an error, which names the cause, the server is as it was.
	Load(l configs.Library) error
	// Unload unloads the named module. The text of an error follows "Error unloading module: " in the reply.
	Unload(name string) error
	// Loaded lists the modules in the order in which they were loaded.
	Loaded() []session.Module
	// SharedHandler returns a loaded module's handler for d, a command that a built-in module also has, or nil. See
	// Module.BesideLibrary.
	SharedHandler(d *command.Decl) Handler
}

// AddCommands adds a module's commands, all or none. Each command and subcommand must have Spec.Library and Spec.Module
// set. A command with subcommands runs its own handler when it is called without one. Categories come from
// Cmds.Categories.Add.
func (e *Engine) AddCommands(list []Command) error {
	if err := e.Cmds.Add(list); err != nil {
		return err
	}
	followTable(&e.Parts)
	return nil
}

// ReplaceCommand exchanges a module's command, with its subcommands, for another declaration of the same name. The
// statistics stay.
func (e *Engine) ReplaceCommand(c Command) error {
	if err := e.Cmds.Replace(c); err != nil {
		return err
	}
	followTable(&e.Parts)
	abortTransactions(&e.Front, func(d *command.Decl) bool { return d.Module == c.Module })
	return nil
}

// RemoveCommands removes the commands of a module with their statistics, and its categories unless they are still in
// use. No client may be blocked in one of the commands.
func (e *Engine) RemoveCommands(module string) {
	removed := func(d *command.Decl) bool { return d.Library && d.Module == module }
	abortTransactions(&e.Front, removed)
	for d := range e.Cmds.All {
		if removed(d) {
			e.Metrics.Forget(d)
		}
	}
	e.Cmds.Remove(module, e.Front.Users.NamesCategory)
	followTable(&e.Parts)
}

// followTable updates the statistics and ACL tables, which are indexed by command ID, after the command table has
// changed.
func followTable(p *Parts) {
	p.Metrics.Grow(p.Cmds.Len())
	p.Front.Users.SetCommands(acl.NewCommands(&p.Cmds.Catalog))
}

// abortTransactions marks as failed every open transaction that has queued a command for which changes returns true, as
// the command was admitted under its old declaration. A transaction from the primary is left to run as far as it can.
func abortTransactions(front *session.Front, changes func(*command.Decl) bool) {
	for cl := range front.Clients.All {
		if cl.Multi == nil || cl.Replays {
			continue
		}
		for argv := range cl.Multi.Queue.All {
			if d, known := front.Commands.Find(argv); !known || changes(d) {
				cl.Multi.Dirty = true
			}
		}
	}
}
