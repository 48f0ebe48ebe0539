package vector

import (
	"math"
	"slices"

	"github.com/RoaringBitmap/roaring/v2"
)

// RangeQuery asks for all documents within a distance of a vector.
type RangeQuery struct {
	Vector []float32
	// Radius is inclusive: a document at exactly this distance is a hit.
	Radius float32
	// Epsilon is how far beyond Radius a graph search must get before it ends, as a fraction of Radius. 0 means
	// EpsilonDefault.
	Epsilon float64
	// Filter holds the documents to choose from, and may include some without a vector. Nil means all documents.
	Filter *roaring.Bitmap
	// Stop, unless nil, is polled during a long search, which ends once it returns true.
	Stop func() bool
}

// Within returns the documents within r.Radius of r.Vector. As with Search, the hits are sorted by distance, and are
// valid until s is used again.
func (ix *Index) Within(s *Scratch, r RangeQuery) ([]Hit, error) {
	q := Query{Vector: r.Vector, Filter: r.Filter, Stop: r.Stop}
	matching, err := ix.begin(s, q)
	if err != nil || matching == 0 {
		return nil, err
	}
	w := &s.walker
	if r.Epsilon <= 0 {
		r.Epsilon = EpsilonDefault
	}
	beyond := float64(r.Radius) + math.Abs(float64(r.Radius))*r.Epsilon
	// Repeat the graph search with a growing K until half of the K nearest are out of range, or until a scan is cheaper.
	for q.K = max(ix.efRuntime, rangeCandidatesMin); ; q.K *= rangeGrowth {
		s.Walked = ix.walk(s, q, matching*ix.linked.live/ix.Len())
		if !s.Walked || float64(w.best[len(w.best)/2].distance()) > beyond {
			break
		}
	}
	q.K = matching
	limit := newCandidate(r.Radius+s.roundingError(&ix.flat), none)
	if s.Walked {
		// w.best is sorted, so it stays a valid heap.
		w.best = slices.DeleteFunc(w.best, func(c candidate) bool { return c > limit })
	} else {
		w.best = w.best[:0]
		s.scan(&ix.linked, q, limit)
	}
	s.scan(&ix.flat, q, limit)
	return s.end()
}

// roundingError returns the distance that t's rounding to 16 bits would put between the query vector and a stored copy
// of it. Within widens the radius by that much, so that even the smallest radius finds an identical vector.
func (s *Scratch) roundingError(t *table) float32 {
	if !t.packed {
		return 0
	}
	exact := s.measureAs(format{floats: t.floats}, s.walker.target)
	return max(0, s.measureAs(t.format, s.walker.target)-exact)
}
