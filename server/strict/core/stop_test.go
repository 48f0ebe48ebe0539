package core

import (
	"testing"

	"valkey/protocol/syncset"
)

// goldenMark is the text of a [Mark], the record of an orderly stop, as files store it. It must never change.
const goldenMark = "d 5.1.2@90"

func TestMarkKeepsTheDataIDOnlyWithEveryWrite(t *testing.T) {
	last := set(5, 2, "a", "b")
	m, ok := New(Identity{Run: "b", Data: "d"}, 1).Stop(Data{Last: last, Offset: 100, Idle: 10})
	want(t, "a mark is left", ok, true)
	want(t, "its text", m.String(), goldenMark)
	for name, c := range map[string]struct {
		loaded Data
		want   string
	}{
		"all of it":           {Data{Last: last, Offset: 100}, "d"},
		"without some probes": {Data{Last: last, Offset: 90}, "d"},
		"without a write":     {Data{Last: last, Offset: 89}, "new"},
		"an older set":        {Data{Last: set(5, 1, "a", "b"), Offset: 100}, "new"},
		"damaged":             {Data{Offset: 100, Damaged: true}, "new"},
	} {
		s := New(Identity{Run: "b2", Data: "new"}, 1)
		s.Resume(m, c.loaded)
		r := s.Report(c.loaded, t0)
		want(t, name, r.Data, c.want)
		want(t, name+", as stopped", r.Stopped, c.want == "d")
	}
	_, ok = New(Identity{Run: "b", Data: "d"}, 0).Stop(Data{Offset: 100})
	want(t, "a mark without a record", ok, false)
}

func TestMarkedDataIDEndsWithTheNextSet(t *testing.T) {
	s, d := New(Identity{Run: "b2", Data: "new"}, 1), Data{Last: set(5, 2, "a", "b"), Offset: 100}
	m, _ := ParseMark(goldenMark)
	s.Resume(m, d)
	want(t, "a set without the process", s.Recorded(set(5, 3, "a", "c")), false)
	want(t, "a set with it", s.Recorded(set(5, 4, "a", "b2")), true)
	want(t, "the id", s.Identity().Data, "b2")
	want(t, "as stopped", s.Report(d, t0).Stopped, false)
}

func FuzzParseMark(f *testing.F) {
	f.Add(goldenMark)
	f.Add("d=1 x 5.1.2@90")
	f.Fuzz(func(t *testing.T, text string) {
		if m, err := ParseMark(text); err == nil && (m.String() != text || !syncset.IsID(m.Data)) {
			t.Errorf("the mark is read as %q", m)
		}
	})
}
