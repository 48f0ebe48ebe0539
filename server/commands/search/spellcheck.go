package search

import (
	"cmp"
	"maps"
	"slices"
	"unicode/utf8"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/schema"
	"valkey/server/search/text"
)

// SpellCheck is FT.SPELLCHECK.
var SpellCheck = engine.Command{
	Spec: command.Spec{
		Name: "ft.spellcheck", Since: sinceAdded, Complexity: "O(N) at most for N words of the index and the dictionaries",
		Summary: "Suggests corrections for the words of a query that an index lacks.", Arity: -3,
		Flags: command.Readonly | command.DenyOOM,
		Args: []command.Arg{
			indexArg, command.Str("query"), command.Int("distance").Tok("DISTANCE").Opt(),
			command.Block("terms", command.OneOf("use", command.Token("include", "INCLUDE"),
				command.Token("exclude", "EXCLUDE")), command.Str("dictionary")).Tok("TERMS").Many().Opt(),
			command.Int("dialect").Tok("DIALECT").Opt(),
		},
	},
	Run: handler((*module).spellCheck),
}

const distanceMax = 4

// spelling holds the parsed arguments of FT.SPELLCHECK.
type spelling struct {
	termQuery
	dictionary func(name string) []string
	// included and excluded hold the dictionaries of TERMS INCLUDE and TERMS EXCLUDE. Each dictionary is sorted.
	included, excluded [][]string
}

func takeDistance(args *schema.Args) (int, error) {
	n, err := args.Int()
	if err != nil || n < 1 || n > distanceMax {
		return 0, errDistance
	}
	return n, nil
}

func (m *module) spellCheck(c *engine.Call) error {
	args := arguments(c)
	ix, err := m.index(c, args.Words[0])
	if err != nil {
		return err
	}
	args.At = 2
	o, s := m.newOptions(), &spelling{termQuery: termQuery{distance: 1}}
	s.dictionary = func(name string) []string { return m.List(c.Client.DB, search.DictionarySubject(name)) }
	if err := o.takeAll(args, s.take); err != nil {
		return err
	}
	o.Verbatim = true // Verbatim keeps synonyms out of the words to check.
	req, err := o.request(ix, args.Words[1])
	if err != nil {
		return err
	}
	s.addWords(req.Query.Leaves())
	l := m.layout(c)
	return m.findTerms(c, ix, s.termQuery, m.answersAlone(req), func(w *resp.Writer, found terms) { s.write(w, l, found) })
}

func (s *spelling) take(args *schema.Args) (taken bool, err error) {
	if args.Take("DISTANCE") {
		s.distance, err = takeDistance(args)
		return true, err
	}
	if !args.Take("TERMS") {
		return false, nil
	}
	use, err := args.OneOf("INCLUDE", "EXCLUDE")
	var name string
	if err == nil {
		name, err = args.Next()
	}
	switch words := s.dictionary(name); {
	case err != nil:
		return true, schema.ValueError("TERMS", err)
	case len(words) == 0:
		return true, errNoDictionary(name)
	case use == "INCLUDE":
		s.included = append(s.included, words)
	default:
		s.excluded = append(s.excluded, words)
	}
	return true, nil
}

// addWords appends the plain words of queries to s.words, except for duplicates and words in an excluded dictionary.
func (s *spelling) addWords(queries []*text.Query) {
	for _, q := range queries {
		excludes := func(words []string) bool { return contains(words, q.Word) }
		if q.Op == text.Term && !slices.Contains(s.words, q.Word) && !slices.ContainsFunc(s.excluded, excludes) {
			s.words = append(s.words, q.Word)
		}
		s.addWords(q.Children)
	}
}

// correction is a suggested word, and the share of the documents that have it.
type correction struct {
	word  string
	score float64
}

// corrections returns the suggestions for word, most frequent first. similar maps the similar indexed words to their
// document counts; corrections adds to it the similar words of the included dictionaries.
func (s *spelling) corrections(word string, similar map[string]int, documents int) (all []correction) {
	for _, words := range s.included {
		for _, other := range words {
			if similar[other] == 0 && isNear(word, other, s.distance) {
				similar[other] = 0
			}
		}
	}
	for _, other := range slices.Sorted(maps.Keys(similar)) {
		all = append(all, correction{other, float64(similar[other]) / float64(max(documents, 1))})
	}
	slices.SortStableFunc(all, func(a, b correction) int { return cmp.Compare(b.score, a.score) })
	return all
}

// isNear reports whether a can be turned into b by at most edits insertions, deletions and replacements of characters.
func isNear(a, b string, edits int) bool {
	for a != "" && b != "" {
		x, xSize := utf8.DecodeRuneInString(a)
		y, ySize := utf8.DecodeRuneInString(b)
		if x != y {
			return edits > 0 &&
				(isNear(a[xSize:], b[ySize:], edits-1) || isNear(a[xSize:], b, edits-1) || isNear(a, b[ySize:], edits-1))
		}
		a, b = a[xSize:], b[ySize:]
	}
	return utf8.RuneCountInString(a)+utf8.RuneCountInString(b) <= edits
}

// write writes the corrections of each word that no document has.
func (s *spelling) write(w *resp.Writer, l layout, found terms) {
	if l.maps {
		w.Map(1)
		w.Simple("results")
	}
	mark, misspelled := w.Later(), 0
	for i, word := range s.words {
		if found.lists[i][word] > 0 {
			continue
		}
		misspelled++
		if !l.maps {
			w.Array(3)
			w.BulkString("TERM")
		}
		w.BulkString(word)
		writeCorrections(w, l, s.corrections(word, found.lists[i], found.documents))
	}
	if l.maps {
		w.EndMap(mark, misspelled)
	} else {
		w.EndArray(mark, misspelled)
	}
}

func writeCorrections(w *resp.Writer, l layout, all []correction) {
	w.Array(len(all))
	for _, c := range all {
		if l.maps {
			w.Map(1)
			w.BulkString(c.word)
			w.Double(c.score)
		} else {
			w.Array(2)
			w.Double(c.score)
			w.BulkString(c.word)
		}
	}
}
