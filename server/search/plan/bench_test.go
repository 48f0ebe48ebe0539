package plan_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"valkey/server/search/plan"
	"valkey/server/search/query"
	"valkey/server/search/schema"
	"valkey/server/search/text"
)

// BenchmarkOrderBy finds the first ten of 300,000 documents by each kind of field.
func BenchmarkOrderBy(b *testing.B) {
	s, err := schema.Parse(strings.Fields("i SCHEMA number NUMERIC rising TAG few TAG SORTABLE text TEXT"), schema.Widest)
	if err != nil {
		b.Fatal(err)
	}
	fields, err := plan.New(s, text.NewLexer(s.Punctuation, s.StopWords), nil)
	if err != nil {
		b.Fatal(err)
	}
	defer fields.Close()
	var batch plan.Batch
	random := rand.New(rand.NewPCG(1, 1))
	for doc := range uint32(300_000) {
		n := random.IntN(100_000)
		values := plan.AppendValue(nil, fmt.Append(nil, n))
		values = plan.AppendValue(values, fmt.Appendf(nil, "user:%09d", doc))
		values = plan.AppendValue(values, fmt.Appendf(nil, "Category %d", n%5))
		batch.Set(doc, plan.AppendValue(values, fmt.Appendf(nil, "title %d of a book that has a rather long name", n)))
	}
	fields.Apply(&batch)
	for _, f := range s.Fields {
		b.Run(f.Alias, func(b *testing.B) {
			search := &plan.Search{
				Query: &query.Query{Normalized: true}, Count: 10, OrderBy: f, Descending: true,
				Stop: func() bool { return false },
			}
			for b.Loop() {
				if found, err := fields.Search(search); err != nil || len(found.Hits) > 100 {
					b.Fatal(found, err)
				}
			}
		})
	}
}
