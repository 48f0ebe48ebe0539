// Package numeric indexes the numbers of documents, and finds the documents in a range.
//
// The numbers are kept twice: in a column indexed by document id, and sorted in an order-statistic tree. The tree tells
// how many documents a range has. A narrow range is then read from the tree, a wide one by scanning the column, which
// has no cache misses. Further numbers of a document, from a JSON array, are in a second tree.
package numeric

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/RoaringBitmap/roaring/v2"

	"valkey/store/mem"
	"valkey/store/tree"
)

// Index holds the numbers of one field. Queries may run concurrently with each other, but not with a change.
type Index struct {
	arena *mem.Arena
	// order is a tree whose members are document ids, each scored by the document's first number.
	order mem.Ref
	// column maps a document id to the document's first number, or to NaN if it has none.
	column []float64
	more   further
}

// Range is the numbers between two bounds.
type Range struct {
	Min, Max                 float64
	MinExcluded, MaxExcluded bool
}

// Contains reports whether a number is in the range. NaN never is.
func (r *Range) Contains(v float64) bool {
	aboveMin := v > r.Min || v == r.Min && !r.MinExcluded
	belowMax := v < r.Max || v == r.Max && !r.MaxExcluded
	return aboveMin && belowMax
}

// scanFactor is how many cells of the column cost as much to scan as one entry of the tree costs to read and sort.
const scanFactor = 32

// New returns an empty index whose trees are allocated from a.
func New(a *mem.Arena) *Index { return &Index{arena: a, order: tree.New(a)} }

// Len returns how many documents have a number.
func (x *Index) Len() int {
	t := tree.At(x.arena, x.order)
	return t.Len()
}

// HeapBytes returns the memory that the index takes outside the arena.
func (x *Index) HeapBytes() int { return 8 * (cap(x.column) + cap(x.more.values)) }

// Get returns a document's first number, or NaN.
func (x *Index) Get(doc uint32) float64 {
	if int(doc) >= len(x.column) {
		return math.NaN()
	}
	return x.column[doc]
}

// SetAll replaces all numbers of a document. numbers may be empty, but must not contain NaN.
func (x *Index) SetAll(doc uint32, numbers []float64) {
	if len(numbers) == 0 {
		x.Set(doc, math.NaN())
		return
	}
	x.Set(doc, numbers[0])
	x.more.add(x.arena, doc, numbers[1:])
}

// Set replaces all numbers of a document with v. A NaN removes the document.
func (x *Index) Set(doc uint32, v float64) {
	x.more.remove(x.arena, doc)
	old := x.Get(doc)
	if old == v {
		return
	}
	var member [4]byte
	binary.BigEndian.PutUint32(member[:], doc)
	t := tree.At(x.arena, x.order)
	if !math.IsNaN(old) {
		r := t.Find(old, member[:])
		t.Remove(r)
		tree.FreeEntry(x.arena, r)
		x.column[doc] = math.NaN()
	}
	if math.IsNaN(v) {
		return
	}
	t.Insert(tree.NewEntry(x.arena, v, member[:]))
	for int(doc) >= len(x.column) {
		x.column = append(x.column, math.NaN())
	}
	x.column[doc] = v
}

// Match returns the documents that have a number in a range.
func (x *Index) Match(r Range) *roaring.Bitmap {
	docs := x.match(x.order, r)
	if x.more.order != 0 {
		docs.Or(x.match(x.more.order, r))
	}
	return docs
}

func (x *Index) match(order mem.Ref, r Range) *roaring.Bitmap {
	t := tree.At(x.arena, order)
	from := t.Rank(tree.ScoreBound(r.Min, r.MinExcluded))
	n := t.Rank(tree.ScoreBound(r.Max, !r.MaxExcluded)) - from
	if n <= 0 {
		return roaring.New()
	}
	if order == x.order && n*scanFactor > len(x.column) {
		return x.scan(r)
	}
	docs, c := make([]uint32, n), t.Seek(from)
	for i := range docs {
		docs[i] = binary.BigEndian.Uint32(tree.Member(x.arena, c.Next()))
	}
	slices.Sort(docs)
	return roaring.BitmapOf(docs...)
}

func (x *Index) scan(r Range) *roaring.Bitmap {
	least, most := r.Min, r.Max
	if r.MinExcluded {
		least = math.Nextafter(least, math.Inf(1))
	}
	if r.MaxExcluded {
		most = math.Nextafter(most, math.Inf(-1))
	}
	words := make([]uint64, (len(x.column)+63)/64)
	for doc, v := range x.column {
		words[doc/64] |= (bit(v >= least) & bit(v <= most)) << (doc % 64)
	}
	return roaring.FromDense(words, false)
}

// bit converts b to 0 or 1. It compiles without a branch, which scan would mispredict for half of the documents.
func bit(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}

// Parse parses a decimal number, and returns NaN if text is not one. A number that overflows becomes infinite.
func Parse(text string) float64 {
	text = strings.TrimSpace(text)
	v, err := strconv.ParseFloat(text, 64)
	if err != nil && !errors.Is(err, strconv.ErrRange) || strings.ContainsAny(text, "xX_") {
		return math.NaN()
	}
	return v
}
