package text

import (
	"cmp"
	"math"
	"slices"

	"github.com/RoaringBitmap/roaring/v2"

	"valkey/store/mem"
)

// Ranking says how documents are scored.
type Ranking struct {
	Scorer Scorer
	// Documents is the number of documents in the whole index, including those without text.
	Documents int
	// DocScore returns the factor by which a document's score is multiplied. Nil means 1 for every document.
	DocScore func(doc uint32) float64
}

// Hit is a document with its score.
type Hit struct {
	Doc   uint32
	Score float64
}

// Scores returns the score of each document in docs, in document id order. All of docs must match q.
func (ix *Index) Scores(q *Query, docs *roaring.Bitmap, ranking Ranking, limits Limits) ([]float64, error) {
	scores := make([]float64, 0, docs.GetCardinality())
	divisor, err := ix.rank(q, docs, ranking, limits, func(h Hit) { scores = append(scores, h.Score) })
	if err != nil {
		return nil, err
	}
	for i := range scores {
		scores[i] /= divisor
	}
	return scores, nil
}

// Top returns the k best-scoring documents in docs, best first; the lower id wins a tie. All of docs must match q.
//
// It collects up to 2k candidates and then keeps the better half, so that one comparison with the worst of these
// rejects most later documents.
func (ix *Index) Top(q *Query, docs *roaring.Bitmap, k int, ranking Ranking, limits Limits) ([]Hit, error) {
	if k = min(k, int(docs.GetCardinality())); k <= 0 {
		return nil, nil
	}
	var best []Hit
	full := false
	divisor, err := ix.rank(q, docs, ranking, limits, func(h Hit) {
		if full && h.Score <= best[k-1].Score {
			return
		}
		if best = append(best, h); len(best) == 2*k {
			best, full = sortHits(best)[:k], true
		}
	})
	if err != nil {
		return nil, err
	}
	best = sortHits(best)[:k]
	for i := range best {
		best[i].Score /= divisor
	}
	return best, nil
}

func sortHits(hits []Hit) []Hit {
	slices.SortFunc(hits, func(a, b Hit) int { return cmp.Or(cmp.Compare(b.Score, a.Score), cmp.Compare(a.Doc, b.Doc)) })
	return hits
}

// rank scores docs in id order and calls visit for each. The caller must divide the scores by the returned divisor,
// which normalizes them for BM25StdNorm.
func (ix *Index) rank(
	q *Query, docs *roaring.Bitmap, ranking Ranking, limits Limits, visit func(Hit),
) (divisor float64, err error) {
	if ix.options.NoOffsets && q.needsPositions() {
		return 0, ErrNoOffsets
	}
	r := newRanker(ix, q, ranking, limits)
	best := 0.0
	var batch [rankBatch]uint32
	for it := docs.ManyIterator(); !r.stopped; {
		n := it.NextMany(batch[:])
		if n == 0 {
			break
		}
		ix.prefetchRecords(batch[:n])
		for _, doc := range batch[:n] {
			score := r.score(doc)
			best = max(best, score)
			visit(Hit{doc, score})
		}
	}
	switch {
	case r.stopped:
		return 0, ErrStopped
	case ranking.Scorer == BM25StdNorm && best > 0:
		return best, nil
	}
	return 1, nil
}

// prefetchRecords prefetches the records of docs, so that their cache misses overlap. It fetches two cache lines of
// each, which hold the whole record of a short document.
func (ix *Index) prefetchRecords(docs []uint32) {
	var lines [2 * rankBatch]mem.Ref
	n := 0
	for _, doc := range docs {
		if r := mem.Ref(ix.recordOf(doc)); r != 0 {
			lines[n] = r
			lines[n+1] = r + 64/8
			n += 2
		}
	}
	if n > 0 {
		ix.arena.PrefetchAll(lines[:n])
	}
}

// ranker scores one document after another for a query.
type ranker struct {
	searcher
	Ranking
	root       *node
	meanLength float64
	vocabulary

	// doc is the document that is being scored, and damping is Scorer.damping for its length.
	doc     uint32
	damping float64
}

func newRanker(ix *Index, q *Query, ranking Ranking, limits Limits) *ranker {
	r := &ranker{searcher: searcher{ix: ix, limits: limits}, Ranking: ranking}
	r.Documents = max(r.Documents, ix.docs, 1)
	r.meanLength = float64(ix.length) / float64(r.Documents)
	r.root = r.compile(q)
	r.addTerms(r.root)
	slices.SortFunc(r.sources, func(a, b source) int { return cmp.Compare(a.posting, b.posting) })
	return r
}

func (r *ranker) score(doc uint32) float64 {
	own := 1.0
	if r.DocScore != nil {
		own = r.DocScore(doc)
	}
	if r.Scorer == DocScore || r.stops(1+len(r.terms)/8) {
		return own
	}
	length := r.countTerms(doc)
	r.doc, r.damping = doc, r.Scorer.damping(length, r.meanLength)
	sum := r.nodeScore(r.root, true)
	switch r.Scorer {
	case BM25StdTanh:
		return math.Tanh(own * sum / tanhFactor)
	case BM25:
		return own * sum / r.spread()
	case TFIDF, TFIDFDocNorm:
		if length == 0 {
			return 0
		}
		if r.Scorer == TFIDF {
			length = r.greatestFrequency()
		}
		return own * sum / length / r.spread()
	case DisMax:
		return sum
	}
	return own * sum
}

// nodeScore returns the score of r.doc for n, and sets n.matched. matches is true if the document is already known to
// match n.
func (r *ranker) nodeScore(n *node, matches bool) (score float64) {
	switch n.Op {
	case And:
		n.matched = true
		for _, child := range n.children {
			score += r.nodeScore(child, matches)
			if !child.matched {
				n.matched = false
				break
			}
		}
		if n.matched && !matches && n.isProximity() {
			n.matched = r.match(n, r.doc, false) != noMatch
		}
	case Or:
		n.matched = false
		for _, child := range n.children {
			score = r.either(score, r.nodeScore(child, false))
			n.matched = n.matched || child.matched
		}
	case Docs:
		n.matched = matches || n.Docs.Contains(r.doc)
		for _, i := range n.terms {
			score = r.Scorer.term(r.terms[i].idf, 1, r.damping)
		}
	default:
		n.matched = false
		for _, i := range n.terms {
			if t := &r.terms[i]; t.fields&n.fields != 0 {
				score, n.matched = r.either(score, r.termScore(n, t)), true
			}
		}
	}
	switch {
	case !n.matched:
		return 0
	case n.Weighted && !n.SparesStem:
		return n.Weight * score
	}
	return score
}

func (r *ranker) termScore(n *node, t *term) float64 {
	score := r.Scorer.term(t.idf, t.frequency, r.damping)
	if n.SparesStem && t.isWord {
		return n.Weight * score
	}
	return score
}

// either combines the scores of two alternatives: their maximum for DisMax, and otherwise their sum.
func (r *ranker) either(a, b float64) float64 {
	if r.Scorer == DisMax {
		return max(a, b)
	}
	return a + b
}
