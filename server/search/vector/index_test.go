package vector

import (
	"cmp"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"github.com/RoaringBitmap/roaring/v2"
)

// model pairs an index with the vectors that it should hold.
type model struct {
	*Index
	t       *testing.T
	options Options
	random  *rand.Rand
	vectors map[uint32][]float32
	scratch Scratch
}

func newModel(t *testing.T, o Options) *model {
	t.Helper()
	ix, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(ix.Close)
	return &model{Index: ix, t: t, options: o, random: rand.New(rand.NewPCG(1, 2)), vectors: map[uint32][]float32{}}
}

func graphOptions(metric Metric) Options {
	return Options{Algorithm: HNSW, Metric: metric, Dim: 12, M: 12, EFConstruction: 40, EFRuntime: 20}
}

func (m *model) draw() []float32 {
	v := make([]float32, m.options.Dim)
	for i := range v {
		v[i] = float32(m.random.NormFloat64())
	}
	return v
}

func (m *model) set(doc uint32, v []float32) {
	m.t.Helper()
	if err := m.Set(doc, v); err != nil {
		m.t.Fatal(err)
	}
	m.vectors[doc] = v
}

func (m *model) fill(n uint32) {
	for doc := range n {
		m.set(doc, m.draw())
	}
	m.link()
}

func (m *model) link() {
	for more := true; more; {
		more = m.Link()
	}
	if m.Unlinked() != 0 {
		m.t.Fatalf("%d vectors are left unlinked", m.Unlinked())
	}
}

func (m *model) remove(doc uint32) {
	m.Delete(doc)
	delete(m.vectors, doc)
}

func (m *model) where(keep func(doc uint32, v []float32) bool) *roaring.Bitmap {
	filter := roaring.New()
	for doc, v := range m.vectors {
		if keep(doc, v) {
			filter.Add(doc)
		}
	}
	return filter
}

func trueDistance(metric Metric, a, b []float32) float64 {
	var dot, aa, bb float64
	for i := range a {
		x, y := float64(a[i]), float64(b[i])
		dot += x * y
		aa += x * x
		bb += y * y
	}
	return [...]float64{L2: aa + bb - 2*dot, IP: 1 - dot, Cosine: 1 - dot/math.Sqrt(aa*bb)}[metric]
}

// recall runs q, checks the invariants of any result, and returns the fraction of hits that are among the true nearest.
func (m *model) recall(q Query) float64 {
	m.t.Helper()
	const tolerance = 2e-3
	var truth []float64
	for doc, v := range m.vectors {
		if q.Filter == nil || q.Filter.Contains(doc) {
			truth = append(truth, trueDistance(m.options.Metric, q.Vector, v))
		}
	}
	slices.Sort(truth)
	hits, err := m.Search(&m.scratch, q)
	if err != nil || len(hits) != min(q.K, len(truth)) {
		m.t.Fatalf("%d hits of %d for K %d: %v", len(hits), len(truth), q.K, err)
	}
	missed := 0
	for i, hit := range hits {
		v := m.vectors[hit.Doc]
		if v == nil || q.Filter != nil && !q.Filter.Contains(hit.Doc) {
			m.t.Fatalf("document %d does not match", hit.Doc)
		}
		want := trueDistance(m.options.Metric, q.Vector, v)
		if math.Abs(want-float64(hit.Distance)) > tolerance {
			m.t.Fatalf("distance %v, want %v", hit.Distance, want)
		}
		if i > 0 && cmp.Or(cmp.Compare(hits[i-1].Distance, hit.Distance), cmp.Compare(hits[i-1].Doc, hit.Doc)) >= 0 {
			m.t.Fatalf("out of order: %v", hits)
		}
		if want > truth[len(hits)-1]+tolerance {
			missed++
		}
	}
	return 1 - float64(missed)/float64(max(len(hits), 1))
}

func (m *model) meanRecall(filter *roaring.Bitmap) float64 { return m.meanRecallOf(40, filter) }

