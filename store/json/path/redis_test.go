package path

import (
	"errors"
	"strings"
	"testing"
)

func TestRedisReading(t *testing.T) {
	doc := parse(t, `{"cart":{"n":42,"pen":{"n":2},"lamp":{"n":40}},"$ref":1,"ref":2,"grid":[[1,5],[7]],"most":2,
		"rows":[{"id":1,"s":"ab","in":{"v":[1,2]}},{"id":2,"s":null},{"id":3,"s":7,"in":{"v":[1,5]}},{"id":4}]}`)
	for text, want := range map[string]string{
		`$.cart[?(@.n>10)]`:                `{"n":40}`,
		`$.cart[?@>10]`:                    `42`,
		`$.most[?(@>1)]`:                   ``,
		`$.grid[*][?(@>4)]`:                `5 7`,
		`$.grid.*[?(@>4)]`:                 `5 7`,
		`$.rows[?(@.id==3||@.id==1)].id`:   `1 3`,
		`$.rows[?(@.s!="ab")].id`:          `2 3 4`,
		`$.rows[?(@.s!=null)].id`:          `1 3 4`,
		`$.rows[?(@.s<=null)].id`:          `2`,
		`$.rows[?(@.in.v[*]>4)].id`:        `3`,
		`$.rows[?(@.in.v==$.grid[0])].id`:  `3`,
		`$.rows[?(@.id>$.most&&!@.in)].id`: `4`,
		`$.rows[?(@.id>$.none)].id`:        ``,
		`$.rows[?!(@.id<2||@.id>3)].id`:    `2 3`,
		`$.rows[?(@.s=~"(?i)^A")].id`:      `1`,
		`$.rows[?@.in.v[?@==2]].id`:        `1`,
		`$.grid[1,0][1]`:                   `5`,
		`$.rows[-9].id`:                    `1`,
		`$.rows[0]..*..[1]`:                `2 2`,
		`$ref`:                             `1`,
		`cart.*.*`:                         `2 40`,
	} {
		hits, err := new(Finder).Find(Compile([]byte(text), AsRedis), doc)
		var got []string
		for _, hit := range hits {
			got = append(got, string(hit.AppendJSON(nil)))
		}
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s: %s, %v; want %s", text, got, err, want)
		}
	}
}

func TestRedisReadingRefusesWhateverTheDocument(t *testing.T) {
	for _, text := range []string{
		`$.a[`, `$.a.length()`, `$.a[?length(@)>1]`, `$.a[?@ in [1]]`, `$.a[?@.b + 1>2]`, `$.a[::-1]`, `$...a`, `$..`,
		`$[?@.a,1]`, `$['\u0041']`,
		`$.a[?@=~"("]`, "$" + strings.Repeat("[?@", 1000), "$[?" + strings.Repeat("!", 1000) + "@]",
	} {
		if _, err := new(Finder).Find(Compile([]byte(text), AsRedis), parse(t, "{}")); !IsFatal(err) {
			t.Errorf("%.30s: %v", text, err)
		}
	}
}

func TestRedisReadingBoundsItsWork(t *testing.T) {
	doc := parse(t, "["+strings.Repeat("0,", 5000)+"0]")
	p := Compile([]byte("$[?$[*]<$[*]]"), AsRedis)
	if _, err := new(Finder).Find(p, doc); !errors.Is(err, errWork) {
		t.Error(err)
	}
}

func TestPatternsKnowEveryAlphabet(t *testing.T) {
	for _, tt := range []struct {
		pattern, text string
		matches       bool
		err           error
	}{
		{`^\w+$`, "Größe_1", true, nil},
		{`\W`, "Größe", false, nil},
		{`^[^\W\d]+$`, "Москва", true, nil},
		{`^[^\W\d]+$`, "a٣", false, nil},
		{`^\d\s\S\D$`, "٣\u00a0éx", true, nil},
		{`^[\w.-]+$`, "é.a-b", true, nil},
		{`^[]\w]+\\w$`, `]é\w`, true, nil},
		{`^[[:alpha:]\d]+$`, "é", false, nil},
		{`\bcat\b`, "a “cat”", true, nil},
		{`\bcaf\b`, "café", false, errBoundary},
		{`[a-z&&[^b]]`, "b", false, errPattern},
		{`\<a`, "a", false, errPattern},
		{strings.Repeat(`\d?`, patternClassesMax), "", true, nil},
		{strings.Repeat(`\d?`, patternClassesMax+1), "", false, errPatternClasses},
	} {
		quoted := `"` + strings.ReplaceAll(tt.pattern, `\`, `\\`) + `"`
		doc := parse(t, `{"p":`+quoted+`,"a":["`+strings.ReplaceAll(tt.text, `\`, `\\`)+`"]}`)
		for _, right := range []string{quoted, "$.p"} {
			hits, err := new(Finder).Find(Compile([]byte("$.a[?@=~"+right+"]"), AsRedis), doc)
			if (len(hits) == 1) != tt.matches || !errors.Is(err, tt.err) {
				t.Errorf("%.40s on %s: %d hits, %v", right, tt.text, len(hits), err)
			}
		}
	}
}
