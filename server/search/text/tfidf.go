package text

import (
	"math"
	"slices"
)

// This file computes the values by which TFIDF and the older BM25 divide a score. Computing them reads the document's
// whole entry in the forward index.

// greatestFrequency returns the frequency of the document's most frequent word, over all fields.
func (r *ranker) greatestFrequency() (greatest float64) {
	uses, positions := body(r.ix.arena, r.ix.recordOf(r.doc))
	r.stops(len(uses))
	for _, u := range uses {
		sum := 0.0
		// A word's postings are chained, so starting from the first one sums all fields.
		for p := u.posting; p != 0; p = r.ix.posting(p).next {
			if i := findUse(uses, p); i >= 0 {
				sum += float64(frequencyOf(uses, positions, i)) * r.ix.options.Fields[r.ix.posting(p).field].repeats(1)
			}
		}
		greatest = max(greatest, sum)
	}
	return greatest
}

// spread returns how far apart the query's top-level parts are in the document. It is the square root of the sum of the
// squared minimum distances between consecutive parts, rounded down. All fields count as one text.
func (r *ranker) spread() float64 {
	if len(r.root.children) < 2 {
		return 1
	}
	hasPositions := !r.ix.options.NoOffsets
	if hasPositions {
		r.joinFields(r.doc)
		defer r.splitFields()
	}
	parts, squares := 0, 0.0
	var previous []int
	for _, child := range r.root.children {
		if !child.matched {
			continue
		}
		parts++
		if !hasPositions {
			continue
		}
		if places := r.appendPlaces(nil, child); len(places) > 0 {
			slices.Sort(places)
			if previous != nil {
				d := float64(leastDistance(previous, places))
				squares += d * d
			}
			previous = places
		}
	}
	if squares == 0 {
		return float64(max(parts-1, 1))
	}
	return math.Floor(math.Sqrt(squares))
}

// appendPlaces appends the positions of the words through which n has matched the current document.
func (r *ranker) appendPlaces(places []int, n *node) []int {
	if !n.matched {
		return places
	}
	for _, child := range n.children {
		places = r.appendPlaces(places, child)
	}
	n.spans = n.spans[:0]
	r.readSpans(n, r.doc)
	for _, s := range n.spans {
		places = append(places, int(s.start))
	}
	return places
}

// leastDistance returns the smallest difference between an element of a and an element of b. Both must be sorted.
func leastDistance(a, b []int) int {
	least := math.MaxInt
	for len(a) > 0 && len(b) > 0 {
		if a[0] > b[0] {
			a, b = b, a
		}
		least, a = min(least, b[0]-a[0]), a[1:]
	}
	return least
}
