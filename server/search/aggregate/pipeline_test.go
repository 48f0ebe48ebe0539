package aggregate

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"valkey/server/search/schema"
)

// compile takes clauses whose words are separated by semicolons.
func compile(t testing.TB, clauses string) (*Pipeline, error) {
	t.Helper()
	s, err := schema.Parse(strings.Fields("i SCHEMA n NUMERIC kind TAG long-name AS short TEXT "+
		"v VECTOR FLAT 6 DIM 2 TYPE FLOAT32 DISTANCE_METRIC L2"), schema.Widest)
	if err != nil {
		t.Fatal(err)
	}
	var c Clauses
	for args := (&schema.Args{Words: strings.Split(clauses, ";")}); args.More(); {
		if taken, err := c.Take(args); err != nil {
			return nil, err
		} else if !taken {
			return nil, fmt.Errorf("left: %s", args.Words[args.At])
		}
	}
	return c.Compile(Source{Schema: s, Params: map[string]string{"p": "7"}})
}

// documents yields, of "key field=value …", what a pipeline asks for.
func documents(p *Pipeline, lines ...string) iter.Seq[Document] {
	return func(yield func(Document) bool) {
		for _, line := range lines[:min(len(lines), p.RowsNeeded)] {
			words := strings.Fields(line)
			fields := func(yield func(string, string) bool) {
				for _, word := range words[1:] {
					if name, value, _ := strings.Cut(word, "="); (p.LoadAll || slices.Contains(p.Load, name)) && !yield(name, value) {
						return
					}
				}
			}
			if !yield(Document{Key: words[0], Fields: fields}) {
				return
			}
		}
	}
}

func show(v Value) string {
	switch v.Kind {
	case Null:
		return "null"
	case List:
		return fmt.Sprint(v.Items())
	default:
		return v.String()
	}
}

// answer returns the rows or the error as text.
func answer(t testing.TB, clauses string, lines ...string) string {
	t.Helper()
	p, err := compile(t, clauses)
	if err != nil {
		return err.Error()
	}
	polls := 0
	rows, err := p.Run(documents(p, lines...), func() bool { polls++; return polls > 1000 })
	if err != nil {
		return err.Error()
	}
	var out []string
	for _, row := range rows {
		var fields []string
		for name, v := range p.Fields(row) {
			fields = append(fields, name+"="+show(v))
		}
		out = append(out, strings.Join(fields, " "))
	}
	return strings.Join(out, " | ")
}

var shop = []string{"a n=3 kind=x long-name=Hi", "b n=1.50 kind=y other=o", "c n=10 kind=x", "d kind=y", "e n=bad"}

func TestExpressions(t *testing.T) {
	for expression, want := range map[string]string{
		"1+2*3": "7", "(1+2)*3": "9", "7-2-1": "4", "2 -1": "1", "-(1+1)": "-2", "2^10": "1024", "7%4": "3", "2*3^2": "36",
		"1/3": "0.333333333333", "1/0": "nan", "+inf-inf": "-nan", "-inf": "-inf", "1e999": "inf", ".5e1": "5", "0*-1": "0",
		"2^53": "9007199254740992", "1e30": "1e+30", "$p+1": "8", `"2"*'3'`: "6", `"a"+1`: "null", `'a\'b'`: "a'b",
		"1<2": "1", "2<=1": "0", "1+1==2": "1", `"10">9`: "1", `"10">"9"`: "0", `"a"!=0`: "1", "1&&0||1": "1", `!""`: "1",
		"!2": "0", "lower(1)==5": "0", "lower(1)!=5": "1", "lower(1)<=5": "0", "exists(lower(1))": "0", "exists(0)": "1",
		"abs(-2)": "2", "ceil(1.2)": "2", "floor(-1.2)": "-2", "exp(0)": "1", "log(0)": "-inf", "log2(8)": "3",
		"sqrt(9)": "3", "sqrt(-1)": "-nan", `abs("a")`: "nan", "abs(lower(1))": "null",
		`upper("aé_z")`: "Aé_Z", `LOWER("A[Z")`: "a[z", `strlen("é")`: "2", `startswith("abc", "ab")`: "1",
		`contains("abab","ab")`: "2", `contains("ab","")`: "3", `concat("a",1,concat())`: "a1",
		`substr("hello",1,3)`: "ell", `substr("hello",-2,9)`: "lo", `substr("hello",1,-1)`: "ell", `substr("a",2,1)`: "",
		`substr("hello",-9,inf)`: "", `substr("hello",0,1/0)`: "null",
		// 2024-02-29 13:45:10, a Thursday
		"dayofweek(1709214310)": "4", "dayofmonth(1709214310)": "29", "dayofyear(1709214310)": "59",
		"monthofyear(1709214310)": "1", "year(1709214310)": "2024", "year(-1)": "null", "year(1e300)": "null",
		"timefmt(minute(1709214310))": "2024-02-29T13:45:00Z", "timefmt(hour(1709214310))": "2024-02-29T13:00:00Z",
		"timefmt(day(1709214310))": "2024-02-29T00:00:00Z", "timefmt(month(1709214310))": "2024-02-01T00:00:00Z",
		`timefmt(-1,"%a %d %b %Y")`: "Wed 31 Dec 1969", `parsetime("2024-02-29T13:45:10Z")`: "1709214310",
		`parsetime("02.01.1970","%d.%m.%Y")`: "86400", `parsetime("x","%Y")`: "null",
	} {
		if got := answer(t, "APPLY;"+expression+";AS;x", "a"); got != "x="+want {
			t.Errorf("%s: %s, want %s", expression, got, want)
		}
	}
}

