package vector

import (
	"slices"

	"github.com/RoaringBitmap/roaring/v2"
)

// Query asks for the K documents nearest to a vector.
type Query struct {
	Vector []float32
	K      int
	// EF is the number of candidates that a walk keeps, raised to K if it is less. 0 means the index's EFRuntime.
	EF int
	// Filter holds the documents to choose from, and may include some without a vector. Nil means all documents.
	Filter *roaring.Bitmap
	// Stop, unless nil, is polled during a long search, which ends once it returns true.
	Stop func() bool
}

// Hit is a document and its distance from a query's vector.
type Hit struct {
	Doc      uint32
	Distance float32
}

// Scratch holds the reusable buffers and state of a search. The zero value is ready to use. It works with any index,
// for one search at a time.
type Scratch struct {
	// Walked is true if the last search was answered by a walk of the graph, and false if by a scan.
	Walked bool

	walker walker
	poll   poller
	filter []uint64
	docs   roaring.ManyIntIterator
	hits   []Hit

	// single is a table of one row, in which measureAs encodes its vector.
	single  table
	element Element
	vector  []float32
}

// scanBatch is how many vectors a scan measures at a time.
const scanBatch = 256

// Search returns the K nearest documents, or all matching ones if there are fewer, sorted by distance and then by
// document id. The hits are valid until s is used again.
func (ix *Index) Search(s *Scratch, q Query) ([]Hit, error) {
	matching, err := ix.begin(s, q)
	if q.K = min(q.K, matching); err != nil || q.K <= 0 {
		return nil, err
	}
	if s.Walked = ix.walk(s, q, matching*ix.linked.live/ix.Len()); !s.Walked {
		s.walker.best = s.walker.best[:0]
		s.scan(&ix.linked, q, farthest)
	}
	s.scan(&ix.flat, q, farthest)
	return s.end()
}

// begin prepares s for q, and returns an upper bound on the number of matching documents.
func (ix *Index) begin(s *Scratch, q Query) (matching int, err error) {
	if s.walker.target, err = ix.flat.prepare(s.walker.target, q.Vector); err != nil {
		return 0, err
	}
	s.single.format = ix.flat.format
	s.single.metric = ix.flat.metric
	s.single.dim = ix.flat.dim
	s.element, s.Walked = ix.element, false
	s.poll = poller{stop: q.Stop, stride: ix.flat.floats}
	if q.Filter != nil {
		return min(ix.Len(), int(q.Filter.GetCardinality())), nil
	}
	return ix.Len(), nil
}

// end returns the walker's candidates as hits.
func (s *Scratch) end() ([]Hit, error) {
	if s.poll.stopped {
		return nil, ErrStopped
	}
	slices.Sort(s.walker.best)
	s.hits = s.hits[:0]
	for _, c := range s.walker.best {
		s.hits = append(s.hits, Hit{Doc: c.node(), Distance: c.distance()})
	}
	return s.hits, nil
}

// Distance returns the distance between blob and the query vector of the last search, bit for bit as a Flat index would
// compute it.
func (s *Scratch) Distance(blob []byte) (distance float32, err error) {
	if s.vector, err = s.element.Decode(s.vector, blob); err != nil {
		return 0, err
	}
	if s.vector, err = s.single.prepare(s.vector, s.vector); err != nil {
		return 0, err
	}
	return s.measureAs(format{floats: s.single.floats}, s.vector), nil
}

// measureAs returns the distance between the query vector and the prepared vector v, as if v were stored in format f.
func (s *Scratch) measureAs(f format, v []float32) float32 {
	t := &s.single
	t.format = f
	t.words.Items = slices.Grow(t.words.Items[:0], t.stride())[:t.stride()]
	t.write(t.row(0), v)
	var room [1]candidate
	return t.measure(room[:0], s.walker.target, []uint32{0})[0].distance()
}

// walk searches the graph, unless a scan is expected to be cheaper. It reports whether it succeeded, in which case
// s.walker.best holds the K nearest, with document ids in place of nodes.
func (ix *Index) walk(s *Scratch, q Query, matching int) bool {
	t, w := &ix.linked, &s.walker
	if matching == 0 {
		return false
	}
	w.table, w.graph = t, ix.builder.graph
	if q.EF <= 0 {
		q.EF = ix.efRuntime
	}
	ef := max(q.EF, q.K)
	p, worthwhile := newPlan(t, w.graph.m, ef, matching, q.Filter != nil)
	if !worthwhile {
		return false
	}
	p.poll = &s.poll
	if q.Filter != nil {
		words := int(q.Filter.DenseSize()) + 1
		s.filter = slices.Grow(s.filter[:0], words)[:words]
		clear(s.filter)
		q.Filter.WriteDenseTo(s.filter)
		p.filter = s.filter
	}
	if !w.explore(w.descend(0), 0, ef, &p) || len(w.best) < ef || p.wasSparse() {
		return false
	}
	for i, c := range w.best {
		w.best[i] = c.withNode(t.docs.Items[c.node()])
	}
	slices.Sort(w.best)
	w.best = w.best[:q.K]
	slices.Reverse(w.best) // Descending order makes the slice a valid max-heap again.
	return true
}

// scan computes the distance of every vector in t that passes the filter, and merges those below limit into
// s.walker.best, the heap of the K nearest.
func (s *Scratch) scan(t *table, q Query, limit candidate) {
	w := &s.walker
	w.table, w.batch = t, slices.Grow(w.batch[:0], scanBatch)
	// Checking a document against the vector table is faster than against the filter's bitmap, so prefer to iterate over
	// the filter.
	byFilter := q.Filter != nil && int(q.Filter.GetCardinality()) < 4*t.size()
	if byFilter {
		s.docs.Initialize(q.Filter)
	}
	bound := min(w.best.bound(q.K), limit)
	for next, more := 0, t.live > 0; more && !s.poll.stopped; next += scanBatch {
		var nodes []uint32
		if byFilter {
			nodes, more = s.batchByFilter()
		} else {
			nodes, more = s.batchByTable(next, q.Filter)
		}
		w.measured = t.measure(w.measured[:0], w.target, nodes)
		for _, c := range w.measured {
			if c.withNode(0) > bound {
				continue
			}
			if c = c.withNode(t.docs.Items[c.node()]); c < bound {
				bound = min(w.best.keep(c, q.K), limit)
			}
		}
		s.poll.stops(len(nodes))
	}
}

// batchByFilter returns the nodes of the next scanBatch documents in the filter.
func (s *Scratch) batchByFilter() (nodes []uint32, more bool) {
	docs := s.walker.batch[:scanBatch]
	docs, nodes = docs[:s.docs.NextMany(docs)], docs[:0]
	for _, doc := range docs {
		if node := s.walker.table.nodeOf(doc); node != none {
			nodes = append(nodes, node)
		}
	}
	return nodes, len(docs) == scanBatch
}

// batchByTable returns the live nodes that pass the filter, among the scanBatch nodes starting at first.
func (s *Scratch) batchByTable(first int, filter *roaring.Bitmap) (nodes []uint32, more bool) {
	docs := s.walker.table.docs.Items
	end := min(first+scanBatch, len(docs))
	nodes = s.walker.batch[:0]
	for node := first; node < end; node++ {
		if doc := docs[node]; doc != none && (filter == nil || filter.Contains(doc)) {
			nodes = append(nodes, uint32(node))
		}
	}
	return nodes, end < len(docs)
}
