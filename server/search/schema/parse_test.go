package schema_test

import (
	"slices"
	"strings"
	"testing"

	"valkey/server/search/schema"
)

func parse(t *testing.T, line string) *schema.Schema {
	t.Helper()
	s, err := schema.Parse(strings.Fields(line), schema.Widest)
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	return s
}

func aliases(s *schema.Schema) string {
	var all []string
	for _, f := range s.Fields {
		all = append(all, f.Alias)
	}
	return strings.Join(all, " ")
}

// TestFieldsNamedLikeKeywords checks that a word which is also an option, such as "weight", still works as a field
// name.
func TestFieldsNamedLikeKeywords(t *testing.T) {
	for fields, want := range map[string]string{
		"a TAG noindex TAG":                               "a noindex",
		"a TAG indexempty TAG text TEXT":                  "a indexempty text",
		"a TEXT weight NUMERIC":                           "a weight",
		"a TEXT weight AS weight NUMERIC":                 "a weight",
		"a TAG sortable AS tag TAG":                       "a tag",
		"a TAG SORTABLE NOINDEX text TEXT geo GEO":        "a text geo",
		"a TAG SORTABLE text AS t TEXT":                   "a t",
		"a TAG SORTABLE as TAG":                           "a as",
		"a TAG INDEXEMPTY SEPARATOR ; SORTABLE UNF b TAG": "a b",
		"a TAG a AS words TEXT":                           "a words",
	} {
		if got := aliases(parse(t, "i SCHEMA "+fields)); got != want {
			t.Errorf("%s has the fields %s, want %s", fields, got, want)
		}
	}
}

func TestAlter(t *testing.T) {
	old := parse(t, "i NOSTEM SCHEMA a TEXT")
	s, err := old.Alter(strings.Fields("b TEXT WEIGHT 2 c GEO INDEXMISSING"), true, schema.Widest)
	if err != nil {
		t.Fatal(err)
	}
	if b := s.Field("b"); aliases(s) != "a b c" || b.TextNumber != 1 || !b.NoStem || b.Weight != 2 {
		t.Errorf("the fields are %s, and b is %+v", aliases(s), b)
	}
	stored := parse(t, strings.Join(s.Words, " "))
	if !slices.EqualFunc(stored.Fields, s.Fields, func(a, b *schema.Field) bool { return *a == *b }) {
		t.Errorf("%v defines other fields", s.Words)
	}
	if aliases(old) != "a" || old.Field("b") != nil {
		t.Error("the old schema has changed")
	}
	for _, fields := range []string{"", "a TAG", "SORTABLE", "SORTABLE b TAG", "b"} {
		if _, err := old.Alter(strings.Fields(fields), true, schema.Widest); err == nil {
			t.Errorf("%q was added", fields)
		}
	}
}

// TestWholeTagsAreStored checks that a stored index definition keeps the effect of WholeJSONTags, so that it means the
// same whether the module runs as valkey-search or as RediSearch.
func TestWholeTagsAreStored(t *testing.T) {
	limits := schema.Widest
	limits.WholeJSONTags = true
	s, err := schema.Parse(strings.Fields("i ON JSON SCHEMA $.a AS a TAG SORTABLE $.b AS b TAG SEPARATOR ,"), limits)
	if err == nil {
		s, err = s.Alter(strings.Fields("$.c AS c TAG $.d AS d TAG"), true, limits)
	}
	if err != nil {
		t.Fatal(err)
	}
	var separators []byte
	for _, f := range parse(t, strings.Join(s.Words, " ")).Fields {
		separators = append(separators, f.Separator)
	}
	if string(separators) != "\x00,\x00\x00" {
		t.Errorf("%q has the separators %q", s.Words, separators)
	}
}

// TestStoredDefinitionsLoad parses definitions that some releases of valkey-search have saved, but that FT.CREATE
// refuses.
func TestStoredDefinitionsLoad(t *testing.T) {
	const vector = "i SCHEMA v VECTOR HNSW 8 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 "
	for _, line := range []string{
		"i SCHEMA doc-type TAG", "i ON JSON SCHEMA $.v NUMERIC", "i{a} PREFIX 1 b SCHEMA t TAG",
		vector + "INITIAL_CAP 10004480", vector + "M 600",
	} {
		if s := parse(t, line); s.SlotTag() != "" {
			t.Errorf("%s is taken to have its keys in one slot", line)
		}
	}
}
