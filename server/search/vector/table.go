package vector

import (
	"errors"
	"math"

	"valkey/server/search/offheap"
)

// none stands for no node and for no document.
const none = math.MaxUint32

// table holds the vectors by node, and which document each node belongs to.
type table struct {
	format
	metric Metric
	dim    int

	// words holds the row of each node, at offset node·stride().
	words offheap.Array[uint32]
	// docs maps a node to its document id, or to none for a tombstone.
	docs offheap.Array[uint32]
	// nodes maps a document id to the bitwise complement of its node, so that zero means no node.
	nodes offheap.Array[uint32]
	// live is the number of nodes that are not tombstones.
	live int
}

// size returns the number of nodes, tombstones included.
func (t *table) size() int { return len(t.docs.Items) }

func (t *table) row(node uint32) []uint32 { return t.words.Items[int(node)*t.stride():][:t.stride()] }

// vector returns the vector of node. A packed row is unpacked into buf.
func (t *table) vector(buf *[]float32, node uint32) []float32 { return t.read(buf, t.row(node)) }

func (t *table) nodeOf(doc uint32) uint32 {
	if int(doc) >= len(t.nodes.Items) {
		return none
	}
	return ^t.nodes.Items[doc]
}

// prepare validates v and returns a copy in the memory of buf, padded to whole cache lines and, for Cosine, normalized.
func (t *table) prepare(buf, v []float32) ([]float32, error) {
	if len(v) != t.dim {
		return buf, ErrDimension
	}
	for _, x := range v {
		if math.Float32bits(x)&exponentBits == exponentBits {
			return buf, ErrNotFinite
		}
	}
	var padding [lineFloats]float32
	buf = append(append(buf[:0], v...), padding[:t.floats-t.dim]...)
	if t.metric == Cosine {
		normalize(buf)
	}
	return buf, nil
}

// reserve ensures capacity to add one more node and to bind doc to it.
func (t *table) reserve(doc uint32) error {
	return errors.Join(t.words.Reserve(t.stride()), t.docs.Reserve(1), t.nodes.Extend(int(doc)+1))
}

// add appends a node without a document.
func (t *table) add(v []float32) uint32 {
	node := uint32(t.size())
	t.words.Items = t.words.Items[:len(t.words.Items)+t.stride()]
	t.docs.Items = append(t.docs.Items, none)
	t.write(t.row(node), v)
	return node
}

func (t *table) bind(node, doc uint32) {
	t.docs.Items[node], t.nodes.Items[doc] = doc, ^node
	t.live++
}

func (t *table) unbind(node uint32) {
	doc := t.docs.Items[node]
	t.docs.Items[node], t.nodes.Items[doc] = none, 0
	t.live--
}

// put adds a document with its vector.
func (t *table) put(doc uint32, v []float32) error {
	err := t.reserve(doc)
	if err == nil {
		t.bind(t.add(v), doc)
	}
	return err
}

// remove deletes a node by moving the last node into its row. That renumbers the last node, so it is only for tables
// without a graph.
func (t *table) remove(node uint32) {
	t.unbind(node)
	last := uint32(t.size() - 1)
	doc := t.docs.Items[last]
	if last != node {
		copy(t.row(node), t.row(last))
		t.unbind(last)
		t.bind(node, doc)
	}
	t.docs.Truncate(int(last))
	t.words.Truncate(int(last) * t.stride())
}

func (t *table) bytes() int { return t.words.Bytes() + t.docs.Bytes() + t.nodes.Bytes() }

func (t *table) free() {
	t.words.Free()
	t.docs.Free()
	t.nodes.Free()
	t.live = 0
}
