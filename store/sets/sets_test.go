package sets_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"valkey/store"
	"valkey/store/kindtest"
	"valkey/store/packed"
	"valkey/store/rdb"
	"valkey/store/sets"
)

func element(text string) store.Element { return store.Element{Key: []byte(text)} }

// someMember returns a random member from a small pool of numbers, short strings and long strings.
func someMember(r *rand.Rand) string {
	switch n := r.IntN(300); r.IntN(8) {
	case 0:
		return "member " + strconv.Itoa(n)
	case 1:
		return strings.Repeat("long ", n)
	case 2:
		return strconv.FormatInt(int64(n)*1e10, 10)
	default:
		return strconv.Itoa(n - 100)
	}
}

// change adds or removes one or several members, as commands do.
func change(t *testing.T) func(ed *store.Edit, want []store.Element, r *rand.Rand) []store.Element {
	return func(ed *store.Edit, want []store.Element, r *rand.Rand) []store.Element {
		at := func(text string) int {
			for i, e := range want {
				if string(e.Key) == text {
					return i
				}
			}
			return -1
		}
		without := func(i int) { want = append(want[:i], want[i+1:]...) }
		switch op := r.IntN(12); {
		case op == 0 && len(want) > 0:
			popped := string(sets.Pop(ed, r, nil))
			if at(popped) < 0 {
				t.Fatalf("%q was popped and is no member", popped)
			}
			without(at(popped))
		case op == 2 && len(want) > 1 && ed.Value().Encoding == store.Listpack:
			sets.PopPacked(ed, 1+r.IntN(len(want)-1), r, func(m packed.Element) {
				i := at(string(m.Append(nil)))
				if i < 0 {
					t.Fatalf("%v was popped and is no member", m)
				}
				without(i)
			})
		case op < 4 && len(want) > 0:
			text := string(want[r.IntN(len(want))].Key)
			if op == 1 {
				text = someMember(r)
			}
			if sets.Remove(ed, []byte(text)) != (at(text) >= 0) {
				t.Fatalf("remove %q: it is at %d", text, at(text))
			}
			if i := at(text); i >= 0 {
				without(i)
			}
		case op == 4 && r.IntN(10) == 0:
			sets.Clear(ed)
			want = nil
		default:
			n := 1 + r.IntN(3)
			if r.IntN(20) == 0 {
				n = r.IntN(200)
			}
			sets.Expect(ed, []byte(someMember(r)), n)
			for range n {
				text := someMember(r)
				if sets.Add(ed, []byte(text)) != (at(text) < 0) {
					t.Fatalf("add %q: it is at %d", text, at(text))
				}
				if at(text) < 0 {
					want = append(want, element(text))
				}
			}
		}
		return want
	}
}

func intset(n ...int64) string {
	var s packed.Intset
	for _, n := range n {
		at, _ := s.Find(n)
		s = s.Insert(at, n)
	}
	return string(s.ForFile(new([]byte)))
}

func listpack(members ...string) string {
	var run []byte
	for _, m := range members {
		run = packed.Append(run, []byte(m))
	}
	return string(packed.AppendListpack(nil, run, len(members)))
}

func TestKind(t *testing.T) {
	kindtest.Run(t, kindtest.Subject{
		Kind:      sets.Kind{},
		Change:    change(t),
		Big:       func(i int) store.Element { return element(fmt.Sprintf("member %d", i)) },
		Unordered: true,
		Samples: []kindtest.Sample{
			{Payload: []byte("\x02\x02\x01a\x015"), Elements: []store.Element{element("a"), element("5")}},
			{
				Payload:  append([]byte("\x0b\x0e"), intset(-7, 2, 300)...),
				Elements: []store.Element{element("-7"), element("2"), element("300")},
			},
			{
				Payload:  []byte("\x14\x0d" + listpack("ab", "9")),
				Elements: []store.Element{element("ab"), element("9")},
			},
		},
	})
}

// FuzzForms feeds arbitrary bytes to the three RDB forms. Whatever they accept must be a valid value that can be
// written and read again.
func FuzzForms(f *testing.F) {
	codes := [...]byte{2, 11, 20}
	f.Add(uint8(0), []byte("\x02\x01a\x015"))
	f.Add(uint8(1), []byte("\x0e"+intset(-7, 2, 300)))
	f.Add(uint8(2), []byte("\x09"+listpack("9")))
	f.Fuzz(func(t *testing.T, form uint8, body []byte) {
		st, err := store.New(store.Options{Databases: 1, ReserveBytes: 1 << 26, Kinds: []store.Kind{sets.Kind{}}})
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := st.Close(); err != nil {
				t.Error(err)
			}
		}()
		put := func(payload []byte) (store.Entry, bool) {
			v, err := rdb.ReadPayload(payload, st.Kinds())
			if err != nil || v.Empty() {
				return store.Entry{}, false
			}
			name := fmt.Appendf(nil, "key %d", st.DB(0).Len())
			e, err := v.Put(st.DB(0), name, st.Hash(name), store.NoExpire)
			return e, err == nil
		}
		e, ok := put(append(append([]byte{codes[int(form)%len(codes)]}, body...), make([]byte, 10)...))
		if !ok {
			return
		}
		if err := st.Check(); err != nil {
			t.Fatal(err)
		}
		again, ok := put(rdb.DumpPayload(e, true))
		if !ok || sets.Of(again).Len() != sets.Of(e).Len() {
			t.Fatalf("%d members were written, %d read", sets.Of(e).Len(), sets.Of(again).Len())
		}
		for m := range sets.Of(e).Each {
			if !sets.Of(again).Contains(m) {
				t.Fatalf("%v was lost", m)
			}
		}
	})
}

