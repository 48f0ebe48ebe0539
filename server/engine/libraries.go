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
	// Unload unloads the module of a name. The text of an error follows "Error unloading module: " on the wire.
	Unload(name string) error
	// Loaded lists the modules in the order in which they were loaded.
	Loaded() []session.Module
	// SharedHandler returns the handler for a built-in module's command in the module that is loaded beside it, or nil.
	SharedHandler(d *command.Decl) Handler
}

// AddCommands adds commands of a module, all or none. Each of them and of their subcommands has Spec.Library and
// Spec.Module set. A container's own handler answers its bare name. Categories come from Cmds.Categories.Add.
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

// followTable brings up to date what is kept by the IDs of commands.
func followTable(p *Parts) {
	p.Metrics.Grow(p.Cmds.Len())
	p.Front.Users.SetCommands(acl.NewCommands(&p.Cmds.Catalog))
}

// abortTransactions makes the open transactions fail that have queued a command which changes: they were admitted by
// its old declaration. A primary's transaction runs as far as it can.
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
