// Package tag indexes the tags of documents, and finds the documents that have a tag, or one that matches a pattern.
//
// All tags are in one sorted tree. A rare tag has an entry there for each of its documents, so that a field with a
// different tag in every document costs no Go object per document. A tag that becomes common gets a bitmap of its
// documents, and keeps a single entry in the tree as a marker.
package tag

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math"
	"slices"
	"unicode/utf8"

	"github.com/RoaringBitmap/roaring/v2"

	"valkey/server/search/text"
	"valkey/store/mem"
	"valkey/store/tree"
)

const (
	// commonFrom is the number of documents at which a tag gets a bitmap. The tag keeps the bitmap until its last document
	// is gone.
	commonFrom = 64
	// inBitmap replaces the document id in the single tree entry of a tag that has a bitmap.
	inBitmap = math.MaxUint32
	// suffixBytes is the length of what follows the tag in a tree entry: a zero byte, which keeps the entries of one tag
	// together, and the document id.
	suffixBytes = 5
	anyLength   = -1
	// bitmapBytes and bitmapDocBytes estimate the memory of a bitmap: its fixed cost, including its map entry, and its
	// cost per document.
	bitmapBytes    = 256
	bitmapDocBytes = 2
)

// Index holds the tags of one field. Queries may run concurrently with each other, but not with a change.
type Index struct {
	// KeepEmpty indexes the empty string like any other tag. It must be set before the first call of Set.
	KeepEmpty bool
	// Lowercase compares tags in lower case instead of case-folded, so that ß differs from ss. It must be set before the
	// first call of Set.
	Lowercase bool

	arena         *mem.Arena
	separator     byte
	caseSensitive bool

	// order is the tree of all tags. Each member is a tag, a zero byte, and a document id or inBitmap.
	order  mem.Ref
	common map[string]*roaring.Bitmap
	// values maps a document id to a tree entry that is not linked into any tree. It holds the document's case-folded
	// tags, each after its length. A document without a tag has 0.
	values []mem.Ref

	documents  int
	valueBytes int
	// heapBytes estimates the memory that common takes.
	heapBytes int
	// folded, tag and member are scratch buffers for updates of the index. Queries run concurrently and must not use them.
	folded []byte
	tag    []byte
	member []byte
}

// Pattern is what a query matches tags against: an exact tag, a prefix, or a pattern for text.MatchWildcard.
type Pattern struct {
	Text     string
	Prefix   bool
	Wildcard bool
}

// New returns an empty index that allocates from a.
func New(a *mem.Arena, separator byte, caseSensitive bool) *Index {
	return &Index{
		arena: a, separator: separator, caseSensitive: caseSensitive,
		order: tree.New(a), common: map[string]*roaring.Bitmap{},
	}
}

// Len returns how many documents have a tag.
func (x *Index) Len() int { return x.documents }

// ValueBytes returns the size of the tags of all documents.
func (x *Index) ValueBytes() int { return x.valueBytes }

// HeapBytes estimates the memory that the index takes outside the arena.
func (x *Index) HeapBytes() int { return x.heapBytes + 8*cap(x.values) }

// Set replaces the tags of doc with those in value, split at the separator. A nil value has no tags.
func (x *Index) Set(doc uint32, value []byte) {
	x.folded = x.folded[:0]
	for tag := range bytes.SplitSeq(value, []byte{x.separator}) {
		if tag = bytes.Trim(tag, " \t\n\v\f\r"); len(tag) > 0 || x.KeepEmpty && value != nil {
			x.tag = x.fold(x.tag[:0], tag)
			x.folded = append(binary.AppendUvarint(x.folded, uint64(len(x.tag))), x.tag...)
		}
	}
	if int(doc) < len(x.values) && x.values[doc] != 0 {
		old := tree.Member(x.arena, x.values[doc])
		if bytes.Equal(old, x.folded) {
			return
		}
		eachTag(old, func(tag []byte) { x.remove(tag, doc) })
		tree.FreeEntry(x.arena, x.values[doc])
		x.values[doc] = 0
		x.valueBytes -= len(old)
		x.documents--
	}
	if len(x.folded) == 0 {
		return
	}
	for int(doc) >= len(x.values) {
		x.values = append(x.values, 0)
	}
	x.values[doc] = tree.NewEntry(x.arena, 0, x.folded)
	x.documents++
	x.valueBytes += len(x.folded)
	eachTag(x.folded, func(tag []byte) { x.add(tag, doc) })
}

// eachTag calls visit for each tag in a list of length-prefixed tags.
func eachTag(list []byte, visit func(tag []byte)) {
	for len(list) > 0 {
		n, at := binary.Uvarint(list)
		visit(list[at : at+int(n)])
		list = list[at+int(n):]
	}
}

