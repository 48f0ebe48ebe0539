package catalog

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/archive/object"
	"valkey/archive/place"
)

// sketch is a chain of ten seconds with 100 bytes each, and with a base in the middle of its first and its sixth.
type sketch struct {
	// history is one letter.
	history        string
	second, offset int64
	includes       map[string]int64
	keys           [2]int64
	isIdle         bool
}

// folder is an archive that a test writes by itself.
type folder struct {
	t    *testing.T
	root string
}

func (f folder) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f folder) put(name string, content []byte) {
	name = filepath.Join(f.root, name)
	f.must(errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, content, 0o600)))
}

func (f folder) add(number int, s sketch) (chain string, segments []object.Segment) {
	chain, history := object.ChainName("fleet", time.Unix(0, 0), uint32(number)), strings.Repeat(s.history, 40)
	for i := range int64(10) {
		g := object.Segment{Start: s.offset + 100*i, Second: s.second + i, Next: s.second + i + 1, History: history}
		g.End, g.Written = g.Start+100, g.Start+90
		if s.isIdle {
			g.Written = s.offset
		}
		f.put(g.Name(chain), nil)
		segments = append(segments, g)
	}
	for i, g := range []object.Segment{segments[0], segments[5]} {
		b := object.Base{Offset: g.Start + 50, Second: g.Second}
		d := object.Description{Format: 1, History: history, Keys: s.keys[i], Includes: map[string]int64{history: b.Offset}}
		for letter, offset := range s.includes {
			d.Includes[strings.Repeat(letter, 40)] = offset
		}
		text, err := json.Marshal(d)
		f.must(err)
		packed, err := object.Pack(text, nil)
		f.must(err)
		content, err := io.ReadAll(packed)
		f.must(err)
		f.put(b.DescriptionName(chain), content)
		f.put(b.DumpName(chain), nil)
	}
	return chain, segments
}

func (f folder) open() *Catalog {
	p, err := place.Open(f.root, place.S3Options{})
	f.must(err)
	a, err := Open(f.t.Context(), p, "")
	f.must(err)
	return a
}

func (f folder) spans() string {
	var all []string
	for _, c := range f.open().Chains {
		survey, err := c.Survey(f.t.Context(), 0)
		f.must(err)
		for _, s := range survey.Spans {
			all = append(all, fmt.Sprint(s.First, "-", s.Last))
		}
	}
	return strings.Join(all, " ")
}

func TestPlansAndSpansFollowTheSegments(t *testing.T) {
	const first = 3597 // The chain has two folders.
	for seed := range uint64(40) {
		f, random := folder{t, t.TempDir()}, rand.New(rand.NewPCG(seed, 0))
		chain, segments := f.add(0, sketch{history: "a", second: first, offset: 1000})
		isWhole, isReachable := false, map[int64]bool{}
		for i, s := range segments {
			switch n := random.IntN(5); {
			case i%5 == 0:
				isWhole = true
			case n == 0:
				f.must(os.Remove(filepath.Join(f.root, s.Name(chain))))
				isWhole = false
			case n == 1: // Another archiver has lost its link within this second.
				s.End, s.Next = s.End-30, s.Second
				f.put(s.Name(chain), nil)
			}
			isReachable[s.Second] = isWhole
		}
		c := f.open().Chains[0]
		survey, err := c.Survey(t.Context(), 0)
		f.must(err)
		for second := int64(first - 1); second <= first+10; second++ {
			p, err := c.Plan(t.Context(), EndOf(second))
			isListed := slices.ContainsFunc(survey.Spans, func(s Span) bool { return s.First <= second && second <= s.Last })
			if want := isReachable[second]; isListed != want || (err == nil) != want {
				t.Fatalf("seed %d, second %d: reachable %t, listed %t, and the plan says %v", seed, second, want, isListed, err)
			}
			if err != nil {
				continue
			}
			end := p.Base.Offset
			for _, piece := range p.Pieces {
				end += piece.To - piece.From
			}
			if end != segments[second-first].End {
				t.Fatalf("seed %d, second %d: the pieces are %v", seed, second, p.Pieces)
			}
		}
	}
}

