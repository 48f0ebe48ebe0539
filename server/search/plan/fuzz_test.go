package plan_test

import (
	"errors"
	"strings"
	"testing"

	"valkey/server/search/plan"
	"valkey/server/search/query"
	"valkey/server/search/schema"
	"valkey/server/search/text"
	"valkey/server/search/vector"
)

const definition = "idx SCHEMA t TAG n NUMERIC w TEXT WITHSUFFIXTRIE x TEXT " +
	"v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2"

// FuzzQuery parses a definition and a query, and runs what is accepted. A refusal is an error for the client, and a
// filter and its negation divide the documents between them.
func FuzzQuery(f *testing.F) {
	for _, source := range []string{
		"*", `@t:{a|b\}c|de*} -@n:[(1 +inf]`, `(one | "two three") @w:(*ree | %tow%) fo* \, the`, "@n:[$p,1e3]",
		"-(-@t:{$p})=>[KNN $p @v $v EF_RUNTIME 3 AS d]", `"open`, `one\`, "@:x", "((((", "- -", `@w:"`,
	} {
		f.Add(definition, source, false)
		f.Add(strings.Replace(definition, "SCHEMA", "PUNCTUATION , STOPWORDS 1 one SCHEMA", 1), source, true)
	}
	f.Fuzz(func(t *testing.T, words, source string, near bool) {
		s, err := schema.Parse(strings.Fields(words), schema.Widest)
		if refused(t, err) {
			return
		}
		lexer := text.NewLexer(s.Punctuation, s.StopWords)
		o := query.Options{Params: map[string]string{"p": "2", "v": "abcd"}}
		if near {
			o.Near = &query.Near{Slop: 1, InOrder: len(source)%2 == 0}
		}
		q, err := query.Parse(source, s, lexer, o, query.Limits{Bytes: 200, Depth: 8, Terms: 50, Fuzziness: 3, K: 9, EF: 9})
		if refused(t, err) {
			return
		}
		fields, documents := filled(t, s, lexer)
		defer fields.Close()
		count := func(q *query.Query) int {
			total, hits, err := fields.Search(&plan.Search{
				Query: q, Count: documents, Expansions: 9, Stop: func() bool { return false }, Scratch: new(vector.Scratch),
			})
			if err != nil || total != len(hits) {
				t.Fatalf("%d matches, %d hits: %v", total, len(hits), err)
			}
			return total
		}
		if count(q); q.Filter == nil {
			return
		}
		not := &query.Node{Op: query.Not, Children: []*query.Node{q.Filter}}
		if in, out := count(&query.Query{Filter: q.Filter}), count(&query.Query{Filter: not}); in+out != documents {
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

// filled returns indexes in which each document has the same value in all fields, whether it fits or not.
func filled(t *testing.T, s *schema.Schema, lexer *text.Lexer) (fields *plan.Fields, documents int) {
	t.Helper()
	fields, err := plan.New(s, lexer)
	if err != nil {
		t.Fatal(err)
	}
	var b plan.Batch
	for doc, value := range []string{"", "2", "a,de,b}c", "one two three", "four", "\xff\xff\xff\xff", "[1]"} {
		var values []byte
		for range s.Fields {
			values = plan.AppendValue(values, []byte(value))
		}
		b.Set(uint32(doc), values)
	}
	fields.Apply(&b)
	return fields, b.Len()
}
