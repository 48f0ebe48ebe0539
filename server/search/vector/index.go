package vector

import (
	"fmt"
	"slices"
)

// Algorithm is how an index searches.
type Algorithm uint8

// The algorithms.
const (
	// Flat scans the vectors, so its results are exact.
	Flat Algorithm = iota
	// HNSW walks a graph, so its results are approximate.
	HNSW
)

// Metric is how distances are measured.
type Metric uint8

// The metrics.
const (
	// L2 is the square of the Euclidean distance.
	L2 Metric = iota
	// IP is 1 minus the inner product.
	IP
	// Cosine is 1 minus the cosine of the angle between the vectors.
	Cosine
)

// Options configures a new Index. Flat needs only Metric, Dim and Element.
type Options struct {
	Algorithm Algorithm
	Metric    Metric
	Dim       int
	// Element is the type of the numbers in the blobs that Scratch.Distance is given.
	Element Element

	// M is the most links that a node has on each upper level. Level 0 allows twice as many.
	M int
	// EFConstruction is the number of candidates from which the links of a new node are chosen.
	EFConstruction int
	// EFRuntime is the number of candidates that a walk keeps if the query gives no EF.
	EFRuntime int
	// Seed determines the heights of nodes. The same seed and the same changes give the same graph.
	Seed uint64

	// Packed halves the memory of an HNSW index's vectors by rounding them to 16 bits. The distances of hits are then
	// approximate, until the caller corrects them with Scratch.Distance.
	Packed bool
}

// Index holds the vectors of one field.
type Index struct {
	// flat holds the vectors that every query scans: all those of a Flat index, or those that wait for Link.
	flat table
	// linked holds the vectors of the graph's nodes, including tombstones. A document is never in both flat and linked.
	linked table
	// builder is nil in a Flat index.
	builder *builder
	// evacuated is the next node to move back to flat while a graph of mostly tombstones is being rebuilt. The nodes below
	// it have been moved.
	evacuated int

	element   Element
	efRuntime int
	// vector is a buffer for the vector that is being set or moved.
	vector []float32
	// row is a buffer in which isLinked encodes a vector in the format of the graph's table (the field linked).
	row []uint32
}

// New returns an empty index, which takes memory only as it fills.
func New(o Options) (*Index, error) {
	if o.Dim < 1 || o.Dim > DimMax {
		return nil, fmt.Errorf("a vector must have 1 to %d dimensions, not %d", DimMax, o.Dim)
	}
	empty := table{metric: o.Metric, dim: o.Dim}
	empty.floats = (o.Dim + lineFloats - 1) / lineFloats * lineFloats
	ix := &Index{flat: empty, linked: empty, element: o.Element, efRuntime: o.EFRuntime}
	if o.Algorithm == HNSW {
		ix.flat.packed, ix.linked.packed = o.Packed, o.Packed
		m := min(max(o.M, 2), MMax)
		ix.builder = &builder{
			walker: walker{table: &ix.linked, graph: &graph{m: m, random: o.Seed}},
			ef:     min(max(o.EFConstruction, m), EFConstructionMax),
		}
	}
	return ix, nil
}

// Set sets or replaces the vector of doc. It only copies the vector into the flat table, where queries find it at once;
// Link adds it to the graph later. After an error the document has no vector.
func (ix *Index) Set(doc uint32, v []float32) (err error) {
	ix.vector, err = ix.flat.prepare(ix.vector, v)
	if err == nil && ix.isLinked(doc, ix.vector) {
		return nil
	}
	ix.Delete(doc)
	if err != nil {
		return err
	}
	return ix.flat.put(doc, ix.vector)
}

// isLinked reports whether doc is already in the graph with the vector v.
func (ix *Index) isLinked(doc uint32, v []float32) bool {
	t := &ix.linked
	node := t.nodeOf(doc)
	if node == none {
		return false
	}
	ix.row = slices.Grow(ix.row[:0], t.stride())[:t.stride()]
	t.write(ix.row, v)
	return slices.Equal(ix.row, t.row(node))
}

// Delete removes a document's vector, if it has one.
func (ix *Index) Delete(doc uint32) {
	if node := ix.flat.nodeOf(doc); node != none {
		ix.flat.remove(node)
	} else if node := ix.linked.nodeOf(doc); node != none {
		ix.bury(node)
	}
	if ix.Len() == 0 {
		ix.flat.free()
	}
}

// bury turns a node into a tombstone. It frees the graph if that was the last live node.
func (ix *Index) bury(node uint32) {
	g := ix.builder.graph
	ix.linked.unbind(node)
	g.tombstones.Items = append(g.tombstones.Items, node)
	if ix.linked.live == 0 {
		ix.freeGraph()
	}
}

func (ix *Index) freeGraph() {
	ix.linked.free()
	ix.builder.graph.free()
	ix.evacuated = 0
}

// Unlinked returns how many vectors wait for Link. Deletes can raise the number too, by triggering a rebuild of the
// graph.
func (ix *Index) Unlinked() int {
	switch {
	case ix.builder == nil:
		return 0
	case ix.isSparse():
		return ix.Len()
	}
	return ix.flat.live
}

// Link does one step of the work that Set and Delete have left, in about the time of one insert into the graph. It
// reports whether another call would do more, which is false when all is done or while the system refuses memory.
func (ix *Index) Link() (more bool) {
	if ix.Unlinked() == 0 {
		return false
	}
	if ix.isSparse() {
		return ix.evacuate()
	}
	last := uint32(ix.flat.size() - 1)
	doc := ix.flat.docs.Items[last]
	if ix.linked.reserve(doc) != nil || ix.builder.graph.reserve() != nil {
		return false
	}
	ix.linked.bind(ix.builder.insert(ix.flat.vector(&ix.vector, last)), doc)
	ix.flat.remove(last)
	return ix.flat.live > 0
}

// isSparse reports whether the graph has enough tombstones that it must be rebuilt.
func (ix *Index) isSparse() bool { return ix.linked.live < ix.linked.size()/sparseRatio }

// evacuate moves some documents from the graph back to the flat table.
func (ix *Index) evacuate() (more bool) {
	t := &ix.linked
	for n := 0; n < evacuateFloats && t.live > 0; n += t.floats {
		node := uint32(ix.evacuated)
		doc := t.docs.Items[node]
		if doc != none && ix.flat.put(doc, t.vector(&ix.vector, node)) != nil {
			return false
		}
		ix.evacuated++
		if doc != none {
			ix.bury(node)
		}
	}
	return true
}

// Has reports whether a document has a vector.
func (ix *Index) Has(doc uint32) bool {
	return ix.flat.nodeOf(doc) != none || ix.linked.nodeOf(doc) != none
}

// Len returns the number of documents that have a vector.
func (ix *Index) Len() int { return ix.flat.live + ix.linked.live }

// Bytes returns the memory in use. Like an allocator's free blocks, tombstones are not counted, since the next vectors
// reuse them. Counting them would make eviction continue until the graph is rebuilt.
func (ix *Index) Bytes() int {
	t := &ix.linked
	if t.live == 0 {
		return ix.flat.bytes()
	}
	return ix.flat.bytes() + (t.bytes()+ix.builder.graph.bytes())/t.size()*t.live
}

// Close releases all memory and leaves an empty index.
func (ix *Index) Close() {
	ix.flat.free()
	if ix.builder != nil {
		ix.freeGraph()
	}
}