func (m *model) meanRecallOf(queries int, filter *roaring.Bitmap) (mean float64) {
	for range queries {
		mean += m.recall(Query{Vector: m.draw(), K: 10, Filter: filter}) / float64(queries)
	}
	return mean
}

func (m *model) checkGraph() {
	m.t.Helper()
	g := m.builder.graph
	for node := range uint32(m.linked.size()) {
		for level := range g.height(node) + 1 {
			links := g.links(node, level)
			for i, to := range links {
				if to == node || g.height(to) < level || slices.Contains(links[:i], to) || level > g.height(g.entry) {
					m.t.Fatalf("node %d has links %v on level %d", node, links, level)
				}
			}
		}
	}
	if m.linked.size() != m.linked.live+len(g.tombstones.Items) {
		m.t.Fatalf("%d nodes, %d documents, %d tombstones", m.linked.size(), m.Len(), len(g.tombstones.Items))
	}
}

func TestKernelsEqualTheirTwins(t *testing.T) {
	for _, dim := range []int{1, 15, 16, 17, 100, 768} {
		for _, o := range []Options{{Metric: L2}, {Metric: IP}, {Metric: L2, Packed: true}, {Metric: IP, Packed: true}} {
			o.Algorithm, o.Dim = HNSW, dim
			m := newModel(t, o)
			m.fill(7)
			nodes := &m.linked
			from := nodes.vector(new([]float32), 0)
			for _, c := range nodes.measure(nil, from, []uint32{6, 5, 4, 3, 2, 1, 0}) {
				var twin [lanes]float32
				nodes.sumGo(&twin, from, []uint32{c.node()})
				if want := o.Metric.distance(twin[0]); math.Abs(float64(c.distance()-want)) > 1e-5*float64(dim) {
					t.Errorf("%+v: %v, want %v", o, c.distance(), want)
				}
				if back := nodes.measure(nil, nodes.vector(new([]float32), c.node()), []uint32{0})[0]; back != c.withNode(0) {
					t.Errorf("%v one way, %v the other", c.distance(), back.distance())
				}
			}
		}
	}
}

func TestPackingKeepsEveryMagnitude(t *testing.T) {
	f := format{floats: lineFloats, packed: true}
	for _, largest := range []float32{0, 1e-30, 0.99999994, -0.99999994, 1, 32767, 1e9, -math.MaxFloat32} {
		v := append([]float32{largest, largest / 3, -largest / 1000}, make([]float32, lineFloats-3)...)
		row, again := make([]uint32, f.stride()), make([]uint32, f.stride())
		f.write(row, v)
		got := f.read(new([]float32), row)
		for i := range v {
			if math.Abs(float64(got[i]-v[i])) > math.Abs(float64(largest))/(1<<14) {
				t.Errorf("%v has become %v", v[i], got[i])
			}
		}
		f.write(again, got)
		if !slices.Equal(row, again) {
			t.Errorf("%v changes when it is packed again", got)
		}
	}
}

func TestPackingHalvesAGraph(t *testing.T) {
	const n, dim = 50, 768
	m := newModel(t, Options{Algorithm: HNSW, Dim: dim, M: 16, Packed: true})
	m.fill(n)
	if m.Bytes() > n*4*dim*6/10 {
		t.Errorf("%d bytes a vector", m.Bytes()/n)
	}
}