// TestEncodings checks the transitions between encodings.
func TestEncodings(t *testing.T) {
	st, err := store.New(store.Options{Databases: 1, ReserveBytes: 1 << 28, Kinds: []store.Kind{sets.Kind{}}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := st.Close(); err != nil {
			t.Error(err)
		}
	}()
	numbers := func(from, to int) (list []string) {
		for ; from < to; from++ {
			list = append(list, strconv.Itoa(from))
		}
		return list
	}
	words := func(n int) (list []string) {
		for i := range n {
			list = append(list, "w"+strconv.Itoa(i))
		}
		return list
	}
	long, many := strings.Repeat("x", 65), slices.Repeat([]string{"a"}, 129)
	for _, c := range []struct {
		name string
		// calls lists the members that each command adds.
		calls [][]string
		want  store.Encoding
	}{
		{"numbers", [][]string{numbers(0, 512)}, store.Intset},
		{"numbers beyond the limit", [][]string{numbers(0, 512), {"512"}}, store.Hashtable},
		{"many numbers at once", [][]string{numbers(0, 513)}, store.Hashtable},
		{"a word among few numbers", [][]string{{"1", "2"}, {"a"}}, store.Listpack},
		{"a word among many numbers", [][]string{numbers(0, 128), {"a"}}, store.Hashtable},
		{"a long word among numbers", [][]string{{"1"}, {long}}, store.Hashtable},
		{"words", [][]string{words(128)}, store.Listpack},
		{"words beyond the limit", [][]string{words(128), {"a"}}, store.Hashtable},
		{"a long word", [][]string{{"a"}, {long}}, store.Hashtable},
		{"the same word too often", [][]string{many}, store.Hashtable},
		{"the same word once more, too often", [][]string{{"a"}, many}, store.Hashtable},
	} {
		ed := st.DB(0).Make([]byte(c.name), st.Hash([]byte(c.name)), sets.Kind{}, store.NoExpire)
		for _, call := range c.calls {
			sets.Expect(&ed, []byte(call[0]), len(call))
			for _, m := range call {
				sets.Add(&ed, []byte(m))
			}
		}
		if got := ed.End().Encoding(); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

// TestRandomIsFair draws from a set of each encoding, and applies a chi-squared test to the counts.
func TestRandomIsFair(t *testing.T) {
	const perMember = 200
	for _, c := range []struct {
		name string
		n    int
		form string
	}{{"intset", 100, "%d"}, {"listpack", 100, "m%d"}, {"hashtable", 1000, "m%d"}} {
		st, err := store.New(store.Options{Databases: 1, ReserveBytes: 1 << 28, Kinds: []store.Kind{sets.Kind{}}})
		if err != nil {
			t.Fatal(err)
		}
		ed := st.DB(0).Make([]byte("k"), st.Hash([]byte("k")), sets.Kind{}, store.NoExpire)
		for i := range 3 * c.n { // Two thirds of the members are removed again.
			sets.Add(&ed, fmt.Appendf(nil, c.form, i))
		}
		for i := range 2 * c.n {
			sets.Remove(&ed, fmt.Appendf(nil, c.form, i))
		}
		s, r := sets.Of(ed.End()), rand.New(rand.NewPCG(1, 2))
		for _, how := range []struct {
			name string
			draw func(count func(packed.Element))
		}{
			{"Random", func(count func(packed.Element)) {
				for range perMember * c.n {
					count(s.Random(r))
				}
			}},
			{"Draws", func(count func(packed.Element)) {
				for m := range s.Draws(int64(perMember*c.n), r) {
					count(m)
				}
			}},
			{"few of Sample", func(count func(packed.Element)) {
				for range perMember * c.n / 5 {
					for m := range s.Sample(5, r) {
						count(m)
					}
				}
			}},
			{"half of Sample", func(count func(packed.Element)) {
				for range perMember * 2 {
					for m := range s.Sample(c.n/2, r) {
						count(m)
					}
				}
			}},
		} {
			counts := map[string]int{}
			how.draw(func(m packed.Element) { counts[string(m.Append(nil))]++ })
			chi := 0.0
			for _, n := range counts {
				chi += float64((n-perMember)*(n-perMember)) / perMember
			}
			// Chi squared has the mean n and the standard deviation sqrt(2n); chance does not exceed five deviations.
			if dev := (chi - float64(c.n)) / float64(c.n); len(counts) != c.n || dev > 0.5 && c.n > 500 || dev > 0.8 {
				t.Errorf("%s, %s: %d of %d members, chi squared %.0f", c.name, how.name, len(counts), c.n, chi)
			}
		}
		if err := st.Close(); err != nil {
			t.Error(err)
		}
	}
}
