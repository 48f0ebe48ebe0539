package text

import (
	"math"
	"slices"
	"sort"
)

// term is the unit of scoring: one word, or all inflected words that share a stem. As in Redis, once a term occurs in a
// field that the query names, its occurrences in all fields of the document count. An inflected word counts both as
// itself and toward its stem.
type term struct {
	idf float64
	// isWord is true if the term stands for a query word itself, and false if it stands for that word's stem.
	isWord bool

	// frequency is the weighted number of occurrences in the document that is being scored, and fields has a bit set for
	// each of its fields that has one.
	frequency float64
	fields    uint64
}

// source ties the posting list of an indexed word to the query term that the word matches, with the weight of each
// occurrence.
type source struct {
	posting ref
	term    int
	field   uint32
	repeats float64
}

// vocabulary holds the terms of a query, and the posting lists that feed them.
type vocabulary struct {
	terms []term
	// sources is sorted by posting, so that countTerms can search it.
	sources []source
}

// addTerms creates the terms of every leaf in the subtree n.
func (r *ranker) addTerms(n *node) {
	switch n.Op {
	case And, Or:
		for _, child := range n.children {
			r.addTerms(child)
		}
	case Docs:
		if n.As == AsTag {
			r.addTerm(n, r.Scorer.idf(int(n.Docs.GetCardinality()), r.Documents))
		} else if n.As == AsAll || n.As == AsRange && !r.Scorer.isOkapi() {
			r.addTerm(n, 1)
		}
	case Term:
		if len(n.postings) > 0 {
			r.addWordAndStem(n)
		}
	default:
		var previous ref
		for _, p := range n.postings {
			if word := r.ix.posting(p).word; word != previous {
				r.addWords(n, []ref{word}, math.MaxUint64, 1)
				previous = word
			}
		}
	}
}

func (r *ranker) addTerm(n *node, idf float64) {
	n.terms = append(n.terms, len(r.terms))
	r.terms = append(r.terms, term{idf: idf})
}

func (r *ranker) addWordAndStem(n *node) {
	ix := r.ix
	r.addWords(n, []ref{ix.words.find([]byte(n.Word))}, math.MaxUint64, 1)
	if len(n.terms) > 0 {
		r.terms[n.terms[0]].isWord = true
	}
	if n.Exact || n.Fields&ix.stemmed == 0 {
		return
	}
	root := n.stem(ix.options.Language)
	r.addWords(n, slices.Collect(aliased(&ix.stems, []byte(root+beyond))), ix.stemmed, stemShare)
	if root != n.Word {
		r.addWords(n, []ref{ix.words.find([]byte(root))}, ix.stemmed, 1)
	}
}

// addWords adds to the leaf n one term that combines words in the given fields, each counting with the fraction share
// of its field's weight. It adds no term if none of the words occurs there.
func (r *ranker) addWords(n *node, words []ref, fields uint64, share float32) {
	var found node
	for _, word := range words {
		r.addWord(&found, word, fields)
	}
	if len(found.postings) == 0 {
		return
	}
	for _, p := range found.postings {
		field := r.ix.posting(p).field
		r.sources = append(r.sources, source{p, len(r.terms), field, r.ix.options.Fields[field].repeats(share)})
	}
	r.addTerm(n, r.Scorer.idf(r.countDocs(found.postings), r.Documents))
}

// countDocs returns the number of distinct documents in the given posting lists.
func (s *searcher) countDocs(postings []ref) int {
	if len(postings) == 1 {
		return s.entries(postings)
	}
	return int(s.union(postings).GetCardinality())
}

// countTerms sets each term's frequency to its frequency in doc, and returns the document's length. It iterates over
// the shorter of r.sources and the document's list of words, and binary-searches the other.
func (r *ranker) countTerms(doc uint32) (length float64) {
	for i := range r.terms {
		r.terms[i].frequency, r.terms[i].fields = 0, 0
	}
	rec := r.ix.recordOf(doc)
	if rec == 0 {
		return 0
	}
	uses, positions := body(r.ix.arena, rec)
	if len(r.sources) <= len(uses) {
		for j := range r.sources {
			if i := findUse(uses, r.sources[j].posting); i >= 0 {
				r.count(&r.sources[j], frequencyOf(uses, positions, i))
			}
		}
	} else {
		for i, u := range uses {
			j := sort.Search(len(r.sources), func(j int) bool { return r.sources[j].posting >= u.posting })
			for ; j < len(r.sources) && r.sources[j].posting == u.posting; j++ {
				r.count(&r.sources[j], frequencyOf(uses, positions, i))
			}
		}
	}
	return float64(at[record](r.ix.arena, rec).length)
}

func (v *vocabulary) count(s *source, occurrences int) {
	t := &v.terms[s.term]
	t.frequency += float64(occurrences) * s.repeats
	t.fields |= 1 << s.field
}
