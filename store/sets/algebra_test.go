package sets_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"valkey/store"
	"valkey/store/packed"
	"valkey/store/sets"
)

// TestAlgebra combines sets of all encodings, with sizes around the encoding limits and the points at which tables
// split, and compares the results with maps.
func TestAlgebra(t *testing.T) {
	st, err := store.New(store.Options{Databases: 1, ReserveBytes: 1 << 28, Kinds: []store.Kind{sets.Kind{}}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := st.Close(); err != nil {
			t.Error(err)
		}
	}()
	db := st.DB(0)
	create := func(name string, fill func(*store.Edit)) store.Entry {
		db.Delete([]byte(name), st.Hash([]byte(name)))
		ed := db.Make([]byte(name), st.Hash([]byte(name)), sets.Kind{}, store.NoExpire)
		fill(&ed)
		return ed.End()
	}
	type made struct {
		name  string
		entry store.Entry
		want  map[string]bool
	}
	var all []made
	for _, c := range []struct {
		from, n int
		form    string
	}{
		{0, 0, "%d"}, {5, 20, "%d"}, {10, 100, "m%d"}, {0, 600, "%d"}, {0, 1000, "m%d"}, {500, 1040, "m%d"},
		{300, 4000, "m%d"}, {2000, 9000, "m%d"}, {0, 700, "m%d" + strings.Repeat("long", 50)},
		{0, 30, "%02d"}, {5, 100, "%x"}, // These formats mix integers with other strings.
	} {
		m := made{name: fmt.Sprintf("%d from %d of %.9q", c.n, c.from, c.form), want: map[string]bool{}}
		m.entry = create(m.name, func(ed *store.Edit) {
			for i := c.from; i < c.from+c.n; i++ {
				text := fmt.Sprintf(c.form, i)
				m.want[text] = true
				sets.Add(ed, []byte(text))
			}
		})
		all = append(all, m)
	}
	check := func(what string, got, want map[string]bool) {
		t.Helper()
		if !maps.Equal(got, want) {
			t.Errorf("%s: %d members, want %d", what, len(got), len(want))
		}
	}
	result := func(fill func(*store.Edit)) map[string]bool {
		got := textsOf(t, sets.Of(create("result", fill)))
		if err := st.Check(); err != nil {
			t.Fatal(err)
		}
		return got
	}
	for _, one := range all {
		for _, other := range all {
			s, others := sets.Of(one.entry), []sets.Set{sets.Of(other.entry)}
			for _, in := range []bool{true, false} {
				want := maps.Clone(one.want)
				maps.DeleteFunc(want, func(m string, _ bool) bool { return other.want[m] != in })
				what := fmt.Sprintf("%s, in %s: %v", one.name, other.name, in)
				got := slices.Collect(func(yield func(string) bool) {
					s.Sift(others, in)(func(m packed.Element) bool { return yield(string(m.Append(nil))) })
				})
				if len(got) != len(want) {
					t.Errorf("%s: %d members, want %d", what, len(got), len(want))
				}
				check(what, result(func(ed *store.Edit) { sets.AddSifted(ed, s, others, in) }), want)
			}
			want := maps.Clone(one.want)
			maps.Copy(want, other.want)
			check("union of "+one.name+" and "+other.name,
				result(func(ed *store.Edit) { sets.AddAll(ed, []sets.Set{s, others[0]}) }), want)
		}
	}
}

// textsOf returns the members of a set.
func textsOf(t *testing.T, s sets.Set) map[string]bool {
	t.Helper()
	got := map[string]bool{}
	for m := range s.Each {
		got[string(m.Append(nil))] = true
	}
	if len(got) != s.Len() {
		t.Errorf("%d members, %d of them different", s.Len(), len(got))
	}
	return got
}
