package vector

import (
	"math"
	"slices"
)

const (
	// bridgingShareMax is the fraction of nodes matching the filter below which a walk bridges: it steps over non-matching
	// nodes, which is then cheaper than computing their distances.
	bridgingShareMax = 0.25

	// bridgedLinksMin is how many matching nodes must be expected within two links of a node, assuming full link lists,
	// for a search that steps over non-matching nodes not to get stuck.
	bridgedLinksMin = 40

	// descentDistances times m estimates the distance computations needed to descend a graph's upper levels.
	descentDistances = 6
)

// plan holds a query's strategy for walking a graph, and the cost spent so far. Costs are counted in distance
// computations, so the cost of a scan is the number of matching documents.
type plan struct {
	// docs maps a node to its document id, or to none for a tombstone.
	docs []uint32
	// filter has a bit set for each document id that may match. Nil lets every document pass.
	filter []uint64

	// bridging is true if the graph search steps over nodes that do not match the filter, without computing their
	// distances.
	bridging bool
	// bridgeCost is the cost of reading one node's neighbor list, in units of one distance computation.
	bridgeCost float64
	// shareMin is the smallest fraction of matching nodes at which a search that steps over non-matching nodes can still
	// reach the matching ones.
	shareMin float64
	budget   float64
	poll     *poller

	// distances counts the nodes whose distance the walk has computed so far, and bridges the nodes that it has stepped
	// over.
	distances, bridges int
	// tested counts the neighbors of skipped (non-matching) graph nodes that were checked against the filter, and passed
	// counts those that matched.
	tested, passed int
}

// newPlan chooses whether a graph search steps over non-matching nodes (bridging) or computes their distances too. It
// reports whether the search is expected to cost less than a brute-force scan.
func newPlan(t *table, m, ef, matching int, filtered bool) (p plan, worthwhile bool) {
	links := float64(2 * m)
	share := float64(matching) / float64(t.size())
	p = plan{
		docs: t.docs.Items,
		// The time to read a node's neighbor list divided by the time to read a vector, both in ns from main memory.
		bridgeCost: (20 + links) / (10 + float64(t.stride())/10),
		shareMin:   bridgedLinksMin / (links * links),
		budget:     float64(matching),
	}
	// A walk follows the links of about ef matching nodes, and about half of those links lead to unseen nodes.
	fresh := float64(ef) * links / 2
	cost := fresh / share
	if p.bridging = filtered && p.shareMin <= share && share < bridgingShareMax; p.bridging {
		cost = fresh * (p.bridgeCost + share*links/2)
	}
	return p, cost+float64(descentDistances*m) < p.budget
}

func (p *plan) matches(node uint32) bool {
	if p.filter == nil {
		return p.docs[node] != none
	}
	return bitOf(p.filter, p.docs[node]) != 0
}

// bitOf returns the bit of doc in filter. The last word of filter is zero, and stands in for all ids beyond the end.
func bitOf(filter []uint64, doc uint32) int {
	return int(filter[min(int(doc/64), len(filter)-1)] >> (doc % 64) & 1)
}

// appendMatching appends the nodes that pass the filter. It looks up all their document ids first, and does not branch
// on them, so that the memory loads overlap.
func (p *plan) appendMatching(out, nodes []uint32) []uint32 {
	start := len(out)
	out = slices.Grow(out, len(nodes))
	room := out[start : start+len(nodes)]
	docs := p.docs
	filter := p.filter
	n := 0
	for i, node := range nodes {
		room[i] = docs[node]
	}
	for i, node := range nodes {
		doc := room[i]
		room[n] = node
		n += bitOf(filter, doc)
	}
	p.tested += len(nodes)
	p.passed += n
	return out[:start+n]
}

// spend charges the given number of distance computations to the plan's budget, and reports whether the walk may
// continue.
func (p *plan) spend(distances int) bool {
	p.distances += distances
	return float64(p.distances)+float64(p.bridges)*p.bridgeCost <= p.budget && !p.poll.stops(distances)
}

// wasSparse reports whether a graph search that steps over non-matching nodes met too few matching ones for its result
// to be trusted. That happens when the filter excludes the nodes around the query vector.
func (p *plan) wasSparse() bool {
	return float64(p.passed) < math.Floor(float64(p.tested)*p.shareMin*0.75)
}

// poller calls Query.Stop each time a search has done about pollFloats of work.
type poller struct {
	stop   func() bool
	stride int
	// floats estimates the work done since the last call of stop, in floats read.
	floats  int
	stopped bool
}

func (p *poller) stops(distances int) bool {
	p.floats += (distances + 1) * (p.stride + 64)
	if p.floats >= pollFloats && p.stop != nil {
		p.floats = 0
		p.stopped = p.stopped || p.stop()
	}
	return p.stopped
}
