package tag_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/RoaringBitmap/roaring/v2"

	"valkey/server/search/tag"
	"valkey/store/mem"
)

func newArena(t *testing.T) *mem.Arena {
	t.Helper()
	arena, err := mem.New(mem.Options{ReserveBytes: 1 << 30})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { arena.Close() })
	return arena
}

// checkValues checks that x.Values yields each tag in want exactly once. An empty string in want means no tag, unless
// the index has KeepEmpty.
func checkValues(t *testing.T, x *tag.Index, want []string) {
	t.Helper()
	var got []string
	for value := range x.Values() {
		got = append(got, string(value))
	}
	slices.Sort(got)
	slices.Sort(want)
	want = slices.DeleteFunc(slices.Compact(want), func(s string) bool { return s == "" && !x.KeepEmpty })
	if !slices.Equal(got, want) {
		t.Fatalf("the values are %q, want %q", got, want)
	}
}

func TestCaseEmptyTagsAndWildcards(t *testing.T) {
	x := tag.New(newArena(t), ',', false)
	x.KeepEmpty = true
	for doc, value := range []string{"Österreich,МОСКВА", "Straße, ΟΔΟΣ", "", "a*b,,", "\xffÖA"} {
		x.Set(uint32(doc), []byte(value))
	}
	x.Set(9, nil)
	for p, want := range map[tag.Pattern][]uint32{
		{Text: "österreich"}: {0}, {Text: "Моск", Prefix: true}: {0}, {Text: "STRASSE"}: {1}, {Text: "οδος"}: {1},
		{Text: "osterreich"}: {}, {Text: ""}: {2, 3}, {Text: "\xffÖa"}: {4},
		{Text: "*REICH", Wildcard: true}: {0}, {Text: "*st*", Wildcard: true}: {0, 1}, {Text: "м?сква", Wildcard: true}: {0},
		{Text: `*\**`, Wildcard: true}: {3}, {Text: "stra", Wildcard: true}: {},
	} {
		got := roaring.New()
		x.Match(p, got)
		if !slices.Equal(got.ToArray(), want) {
			t.Errorf("%+v matches %v, want %v", p, got, want)
		}
	}
	checkValues(t, x, []string{"", "a*b", "strasse", "österreich", "οδοσ", "москва", "\xffÖa"})
}

// TestAgainstList compares the index with a plain list while tags become common and rare again. Some tags differ only
// after a zero byte, which is also the tag terminator in the tree.
func TestAgainstList(t *testing.T) {
	arena := newArena(t)
	x, rng := tag.New(arena, ',', false), rand.New(rand.NewPCG(1, 2))
	empty := arena.Used()
	names := []string{"a", "A", "ab", "a\x00", "a\x00\x00\x00\x00\x00", "a\x00\x00\x00\x00\x01z", "b", "b c", "\xff"}
	docs := make([][]string, 300)
	for step := range 6000 {
		doc, most := rng.IntN(len(docs)), []int{4, 1}[step/1500%2]
		docs[doc] = nil
		for range rng.IntN(most) {
			docs[doc] = append(docs[doc], names[rng.IntN(len(names))])
		}
		x.Set(uint32(doc), []byte(strings.Join(docs[doc], " , ")))

		p := tag.Pattern{Text: names[rng.IntN(len(names))], Prefix: rng.IntN(2) == 0}
		var want []uint32
		for doc, tags := range docs {
			if slices.ContainsFunc(tags, func(s string) bool {
				s, text := strings.ReplaceAll(s, "A", "a"), strings.ReplaceAll(p.Text, "A", "a")
				return s == text || p.Prefix && strings.HasPrefix(s, text)
			}) {
				want = append(want, uint32(doc))
			}
		}
		got := roaring.New()
		x.Match(p, got)
		if !slices.Equal(got.ToArray(), want) {
			t.Fatalf("step %d: %+v matches %v, want %v", step, p, got, want)
		}
		if step%50 == 0 {
			checkValues(t, x, strings.Split(strings.ReplaceAll(strings.Join(slices.Concat(docs...), ","), "A", "a"), ","))
		}
	}
	for doc := range docs {
		x.Set(uint32(doc), nil)
	}
	if x.Len() != 0 || x.ValueBytes() != 0 || arena.Used() > empty+1024 {
		t.Errorf("left: %d documents, %d bytes of values, %d of the arena", x.Len(), x.ValueBytes(), arena.Used()-empty)
	}
}