func TestStages(t *testing.T) {
	const byKind = "FILTER;exists(@kind);GROUPBY;1;@kind;REDUCE;"
	for _, c := range [][2]string{
		{"LOAD;2;@__key;n;LIMIT;1;3", "__key=b n=1.5 | __key=c n=10 | __key=d"},
		{"LIMIT;0;2;LOAD;*", "n=3 kind=x long-name=Hi | n=1.50 kind=y other=o"},
		{"LOAD;*;FILTER;@other=='o'", "other=o n=1.50 kind=y"},
		{"LOAD;5;@short;other;@n;AS;m;LIMIT;0;2", "long-name=Hi m=3 | other=o m=1.5"},
		{"LOAD;1;long-name;APPLY;upper(@short);AS;u;LIMIT;0;1", "long-name=Hi u=HI"},
		{"APPLY;@n*2;AS;n;APPLY;@n+1;AS;m;FILTER;@m>4", "n=6 m=7 | n=20 m=21"},
		{"LOAD;1;__key;SORTBY;2;@n;DESC", "__key=c n=10 | __key=a n=3 | __key=b n=1.5 | __key=d | __key=e"},
		{"SORTBY;4;@kind;DESC;@n;ASC;MAX;3", "kind=y n=1.5 | kind=y | kind=x n=3"},
		{"SORTBY;1;-@n;DESC;LIMIT;1;1", "n=3"},
		{"LIMIT;0;0", ""},
		{"GROUPBY;1;@kind;REDUCE;count;0", "kind=x COUNT()=2 | kind=y COUNT()=2 | COUNT()=1"},
		{"GROUPBY;0;REDUCE;COUNT_DISTINCT;1;@kind;REDUCE;SUM;1;@n*2;AS;s", "COUNT_DISTINCT(@kind)=2 s=29"},
		{byKind + "AVG;1;@n;AS;r", "kind=x r=6.5 | kind=y r=1.5"},
		{byKind + "STDDEV;1;@n+1e12;AS;r", "kind=x r=4.94974746831 | kind=y r=0"},
		{byKind + "MIN;1;@n;AS;l;REDUCE;MAX;1;@n;AS;h", "kind=x l=3 h=10 | kind=y l=1.5 h=1.5"},
		{byKind + "FIRST_VALUE;1;@__key;AS;r", "kind=x r=a | kind=y r=b"},
		{byKind + "FIRST_VALUE;4;@__key;BY;@n;DESC;AS;r", "kind=x r=c | kind=y r=b"},
		{byKind + "TOLIST;1;@n;AS;r", "kind=x r=[3 10] | kind=y r=[1.5]"},
		{byKind + "TOLIST;1;@n;AS;r;GROUPBY;0;REDUCE;TOLIST;1;@r;AS;r", "r=[3 10 1.5]"},
		{byKind + "SUM;1;@n;SORTBY;1;@SUM(@n);MAX;1", "kind=y SUM(@n)=1.5"},
	} {
		if got := answer(t, c[0], shop...); got != c[1] {
			t.Errorf("%s:\n got %s\nwant %s", c[0], got, c[1])
		}
	}
}

