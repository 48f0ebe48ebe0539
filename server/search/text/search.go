package text

import (
	"cmp"
	"iter"

	"github.com/RoaringBitmap/roaring/v2"
)

// searcher is the state of one search.
type searcher struct {
	ix      *Index
	limits  Limits
	steps   int
	stopped bool
	// others is a buffer for the lists that matchAnd passes to chain, which reorders them.
	others [][]span
	// fieldStarts holds the position at which each field begins while joinFields treats the document's fields as one text.
	// Otherwise it is empty.
	fieldStarts []wordPosition
}

// node is a compiled Query, whose words have been resolved to posting lists.
type node struct {
	*Query
	children []*node
	// fields has a bit set for each of the query's fields in which the node can match.
	fields   uint64
	postings []ref
	// spans holds the node's matches in the document that is being checked.
	spans []span
	// lists holds the spans (matching word ranges) in the current document of each child that has any.
	lists [][]span
	// terms holds the indexes of a leaf's terms in vocabulary.terms. It is filled only when documents are scored; see
	// [ranker].
	terms []int
	// matched is true if the node matched the last document for which a ranker scored it.
	matched bool
}

// Search returns the documents that match, in a new bitmap.
func (ix *Index) Search(q *Query, limits Limits) (*roaring.Bitmap, error) {
	if ix.options.NoOffsets && q.needsPositions() {
		return nil, ErrNoOffsets
	}
	s := searcher{ix: ix, limits: limits}
	docs := s.docs(s.compile(q), true)
	if s.stopped {
		return nil, ErrStopped
	}
	return docs, nil
}

func (q *Query) needsPositions() bool {
	for _, child := range q.Children {
		if child.needsPositions() {
			return true
		}
	}
	return q.isProximity()
}

func (q *Query) isProximity() bool { return q.Op == And && q.Near && len(q.Children) > 1 }

// stops counts steps units of work, polls Limits.Stop periodically, and reports whether the search must end.
func (s *searcher) stops(steps int) bool {
	s.steps += steps
	if s.steps >= pollSteps && s.limits.Stop != nil {
		s.steps = 0
		s.stopped = s.stopped || s.limits.Stop()
	}
	return s.stopped
}

func (s *searcher) compile(q *Query) *node {
	n := &node{Query: q, fields: q.Fields}
	for _, child := range q.Children {
		n.children = append(n.children, s.compile(child))
	}
	ix := s.ix
	if ix.arena == nil {
		return n
	}
	word := []byte(q.Word)
	switch q.Op {
	case Term:
		s.addWord(n, ix.words.find(word), q.Fields)
		if fields := q.Fields & ix.stemmed; fields != 0 && !q.Exact {
			s.expand(n, s.sameStem(q.Word, q.stem(ix.options.Language)), fields)
		}
	case Prefix:
		s.expand(n, ix.words.withPrefix(word), q.Fields)
	case Suffix:
		n.fields &= ix.reversed
		s.expand(n, aliased(&ix.reversals, reverse(word)), n.fields)
	case Fuzzy:
		s.expand(n, s.similar(q.Word, q.Distance), q.Fields)
	case Wildcard:
		s.expand(n, s.matching(q.Word), q.Fields)
	case And, Or, Docs:
	}
	return n
}

// stem returns the stem of a Term's word. It uses q.Language or, if that is empty, indexed, the language of the index.
func (q *Query) stem(indexed Language) string { return cmp.Or(q.Language, indexed).Stem(q.Word) }

// aliased looks up the keys of d that begin with prefix, and yields the indexed word that each maps to. d is
// Index.stems or Index.reversals.
func aliased(d *dictionary, prefix []byte) iter.Seq[ref] {
	return func(yield func(ref) bool) {
		for item := range d.withPrefix(prefix) {
			if !yield(*d.value(item)) {
				return
			}
		}
	}
}

// sameStem yields root, the stem of word, and the indexed words with that stem, except for word itself.
func (s *searcher) sameStem(word, root string) iter.Seq[ref] {
	words := &s.ix.words
	return func(yield func(ref) bool) {
		if root != word && !yield(words.find([]byte(root))) {
			return
		}
		for item := range aliased(&s.ix.stems, []byte(root+beyond)) {
			if string(words.key(item)) != word && !yield(item) {
				return
			}
		}
	}
}

// expand adds the postings of words to the leaf n, for up to Limits.Expansions words. A word that occurs in none of the
// fields does not count toward the limit.
func (s *searcher) expand(n *node, words iter.Seq[ref], fields uint64) {
	count := 0
	for word := range words {
		if s.addWord(n, word, fields) {
			count++
			if count == s.limits.Expansions {
				return
			}
		}
		if s.stops(1) {
			return
		}
	}
}

// addWord adds to n the postings of word in the given fields, and reports whether there were any. word is 0 for a word
// that is not in the index.
func (s *searcher) addWord(n *node, word ref, fields uint64) bool {
	if word == 0 {
		return false
	}
	before := len(n.postings)
	for r := *s.ix.words.value(word); r != 0; r = s.ix.posting(r).next {
		if fields>>s.ix.posting(r).field&1 != 0 {
			n.postings = append(n.postings, r)
		}
	}
	return len(n.postings) > before
}

// docs returns the documents that match n. If checked is false, it ignores word positions and may return a superset.
func (s *searcher) docs(n *node, checked bool) *roaring.Bitmap {
	docs := roaring.New()
	switch {
	case n.Op == Docs:
		return n.Docs.Clone()
	case checked && n.isProximity():
		for candidates := s.docs(n, false).Iterator(); candidates.HasNext() && !s.stopped; {
			if doc := candidates.Next(); s.match(n, doc, false) != noMatch {
				docs.Add(doc)
			}
		}
	case n.Op == And:
		for i, child := range n.children {
			if i == 0 {
				docs = s.docs(child, checked)
			} else if !docs.IsEmpty() {
				docs.And(s.docs(child, checked))
			}
		}
	case n.Op == Or:
		for _, child := range n.children {
			docs.Or(s.docs(child, checked))
		}
	default:
		docs = s.union(n.postings)
	}
	return docs
}

// union returns the documents in any of the postings. If they are dense enough, it sets their bits in a flat array
// first, which is faster than adding them to a roaring bitmap.
func (s *searcher) union(postings []ref) *roaring.Bitmap {
	words := (len(s.ix.records.Items) + 63) / 64
	if s.entries(postings) < max(words, 1) {
		docs := roaring.New()
		for block := range s.blocks(postings) {
			docs.AddMany(block)
		}
		return docs
	}
	dense := make([]uint64, words)
	for block := range s.blocks(postings) {
		for _, doc := range block {
			dense[doc/64] |= 1 << (doc % 64)
		}
	}
	return roaring.FromDense(dense, false)
}

// entries returns the total length of the given posting lists.
func (s *searcher) entries(postings []ref) (n int) {
	for _, r := range postings {
		for _, b := range s.ix.posting(r).blocks.items(s.ix.arena) {
			n += int(b.docs.len)
		}
	}
	return n
}

// blocks yields the document ids of the given posting lists, one block at a time, until the search is stopped.
func (s *searcher) blocks(postings []ref) iter.Seq[[]uint32] {
	return func(yield func([]uint32) bool) {
		for _, r := range postings {
			for _, b := range s.ix.posting(r).blocks.items(s.ix.arena) {
				if s.stops(16) || !yield(b.docs.items(s.ix.arena)) {
					return
				}
			}
		}
	}
}
