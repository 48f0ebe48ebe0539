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

// TestAgainstList makes tags common and rare again. Some differ only behind a zero byte, which also ends a tag in the
// tree.
func TestAgainstList(t *testing.T) {
	arena, err := mem.New(mem.Options{ReserveBytes: 1 << 30})
	if err != nil {
		t.Fatal(err)
	}
	defer arena.Close()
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
		if x.Match(p, got); !slices.Equal(got.ToArray(), want) {
			t.Fatalf("step %d: %+v matches %v, want %v", step, p, got, want)
		}
	}
	for doc := range docs {
		x.Set(uint32(doc), nil)
	}
	if x.Len() != 0 || x.ValueBytes() != 0 || arena.Used() > empty+1024 {
		t.Errorf("left: %d documents, %d bytes of values, %d of the arena", x.Len(), x.ValueBytes(), arena.Used()-empty)
	}
}
