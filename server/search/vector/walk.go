package vector

import (
	"slices"
	"unsafe"
)

// walker searches a graph for the nodes nearest to a target. Its buffers are kept from one search to the next.
type walker struct {
	table  *table
	graph  *graph
	target []float32

	seen nodeSet
	// frontier holds the candidates whose links have yet to be followed. They are stored as bitwise complements, so that
	// the nearest is on top of the heap.
	frontier heap
	best     heap
	// batch is a buffer for the nodes to measure next.
	batch []uint32
	// beyond is a buffer for the neighbours of a node that fails the filter, which [walker.bridge] visits in its place.
	beyond   []uint32
	measured []candidate
}

// nodeSet is a bit set of nodes. It also lists its members, so that clearing it takes time proportional to their
// number.
type nodeSet struct {
	words   []uint64
	members []uint32
}

// reset empties the set and grows it to hold the nodes below size.
func (s *nodeSet) reset(size int) {
	for _, node := range s.members {
		s.words[node/64] = 0
	}
	s.members = s.members[:0]
	if words := size/64 + 1; len(s.words) < words {
		s.words = make([]uint64, words+words/4)
	}
}

// addNew adds the nodes in list, up to the first none, and returns those that were not in the set yet.
func (s *nodeSet) addNew(list []uint32) []uint32 {
	start := len(s.members)
	members, n := slices.Grow(s.members, len(list))[:start+len(list)], start
	for _, node := range list {
		if node == none {
			break
		}
		word := &s.words[node/64]
		members[n] = node
		n += int(^*word >> (node % 64) & 1) // Arithmetic avoids a branch that could not be predicted.
		*word |= 1 << (node % 64)
	}
	s.members = members[:n]
	return members[start:n]
}

// prefetch prefetches the start of each listed row of words, all at once, so that the waits for memory overlap.
func prefetch(words []uint32, stride int, rows []uint32) {
	prefetchRows(unsafe.SliceData(words), 4*stride, min(4*stride, prefetchBytes), rows)
}

func (w *walker) prefetchLinks(nodes ...uint32) { prefetch(w.graph.base.Items, 2*w.graph.m, nodes) }

// measure returns a candidate for each node, with its distance from the target. It prefetches all their rows at once,
// which suits the few nodes of one step.
func (w *walker) measure(nodes []uint32) []candidate {
	prefetch(w.table.words.Items, w.table.stride(), nodes)
	w.measured = w.table.measure(w.measured[:0], w.target, nodes)
	return w.measured
}

// descend moves greedily towards the target on each level higher than level, and returns the nearest node found.
func (w *walker) descend(level int) candidate {
	g := w.graph
	w.seen.reset(w.table.size())
	nearest := w.measure(w.seen.addNew([]uint32{g.entry}))[0]
	for above := g.height(g.entry); above > level; above-- {
		for from := farthest; nearest < from; {
			from = nearest
			for _, c := range w.measure(w.seen.addNew(g.list(from.node(), above))) {
				nearest = min(nearest, c)
			}
		}
	}
	return nearest
}

// explore runs a best-first search on one level, and leaves the ef nearest nodes found in w.best. With a nil p, any
// node can be a result, including tombstones. Otherwise only nodes that p matches can, and explore reports false if p
// ended the search early.
func (w *walker) explore(start candidate, level, ef int, p *plan) bool {
	w.seen.reset(w.table.size())
	w.seen.addNew([]uint32{start.node()})
	w.frontier, w.best = append(w.frontier[:0], ^start), w.best[:0]
	bound := farthest
	if p == nil || p.matches(start.node()) {
		bound = w.best.keep(start, ef)
	}
	for w.isOpen(bound) {
		nodes := w.follow(level, bound)
		if p != nil {
			if p.bridging {
				nodes = w.bridge(nodes, p)
			}
			if !p.spend(len(nodes)) {
				return false
			}
		}
		for _, c := range w.measure(nodes) {
			if c >= bound {
				continue
			}
			w.prefetchLinks(c.node())
			w.frontier.push(^c)
			if p == nil || p.matches(c.node()) {
				bound = w.best.keep(c, ef)
			}
		}
	}
	return true
}

// isOpen reports whether any candidate that has yet to be explored is at least as near as bound.
func (w *walker) isOpen(bound candidate) bool { return len(w.frontier) > 0 && ^w.frontier[0] <= bound }

// follow pops up to stepNodes of the nearest candidates from the frontier, and returns their unseen neighbours.
func (w *walker) follow(level int, bound candidate) []uint32 {
	start := len(w.seen.members)
	for n := 0; n < stepNodes && w.isOpen(bound); n++ {
		w.seen.addNew(w.graph.list((^w.frontier.pop()).node(), level))
	}
	return w.seen.members[start:]
}

// bridge replaces each node that does not match the filter with its unseen neighbours that do match.
func (w *walker) bridge(nodes []uint32, p *plan) []uint32 {
	w.prefetchLinks(nodes...)
	w.batch, w.beyond = w.batch[:0], w.beyond[:0]
	for _, node := range nodes {
		if p.matches(node) {
			w.batch = append(w.batch, node)
		} else {
			w.beyond = append(w.beyond, w.graph.links(node, 0)...)
		}
	}
	direct := len(w.batch)
	p.bridges += len(nodes) - direct
	w.batch = p.appendMatching(w.batch, w.beyond)
	w.batch = append(w.batch[:direct], w.seen.addNew(w.batch[direct:])...)
	return w.batch
}
