package vector

import "slices"

// builder inserts nodes into a graph. It treats tombstones like any other node, so that inserts do not slow down when
// most documents have been deleted.
type builder struct {
	walker
	ef int

	// neighbours holds, for each level, the links chosen for the node that is being inserted.
	neighbours [levelMax + 1][]uint32
	rivals     []candidate
	kept       []uint32
	former     []uint32
	// unpacked is a buffer for the vector of a packed row from which distances are being measured.
	unpacked []float32
}

// insert adds v to the graph, reusing a tombstone if there is one. Otherwise it appends a node, for which the caller
// must have reserved capacity. A reused node keeps its height, so that links to it stay valid.
func (b *builder) insert(v []float32) (node uint32) {
	t, g := b.table, b.graph
	if last := len(g.tombstones.Items) - 1; last >= 0 {
		node, g.tombstones.Items = g.tombstones.Items[last], g.tombstones.Items[:last]
	} else {
		node = t.add(v)
		g.add(g.drawHeight())
	}
	top := min(g.height(node), g.height(g.entry))
	// The search may pass through the reused tombstone, whose vector and links are still intact.
	b.findNeighbours(v, node, top)
	for level := range top + 1 {
		b.detach(node, level)
	}
	t.write(t.row(node), v)
	for level := range top + 1 {
		g.setLinks(node, level, b.neighbours[level])
		for _, neighbour := range b.neighbours[level] {
			b.link(neighbour, node, level)
		}
	}
	if g.height(node) > top {
		g.entry = node
	}
	return node
}

func (b *builder) findNeighbours(v []float32, node uint32, top int) {
	b.target = v
	start := b.descend(top)
	for level := top; level >= 0; level-- {
		b.explore(start, level, b.ef, nil)
		slices.Sort(b.best)
		start = b.best[0]
		others := slices.DeleteFunc(b.best, func(c candidate) bool { return c.node() == node })
		b.neighbours[level] = b.diversify(b.neighbours[level][:0], others, b.graph.m)
	}
}

// diversify chooses at most n links from candidates sorted by distance. It skips a candidate that is nearer to an
// already chosen node than to the node being linked, since a search reaches it in two steps. The links thus point in
// different directions.
//
// Copies of one vector are at distance 0 from each other, and would fill each other's lists until no link leads out.
// They get at most half of a list.
func (b *builder) diversify(chosen []uint32, sorted []candidate, n int) []uint32 {
	t := b.table
	copies := 0
	for _, c := range sorted {
		if len(chosen) == n {
			break
		}
		if b.isCovered(c, chosen) {
			continue
		}
		if len(chosen) > 0 && slices.Equal(t.row(c.node()), t.row(chosen[len(chosen)-1])) {
			copies++
			if copies >= n/2 {
				continue
			}
		}
		chosen = append(chosen, c.node())
	}
	return chosen
}

func (b *builder) isCovered(c candidate, chosen []uint32) bool {
	var room [lanes]candidate
	v, limit := b.table.vector(&b.unpacked, c.node()), c.withNode(0)
	for group := range slices.Chunk(chosen, lanes) {
		if slices.Min(b.table.measure(room[:0], v, group)) < limit {
			return true
		}
	}
	return false
}

// link adds a directed link between two nodes. If the list of from is full, diversify chooses among the existing links
// and the new one.
func (b *builder) link(from, to uint32, level int) {
	t, g := b.table, b.graph
	list, links := g.list(from, level), g.links(from, level)
	switch {
	case slices.Contains(links, to):
	case len(links) < len(list):
		list[len(links)] = to
	default:
		b.kept = append(append(b.kept[:0], links...), to)
		b.rivals = t.measure(b.rivals[:0], t.vector(&b.unpacked, from), b.kept)
		slices.Sort(b.rivals)
		g.setLinks(from, level, b.diversify(b.kept[:0], b.rivals, len(list)))
	}
}

// detach repairs the paths that led through a tombstone, before the node is reused. Each of its neighbours drops its
// link to the tombstone, and is linked both ways with the nearest other neighbour that it has no link to yet. Links to
// the tombstone from other nodes cannot be found; they remain as long-range links to the new vector.
func (b *builder) detach(node uint32, level int) {
	t, g := b.table, b.graph
	b.former = append(b.former[:0], g.links(node, level)...)
	for _, neighbour := range b.former {
		links := g.links(neighbour, level)
		if i := slices.Index(links, node); i >= 0 {
			g.setLinks(neighbour, level, slices.Delete(links, i, i+1))
		}
	}
	for _, neighbour := range b.former {
		links := g.links(neighbour, level)
		b.batch = b.batch[:0]
		for _, other := range b.former {
			if other != neighbour && !slices.Contains(links, other) {
				b.batch = append(b.batch, other)
			}
		}
		if len(b.batch) > 0 {
			b.measured = t.measure(b.measured[:0], t.vector(&b.unpacked, neighbour), b.batch)
			nearest := slices.Min(b.measured).node()
			b.link(neighbour, nearest, level)
			b.link(nearest, neighbour, level)
		}
	}
}
