package search

import "slices"

// Find returns the index called name, or else the index that has name as an alias, or nil.
func (r *Registry) Find(db int, name string) *Index {
	if ix := r.Named(db, name); ix != nil {
		return ix
	}
	return r.Aliased(db, name)
}

// Named returns the index called name, or nil. It ignores aliases.
func (r *Registry) Named(db int, name string) *Index {
	if c := r.dbs[db]; c != nil {
		return c.byName[name]
	}
	return nil
}

// Aliased returns the index that alias refers to, or nil.
func (r *Registry) Aliased(db int, alias string) *Index {
	if c := r.dbs[db]; c != nil {
		if name, ok := c.aliases[alias]; ok {
			return c.byName[name]
		}
	}
	return nil
}

// Aliases returns the aliases of ix, sorted.
func (r *Registry) Aliases(ix *Index) (aliases []string) {
	for alias, name := range r.dbs[ix.DB()].aliases {
		if name == ix.Schema.Name {
			aliases = append(aliases, alias)
		}
	}
	slices.Sort(aliases)
	return aliases
}

// SetAlias points alias at ix, even if the alias already refers to another index.
func (r *Registry) SetAlias(ix *Index, alias string) {
	r.dbs[ix.DB()].aliases[alias] = ix.Schema.Name
	clear(r.digests)
}

// DeleteAlias removes alias from the database of ix.
func (r *Registry) DeleteAlias(ix *Index, alias string) {
	delete(r.dbs[ix.DB()].aliases, alias)
	clear(r.digests)
}
