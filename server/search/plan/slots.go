package plan

import (
	"slices"

	"github.com/RoaringBitmap/roaring/v2"

	"valkey/server/search/offheap"
)

// slots assigns a dense number, called a slot, to each vector of a field in which a document can have several. These
// are unrelated to cluster slots. A document keeps its slots when it changes, so that an unchanged vector stays in the
// graph.
type slots struct {
	all offheap.Array[slot]
	// first maps a document id to the head of the document's list of slots, or to none.
	first offheap.Array[uint32]
	// unused is the head of the list of free slots, or none.
	unused    uint32
	documents int
}

// slot is a node in the linked list of a document's slots, or in the free list.
type slot struct{ doc, next uint32 }

// none terminates a list of slots. No vector has this slot.
const none uint32 = 0

func (s *slots) bytes() int { return s.all.Bytes() + s.first.Bytes() }

func (s *slots) free() {
	s.all.Free()
	s.first.Free()
}

// behind returns the slot that follows previous in the list of doc, or the first slot if previous is none. It allocates
// the slot if the list ends there.
func (s *slots) behind(doc, previous uint32) (uint32, error) {
	if s.unused == none {
		added := max(len(s.all.Items), 1)
		if err := s.all.Extend(added + 1); err != nil {
			return none, err
		}
		s.unused = uint32(added)
	}
	if err := s.first.Extend(int(doc) + 1); err != nil {
		return none, err
	}
	link := &s.first.Items[doc]
	if previous != none {
		link = &s.all.Items[previous].next
	} else if *link == none {
		s.documents++
	}
	if *link == none {
		*link, s.unused = s.unused, s.all.Items[s.unused].next
		s.all.Items[*link] = slot{doc: doc}
	}
	return *link, nil
}

// cut keeps the first kept slots (vector numbers) of doc, frees the others, and calls freed for each.
func (s *slots) cut(doc uint32, kept int, freed func(number uint32)) {
	if int(doc) >= len(s.first.Items) || s.first.Items[doc] == none {
		return
	}
	link := &s.first.Items[doc]
	for range kept {
		link = &s.all.Items[*link].next
	}
	for number := *link; number != none; number = *link {
		freed(number)
		*link = s.all.Items[number].next
		s.all.Items[number].next = s.unused
		s.unused = number
	}
	if kept == 0 {
		s.documents--
	}
}

// of returns the slots (vector numbers) of the documents in docs. For a nil docs, which means all documents, it returns
// nil.
func (s *slots) of(docs *roaring.Bitmap) *roaring.Bitmap {
	if docs == nil {
		return nil
	}
	var numbers []uint32
	for it := docs.Iterator(); it.HasNext() && int(it.PeekNext()) < len(s.first.Items); {
		for number := s.first.Items[it.Next()]; number != none; number = s.all.Items[number].next {
			numbers = append(numbers, number)
		}
	}
	slices.Sort(numbers)
	return roaring.BitmapOf(numbers...)
}