func TestRandomChanges(t *testing.T) {
	for _, metric := range []Metric{L2, IP, Cosine} {
		graph := Options{Algorithm: HNSW, Metric: metric, Dim: 5, M: 4, EFConstruction: 30}
		packed := graph
		packed.Packed = true
		for _, o := range []Options{{Metric: metric, Dim: 19}, graph, packed} {
			m := newModel(t, o)
			var total float64
			const rounds = 60
			for round := range rounds {
				for range 60 {
					doc := m.random.Uint32N(700)
					if m.random.IntN(rounds) < round {
						m.remove(doc)
					} else {
						m.set(doc, m.draw())
					}
				}
				for range m.random.IntN(70) {
					m.Link()
				}
				q := Query{Vector: m.draw(), K: 1 + m.random.IntN(12), EF: 20}
				if every := m.random.Uint32N(6); every > 0 {
					q.Filter = m.where(func(doc uint32, _ []float32) bool { return doc%every == 0 })
					q.Filter.Add(100_000)
				}
				total += m.recall(q)
			}
			want := float64(rounds)
			if o.Algorithm == HNSW {
				m.checkGraph()
				want *= 0.95
			}
			if total < want || m.Len() != len(m.vectors) {
				t.Errorf("%+v: recall %.3f, %d documents of %d", o, total/rounds, m.Len(), len(m.vectors))
			}
			for doc := range m.vectors {
				m.remove(doc)
			}
			if m.Bytes() != 0 {
				t.Errorf("an empty index has %d bytes", m.Bytes())
			}
		}
	}
}

func TestRecallSurvivesChurn(t *testing.T) {
	const n, queries = 3000, 150
	m := newModel(t, graphOptions(L2))
	m.fill(n)
	fresh, size := m.meanRecallOf(queries, nil), m.linked.size()
	for round := range uint32(3) {
		for doc := round % 2; doc < n; doc += 2 {
			m.remove(doc)
		}
		halved := m.meanRecallOf(queries, nil)
		for doc := round % 2; doc < n; doc += 2 {
			m.set(doc, m.draw())
		}
		m.link()
		m.checkGraph()
		refilled := m.meanRecallOf(queries, nil)
		if fresh < 0.9 || min(halved, refilled) < 0.97*fresh || m.linked.size() != size {
			t.Errorf("recall %.3f, halved %.3f, refilled %.3f; %d nodes", fresh, halved, refilled, m.linked.size())
		}
	}
}

func TestSparseGraphIsRebuilt(t *testing.T) {
	m := newModel(t, graphOptions(L2))
	m.fill(5000)
	for doc := range uint32(5000) {
		if doc%10 != 0 {
			m.remove(doc)
		}
	}
	for steps := 0; m.Link(); steps++ {
		if steps < 3 && m.meanRecall(nil) < 0.95 {
			t.Errorf("documents are missing after %d steps", steps)
		}
	}
	m.checkGraph()
	if m.linked.size() != 500 || m.meanRecall(nil) < 0.95 {
		t.Errorf("%d nodes, recall %.3f", m.linked.size(), m.meanRecall(nil))
	}
}

func TestFilters(t *testing.T) {
	m := newModel(t, graphOptions(Cosine))
	m.fill(12000)
	for name, c := range map[string]struct {
		keep            func(doc uint32, v []float32) bool
		walks, bridging bool
	}{
		"1 %":        {func(doc uint32, _ []float32) bool { return doc%100 == 0 }, false, false},
		"20 %":       {func(doc uint32, _ []float32) bool { return doc%5 == 0 }, true, true},
		"50 %":       {func(doc uint32, _ []float32) bool { return doc%2 == 0 }, true, false},
		"one corner": {func(_ uint32, v []float32) bool { return v[0] > 0.9 }, true, true},
		"one half":   {func(_ uint32, v []float32) bool { return v[0] > 0 }, true, false},
	} {
		filter := m.where(c.keep)
		p, walks := newPlan(&m.linked, m.options.M, m.options.EFRuntime, int(filter.GetCardinality()), true)
		if recall := m.meanRecall(filter); recall < 0.92 || walks != c.walks || p.bridging != c.bridging {
			t.Errorf("%s: recall %.3f, walks %v, bridging %v", name, recall, walks, p.bridging)
		}
	}

	q := Query{Vector: m.draw(), K: 10, Filter: m.where(func(doc uint32, _ []float32) bool { return doc%5 == 0 })}
	if n := testing.AllocsPerRun(5, func() { _, _ = m.Search(&m.scratch, q) }); n != 0 {
		t.Errorf("a search allocates %v times", n)
	}
	want, _ := m.Search(new(Scratch), q)
	var readers sync.WaitGroup
	for range 3 {
		readers.Go(func() {
			if got, _ := m.Search(new(Scratch), q); !slices.Equal(got, want) {
				t.Errorf("beside other searches %v, alone %v", got, want)
			}
		})
	}
	readers.Wait()

	for _, ef := range []int{600, math.MaxInt} { // The first EF leads to a graph walk, the second to a scan.
		q := Query{Vector: m.draw(), K: 10, EF: ef, Stop: func() bool { return true }}
		if _, err := m.Search(&m.scratch, q); !errors.Is(err, ErrStopped) {
			t.Errorf("EF %d: %v", ef, err)
		}
	}
}

