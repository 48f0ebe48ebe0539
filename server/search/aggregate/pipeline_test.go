package aggregate

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"valkey/server/search/schema"
)

// asRedis is a prefix for a test's clauses that makes compile set Source.Redis.
const asRedis = "redis:"

// compile takes clauses whose words are separated by semicolons.
func compile(t testing.TB, clauses string) (*Pipeline, error) {
	t.Helper()
	clauses, redis := strings.CutPrefix(clauses, asRedis)
	return compileFor(t, Source{Redis: redis}, clauses)
}

func compileFor(t testing.TB, source Source, clauses string) (*Pipeline, error) {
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
	source.Schema, source.Params = s, map[string]string{"p": "7", "two": "2", "word": "x"}
	return c.Compile(source)
}

// documents turns lines of the form "key field=value …" into documents, with only the rows and fields that p asks for.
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

func rowsOf(p *Pipeline, docs iter.Seq[Document], stop func() bool) ([]Row, error) {
	rows, _, err := p.RunCounting(docs, stop)
	return rows, err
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
	rows, err := rowsOf(p, documents(p, lines...), func() bool { polls++; return polls > 1000 })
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
		`case(1<2,"y","n")`: "y", `case(lower(1),1,2)`: "2", `to_number("1e2")+1`: "101", `to_number("a")`: "null",
		`to_str(10)>"9"`: "0", `to_str(lower(1))`: "", `format("%s%% of %s%s",5,"a",lower(1))`: "5% of a(null)",
		`split(" a, b c,,")`: "[a b c]", `split("-a-:b|c","|:","-")`: "[a b c]", `split("")`: "[]",
		// One degree along the equator is 6372797.560856 m × π / 180.
		`geodistance("0,0","1,0")`: "111226.3", `geodistance(0,0,"0,1")`: "111226.3", `geodistance("1,0",0,0)`: "111226.3",
		"geodistance(179.5,0,-179.5,0)": "111226.3", `geodistance("x","1,0")`: "nan", "geodistance(1,2,3)": "nan",
		// 1709214310 is 2024-02-29 13:45:10, a Thursday.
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

func TestRedisPrecedence(t *testing.T) {
	for expression, want := range map[string]string{
		"2*3^2": "18", "2^3^2": "512", "1||1&&0": "1", "!1==2": "1", "!0&&0": "0", "1/0": "inf", "8/2/2": "2", "1!=2": "1",
	} {
		if got := answer(t, asRedis+"APPLY;"+expression+";AS;x", "a"); got != "x="+want {
			t.Errorf("%s: %s, want %s", expression, got, want)
		}
	}
}

func TestNumbersAndRank(t *testing.T) {
	p, err := compileFor(t, Source{Numbers: []string{"d", "e"}}, "ADDSCORES;LOAD;3;@e;AS;f;APPLY;@__score*@e;AS;x")
	if err != nil || !p.WantsRank || len(p.Load) > 0 {
		t.Fatalf("%+v, %v", p, err)
	}
	doc := Document{Rank: 1.5, Numbers: []float64{math.NaN(), 4}, Fields: maps.All(map[string]string{})}
	rows, _ := rowsOf(p, slices.Values([]Document{doc}), nil)
	if got := fmt.Sprint(maps.Collect(p.Fields(rows[0]))); got != "map[__score:1.5 e:4 f:4 x:6]" {
		t.Error(got)
	}
}

func TestTotal(t *testing.T) {
	for clauses, want := range map[string][2]int{
		"LIMIT;0;1": {1, 5}, "LIMIT;0;0": {0, 5}, "SORTBY;1;@n;MAX;2": {2, 5}, "FILTER;@n>2;LIMIT;0;1": {1, 2},
		"LIMIT;0;2;FILTER;@n>2": {1, 1}, "GROUPBY;1;@kind;SORTBY;1;@kind;LIMIT;1;1": {1, 3},
	} {
		p, _ := compileFor(t, Source{Count: true}, clauses)
		if rows, total, err := p.RunCounting(documents(p, shop...), nil); err != nil || [2]int{len(rows), total} != want {
			t.Errorf("%s: %d of %d, want %v; %v", clauses, len(rows), total, want, err)
		}
	}
}

func TestSampleIsUniform(t *testing.T) {
	const groups, rows = 2000, 10
	var chosen [rows]int
	r := &run{}
	for group := range groups {
		s := sample{size: 2}
		for row := range rows {
			s.add(r, number(float64(group*rows+row)), Value{})
		}
		for _, v := range s.result().Items() {
			chosen[int(v.number)%rows]++
		}
	}
	if slices.Min(chosen[:]) < 330 || slices.Max(chosen[:]) > 470 {
		t.Errorf("each row should be chosen about 400 times: %v", chosen)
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
		{"GROUPBY;0;REDUCE;COUNT_DISTINCTISH;1;kind;AS;r", "r=2"},
		{"GROUPBY;0;REDUCE;QUANTILE;2;@n;0.5", "QUANTILE(@n,0.5)=3"},
		{"GROUPBY;0;REDUCE;QUANTILE;2;n;0;AS;l;REDUCE;QUANTILE;2;n;.7;AS;h", "l=1.5 h=10"},
		{byKind + "RANDOM_SAMPLE;2;@n;5;AS;r", "kind=x r=[3 10] | kind=y r=[1.5]"},
		{"SORTBY;1;@n;MAX;$p;LIMIT;$two;1", "n=10"},
		{"LOAD;1;n;LIMIT;0;2;SORTBY;2;@n;DESC", "n=3 | n=1.5"},

		{asRedis + "LOAD;1;n;LIMIT;0;2;SORTBY;2;@n;DESC", "n=10 | n=3"},
		{asRedis + "LOAD;2;@short;@v;LIMIT;0;1", "short=Hi"},
		{asRedis + "LOAD;*;FILTER;@short=='Hi'", "short=Hi n=3 kind=x long-name=Hi"},
		{asRedis + "GROUPBY;1;@kind;REDUCE;AVG;1;@n", "kind=x __generated_aliasavgn=6.5 | " +
			"kind=y __generated_aliasavgn=1.5 | kind=null __generated_aliasavgn=nan"},
		{asRedis + "GROUPBY;0;REDUCE;AVG;1;@kind;AS;a;REDUCE;SUM;1;@kind;AS;s", "a=nan s=nan"},
		{asRedis + "APPLY;to_str(@n);AS;s;GROUPBY;0;REDUCE;MAX;1;@s;AS;h;REDUCE;MIN;1;@kind;AS;l", "h=10 l=inf"},
		{asRedis + "LIMIT;0;2;APPLY;split(concat(@kind,',z'));AS;k;APPLY;split('1,2');AS;j;GROUPBY;2;@k;@j;" +
			"REDUCE;COUNT;0;AS;c;FILTER;@j==2", "k=x j=2 c=1 | k=z j=2 c=2 | k=y j=2 c=1"},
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
		{"LIMIT;0;$q", "parameter q not found."},
		{"SORTBY;1;@n;MAX;$word", "SORTBY"},
		{"FILTER;format('%d',1)", "Bad format string"},
		{"FILTER;format('%s')", "Bad format string"},
		{"FILTER;format('%')", "Bad format string"},
		{"GROUPBY;0;REDUCE;QUANTILE;2;@n;1.5", "between 0.0 and 1.0"},
		{"GROUPBY;0;REDUCE;RANDOM_SAMPLE;2;@n;1001", "too large"},
		{asRedis + "FILTER;" + strings.Repeat("1^", depthMax) + "1", "too complex"},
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
	many := slices.Values(slices.Repeat([]Document{big}, bytesMax>>20))
	p, _ := compile(t, "LOAD;1;kind")
	if _, err := rowsOf(p, many, nil); !errors.Is(err, errMemory) {
		t.Errorf("a large reply: %v", err)
	}
	p, _ = compile(t, "LOAD;1;kind;SORTBY;1;@n;MAX;2000;GROUPBY;0;REDUCE;COUNT;0")
	if _, err := rowsOf(p, many, nil); !errors.Is(err, errMemory) {
		t.Errorf("a large sort: %v", err)
	}
	r := &run{bytes: bytesMax - 3}
	if concat(r, []Value{text("ab"), text("cd")}).Kind != Null || !errors.Is(r.err, errMemory) {
		t.Errorf("a large string: %v", r.err)
	}
}

// TestOnlyWhatIsHeldIsClaimed passes 2 MB through stages that buffer all of it or only a little, and checks that
// Pipeline.Claim is asked only for the buffered bytes.
func TestOnlyWhatIsHeldIsClaimed(t *testing.T) {
	lines := make([]string, 2000)
	for i := range lines {
		lines[i] = fmt.Sprintf("k kind=%01000d n=%d", i, i)
	}
	const upper = "APPLY;upper(@kind);AS;u;"
	for clauses, keepsAll := range map[string]bool{
		upper + "GROUPBY;0;REDUCE;MAX;1;@u;REDUCE;RANDOM_SAMPLE;2;@u;5": false, upper + "FILTER;0": false,
		"SORTBY;1;strlen(upper(@kind));MAX;5": false, upper + "GROUPBY;1;@u;LIMIT;0;1": true,
		upper + "GROUPBY;0;REDUCE;COUNT_DISTINCT;1;@u": true, upper + "GROUPBY;1;@n;REDUCE;MIN;1;@u;LIMIT;0;1": true,
		upper + "SORTBY;1;@n;LIMIT;1999;1": true, "LOAD;1;kind": true,
	} {
		p, _ := compile(t, clauses)
		claimed := 0
		p.Claim = func(n int) bool { claimed += n; return claimed < 1<<20 }
		if _, err := rowsOf(p, documents(p, lines...), nil); errors.Is(err, errNoRoom) != keepsAll {
			t.Errorf("%s claims %d bytes: %v", clauses, claimed, err)
		}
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
		if _, err := rowsOf(p, documents(p, lines...), func() bool { return true }); !errors.Is(err, ErrStopped) {
			t.Errorf("%s: %v", clauses, err)
		}
	}
}

// FuzzPipeline checks that no pipeline panics, and that two runs return the same answer.
func FuzzPipeline(f *testing.F) {
	f.Add("LOAD;4;@n;AS;m;__key;APPLY;substr(concat(@kind,'a\\'',$p),-1,@m^2)||!(1e3<=-@n);AS;x;FILTER;@x;LIMIT;1;2")
	f.Add("LOAD;*;GROUPBY;1;@kind;REDUCE;TOLIST;1;@n;AS;l;REDUCE;FIRST_VALUE;3;@n;BY;@short;SORTBY;2;@l;DESC;MAX;2")
	f.Add(`APPLY;parsetime(timefmt(month(@n),"%-5d %s %c"),"%d %s %c");AS;t;GROUPBY;1;@t;REDUCE;STDDEV;1;@n%2`)
	f.Add(asRedis + "APPLY;split(format('%s,%%',@kind));AS;k;GROUPBY;2;@k;@k;REDUCE;QUANTILE;2;n;1;LIMIT;0;$p;SORTBY;1;k")
	f.Fuzz(func(t *testing.T, clauses string) {
		if first, second := answer(t, clauses, shop...), answer(t, clauses, shop...); first != second {
			t.Errorf("%q, then %q", first, second)
		}
	})
}

func TestGroupingLoadsOnlyNamedFields(t *testing.T) {
	p, err := compile(t, "LOAD;*;GROUPBY;1;@kind;REDUCE;SUM;1;@unindexed;AS;sum")
	if err != nil {
		t.Fatal(err)
	}
	if p.LoadAll || !slices.Equal(p.Load, []string{"kind", "unindexed"}) {
		t.Errorf("it loads %q, and all fields: %t", p.Load, p.LoadAll)
	}
	rows, err := rowsOf(p, documents(p, "a kind=x unindexed=2 body=long", "b kind=x unindexed=3"), nil)
	if err != nil || len(rows) != 1 || !reflect.DeepEqual(rows[0], Row{text("x"), number(5)}) {
		t.Errorf("got %v, %v", rows, err)
	}
}