// fold appends tag to the slice to, in the case-normalized form used for comparisons. If tag is not valid UTF-8, only
// its ASCII letters are changed.
func (x *Index) fold(to, tag []byte) []byte {
	if x.caseSensitive {
		return append(to, tag...)
	}
	if slices.ContainsFunc(tag, func(c byte) bool { return c >= utf8.RuneSelf }) && utf8.Valid(tag) {
		if x.Lowercase {
			return append(to, text.Lower(string(tag))...)
		}
		return append(to, text.Fold(string(tag))...)
	}
	for _, c := range tag {
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		to = append(to, c)
	}
	return to
}

// memberOf returns the tree member for tag and doc. The slice is valid until the next call.
func (x *Index) memberOf(tag []byte, doc uint32) []byte {
	x.member = binary.BigEndian.AppendUint32(append(append(x.member[:0], tag...), 0), doc)
	return x.member
}

func (x *Index) add(tag []byte, doc uint32) {
	if docs := x.common[string(tag)]; docs != nil {
		if docs.CheckedAdd(doc) {
			x.heapBytes += bitmapDocBytes
		}
		return
	}
	var room [commonFrom]uint32
	docs := room[:0]
	for _, doc := range x.entries(append(append(x.member[:0], tag...), 0), len(tag)) {
		docs = append(docs, doc)
	}
	switch {
	case slices.Contains(docs, doc): // The document's value has the same tag twice.
	case len(docs)+1 < commonFrom:
		x.insertEntry(tag, doc)
	default:
		x.promote(tag, append(docs, doc))
	}
}

// promote replaces the entries of a tag by a bitmap.
func (x *Index) promote(tag []byte, docs []uint32) {
	for _, doc := range docs {
		x.removeEntry(tag, doc)
	}
	x.insertEntry(tag, inBitmap)
	x.common[string(tag)] = roaring.BitmapOf(docs...)
	x.heapBytes += bitmapBytes + len(tag) + bitmapDocBytes*len(docs)
}

func (x *Index) remove(tag []byte, doc uint32) {
	docs := x.common[string(tag)]
	if docs == nil {
		x.removeEntry(tag, doc)
		return
	}
	if docs.CheckedRemove(doc) {
		x.heapBytes -= bitmapDocBytes
	}
	if docs.IsEmpty() {
		delete(x.common, string(tag))
		x.heapBytes -= bitmapBytes + len(tag)
		x.removeEntry(tag, inBitmap)
	}
}

func (x *Index) insertEntry(tag []byte, doc uint32) {
	t := tree.At(x.arena, x.order)
	t.Insert(tree.NewEntry(x.arena, 0, x.memberOf(tag, doc)))
}

func (x *Index) removeEntry(tag []byte, doc uint32) {
	t := tree.At(x.arena, x.order)
	if r := t.Find(0, x.memberOf(tag, doc)); r != 0 {
		t.Remove(r)
		tree.FreeEntry(x.arena, r)
	}
}

// entries yields the tag and the document id of each tree entry that begins with start and whose tag has the given
// length. With anyLength, it yields every tag that has start as a prefix.
func (x *Index) entries(start []byte, length int) iter.Seq2[[]byte, uint32] {
	return func(yield func([]byte, uint32) bool) {
		t, from := tree.At(x.arena, x.order), tree.MemberBound(start, false)
		c := t.SeekBound(&from)
		for r := c.Next(); r != 0; r = c.Next() {
			member := tree.Member(x.arena, r)
			if !bytes.HasPrefix(member, start) {
				return
			}
			n := len(member) - suffixBytes
			fits := n == length || length == anyLength && n >= len(start)
			if fits && !yield(member[:n], binary.BigEndian.Uint32(member[n+1:])) {
				return
			}
		}
	}
}

// Match adds to docs every document that has a tag matching p.
func (x *Index) Match(p Pattern, docs *roaring.Bitmap) {
	start, length := x.fold(nil, []byte(p.Text)), anyLength
	pattern := string(start)
	if p.Wildcard {
		start = text.WildcardPrefix(pattern)
	} else if !p.Prefix {
		start, length = append(start, 0), len(start)
	}
	var rare []uint32
	for tag, doc := range x.entries(start, length) {
		switch {
		case p.Wildcard && !text.MatchWildcard(pattern, tag):
		case doc == inBitmap:
			docs.Or(x.common[string(tag)])
		default:
			rare = append(rare, doc)
		}
	}
	slices.Sort(rare)
	docs.AddMany(rare)
}

// Values yields each distinct tag once, in folded form. A slice is valid until the next change. Tags without a zero
// byte come in sorted order.
func (x *Index) Values() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		var previous []byte
		// The entries of a tag that contains a zero byte can be interleaved with those of other tags.
		seen := map[string]bool{}
		for tag := range x.entries(nil, anyLength) {
			var repeated bool
			if bytes.IndexByte(tag, 0) < 0 {
				repeated, previous = previous != nil && bytes.Equal(tag, previous), tag
			} else {
				repeated, seen[string(tag)] = seen[string(tag)], true
			}
			if !repeated && !yield(tag) {
				return
			}
		}
	}
}
