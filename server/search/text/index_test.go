package text

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/RoaringBitmap/roaring/v2"
)

const allFields = ^uint64(0)

func newIndex(t testing.TB, o Options) *Index {
	t.Helper()
	o.Lexer, o.MinStemSize = NewLexer(DefaultPunctuation, DefaultStopWords()), 4
	ix := New(o)
	t.Cleanup(ix.Close)
	return ix
}

func set(t testing.TB, ix *Index, doc uint32, text string) {
	t.Helper()
	if err := ix.Set(doc, [][]byte{[]byte(text)}); err != nil {
		t.Fatal(err)
	}
}

func search(t testing.TB, ix *Index, q *Query, limits Limits) []uint32 {
	t.Helper()
	docs, err := ix.Search(q, limits)
	if err != nil {
		t.Error(err)
		return nil
	}
	return docs.ToArray()
}

func leaf(op Op, word string) *Query { return &Query{Op: op, Word: word, Fields: allFields} }

func TestWords(t *testing.T) {
	for _, c := range []struct{ punctuation, text, want string }{
		{DefaultPunctuation, "The Quick,brown\tfox_1 is\x00out!", "quick|brown|fox_1|out"},
		{DefaultPunctuation, "Straße ÉCOLE Σίσυφος 世界", "strasse|école|σίσυφοσ|世|界"},
		{DefaultPunctuation, "“Don’t”—the\u00a0«end»… 1–2\u200b3", "don|t|end|1|2|3"},
		{DefaultPunctuation, "Go言語、コーヒー。서울 Acme™ ❤️x हिन्दी", "go|言|語|コ|ー|ヒ|ー|서|울|acme|™|❤|x|हिन्दी"},
		{"…", "a…b don’t\u3000c\\é", "a|b|don’t|cé"},
		{DefaultPunctuation, `a\,b c\\d e\f \-g h\ i j\`, `a,b|c\d|e|f|-g|h i|j`},
		{",", `e\f a\,b c\\d x.y j\`, `ef|a,b|c\d|x.y|j\`},
		{DefaultPunctuation, " ... ", ""},
	} {
		var words []string
		for word := range NewLexer(c.punctuation, []string{"THE", "is"}).Words([]byte(c.text)) {
			words = append(words, string(word))
		}
		if got := strings.Join(words, "|"); got != c.want {
			t.Errorf("%q: %q, want %q", c.text, got, c.want)
		}
	}
}

// stems maps each word of the test vocabulary to its stem. The index does not stem a word of under 4 bytes, but a query
// does.
var stems = map[string]string{
	"run": "run", "runs": "run", "running": "run", "runner": "runner", "rnu": "rnu", "sun": "sun", "sunny": "sunni",
	"cat": "cat", "cats": "cat", "act": "act", "acting": "act", "café": "café", "cafe": "cafe", "ate": "ate",
	"happy": "happi", "happiness": "happi",
}

var modelFields = []Field{{Suffixes: true}, {NoStem: true, Suffixes: true}, {}}

// document is the model of a document: the words of each of its three fields.
type document [3][]string

type modelSpan struct{ field, start, end int }

func editDistance(a, b []rune) int {
	d := make([][]int, len(a)+1)
	for i := range d {
		d[i] = make([]int, len(b)+1)
		for j := range d[i] {
			d[i][j] = i + j
			if i == 0 || j == 0 {
				continue
			}
			d[i][j] = min(d[i-1][j], d[i][j-1], d[i-1][j-1]) + 1
			if a[i-1] == b[j-1] {
				d[i][j] = min(d[i][j], d[i-1][j-1])
			}
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				d[i][j] = min(d[i][j], d[i-2][j-2]+1)
			}
		}
	}
	return d[len(a)][len(b)]
}

func matchesWord(q *Query, field Field, word string) bool {
	switch q.Op {
	case Prefix:
		return strings.HasPrefix(word, q.Word)
	case Suffix:
		return field.Suffixes && strings.HasSuffix(word, q.Word)
	case Fuzzy:
		return editDistance([]rune(word), []rune(q.Word)) <= q.Distance
	default:
		return word == q.Word || !q.Exact && !field.NoStem && stems[word] == stems[q.Word]
	}
}

// bruteForce evaluates q on d directly, and returns every matching span. A match without spans has no position.
func bruteForce(q *Query, doc uint32, d document) (spans []modelSpan, matches bool) {
	switch q.Op {
	case Docs:
		return nil, q.Docs.Contains(doc)
	case Or:
		for _, child := range q.Children {
			more, ok := bruteForce(child, doc, d)
			if ok && more == nil {
				return nil, true
			}
			spans = append(spans, more...)
		}
	case And:
		var lists [][]modelSpan
		for _, child := range q.Children {
			list, ok := bruteForce(child, doc, d)
			if !ok {
				return nil, false
			} else if list != nil {
				lists = append(lists, list)
			}
		}
		if len(lists) == 0 || len(lists) > 1 && !q.Near {
			return nil, true
		}
		spans = combinations(q, nil, lists)
	default:
		for field, words := range d {
			for i, word := range words {
				if q.Fields>>field&1 != 0 && matchesWord(q, modelFields[field], word) {
					spans = append(spans, modelSpan{field, i, i})
				}
			}
		}
	}
	return spans, spans != nil
}

func combinations(q *Query, chosen []modelSpan, lists [][]modelSpan) (spans []modelSpan) {
	if len(lists) > 0 {
		for _, s := range lists[0] {
			spans = append(spans, combinations(q, append(slices.Clone(chosen), s), lists[1:])...)
		}
		return spans
	}
	if !q.InOrder {
		slices.SortFunc(chosen, func(a, b modelSpan) int { return a.start - b.start })
	}
	slop := 0
	for i, s := range chosen[1:] {
		if s.field != chosen[i].field || s.start <= chosen[i].end {
			return nil
		}
		slop += s.start - chosen[i].start - 1
	}
	if q.Slop != AnySlop && slop > q.Slop {
		return nil
	}
	return []modelSpan{{chosen[0].field, chosen[0].start, chosen[len(chosen)-1].end}}
}

type generator struct {
	*rand.Rand
	words []string
}

func (g generator) word() string { return g.words[g.IntN(len(g.words))] }

// query returns a random query of at most the given depth.
func (g generator) query(depth int) *Query {
	q := &Query{Op: Op(g.IntN(int(Docs) + 1)), Word: g.word(), Fields: 1 + g.Uint64N(7), Exact: g.IntN(3) == 0}
	if depth == 0 {
		q.Op %= And
	} else if g.IntN(2) == 0 {
		q.Op = And
	}
	switch runes := []rune(q.Word); q.Op {
	case Prefix:
		q.Word = string(runes[:1+g.IntN(len(runes))])
	case Suffix:
		q.Word = string(runes[g.IntN(len(runes)):])
	case Fuzzy:
		q.Distance = g.IntN(4)
	case Docs:
		q.Docs = roaring.New()
		q.Docs.AddRange(0, g.Uint64N(100))
	case And, Or:
		q.Near = g.IntN(5) > 0
		q.InOrder = g.IntN(2) == 0
		q.Slop = g.IntN(5) - 1
		for range 1 + g.IntN(3) {
			q.Children = append(q.Children, g.query(depth-1))
		}
	case Term:
	}
	return q
}

func TestAgainstBruteForce(t *testing.T) {
	g := generator{rand.New(rand.NewPCG(3, 4)), slices.Sorted(maps.Keys(stems))}
	ix := newIndex(t, Options{Fields: modelFields})
	var docs [100]document
	occurrences, hits := 0, 0
	for round := range 1500 {
		doc := g.Uint32N(uint32(len(docs)))
		if round%300 < 30 { // Delete all but a few documents, so that words disappear from the index too.
			for doc := range docs[3:] {
				ix.Delete(uint32(3 + doc))
				docs[3+doc] = document{}
			}
			doc %= 3
		}
		values := make([][]byte, len(modelFields))
		for field := range values {
			docs[doc][field] = nil
			for range g.IntN(9) {
				docs[doc][field] = append(docs[doc][field], g.word())
			}
			values[field] = []byte(strings.ToUpper(strings.Join(docs[doc][field], ", the ")))
		}
		if err := ix.Set(doc, values); err != nil {
			t.Fatal(err)
		}
		q := g.query(2)
		var want []uint32
		vocabulary := map[string]bool{}
		occurrences = 0
		for doc, d := range docs {
			if _, ok := bruteForce(q, uint32(doc), d); ok {
				want = append(want, uint32(doc))
			}
			for _, word := range slices.Concat(d[:]...) {
				vocabulary[word] = true
				occurrences++
			}
		}
		if got := search(t, ix, q, Limits{}); !slices.Equal(got, want) {
			t.Fatalf("round %d: %v, want %v", round, got, want)
		}
		if s := ix.Stats(); s.Terms != len(vocabulary) || s.Occurrences != occurrences {
			t.Fatalf("round %d: %+v, want %d and %d", round, s, len(vocabulary), occurrences)
		}
		hits += len(want)
	}
	if hits < 5000 {
		t.Errorf("the queries matched only %d documents", hits)
	}
}

func TestLongPostings(t *testing.T) {
	ix := newIndex(t, Options{Fields: modelFields})
	const n = 4000
	set(t, ix, n, "")
	empty := ix.arena.Used()
	random, want := rand.New(rand.NewPCG(5, 6)), roaring.New()
	for step := range 3 * n {
		doc := uint32(step) * 2
		if step >= n/2 {
			doc = random.Uint32N(n)
		}
		if random.IntN(3*n) > step {
			set(t, ix, doc, fmt.Sprintf("common w%ding", doc))
			want.Add(doc)
		} else {
			ix.Delete(doc)
			want.Remove(doc)
		}
	}
	var readers sync.WaitGroup
	for _, q := range []*Query{leaf(Term, "common"), leaf(Prefix, "w"), leaf(Suffix, "ing")} {
		readers.Go(func() {
			if !slices.Equal(search(t, ix, q, Limits{}), want.ToArray()) {
				t.Errorf("%s: wrong documents", q.Word)
			}
		})
	}
	readers.Wait()
	for _, doc := range want.ToArray() {
		ix.Delete(doc)
	}
	if err := ix.arena.Check(); err != nil || ix.arena.Used() != empty || ix.FieldLen(0) != 1 {
		t.Errorf("%d bytes, at first %d; %d documents; %v", ix.arena.Used(), empty, ix.FieldLen(0), err)
	}
	ix.Delete(n)
	if ix.Stats() != (Stats{}) || len(search(t, ix, leaf(Fuzzy, "w"), Limits{})) != 0 {
		t.Errorf("left: %+v", ix.Stats())
	}
}

// TestAnyOrderWithOverlaps checks unordered proximity when several children match the same words: each child must be
// assigned its own word whenever that is possible.
func TestAnyOrderWithOverlaps(t *testing.T) {
	ix := newIndex(t, Options{Fields: modelFields})
	set(t, ix, 1, "sun cat cafe fox")
	set(t, ix, 2, "sun cat fox fox")
	either := func(a, b string) *Query { return &Query{Op: Or, Children: []*Query{leaf(Term, a), leaf(Term, b)}} }
	children := []*Query{leaf(Term, "sun"), leaf(Prefix, "ca"), either("cat", "fox"), leaf(Term, "cafe")}
	for range children {
		children = append(children[1:], children[0])
		if got := search(t, ix, &Query{Op: And, Near: true, Children: children}, Limits{}); !slices.Equal(got, []uint32{1}) {
			t.Errorf("got %v", got)
		}
	}
	children = []*Query{leaf(Term, "sun"), either("cat", "fox"), leaf(Prefix, "ca"), leaf(Prefix, "c")}
	if got := search(t, ix, &Query{Op: And, Near: true, Children: children}, Limits{}); !slices.Contains(got, 1) {
		t.Errorf("got %v", got)
	}
}

func TestLimits(t *testing.T) {
	ix := newIndex(t, Options{Fields: modelFields})
	for doc := range uint32(1000) {
		set(t, ix, doc, fmt.Sprintf("w%03dx", doc))
	}
	fuzzy := &Query{Op: Fuzzy, Word: "w000x", Distance: 3, Fields: allFields}
	for _, q := range []*Query{leaf(Prefix, "w"), leaf(Suffix, "x"), fuzzy} {
		if n := len(search(t, ix, q, Limits{Expansions: 200})); n != 200 {
			t.Errorf("%s: %d documents", q.Word, n)
		}
		if _, err := ix.Search(q, Limits{Stop: func() bool { return true }}); !errors.Is(err, ErrStopped) {
			t.Errorf("%s: %v", q.Word, err)
		}
	}

	long := strings.Repeat("y", 100_000)
	set(t, ix, 0, strings.Repeat("go ", 2*keptTokensMax)+long)
	if got := search(t, ix, &Query{Op: Fuzzy, Word: long[1:], Distance: 1, Fields: 1}, Limits{}); len(got) != 1 {
		t.Errorf("a long word: %v", got)
	}
	polls := 0
	phrase := &Query{Op: And, Near: true, InOrder: true, Children: []*Query{leaf(Term, "go"), leaf(Term, long)}}
	if _, err := ix.Search(phrase, Limits{Stop: func() bool { polls++; return polls > 5 }}); !errors.Is(err, ErrStopped) {
		t.Errorf("a long document: %v", err)
	}
	if _, err := newIndex(t, Options{NoOffsets: true}).Search(phrase, Limits{}); !errors.Is(err, ErrNoOffsets) {
		t.Errorf("a phrase without positions: %v", err)
	}
}

func TestInvalidUTF8LeavesOutOneField(t *testing.T) {
	ix := newIndex(t, Options{Fields: modelFields, NoOffsets: true})
	if err := ix.Set(7, [][]byte{[]byte("bad \xff"), nil, []byte("good")}); !errors.Is(err, ErrInvalidUTF8) {
		t.Errorf("got %v", err)
	}
	bad, good := search(t, ix, leaf(Term, "bad"), Limits{}), search(t, ix, leaf(Term, "good"), Limits{})
	if len(bad) != 0 || len(good) != 1 || ix.FieldLen(0)+ix.FieldLen(1) != 0 || ix.FieldLen(2) != 1 {
		t.Errorf("found %v and %v", bad, good)
	}
}

// BenchmarkSet indexes documents of 100 words, drawn from 100,000 by Zipf's law.
func BenchmarkSet(b *testing.B) {
	zipf := rand.NewZipf(rand.New(rand.NewPCG(1, 1)), 1.1, 2, 100_000)
	texts := make([]string, 5000)
	for i := range 100 * len(texts) {
		texts[i/100] += fmt.Sprintf("%xing ", zipf.Uint64()*2654435761%(1<<24))
	}
	ix := newIndex(b, Options{Fields: []Field{{}}})
	doc := 0
	for ; b.Loop(); doc++ {
		set(b, ix, uint32(doc), texts[doc%len(texts)])
	}
	b.ReportMetric(float64(ix.Bytes())/float64(doc), "bytes/doc")
}
