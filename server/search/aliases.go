package search

import "slices"

// Find returns the index that has a name, or else that alias, or nil.
func (r *Registry) Find(db int, name string) *Index {
	if ix := r.Named(db, name); ix != nil {
		return ix
	}
	return r.Aliased(db, name)
}

// Named returns the index that has a name, or nil.
func (r *Registry) Named(db int, name string) *Index {
	if c := r.dbs[db]; c != nil {
		return c.byName[name]
	}
	return nil
}

// Aliased returns the index that has an alias, or nil.
func (r *Registry) Aliased(db int, alias string) *Index {
	if c := r.dbs[db]; c != nil {
		if name, ok := c.aliases[alias]; ok {
			return c.byName[name]
		}
	}
	return nil
}

// Aliases returns those of an index, in order.
func (r *Registry) Aliases(ix *Index) (aliases []string) {
	for alias, name := range r.dbs[ix.DB()].aliases {
		if name == ix.Schema.Name {
			aliases = append(aliases, alias)
		}
	}
	slices.Sort(aliases)
	return aliases
}

// SetAlias gives an index an alias, which another may have had.
func (r *Registry) SetAlias(ix *Index, alias string) {
	r.dbs[ix.DB()].aliases[alias] = ix.Schema.Name
	clear(r.digests)
}

// DeleteAlias takes an alias from the index that has it.
func (r *Registry) DeleteAlias(ix *Index, alias string) {
	delete(r.dbs[ix.DB()].aliases, alias)
	clear(r.digests)
}
