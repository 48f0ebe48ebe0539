package plan_test

import (
	"strings"
	"testing"

	"valkey/server/search/plan"
	"valkey/server/search/query"
	"valkey/server/search/schema"
	"valkey/server/search/text"
)

// TestStarvedIndexRefusesQueries: an index that had no memory for a document says so, until the document is set again.
func TestStarvedIndexRefusesQueries(t *testing.T) {
	for _, kind := range []string{"TEXT", "TAG"} {
		s, err := schema.Parse([]string{"idx", "SCHEMA", "f", kind}, schema.Widest)
		if err != nil {
			t.Fatal(err)
		}
		allowance := 0
		fields, err := plan.New(s, text.NewLexer(s.Punctuation, s.StopWords), func() int { return allowance })
		if err != nil {
			t.Fatal(err)
		}
		var b plan.Batch
		b.Set(0, plan.AppendValue(nil, []byte(strings.Repeat("word ", 20_000))))
		for _, allowance = range []int{0, 1 << 30} {
			fields.Apply(&b)
			_, err := fields.Search(&plan.Search{Query: &query.Query{}, Count: 1})
			if (err != nil) != (allowance == 0) {
				t.Errorf("%s with an allowance of %d: %v", kind, allowance, err)
			}
		}
		fields.Close()
	}
}