func TestRefusals(t *testing.T) {
	for _, c := range [][2]string{
		{"LOAD;2;n", "Missing argument"},
		{"LOAD;1;@", "Empty argument"},
		{"LOAD;1;@v", "Loading of vector fields"},
		{"APPLY;1", "`AS` argument"},
		{"APPLY;@none;AS;x", "Index field `none` does not exist near position 1"},
		{"FILTER;$q", "parameter q not found."},
		{"FILTER;1+", "Invalid or missing expression"},
		{"FILTER;(1", "Expected ')' at or near position 2"},
		{"FILTER;1 2", "Extra characters at or near position 2"},
		{`FILTER;"a\"`, "Missing trailing quote"},
		{"FILTER;f(1)", "Function f is unknown"},
		{"FILTER;abs()", "at least 1 arguments"},
		{"FILTER;abs(1,2)", "no more than 1 arguments"},
		{"FILTER;abs(1 2)", "Expected , or )"},
		{"LIMIT;-1;1", "outside acceptable bounds"},
		{"SORTBY;3;@n", "Missing argument"},
		{"GROUPBY;1;n", "must start with '@'"},
		{"GROUPBY;1;@kind;SORTBY;1;@n", "`n` is neither grouped by nor reduced"},
		{"GROUPBY;0;REDUCE;MEDIAN;0", "reducer function `MEDIAN` not found"},
		{"GROUPBY;0;REDUCE;SUM;0", "incorrect number of arguments (0) to reducer SUM"},
		{"GROUPBY;0;REDUCE;FIRST_VALUE;3;@n;@n;@n", "expected BY"},
		{"GROUPBY;0;REDUCE;FIRST_VALUE;4;@n;BY;@n;UP", "expected ASC or DESC"},
		{"FILTER;" + strings.Repeat("(", depthMax) + "1" + strings.Repeat(")", depthMax), "too complex"},
		{"FILTER;" + strings.Repeat("!", 1<<16), "too complex"},
		{"FILTER;" + strings.Repeat("1", expressionBytesMax+1), "too complex"},
		{"FILTER;" + strings.Repeat("1+", operandsMax) + "1", "too complex"},
		{strings.Repeat("FILTER;1;", stagesMax) + "FILTER;1", "Too many stages"},
		{"GROUPBY;0" + strings.Repeat(";REDUCE;COUNT;0", columnsMax+1), "Too many fields"},
	} {
		if got := answer(t, c[0], shop...); !strings.Contains(got, c[1]) {
			t.Errorf("%.60s:\n got %.100s\nwant %s", c[0], got, c[1])
		}
	}
	deepest := "FILTER;" + strings.Repeat("(", depthMax-1) + "1" + strings.Repeat(")", depthMax-1)
	if _, err := compile(t, deepest); err != nil {
		t.Error(err)
	}
}

func TestMemoryIsBounded(t *testing.T) {
	big := Document{Fields: maps.All(map[string]string{"kind": strings.Repeat("x", 1<<20)})}
	p, _ := compile(t, "LOAD;1;kind")
	if _, err := p.Run(slices.Values(slices.Repeat([]Document{big}, bytesMax>>20)), nil); !errors.Is(err, errMemory) {
		t.Errorf("a large reply: %v", err)
	}
	r := &run{bytes: bytesMax - 3}
	if concat(r, []Value{text("ab"), text("cd")}).Kind != Null || !errors.Is(r.err, errMemory) {
		t.Errorf("a large string: %v", r.err)
	}
}

func TestSortKeepsTheFirstRows(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	numbers := random.Perm(3000)
	lines := make([]string, len(numbers))
	for i, n := range numbers {
		lines[i] = "k n=" + strconv.Itoa(n)
	}
	for clauses, want := range map[string][2]int{
		"SORTBY;1;@n": {0, 10}, "SORTBY;1;@n;MAX;700": {0, 700}, "SORTBY;1;@n;LIMIT;20;30": {20, 50},
		"SORTBY;1;@n;FILTER;@n>=2000;LIMIT;0;20": {2000, 2020}, "SORTBY;1;@n;MAX;5;LIMIT;2;30": {2, 5},
	} {
		var rows []string
		for n := want[0]; n < want[1]; n++ {
			rows = append(rows, "n="+strconv.Itoa(n))
		}
		if got := answer(t, clauses, lines...); got != strings.Join(rows, " | ") {
			t.Errorf("%s: %.200s", clauses, got)
		}
		p, _ := compile(t, clauses)
		if _, err := p.Run(documents(p, lines...), func() bool { return true }); !errors.Is(err, ErrStopped) {
			t.Errorf("%s: %v", clauses, err)
		}
	}
}

// FuzzPipeline wants no panic, and the same answer twice.
func FuzzPipeline(f *testing.F) {
	f.Add("LOAD;4;@n;AS;m;__key;APPLY;substr(concat(@kind,'a\\'',$p),-1,@m^2)||!(1e3<=-@n);AS;x;FILTER;@x;LIMIT;1;2")
	f.Add("LOAD;*;GROUPBY;1;@kind;REDUCE;TOLIST;1;@n;AS;l;REDUCE;FIRST_VALUE;3;@n;BY;@short;SORTBY;2;@l;DESC;MAX;2")
	f.Add(`APPLY;parsetime(timefmt(month(@n),"%-5d %s %c"),"%d %s %c");AS;t;GROUPBY;1;@t;REDUCE;STDDEV;1;@n%2`)
	f.Fuzz(func(t *testing.T, clauses string) {
		if first, second := answer(t, clauses, shop...), answer(t, clauses, shop...); first != second {
			t.Errorf("%q, then %q", first, second)
		}
	})
}
