package text

import (
	"iter"

	"github.com/RoaringBitmap/roaring/v2"
)

// searcher is the state of one search.
type searcher struct {
	ix      *Index
	limits  Limits
	steps   int
	stopped bool
	others  [][]span // the argument of chain
}

// node is a query with its words looked up.
type node struct {
	*Query
	children []*node
	postings []ref
	spans    []span   // its matches in the document that is being checked
	lists    [][]span // those of the children that have positions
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

// stops counts work and reports whether the search is to end.
func (s *searcher) stops(steps int) bool {
	if s.steps += steps; s.steps >= pollSteps && s.limits.Stop != nil {
		s.steps = 0
		s.stopped = s.stopped || s.limits.Stop()
	}
	return s.stopped
}

func (s *searcher) compile(q *Query) *node {
	n := &node{Query: q}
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
			s.expand(n, s.sameStem(q.Word), fields)
		}
	case Prefix:
		s.expand(n, ix.words.withPrefix(word), q.Fields)
	case Suffix:
		s.expand(n, aliased(&ix.reversals, reverse(word)), q.Fields&ix.reversed)
	case Fuzzy:
		s.expand(n, s.similar(q.Word, q.Distance), q.Fields)
	case And, Or, Docs:
	}
	return n
}

// aliased yields the words that the keys with a prefix lead to.
func aliased(d *dictionary, prefix []byte) iter.Seq[ref] {
	return func(yield func(ref) bool) {
		for item := range d.withPrefix(prefix) {
			if !yield(*d.value(item)) {
				return
			}
		}
	}
}

// sameStem yields a word's stem and the words with that stem, but for the word itself.
func (s *searcher) sameStem(word string) iter.Seq[ref] {
	words, root := &s.ix.words, stem(word)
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

// expand adds words to a leaf, up to the limit. Only the words that the fields have count.
func (s *searcher) expand(n *node, words iter.Seq[ref], fields uint64) {
	count := 0
	for word := range words {
		if s.addWord(n, word, fields) {
			if count++; count == s.limits.Expansions {
				return
			}
		}
		if s.stops(1) {
			return
		}
	}
}

// addWord adds the postings of a word, or of 0 for none, and reports whether the fields had any.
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

// docs returns the documents that match a node. Unless checked, it ignores positions and may return more.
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
		for i, r := range n.postings {
			if i == 0 {
				docs = s.postingDocs(r)
			} else {
				docs.Or(s.postingDocs(r))
			}
		}
	}
	return docs
}

func (s *searcher) postingDocs(r ref) *roaring.Bitmap {
	docs, a := roaring.New(), s.ix.arena
	for _, b := range s.ix.posting(r).blocks.items(a) {
		if s.stops(16) {
			break
		}
		docs.AddMany(b.docs.items(a))
	}
	return docs
}
