package text

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

var defaultLexer = NewLexer(DefaultPunctuation, DefaultStopWords())

func TestSplitWordsAreFound(t *testing.T) {
	ix := newIndex(t, Options{Fields: modelFields})
	for doc, text := range []string{"我喜欢编程。", "程序和编辑", "Go言語の本", "“Running”—it’s fun", "서울에서 만나요"} {
		set(t, ix, uint32(doc), text)
	}
	for _, c := range []struct {
		op   Op
		word string
		want []uint32
	}{
		{Term, "编程", []uint32{0}}, {Term, "程", []uint32{0, 1}}, {Term, "编辑，程序", []uint32{1}}, {Term, "程编", nil},
		{Term, "go言語", []uint32{2}}, {Prefix, "喜欢", []uint32{0}}, {Suffix, "o言語", []uint32{2}}, {Fuzzy, "猫", nil},
		{Term, "“runs”", []uint32{3}}, {Term, "it’s", []uint32{3}}, {Prefix, "running—fu", []uint32{3}},
		{Prefix, "runni—fu", nil}, {Term, "서울", []uint32{4}},
	} {
		q := leaf(c.op, c.word)
		q.Distance = 1
		if got := search(t, ix, defaultLexer.Split(q, true), Limits{}); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", c.word, got, c.want)
		}
	}
	if got := search(t, ix, defaultLexer.Split(leaf(Term, "编程"), false), Limits{}); len(got) != 2 {
		t.Errorf("without positions: %v", got)
	}
	if q := defaultLexer.Split(leaf(Term, "—“the”"), true); q != nil {
		t.Errorf("a stop word in quotes is %+v", q)
	}
}

func TestLanguages(t *testing.T) {
	for _, c := range [][3]string{
		{"GERMAN", "Kinder", "kindern"}, {"french", "chevaux", "cheval"}, {"russian", "Книгами", "книги"},
	} {
		language, ok := ParseLanguage(c[0])
		ix, q := newIndex(t, Options{Fields: modelFields, Language: language}), leaf(Term, c[2])
		set(t, ix, 0, c[1])
		own := search(t, ix, q, Limits{})
		q.Language, q.Word = English, c[2]+"n"
		if foreign := search(t, ix, q, Limits{}); !ok || len(own) != 1 || len(foreign) != 0 {
			t.Errorf("%s: %v, and as English %v", c[0], own, foreign)
		}
	}
	if _, ok := ParseLanguage("klingon"); ok {
		t.Error("a language without a stemmer is accepted")
	}
}

