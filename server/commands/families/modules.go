package families

import (
	"fmt"
	"slices"

	"valkey/configs"
	"valkey/server/commands/bloom"
	"valkey/server/commands/json"
	"valkey/server/commands/search"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/kinds"
)

// Modules is a selection of the built-in modules.
type Modules []*engine.Module

// AllModules returns the registrations of all modules, one per line.
func AllModules() Modules {
	return Modules{
		&json.Module,
		&bloom.Module,
		&search.Module,
	}
}

// Loaded returns the built-in modules that c enables, in the order of its loadmodule lines.
func Loaded(c *configs.Config) (on Modules, err error) {
	all := AllModules()
	for _, line := range c.Loadmodule {
		i := slices.IndexFunc(all, func(m *engine.Module) bool { return m.Module == line.Module })
		if i < 0 {
			return nil, fmt.Errorf("the module %s is not part of this build", line.Name)
		}
		m := all[i]
		if line.AsRedis() {
			m = m.AsRedis()
		}
		if c.HasLibraryBeside(line.Module) {
			m = m.BesideLibrary()
		}
		on = append(on, m)
	}
	return on, nil
}

// Commands returns the commands of a server with these modules, one slice per family.
func (ms Modules) Commands() [][]engine.Command {
	all := All()
	for _, m := range ms {
		all = append(all, m.Family())
	}
	return all
}

// Kinds returns the value types of a server with these modules: the core types and those that the modules define.
func (ms Modules) Kinds() []store.Kind {
	return slices.DeleteFunc(kinds.All(), func(k store.Kind) bool {
		owns := func(m *engine.Module) bool { return slices.Contains(m.Types, k.Type()) }
		return k.Type().Module() != "" && !slices.ContainsFunc(ms, owns)
	})
}
