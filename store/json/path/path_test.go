package path

import (
	"errors"
	"strings"
	"testing"

	"valkey/store/json"
)

func parse(t testing.TB, text string) json.Value {
	t.Helper()
	v, err := new(json.Parser).Parse([]byte(text), json.DepthMax)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestLimits(t *testing.T) {
	doc := parse(t, strings.Repeat("[", 100)+strings.Repeat("]", 100))
	for _, c := range []struct {
		text  func(n int) string
		limit int
		err   error
	}{
		{func(n int) string { return "$." + strings.Repeat("a", n-2) }, BytesMax, ErrLong},
		// Each ..[0] multiplies the routes to the innermost value, here to some 10²⁰.
		{func(n int) string { return "$" + strings.Repeat("..[0]", n) }, descentsMax, errDescents},
		{func(n int) string { return "$[0" + strings.Repeat(",0", n-1) + "]" }, repeatsMax, errRepeats},
		{func(n int) string {
			return "$[?(" + strings.Repeat("(", n) + "@>1" + strings.Repeat(")", n) + ")]"
		}, parenthesesMax, errParentheses},
	} {
		for n, want := range map[int]error{c.limit: nil, c.limit + 1: c.err} {
			if _, err := new(Finder).Find(Compile([]byte(c.text(n)), AsValkey), doc); !errors.Is(err, want) {
				t.Errorf("%.20s of %d: %v, want %v", c.text(n), n, err, want)
			}
		}
	}
}

// FuzzFind checks that the location (json.Trail) of each match leads to the matched value, and that a search for values
// to modify finds each only once.
func FuzzFind(f *testing.F) {
	for _, text := range []string{
		`$..a[0,-1]['a',"b"]`, `a[1:-1:2].*`, `$.a[?(@.a<$.b[0]||('x'==@['b'][0]&&@.a[?(@>=1)]))]..*`, `.*[?(@.a)]$a`,
		`$..[?(@.a)]`, `$.a[-9,-8]`, `$..[?!(@.a[?@>1]||@.b[*]=~"x")&&@!=$.b]`,
	} {
		f.Add([]byte(text), false)
		f.Add([]byte(text), true)
	}
	doc := parse(f, `{"a":[{"a":1,"b":["x"]},{"a":[1,2]},3,[]],"b":[2,null,true],"":"s"}`)
	f.Fuzz(func(t *testing.T, text []byte, redis bool) {
		reading := AsValkey
		if redis {
			reading = AsRedis
		}
		var finder Finder
		for _, purpose := range []Purpose{ToChange, ToDelete, ToSet} {
			hits, _ := finder.FindFor(purpose, Compile(text, reading), doc)
			seen := map[json.ID]bool{}
			for i, hit := range hits {
				if v, ok := doc.At(finder.Trails()[i]); !ok || v.ID() != hit.ID() || seen[hit.ID()] {
					t.Fatalf("hit %d, %s, has the trail %v", i, hit.AppendJSON(nil), finder.Trails()[i])
				}
				seen[hit.ID()] = true
			}
			for _, trail := range finder.Additions() {
				parent, ok := doc.At(trail[:len(trail)-1])
				if _, exists := doc.At(trail); !ok || exists || parent.Type() != json.Object {
					t.Fatalf("the addition %v", trail)
				}
			}
		}
	})
}

func TestASearchAllocatesNothing(t *testing.T) {
	doc, text := parse(t, `{"a":[{"n":1},{"n":2.5}]}`), []byte(`$.a[?(@.n>1||@.n==1)]['n']`)
	var p Path
	var f Finder
	if n := testing.AllocsPerRun(100, func() {
		for _, reading := range []Reading{AsValkey, AsRedis} {
			p.Reset(text, reading)
			if hits, err := f.FindFor(ToSet, &p, doc); len(hits) != 2 {
				t.Fatal(len(hits), err)
			}
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
