package vector

import (
	"math"
	"slices"
)

const (
	// bridgingShareMax is the share of matching nodes below which stepping over the others is cheaper than measuring
	// them.
	bridgingShareMax = 0.25

	// bridgedLinksMin is how many matching nodes a node must have within two links, if its lists were full, for the
	// matching nodes to be connected.
	bridgedLinksMin = 40

	// descentDistances is what the upper levels cost, per m.
	descentDistances = 6
)

// plan is how a query searches a graph, and what it has spent on that. Costs are counted in distances, so a scan
// costs as much as there are matching documents.
type plan struct {
	docs   []uint32 // by node
	filter []uint64 // a bit for each document; nil lets all pass

	bridging   bool    // nodes that do not match are stepped over
	bridgeCost float64 // of reading one node's links
	shareMin   float64 // of matching nodes, for bridging
	budget     float64
	poll       *poller

	distances, bridges int // spent
	tested, passed     int // links of bridges
}

// newPlan chooses between the two walks, and reports whether that one is expected to cost less than a scan.
func newPlan(t *table, m, ef, matching int) (p plan, worthwhile bool) {
	links := float64(2 * m)
	share := float64(matching) / float64(t.size())
	p = plan{
		docs:       t.docs.Items,
		bridgeCost: (20 + links) / (10 + float64(t.stride)/10), // both in nanoseconds, from main memory
		shareMin:   bridgedLinksMin / (links * links),
		budget:     float64(matching),
	}
	// A walk follows the links of about ef matching nodes, of which half are new to it.
	fresh := float64(ef) * links / 2
	cost := fresh / share
	if p.bridging = p.shareMin <= share && share < bridgingShareMax; p.bridging {
		cost = fresh * (p.bridgeCost + share*links/2)
	}
	return p, cost+float64(descentDistances*m) < p.budget
}

func (p *plan) matches(node uint32) bool { return p.bit(node) != 0 }

// bit is 1 for a node that matches.
func (p *plan) bit(node uint32) int {
	doc := p.docs[node]
	switch {
	case int(doc/64) < len(p.filter):
		return int(p.filter[doc/64] >> (doc % 64) & 1)
	case p.filter == nil && doc != none:
		return 1
	}
	return 0
}

// appendMatching appends the nodes that match from a list with an end mark.
func (p *plan) appendMatching(out, list []uint32) []uint32 {
	start := len(out)
	out = slices.Grow(out, len(list))[:start+len(list)]
	n, tested := start, 0
	for ; tested < len(list) && list[tested] != none; tested++ {
		out[n] = list[tested]
		n += p.bit(list[tested])
	}
	p.tested += tested
	p.passed += n - start
	return out[:n]
}

// spend accounts for distances, and reports whether the walk may continue.
func (p *plan) spend(distances int) bool {
	p.distances += distances
	return float64(p.distances)+float64(p.bridges)*p.bridgeCost <= p.budget && !p.poll.stops(distances)
}

// wasSparse reports whether bridging met too few matching nodes for its result to be trusted. That happens when the
// filter excludes the target's surroundings.
func (p *plan) wasSparse() bool {
	return float64(p.passed) < math.Floor(float64(p.tested)*p.shareMin*0.75)
}

// poller calls Query.Stop at intervals of work.
type poller struct {
	stop    func() bool
	stride  int
	floats  int // read since the last call
	stopped bool
}

func (p *poller) stops(distances int) bool {
	if p.floats += (distances + 1) * (p.stride + 64); p.floats >= pollFloats && p.stop != nil {
		p.floats = 0
		p.stopped = p.stopped || p.stop()
	}
	return p.stopped
}
