package search

import "slices"

// catalog holds the indexes and aliases of one database.
type catalog struct {
	byName map[string]*Index
	// aliases maps each alias to the name of an index, which is always in byName.
	aliases  map[string]string
	byPrefix map[string][]*Index
	// lengths holds the distinct lengths of the prefixes in byPrefix, ascending. A write thus costs one lookup for each
	// length, not one for each index.
	lengths []int
	sweep   sweep
}

func newCatalog() *catalog {
	return &catalog{byName: map[string]*Index{}, aliases: map[string]string{}, byPrefix: map[string][]*Index{}}
}

func (c *catalog) add(ix *Index) {
	c.byName[ix.Schema.Name] = ix
	for _, p := range ix.Schema.Prefixes {
		c.byPrefix[p] = append(c.byPrefix[p], ix)
		if at, found := slices.BinarySearch(c.lengths, len(p)); !found {
			c.lengths = slices.Insert(c.lengths, at, len(p))
		}
	}
}

func (c *catalog) remove(ix *Index) {
	delete(c.byName, ix.Schema.Name)
	c.byPrefix, c.lengths = map[string][]*Index{}, nil
	for _, o := range c.byName {
		c.add(o)
	}
}

// covering yields each index that has a prefix matching key, once per matching prefix.
func (c *catalog) covering(key []byte, yield func(*Index)) {
	if c == nil {
		return
	}
	for _, n := range c.lengths {
		if n > len(key) {
			return
		}
		for _, ix := range c.byPrefix[string(key[:n])] {
			yield(ix)
		}
	}
}