func TestWildcardAgainstRegexp(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	letters := []string{"a", "b", "é", "*", "?", `\`}
	for range 3000 {
		pattern := ""
		expression := ""
		word := ""
		for range random.IntN(5) {
			c := letters[random.IntN(len(letters))]
			p, e := QuoteWildcard(c), regexp.QuoteMeta(c)
			if choice := random.IntN(4); choice < 2 {
				p, e = []string{"*", "?"}[choice], []string{".*", "."}[choice]
			}
			pattern, expression = pattern+p, expression+e
		}
		for range random.IntN(6) {
			word += letters[random.IntN(len(letters))]
		}
		want := regexp.MustCompile("^" + expression + "$").MatchString(word)
		if MatchWildcard(pattern, []byte(word)) != want || want && !strings.HasPrefix(word, string(WildcardPrefix(pattern))) {
			t.Fatalf("%q against %q should be %v", word, pattern, want)
		}
	}
}

func TestSimilar(t *testing.T) {
	ix := newIndex(t, Options{Fields: modelFields})
	for doc, text := range []string{"lorem lore", "lorem lorem", "ipsum"} {
		set(t, ix, uint32(doc), text)
	}
	if got, err := ix.Similar("lorm", 1, 1, Limits{}); !slices.Equal(got, []Suggestion{{"lore", 1}, {"lorem", 2}}) {
		t.Errorf("%v, %v", got, err)
	}
}

func TestRender(t *testing.T) {
	highlight := Rendering{Highlight: true, Open: "[", Close: "]"}
	noStem := highlight
	noStem.NoStem = true
	summary := highlight
	summary.Summarize = true
	summary.Fragments = 2
	summary.Words = 4
	summary.Separator = "|"
	filler := strings.Repeat(" words", 12) + " "
	m := NewMarker(defaultLexer, English, []*Query{
		leaf(Term, "runs"), leaf(Prefix, "ca"), leaf(Wildcard, "*o?x*"), defaultLexer.Split(leaf(Term, "编程"), true),
		{Op: Fuzzy, Word: "sunny", Distance: 1, Fields: 1}, {Op: Term, Word: "words", Fields: 2},
	})
	for _, c := range []struct {
		r           Rendering
		value, want string
	}{
		{highlight, "“Running”  cats, a Hoax; funny words", "“[Running]”  [cats], a [Hoax]; [funny] words"},
		{noStem, "run runs running", "run [runs] running"},
		{highlight, "程序编辑和编程编程", "程序编辑和[编程编程]"},
		{summary, "one  two\nrun three four five six", "one two [run] three four|"},
		{summary, "run" + filler + "cat" + filler + "run, cat.", "[run] words words|words words [run], [cat]|"},
		{summary, filler, " words words words words words words words words"},
		{summary, "", ""},
	} {
		if got := m.Render(c.value, 0, c.r); got != c.want {
			t.Errorf("%q:\n got %q\nwant %q", c.value, got, c.want)
		}
	}
}

// FuzzWords checks that a query's word is split the same way as a document's, and that highlighting adds nothing but
// its tags.
func FuzzWords(f *testing.F) {
	f.Add("Go言語、コーヒー“running”—it’s Straße™", "言語", 3)
	f.Add("a\\,b \\é \xff\\", "a", 0)
	f.Fuzz(func(t *testing.T, text, word string, words int) {
		lexer := NewLexer(DefaultPunctuation, nil)
		m := NewMarker(lexer, English, []*Query{leaf(Prefix, word), {Op: Or, Children: splitOrNone(lexer, word)}})
		if got := m.Render(text, 0, Rendering{Highlight: true}); got != text {
			t.Errorf("highlighted without tags: %q", got)
		}
		got := m.Render(text, 0, Rendering{Summarize: true, Fragments: 3, Words: max(words, 0)})
		if len(got) > len(text) || utf8.ValidString(text) && !utf8.ValidString(got) {
			t.Errorf("the summary is %q", got)
		}
		if !utf8.ValidString(text) || slices.ContainsFunc([]byte(text), lexer.IsPunctuation) {
			return
		}
		var indexed []string
		for word := range lexer.Words([]byte(text)) {
			indexed = append(indexed, string(word))
		}
		if parts := lexer.Parts(Fold(text)); !slices.Equal(parts, indexed) {
			t.Errorf("a query has %q, a document %q", parts, indexed)
		}
	})
}

func splitOrNone(lexer *Lexer, word string) []*Query {
	if q := lexer.Split(leaf(Term, word), true); q != nil {
		return []*Query{q}
	}
	return nil
}

func TestSlopAcrossFieldsAndValues(t *testing.T) {
	ix := newIndex(t, Options{Fields: modelFields})
	for doc, d := range [][3]string{
		{"w1 sun", "", "cat w2"}, {"sun w1", "w2", "cat"}, {"cat", "sun", ""}, {"sun\x1ecat", "", ""},
		{"w1\x1esun", "cat", ""},
	} {
		if err := ix.Set(uint32(doc), [][]byte{[]byte(d[0]), []byte(d[1]), []byte(d[2])}); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		q    Query
		want []uint32
	}{
		{Query{Slop: 99}, nil}, {Query{Slop: 100}, []uint32{3}},
		{Query{AcrossFields: true, Slop: 1}, []uint32{0, 2, 4}},
		{Query{AcrossFields: true, Slop: 2, InOrder: true}, []uint32{0, 1, 4}},
	} {
		c.q.Op = And
		c.q.Near = true
		c.q.Children = []*Query{leaf(Term, "sun"), leaf(Term, "cat")}
		if got := search(t, ix, &c.q, Limits{}); !slices.Equal(got, c.want) {
			t.Errorf("%+v: %v, want %v", c.q, got, c.want)
		}
	}
}
