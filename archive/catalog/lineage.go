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
		return Descent{b.History, b.Includes, c.Bases[0].Second, c.end().End}.continues(end)
	})
}

// Descent is what tells whether a stream continues a chain.
type Descent struct {
	// History is the stream's replication id, and Includes is as in [object.Description].
	History  string
	Includes map[string]int64
	// Second is when its archive has begun, and End the offset that it has reached.
	Second, End int64
}

func (d Descent) continues(end object.Segment) bool {
	included, ok := d.Includes[end.History]
	if included >= end.End {
		return ok && d.End > end.End
	}
	// A restart forgets the idle end of the stream. But a fleet that has idled on beside a copy of itself is alive.
	return ok && d.History != end.History && included >= end.Written && end.Second <= d.Second
}

// Predecessor returns the chain that a stream without a base would continue, or nil if that has another heir.
func (a *Catalog) Predecessor(d Descent) (found *Chain) {
	for _, l := range a.Lines() {
		if c := l[0]; len(c.Bases) > 0 && d.continues(c.end()) && (found == nil || c.end().End > found.end().End) {
			found = c
		}
	}
	return found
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

// Fleet returns the given lines, and all that belong with them. It leaves out a copy that was archived beside them.
func (a *Catalog) Fleet(lines ...Line) []Line {
	all := a.Lines()
	for i := 0; i < len(lines); i++ {
		for _, l := range all {
			excludes := func(own Line) bool { return own[0] == l[0] || own[0].Label == l[0].Label && own.IsRivalOf(l) }
			if l.BelongsWith(lines[i]) && !slices.ContainsFunc(lines, excludes) {
				lines = append(lines, l)
			}
		}
	}
	return lines
}

// BelongsWith reports whether two lines are shards of one cluster, or have followed each other, as after FORCE.
func (l Line) BelongsWith(other Line) bool {
	if l.Cluster() != "" && l.Cluster() == other.Cluster() {
		return true
	}
	return l[0].Label == other[0].Label && l.IsKinOf(other) && !l.IsRivalOf(other)
}

// IsRivalOf reports whether two lines were archived at the same time, apart from their common past. They then are of
// two fleets.
func (l Line) IsRivalOf(other Line) bool {
	return l.anyPair(other, func(a, b *Chain) bool {
		firstA, lastA, _ := a.Period()
		firstB, lastB, _ := b.Period()
		return !slices.Contains(other, a) && !slices.Contains(l, b) && firstA < lastB && firstB < lastA
	})
}

// IsKinOf reports whether two lines have a common past, as when one has dropped the last writes of the other.
func (l Line) IsKinOf(other Line) bool {
	return l.anyPair(other, func(a, b *Chain) bool {
		if len(a.Bases) == 0 || len(b.Bases) == 0 {
			return a == b
		}
		for _, ofA := range []*Base{a.Bases[0], a.LastBase()} {
			for history := range ofA.Includes {
				_, inFirst := b.Bases[0].Includes[history]
				if _, inLast := b.LastBase().Includes[history]; inFirst || inLast {
					return true
				}
			}
		}
		return false
	})
}

func (l Line) anyPair(other Line, holds func(a, b *Chain) bool) bool {
	return slices.ContainsFunc(l, func(a *Chain) bool {
		return slices.ContainsFunc(other, func(b *Chain) bool { return holds(a, b) })
	})
}