func TestCopiesDoNotTrapASearch(t *testing.T) {
	m := newModel(t, graphOptions(L2))
	same := m.draw()
	for doc := range uint32(3000) {
		if doc < 500 || doc%2 == 0 {
			m.set(doc, same)
		} else {
			m.set(doc, m.draw())
		}
		m.link()
	}
	if others, copies := m.meanRecall(nil), m.recall(Query{Vector: same, K: 10}); others < 0.9 || copies < 1 {
		t.Errorf("recall %.3f, of the copies %.3f", others, copies)
	}
}

func TestSeedDecidesTheGraph(t *testing.T) {
	build := func(seed uint64) []uint32 {
		o := graphOptions(L2)
		o.Seed = seed
		m := newModel(t, o)
		m.fill(200)
		return slices.Concat(m.builder.graph.base.Items, m.builder.graph.upper.Items)
	}
	if first := build(1); !slices.Equal(first, build(1)) || slices.Equal(first, build(2)) {
		t.Error("the graph does not follow the seed")
	}
}

func TestBadInput(t *testing.T) {
	for _, dim := range []int{-1, 0, DimMax + 1} {
		if _, err := New(Options{Dim: dim}); err == nil {
			t.Errorf("%d dimensions were accepted", dim)
		}
	}
	if _, err := Float32.Decode(nil, make([]byte, 7)); !errors.Is(err, ErrDimension) {
		t.Errorf("7 bytes: %v", err)
	}
	if v, _ := Float32.Decode(nil, []byte{0, 0, 0xc0, 0x3f}); !slices.Equal(v, []float32{1.5}) {
		t.Errorf("decoded %v", v)
	}
	m := newModel(t, Options{Algorithm: HNSW, Metric: IP, Dim: 2, M: math.MaxInt, EFConstruction: math.MaxInt})
	for _, c := range []struct {
		v    []float32
		want error
	}{
		{[]float32{1}, ErrDimension},
		{[]float32{1, 2, 3}, ErrDimension},
		{[]float32{1, float32(math.NaN())}, ErrNotFinite},
		{[]float32{float32(math.Inf(-1)), 1}, ErrNotFinite},
	} {
		m.fill(2)
		_, err := m.Search(&m.scratch, Query{Vector: c.v, K: 1})
		if !errors.Is(err, c.want) || !errors.Is(m.Set(0, c.v), c.want) || m.Has(0) {
			t.Errorf("%v: %v, still there: %v", c.v, err, m.Has(0))
		}
	}
	m.set(0, []float32{3e38, -3e38})
	hits, _ := m.Search(&m.scratch, Query{Vector: []float32{3e38, 3e38}, K: math.MaxInt})
	if len(hits) != 2 || slices.ContainsFunc(hits, func(h Hit) bool { return math.IsNaN(float64(h.Distance)) }) {
		t.Errorf("overflow gives %v", hits)
	}
}

func TestZeroVectorHasCosineDistanceOne(t *testing.T) {
	m := newModel(t, Options{Metric: Cosine, Dim: 2})
	m.set(0, []float32{0, 0})
	if hits, _ := m.Search(&m.scratch, Query{Vector: []float32{1, 2}, K: 1}); hits[0].Distance != 1 {
		t.Errorf("got %v", hits)
	}
}
