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
	// Epsilon is the share of the radius by which a walk must get beyond it before it ends. 0 is EpsilonDefault.
	Epsilon float64
	// Filter holds the documents to choose from, and may include some without a vector. Nil means all documents.
	Filter *roaring.Bitmap
	// Stop, unless nil, is polled during a long search, which ends once it returns true.
	Stop func() bool
}

// Within returns the hits of a range, in the order of Search and valid as long.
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
	// The walk for the K nearest is repeated until half of them are out of range, or until a scan is cheaper.
	for q.K = max(ix.efRuntime, rangeCandidatesMin); ; q.K *= rangeGrowth {
		s.Walked = ix.walk(s, q, matching*ix.linked.live/ix.Len())
		if !s.Walked || float64(w.best[len(w.best)/2].distance()) > beyond {
			break
		}
	}
	q.K = matching
	limit := newCandidate(r.Radius+s.roundingError(&ix.flat), none)
	if s.Walked {
		w.best = slices.DeleteFunc(w.best, func(c candidate) bool { return c > limit }) // sorted, so still a heap
	} else {
		w.best = w.best[:0]
		s.scan(&ix.linked, q, limit)
	}
	s.scan(&ix.flat, q, limit)
	return s.end()
}

// roundingError returns by how much a table's rounding would move a copy of the target away from the target. A range
// is that much wider, so that the smallest radius finds a vector by its own bytes.
func (s *Scratch) roundingError(t *table) float32 {
	if !t.packed {
		return 0
	}
	exact := s.measureAs(format{floats: t.floats}, s.walker.target)
	return max(0, s.measureAs(t.format, s.walker.target)-exact)
}
