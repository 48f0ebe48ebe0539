package plan_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"valkey/server/search/plan"
	"valkey/server/search/query"
	"valkey/server/search/schema"
	"valkey/server/search/text"
	"valkey/server/search/vector"
)

const definition = "idx SCHEMA t TAG INDEXEMPTY n NUMERIC INDEXMISSING w TEXT WITHSUFFIXTRIE INDEXEMPTY " +
	"x TEXT WEIGHT 2 g GEO " +
	"v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2"

// FuzzQuery parses a schema and a query, and runs the query if both are accepted. It checks that every refusal is an
// error fit for a client, and that each document matches either a filter or its negation.
func FuzzQuery(f *testing.F) {
	for _, source := range []string{
		"*", `@t:{a|b\}c|de*} -@n:[(1 +inf]`, `(one | "two three") @w:(*ree | %tow%) fo* \, the`, "@n:[$p,1e3]",
		"-(-@t:{$p})=>[KNN $p @v $v EF_RUNTIME 3 AS d]", `"open`, `one\`, "@:x", "((((", "- -", `@w:"`,
		`@t:{"a" | *e | *"d"* | w'?,*' | "" | $p*} -ismissing(@n)`, "@n>=2 | @n != -$p @n:[2]", "@g:[1 2 $p km]",
		`~@w|x:(one=>{$weight: $p} w'th*' *w* $p) AND @w:''`, "(one three)=>{$slop: 1; $inorder: true;}",
		"@v:[VECTOR_RANGE $p $v]=>{$yield_distance_as: r; $epsilon: 0.1} | @v:[VECTOR_RANGE 1 $v]",
		"(*)=>[KNN 2 @v $v HYBRID_POLICY BATCHES]=>{$yield_distance_as: d}",
	} {
		custom := strings.Replace(definition, "SCHEMA", "PUNCTUATION , STOPWORDS 1 one SCORE_FIELD s SCHEMA", 1)
		for options := range byte(16) {
			f.Add(definition, source, options)
			f.Add(custom, source, options)
		}
	}
	f.Fuzz(func(t *testing.T, words, source string, options byte) {
		s, err := schema.Parse(strings.Fields(words), schema.Widest)
		if refused(t, err) {
			return
		}
		lexer := text.NewLexer(s.Punctuation, s.StopWords)
		o := query.Options{Params: map[string]string{"p": "2", "v": "abcd"}, Scores: true}
		o.Redis, o.Dialect = options&1 != 0, 1+int(options>>1&1)
		o.RedisGrammar = o.Redis && options&8 != 0
		if options&4 != 0 {
			o.Near = &query.Near{Slop: 1, InOrder: len(source)%2 == 0}
		}
		q, err := query.Parse(source, s, lexer, o, query.Limits{Bytes: 200, Depth: 8, Terms: 50, Fuzziness: 3, K: 9, EF: 9})
		if refused(t, err) {
			return
		}
		fields, documents := filled(t, s, lexer)
		defer fields.Close()
		count := func(q *query.Query) int {
			search := &plan.Search{Query: q, Count: documents, Expansions: 9, Stop: func() bool { return false }}
			for range q.Searches() {
				search.Scratches = append(search.Scratches, new(vector.Scratch))
			}
			found, err := fields.Search(search)
			if err != nil || found.Total != len(found.Hits) {
				t.Fatalf("%+v: %v", found, err)
			}
			if slices.ContainsFunc(found.Hits, func(h plan.Hit) bool { return !(h.Relevance >= 0) }) {
				t.Fatalf("a relevance is negative or no number: %v", found.Hits)
			}
			return found.Total
		}
		count(q)
		if q.Filter == nil {
			return
		}
		if q.KNN != nil {
			q.KNN, q.Distances = nil, q.Distances[1:]
		}
		not := *q
		not.Filter = &query.Node{Op: query.Not, Children: []*query.Node{q.Filter}}
		if in, out := count(q), count(&not); in+out != documents {
			t.Fatalf("%d documents match and %d do not, of %d", in, out, documents)
		}
	})
}

func refused(t *testing.T, err error) bool {
	t.Helper()
	if _, forClient := errors.AsType[schema.Error](err); err != nil && !forClient {
		t.Fatalf("%v is no error for a client", err)
	}
	return err != nil
}

func valuesOf(s *schema.Schema) int {
	if s.ScoreField != "" {
		return len(s.Fields) + 1
	}
	return len(s.Fields)
}

// filled returns indexes in which each document has the same value in all fields, whether it fits or not.
func filled(t *testing.T, s *schema.Schema, lexer *text.Lexer) (fields *plan.Fields, documents int) {
	t.Helper()
	fields, err := plan.New(s, lexer, nil)
	if err != nil {
		t.Fatal(err)
	}
	var b plan.Batch
	for doc, value := range []string{"", "2", "a,de,b}c", "one two three", "four", "\xff\xff\xff\xff", "[1]", "1,2"} {
		var values []byte
		for range valuesOf(s) {
			values = plan.AppendValue(values, []byte(value))
		}
		b.Set(uint32(doc), values)
	}
	fields.Apply(&b)
	return fields, b.Len()
}
