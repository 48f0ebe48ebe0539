package catalog

import (
	"cmp"
	"slices"

	"valkey/archive/object"
)

// end returns the chain's tail, or what stands for it if only a base is left.
func (c *Chain) end() object.Segment {
	if b := c.LastBase(); c.Tail.End == 0 && b != nil {
		return object.Segment{End: b.Offset, Written: b.Offset, Second: b.Second, History: b.History}
	}
	return c.Tail
}

// continues reports whether a base of c has all writes of the earlier chain, or has replaced them by a restore.
func (c *Chain) continues(earlier *Chain) bool {
	if len(c.Bases) == 0 || c == earlier {
		return false
	}
	end := earlier.end()
	return slices.ContainsFunc([]*Base{c.Bases[0], c.LastBase()}, func(b *Base) bool {
		included, ok := b.Includes[end.History]
		if included >= end.End {
			return ok && c.end().End > end.End
		}
		// A restart forgets the idle end of the stream. But a fleet that has idled on beside a copy of itself is alive.
		return ok && b.History != end.History && included >= end.Written && end.Second <= c.Bases[0].Second
	})
}

// Ancestors returns the chains from which c descends, the latest first.
func (c *Chain) Ancestors() []*Chain {
	line := []*Chain{c}
	for i := 0; i < len(line); i++ {
		for _, other := range c.catalog.Chains {
			if line[i].continues(other) && !slices.Contains(line, other) {
				line = append(line, other)
			}
		}
	}
	slices.SortStableFunc(line[1:], func(a, b *Chain) int { return cmp.Compare(b.end().End, a.end().End) })
	return line[1:]
}

// isSharedBeyond reports whether some chain outside line descends from c, as if one fleet is a copy of the other.
func (c *Chain) isSharedBeyond(line Line) bool {
	return slices.ContainsFunc(c.catalog.Chains, func(other *Chain) bool {
		return !slices.Contains(line, other) && slices.Contains(other.Ancestors(), c)
	})
}

// IsRemnant reports whether c may be what retention has spared of a chain: one base, from before a later chain.
func (c *Chain) IsRemnant() bool {
	return c.Tail.End == 0 && len(c.Bases) == 1 && slices.ContainsFunc(c.catalog.Chains, func(later *Chain) bool {
		return later.Label == c.Label && later.Tail.End > c.Bases[0].Offset
	})
}

// Line is the history of one fleet or shard: a chain that no other continues, and then its ancestors.
type Line []*Chain

// Cluster returns the id of the strict cluster of which the line is a shard, or "".
func (l Line) Cluster() string {
	if b := l[0].LastBase(); b != nil {
		return b.Cluster
	}
	return ""
}

// Lines returns the archive's lines, without the chains that have never had a base. Two lines share their older chains
// if one fleet is a copy of the other.
func (a *Catalog) Lines() (lines []Line) {
	isBaseless := func(c *Chain) bool { return len(c.stored) == 0 }
	for _, c := range a.Chains {
		if !isBaseless(c) && !slices.ContainsFunc(a.Chains, func(later *Chain) bool { return later.continues(c) }) {
			lines = append(lines, append(Line{c}, slices.DeleteFunc(c.Ancestors(), isBaseless)...))
		}
	}
	return lines
}