func TestExpiry(t *testing.T) {
	old := sketch{history: "a", second: 100, offset: 1000}
	idle, full := old, old
	idle.isIdle, full.keys = true, [2]int64{900, 1000}
	after := func(second, included int64) sketch {
		return sketch{history: "b", second: second, offset: included, includes: map[string]int64{"a": included}}
	}
	for _, c := range []struct {
		name     string
		old, own sketch
		keep     int64
		want     string
	}{
		{"a descendant", old, after(200, 2000), 4, "205-209"},
		{"the window begins between two bases", old, after(200, 2000), 5, "200-209"},
		{"the window begins in the ancestor", old, after(200, 2000), 12, "105-109 200-209"},
		{"a clock that is years ahead", old, after(1e9, 2000), 60, "100-109 1000000000-1000000009"},
		{"a clock that was ahead before", old, after(50, 2000), 60, "100-109 50-59"},
		{"another fleet", old, sketch{history: "b", second: 200, offset: 5000}, 1, "100-109 205-209"},
		{"writes that FORCE has passed over", old, after(200, 1900), 1, "100-109 205-209"},
		{"a restart without the last PINGs", old, after(200, 1990), 1, "205-209"},
		{"a copy beside its idle original", idle, after(103, 1200), 1, "100-109 108-112"},
		{"data that has shrunk", full, after(200, 2000), 1, "105-105 205-209"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := folder{t, t.TempDir()}
			f.add(0, c.old)
			f.add(1, c.own)
			for range 2 {
				f.expireLast(c.keep)
				if got := f.spans(); got != c.want {
					t.Fatalf("%s is left, not %s", got, c.want)
				}
			}
		})
	}
}

func TestCopyExpiresNoPastOfItsOriginal(t *testing.T) {
	for keep, own := range map[int64]string{1: "305-309", 12: "300-309"} {
		f := folder{t, t.TempDir()}
		f.add(0, sketch{history: "a", second: 100, offset: 1000})
		f.add(1, sketch{history: "b", second: 200, offset: 2000, includes: map[string]int64{"a": 2000}})
		f.add(2, sketch{history: "c", second: 300, offset: 2500, includes: map[string]int64{"a": 2000, "b": 2500}})
		f.expireLast(keep)
		if got := f.spans(); got != "100-109 200-209 "+own {
			t.Errorf("keeping %d s leaves %s", keep, got)
		}
	}
}

func (f folder) expireLast(keep int64) {
	chains := f.open().Chains
	e, err := chains[len(chains)-1].Expiry(f.t.Context(), keep)
	f.must(err)
	if e != nil {
		f.must(errors.Join(e.Verify(f.t.Context()), e.Delete(f.t.Context())))
	}
}

func TestReadingBackTellsASparedBaseFromAGap(t *testing.T) {
	for lostFrom, isFault := range map[int]bool{0: false, 2: true} {
		f := folder{t, t.TempDir()}
		chain, segments := f.add(0, sketch{history: "a", second: 100, offset: 1000, keys: [2]int64{100, 1}})
		for _, s := range segments[lostFrom:4] {
			f.must(os.Remove(filepath.Join(f.root, s.Name(chain))))
		}
		kept, _ := f.open().Chains[0].Window(60)
		checker := Checker{Pace: func(int) {}, Checksum: func(string) (uint32, bool) { return 0, false }}
		proof, err := checker.ReadBack(t.Context(), kept[1])
		f.must(err)
		if _, hasGap := errors.AsType[*GapError](errors.Join(proof.Faults...)); hasGap != isFault {
			t.Errorf("without the segments from number %d on, the faults are %v", lostFrom, proof.Faults)
		}
	}
}

func TestDamagedAnchorIsNotVerified(t *testing.T) {
	f := folder{t, t.TempDir()}
	chain, _ := f.add(0, sketch{history: "a", second: 100, offset: 1000})
	e, err := f.open().Chains[0].Expiry(t.Context(), 1)
	f.must(err)
	f.put(e.Anchor.DumpName(chain), []byte("other"))
	if e.Verify(t.Context()) == nil {
		t.Error("the anchor passes")
	}
}
