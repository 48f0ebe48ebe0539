package text

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/RoaringBitmap/roaring/v2"
)

// The weights of modelFields, and the frequency that one occurrence of a word in each field adds to that word
// (wordCounts) and to its stem (stemCounts).
var (
	modelWeights = [3]float64{10.5, 2, 0.5}
	wordCounts   = [3]float64{10, 2, 1}
	stemCounts   = [3]float64{2, 0, 1}
)

// corpus is a reference model that computes textbook BM25 from the words of its documents.
type corpus map[uint32]document

// counter says what a word in a field adds to the frequency of a term.
type counter func(field int, word string) float64

func (d document) frequency(count counter, fields uint64) (sum float64) {
	for field, words := range d {
		for _, word := range words {
			sum += count(field, word) * float64(fields>>field&1)
		}
	}
	return sum
}

func (d document) length() float64 {
	return d.frequency(func(field int, _ string) float64 { return wordCounts[field] }, allFields)
}

func (c corpus) bm25(doc uint32, idf, frequency float64) float64 {
	mean := 0.0
	for _, d := range c {
		mean += d.length() / float64(len(c))
	}
	return idf * frequency * 2.2 / (frequency + 1.2*(0.25+0.75*c[doc].length()/mean))
}

func (c corpus) idf(having int) float64 {
	return math.Log(1 + (float64(len(c)-having)+0.5)/(float64(having)+0.5))
}

// termsOf returns the terms of a leaf.
func termsOf(q *Query) (terms []counter) {
	only := func(word string, counts [3]float64) counter {
		return func(field int, w string) float64 { return counts[field] * number(w == word) }
	}
	if q.Op != Term {
		for word := range stems {
			if matchesWord(q, Field{Suffixes: true}, word) {
				terms = append(terms, only(word, wordCounts))
			}
		}
		return terms
	}
	terms = append(terms, only(q.Word, wordCounts))
	if !q.Exact {
		root := stems[q.Word]
		terms = append(terms, func(field int, w string) float64 {
			return stemCounts[field] * number(stems[w] == root && w != root)
		})
		if root != q.Word {
			terms = append(terms, only(root, [3]float64{wordCounts[0], 0, wordCounts[2]}))
		}
	}
	return terms
}

