package vector

import (
	"slices"
	"testing"

	"github.com/RoaringBitmap/roaring/v2"
)

// rangeRecall runs a range query whose radius holds the n nearest vectors, and returns the fraction of them that it
// finds.
func (m *model) rangeRecall(n int, filter *roaring.Bitmap) float64 {
	m.t.Helper()
	target := m.draw()
	var truth []float64
	for doc, v := range m.vectors {
		if filter == nil || filter.Contains(doc) {
			truth = append(truth, trueDistance(m.options.Metric, target, v))
		}
	}
	slices.Sort(truth)
	radius := (truth[n-1] + truth[n]) / 2
	hits, err := m.Within(&m.scratch, RangeQuery{Vector: target, Radius: float32(radius), Filter: filter})
	if err != nil {
		m.t.Fatal(err)
	}
	for i, hit := range hits {
		outside := trueDistance(m.options.Metric, target, m.vectors[hit.Doc]) > radius+1e-5
		if outside || filter != nil && !filter.Contains(hit.Doc) {
			m.t.Fatalf("%v does not match", hit)
		}
		if i > 0 && (hits[i-1].Distance > hit.Distance || hits[i-1] == hit) {
			m.t.Fatalf("out of order: %v", hits)
		}
	}
	return float64(len(hits)) / float64(n)
}

func TestRangesOfEverySize(t *testing.T) {
	for _, o := range []Options{{Metric: IP, Dim: 12}, graphOptions(L2), graphOptions(Cosine)} {
		m := newModel(t, o)
		m.fill(5000)
		for doc := range uint32(400) {
			m.remove(doc)
			m.set(doc+400, m.draw()) // The new vector is not inserted into the graph.
		}
		even, walks := m.where(func(doc uint32, _ []float32) bool { return doc%2 == 0 }), 0
		for _, filter := range []*roaring.Bitmap{nil, even} {
			for _, n := range []int{1, 20, 100, 2000} {
				recall := m.rangeRecall(n, filter)
				if m.scratch.Walked {
					walks++
				}
				if recall < 0.9 || recall != 1 && !m.scratch.Walked {
					t.Errorf("%+v: recall %v of %d", o, recall, n)
				}
			}
		}
		if (walks > 0) != (o.Algorithm == HNSW) {
			t.Errorf("%+v: %d walks", o, walks)
		}
	}
}

func TestRadiusZeroFindsARoundedCopy(t *testing.T) {
	m := newModel(t, Options{Algorithm: HNSW, Dim: 300, M: 4, Packed: true})
	m.fill(10)
	m.set(10, m.draw())
	for doc, v := range m.vectors {
		if hits, err := m.Within(&m.scratch, RangeQuery{Vector: v}); err != nil || len(hits) != 1 || hits[0].Doc != doc {
			t.Errorf("document %d: %v, %v", doc, hits, err)
		}
	}
}
