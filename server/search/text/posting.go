package text

import (
	"math/bits"
	"slices"
	"sort"
	"unsafe"

	"valkey/store/mem"
)

// posting is a posting list: the documents that have one word in one field. It is freed when it becomes empty.
type posting struct {
	// word is the word's item in Index.words, whose value is the first of the word's posting lists.
	word ref
	// next is the same word's posting list for another field, or 0 if this is the last.
	next   ref
	field  uint32
	blocks array[block]
}

const postingBytes = int(unsafe.Sizeof(posting{}))

// block is a sorted, non-empty run of document ids in a posting list. Its ids are at least its floor, and below the
// floor of the next block.
type block struct {
	// floor is a lower bound on the block's document ids. It is 0 in the first block.
	floor uint32
	docs  array[uint32]
}

// blockOf returns the index of the block that a document belongs in.
func blockOf(blocks []block, doc uint32) int {
	if last := len(blocks) - 1; blocks[last].floor <= doc {
		return last
	}
	return sort.Search(len(blocks), func(i int) bool { return blocks[i].floor > doc }) - 1
}

func (p *posting) add(a *mem.Arena, doc uint32) {
	if p.blocks.len == 0 {
		p.blocks.insert(a, 0, block{})
	}
	i := blockOf(p.blocks.items(a), doc)
	b := &p.blocks.items(a)[i]
	docs := b.docs.items(a)
	place, _ := slices.BinarySearch(docs, doc)
	switch {
	case len(docs) < blockDocsMax:
		b.docs.insert(a, place, doc)
	case place == len(docs) && i == int(p.blocks.len)-1:
		// Start a new block instead of splitting, so that ascending ids fill blocks completely.
		next := block{floor: doc}
		next.docs.insert(a, 0, doc)
		p.blocks.insert(a, i+1, next)
	default:
		const half = blockDocsMax / 2
		next := block{floor: docs[half]}
		next.docs.resize(a, half)
		copy(next.docs.items(a), docs[half:])
		b.docs.resize(a, half)
		p.blocks.insert(a, i+1, next)
		p.add(a, doc)
	}
}

func (p *posting) remove(a *mem.Arena, doc uint32) {
	blocks := p.blocks.items(a)
	i := blockOf(blocks, doc)
	b := &blocks[i]
	place, _ := slices.BinarySearch(b.docs.items(a), doc)
	b.docs.delete(a, place)
	if b.docs.len > 0 {
		return
	}
	p.blocks.delete(a, i)
	if p.blocks.len > 0 {
		p.blocks.items(a)[0].floor = 0
	}
}

// array is a slice in an arena, whose capacity is its length rounded up to a power of two.
type array[T any] struct {
	ref ref
	len uint32
}

func (s *array[T]) items(a *mem.Arena) []T { return unsafe.Slice(at[T](a, s.ref), s.len) }

func (s *array[T]) capBytes() int {
	if s.len == 0 {
		return 0
	}
	return int(unsafe.Sizeof(*new(T))) << bits.Len32(s.len-1)
}

func (s *array[T]) resize(a *mem.Arena, n uint32) {
	old := *s
	s.len = n
	if s.capBytes() == old.capBytes() {
		return
	}
	s.ref = 0
	if n > 0 {
		s.ref = ref(a.Alloc(s.capBytes()))
		copy(s.items(a), old.items(a))
	}
	if old.len > 0 {
		a.Free(mem.Ref(old.ref), old.capBytes())
	}
}

func (s *array[T]) insert(a *mem.Arena, i int, item T) {
	s.resize(a, s.len+1)
	items := s.items(a)
	copy(items[i+1:], items[i:])
	items[i] = item
}

func (s *array[T]) delete(a *mem.Arena, i int) {
	items := s.items(a)
	copy(items[i:], items[i+1:])
	s.resize(a, s.len-1)
}