func number(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

func (c corpus) score(q *Query, doc uint32) (sum float64) {
	if _, matches := bruteForce(q, doc, c[doc]); !matches {
		return 0
	}
	switch {
	case q.Op == And || q.Op == Or:
		for _, child := range q.Children {
			sum += c.score(child, doc)
		}
	case q.Op == Docs && q.As == AsAll:
		sum = c.bm25(doc, 1, 1)
	case q.Op == Docs && q.As == AsTag:
		sum = c.bm25(doc, c.idf(int(q.Docs.GetCardinality())), 1)
	case q.Op != Docs:
		fields := q.Fields
		if q.Op == Suffix {
			fields &= 0b011
		}
		for _, term := range termsOf(q) {
			if c[doc].frequency(term, fields) == 0 {
				continue
			}
			having := 0
			for _, d := range c {
				having += int(number(d.frequency(term, allFields) > 0))
			}
			sum += c.bm25(doc, c.idf(having), c[doc].frequency(term, allFields))
		}
	}
	if q.Weighted {
		sum *= q.Weight
	}
	return sum
}

// decorate assigns random weights and random values of Query.As to the nodes of a query.
func (g generator) decorate(q *Query, all *roaring.Bitmap, positions bool) {
	q.Weighted = g.IntN(3) == 0
	q.Weight = float64(g.IntN(5)) / 2
	q.As = Role(g.IntN(int(AsAll) + 1))
	q.Near = q.Near && positions && g.IntN(2) == 0
	if q.Op == Docs {
		q.Docs.And(all)
	}
	for _, child := range q.Children {
		g.decorate(child, all, positions)
	}
}

func TestBM25AgainstTextbook(t *testing.T) {
	for _, positions := range []bool{true, false} {
		g := generator{rand.New(rand.NewPCG(7, 8)), slices.Sorted(maps.Keys(stems))}
		fields := slices.Clone(modelFields)
		for i := range fields {
			fields[i].Weight = modelWeights[i]
		}
		ix := newIndex(t, Options{Fields: fields, NoOffsets: !positions})
		c := corpus{}
		all := roaring.New()
		scored := 0
		for round := range 500 {
			doc := g.Uint32N(25)
			if round > 10 && g.IntN(4) == 0 {
				ix.Delete(doc)
				delete(c, doc)
				all.Remove(doc)
			} else {
				c[doc] = g.setDocument(t, ix, doc)
				all.Add(doc)
			}
			q := g.query(2)
			g.decorate(q, all, positions)
			scored += c.check(t, ix, q, 1+g.IntN(5))
		}
		if scored < 1000 {
			t.Errorf("only %d scores were above 0", scored)
		}
	}
}

// setDocument indexes random words. Some documents are long enough for positions whose varints take two bytes.
func (g generator) setDocument(t *testing.T, ix *Index, doc uint32) (d document) {
	t.Helper()
	values := make([][]byte, len(d))
	for field := range d {
		for range g.IntN(6) {
			d[field] = append(d[field], g.word())
		}
		if field == 1 && doc == 0 {
			d[field] = slices.Concat(d[field], slices.Repeat([]string{"0000000000"}, 130), d[field])
		}
		values[field] = []byte(strings.Join(d[field], " the "))
	}
	if err := ix.Set(doc, values); err != nil {
		t.Fatal(err)
	}
	return d
}

// check compares Scores and Top with the corpus, and returns how many scores were above 0.
func (c corpus) check(t *testing.T, ix *Index, q *Query, k int) (scored int) {
	t.Helper()
	docs := roaring.BitmapOf(search(t, ix, q, Limits{})...)
	own := func(doc uint32) float64 { return float64(1+doc%4) / 4 }
	ranking := Ranking{Documents: len(c), DocScore: own}
	scores, err := ix.Scores(q, docs, ranking, Limits{})
	if err != nil {
		t.Fatal(err)
	}
	var hits []Hit
	for i, doc := range docs.ToArray() {
		if want := own(doc) * c.score(q, doc); !(math.Abs(scores[i]-want) <= 1e-6*want) {
			t.Fatalf("document %d, %v, has the score %v for %+v, want %v", doc, c[doc], scores[i], q, want)
		}
		hits, scored = append(hits, Hit{doc, scores[i]}), scored+int(number(scores[i] > 0))
	}
	slices.SortStableFunc(hits, func(a, b Hit) int { return cmp.Compare(b.Score, a.Score) })
	if top, err := ix.Top(q, docs, k, ranking, Limits{}); !slices.Equal(top, hits[:min(k, len(hits))]) {
		t.Fatalf("the top %d are %v of %v; %v", k, top, hits, err)
	}
	return scored
}

// TestScorers checks the scorers on two documents of 5 and 10 words. The logarithmic IDF is 1 for "fox" and 2 for
// "red".
func TestScorers(t *testing.T) {
	ix := newIndex(t, Options{Fields: modelFields})
	set(t, ix, 0, "red w1 w2 fox w3")
	set(t, ix, 1, "fox w1 w1 w1 w1 fox w2 w3 w4 w5")
	fox, both := leaf(Term, "fox"), []*Query{leaf(Term, "red"), leaf(Term, "fox")}
	and, or := &Query{Op: And, Children: both}, &Query{Op: Or, Children: both}
	short, long := math.Log(1.2)*2.2/1.9, math.Log(1.2)*4.4/3.5
	for _, c := range []struct {
		scorer string
		q      *Query
		want   []float64
	}{
		{"bm25std", fox, []float64{short, long}},
		{"BM25STD.NORM", fox, []float64{short / long, 1}},
		{"BM25STD.TANH", fox, []float64{math.Tanh(short / 4), math.Tanh(long / 4)}},
		{"BM25", fox, []float64{1 / 6.1, 2 / 7.1}},
		{"BM25", and, []float64{3 / 6.1 / 3}},
		{"TFIDF", fox, []float64{1, 0.5}},
		{"TFIDF", or, []float64{3.0 / 3, 0.5}},
		{"TFIDF.DOCNORM", and, []float64{3.0 / 5 / 3}},
		{"DISMAX", and, []float64{2}},
		{"DISMAX", or, []float64{1, 2}},
		{"DOCSCORE", fox, []float64{1, 1}},
	} {
		scorer, ok := ParseScorer(c.scorer)
		got, err := ix.Scores(c.q, roaring.BitmapOf(search(t, ix, c.q, Limits{})...), Ranking{Scorer: scorer}, Limits{})
		if !ok || !slices.EqualFunc(got, c.want, func(a, b float64) bool { return math.Abs(a-b) < 1e-7 }) {
			t.Errorf("%s: %v, want %v; %v", c.scorer, got, c.want, err)
		}
	}
	if _, ok := ParseScorer("HAMMING"); ok {
		t.Error("HAMMING is accepted")
	}
}

func TestRankingWithoutText(t *testing.T) {
	docs := roaring.New()
	docs.AddRange(0, 2*pollSteps)
	ix, all := New(Options{}), &Query{Op: Docs, Docs: docs, As: AsAll}
	q := &Query{Op: And, Children: []*Query{all, all}}
	for scorer := range DocScore {
		top, err := ix.Top(q, docs, 1, Ranking{Scorer: scorer, Documents: 2 * pollSteps}, Limits{})
		if err != nil || top[0].Doc != 0 || !(top[0].Score >= 0) {
			t.Errorf("%v: %v, %v", scorer, top, err)
		}
	}
	if _, err := ix.Top(q, docs, 1, Ranking{}, Limits{Stop: func() bool { return true }}); !errors.Is(err, ErrStopped) {
		t.Errorf("got %v", err)
	}
}

// BenchmarkTop finds the best 10 for two common words among 100,000 documents of 12 words.
func BenchmarkTop(b *testing.B) {
	const docs = 100_000
	zipf := rand.NewZipf(rand.New(rand.NewPCG(1, 1)), 1.1, 2, 50_000)
	ix := newIndex(b, Options{Fields: []Field{{}}})
	for doc := range uint32(docs) {
		var text []byte
		for range 12 {
			text = fmt.Appendf(text, "w%d ", zipf.Uint64())
		}
		set(b, ix, doc, string(text))
	}
	for name, op := range map[string]Op{"and": And, "or": Or} {
		q := &Query{Op: op, Children: []*Query{leaf(Term, "w2"), leaf(Term, "w5")}}
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				matches, _ := ix.Search(q, Limits{})
				if top, err := ix.Top(q, matches, 10, Ranking{Documents: docs}, Limits{}); len(top) != 10 {
					b.Fatal(top, err)
				}
			}
		})
	}
}
