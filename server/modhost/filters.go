//go:build cgo

package modhost

import (
	"bytes"
	"slices"

	"valkey/frontend/session"
	"valkey/server/engine/state"
)

// Filter sees every command before it is looked up, and may change its arguments.
type Filter struct {
	handle
	module   *Module
	function callback
	// skipsSelf is true if the filter does not see the commands that its own module calls.
	skipsSelf bool
}

// filters holds the command filters of all modules, in the order of their registration.
type filters struct {
	all []*Filter
	// filtered is kept for reuse. It is nil while it is in use, and before the first use.
	filtered *FilteredCommand
}

// FilteredCommand is the command that a filter sees. It owns its strings.
type FilteredCommand struct {
	handle
	clientID uint64
	args     []*String
	changed  bool
}

// filterSkipsSelf is the flag of RegisterCommandFilter.
const filterSkipsSelf = 1

func apiRegisterCommandFilter(ctx *Context, function callback, flags int) *Filter {
	f := &Filter{module: ctx.module, function: function, skipsSelf: flags&filterSkipsSelf != 0}
	f.handle = newHandle(f)
	host.filters.all = append(host.filters.all, f)
	f.module.cleanups = append(f.module.cleanups, func() {
		host.filters.remove(f)
		f.release()
	})
	host.updateWatching()
	return f
}

func apiUnregisterCommandFilter(ctx *Context, f *Filter) error {
	if f == nil || f.module != ctx.module || !host.filters.remove(f) {
		return errFailed
	}
	return nil
}

func (fs *filters) remove(f *Filter) (found bool) {
	before := len(fs.all)
	// Change a clone, as apply may be iterating over the list.
	fs.all = slices.DeleteFunc(slices.Clone(fs.all), func(o *Filter) bool { return o == f })
	host.updateWatching()
	return len(fs.all) < before
}

func (fs *filters) countOf(m *Module) (n int) {
	for _, f := range fs.all {
		if f.module == m {
			n++
		}
	}
	return n
}

// updateWatching sets state.ModuleWatches while a module has a command filter or listens to the results of commands.
func (h *Host) updateWatching() {
	wantsResults := slices.ContainsFunc(resultEvents, h.events.wanted)
	h.engine.States.Set(state.ModuleWatches, len(h.filters.all) > 0 || wantsResults)
}

// apply runs the filters on a command, and returns its arguments as they have left them.
func (fs *filters) apply(cl *session.Client, argv [][]byte) [][]byte {
	if len(fs.all) == 0 {
		return argv
	}
	c := fs.filtered
	if c == nil {
		c = new(FilteredCommand)
		c.handle = newHandle(c)
	}
	fs.filtered = nil
	c.clientID = idOf(cl)
	c.changed = false
	for _, arg := range argv {
		c.args = append(c.args, host.strings.get(arg))
	}
	for _, f := range fs.all {
		if !f.skipsSelf || f.module.calling == 0 {
			f.function.call(c.word())
		}
	}
	if c.changed {
		argv = c.copyArguments()
	}
	for _, s := range c.args {
		host.strings.put(s)
	}
	if fs.filtered != nil { // A filter has called a command, whose nested apply has left its own FilteredCommand here.
		fs.filtered.release()
	}
	c.args, fs.filtered = c.args[:0], c
	return argv
}

// copyArguments copies the arguments to Go's memory. If the filters have removed them all, it returns an empty name,
// which is an unknown command.
func (c *FilteredCommand) copyArguments() [][]byte {
	argv := make([][]byte, max(len(c.args), 1))
	for i, s := range c.args {
		argv[i] = bytes.Clone(s.bytes())
	}
	return argv
}

func apiCommandFilterGetClientId(c *FilteredCommand) uint64 { return c.clientID }

func apiCommandFilterArgsCount(c *FilteredCommand) int { return len(c.args) }

func apiCommandFilterArgGet(c *FilteredCommand, at int) *String {
	if at < 0 || at >= len(c.args) {
		return nil
	}
	return c.args[at]
}

func apiCommandFilterArgInsert(c *FilteredCommand, at int, arg *String) error {
	if at < 0 || at > len(c.args) {
		return errFailed
	}
	c.args, c.changed = slices.Insert(c.args, at, arg), true
	return nil
}

func apiCommandFilterArgDelete(c *FilteredCommand, at int) error {
	old := apiCommandFilterArgGet(c, at)
	if old == nil {
		return errFailed
	}
	host.strings.put(old)
	c.args, c.changed = slices.Delete(c.args, at, at+1), true
	return nil
}

func apiCommandFilterArgReplace(c *FilteredCommand, at int, arg *String) error {
	if err := apiCommandFilterArgDelete(c, at); err != nil {
		return err
	}
	return apiCommandFilterArgInsert(c, at, arg)
}
