package plan

import (
	"github.com/RoaringBitmap/roaring/v2"

	"valkey/server/search/query"
	"valkey/server/search/text"
)

// rank sets the hits to the count most relevant documents in docs.
func (e *evaluation) rank(docs *roaring.Bitmap, count int) error {
	q, err := e.scoredQuery()
	if err != nil {
		return err
	}
	best, err := e.text.Top(q, docs, count, e.ranking(), e.textLimits())
	e.found.Hits = make([]Hit, len(best))
	for i, h := range best {
		e.found.Hits[i] = Hit{h.Doc, h.Score}
	}
	return err
}

// score fills in the relevance of hits that were not ordered by relevance, if the query asks for scores.
func (e *evaluation) score(hits []Hit) error {
	if !e.search.Scored || len(hits) == 0 {
		return nil
	}
	q, err := e.scoredQuery()
	if err != nil {
		return err
	}
	docs := roaring.New()
	for _, h := range hits {
		docs.Add(h.Doc)
	}
	scores, err := e.text.Scores(q, docs, e.ranking(), e.textLimits())
	if err != nil {
		return err
	}
	for i := range hits {
		hits[i].Relevance = scores[docs.Rank(hits[i].Doc)-1]
	}
	return nil
}

func (e *evaluation) scoredQuery() (*text.Query, error) {
	if e.search.Filter == nil {
		return e.forText(&query.Node{Op: query.All})
	}
	return e.forText(e.search.Filter)
}

func (e *evaluation) ranking() text.Ranking {
	r := text.Ranking{Scorer: e.search.Scorer, Documents: int(e.all.GetCardinality())}
	switch s := e.schema; {
	case s.ScoreField != "":
		r.DocScore = func(doc uint32) float64 { return float64(e.scores.Items[doc]) }
	case s.Score != 1:
		r.DocScore = func(uint32) float64 { return s.Score }
	}
	return r
}

func (e *evaluation) textLimits() text.Limits {
	return text.Limits{Expansions: e.search.Expansions, Stop: e.search.Stop}
}

// forText translates n into a query for the text index, which alone knows the positions and frequencies of words.
// Subtrees without words are evaluated here, and passed on as bitmaps.
func (e *evaluation) forText(n *query.Node) (q *text.Query, err error) {
	switch n.Op {
	case query.Text:
		return n.Text, nil
	case query.All:
		return &text.Query{Op: text.Docs, Docs: e.all, As: text.AsAll}, nil
	case query.Tags:
		return e.tagsForText(n)
	case query.Range, query.Geo, query.VectorRange:
		return e.docsForText(n, text.AsRange)
	case query.Not, query.None, query.Missing, query.Empty:
		return e.docsForText(n, text.Unscored)
	case query.And:
		q = &text.Query{Op: text.And}
		if n.Near != nil {
			q.Near = true
			q.Slop = n.Near.Slop
			q.InOrder = n.Near.InOrder
			q.AcrossFields = e.search.Redis
		}
	case query.Or:
		q = &text.Query{Op: text.Or}
	case query.Weighted:
		q = &text.Query{Op: text.Or, Weighted: n.Unweighted().Word == nil, Weight: n.Weight}
	case query.Optional:
		q = &text.Query{Op: text.Or, Children: []*text.Query{{Op: text.Docs, Docs: e.all}}}
	}
	for _, child := range n.Children {
		part, err := e.forText(child)
		if err != nil {
			return nil, err
		}
		q.Children = append(q.Children, part)
	}
	return q, nil
}

func (e *evaluation) docsForText(n *query.Node, role text.Role) (q *text.Query, err error) {
	q = &text.Query{Op: text.Docs, Docs: e.kept[n], As: role}
	if q.Docs == nil {
		q.Docs, err = e.match(n, nil)
	}
	return q, err
}

// scoredTagsMax is the most alternatives of a tag condition that are scored separately. Each needs its own bitmap.
const scoredTagsMax = 32

// tagsForText translates a tag condition into a text query with one child per alternative, since a rare tag scores
// higher than a common one.
func (e *evaluation) tagsForText(n *query.Node) (*text.Query, error) {
	if len(n.Tags) > scoredTagsMax {
		return e.docsForText(n, text.AsTag)
	}
	q := &text.Query{Op: text.Or}
	for i := range n.Tags {
		docs, err := e.match(&query.Node{Op: query.Tags, Field: n.Field, Tags: n.Tags[i : i+1]}, nil)
		if err != nil {
			return nil, err
		}
		q.Children = append(q.Children, &text.Query{Op: text.Docs, Docs: docs, As: text.AsTag})
	}
	return q, nil
}
