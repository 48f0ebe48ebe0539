package repl

import (
	"reflect"
	"testing"

	"valkey/protocol/syncset"
)

func TestRunOfStamps(t *testing.T) {
	s, set := Stamp{1000, []Archive{{Place: 1, Heard: 990}}}, syncset.Number{Round: 1, Group: 1, Count: 1}
	for name, c := range map[string]struct {
		event func(*History)
		lasts bool
	}{
		"a promotion": {(*History).Shift, true},
		"a new set":   {func(h *History) { h.AppendRecord(syncset.Set{Number: set.Next()}) }, true},
		"a new claim": {func(h *History) { h.AppendRecord(syncset.Set{Number: syncset.Number{Round: 2, Group: 1}}) }, false},
		"a restore":   {(*History).Outgrow, false},
		"forgetting":  {func(h *History) { h.AppendStamp(Stamp{Second: 1000}) }, false},
	} {
		h := New(NewID(), 1<<20)
		h.Activate()
		h.AppendRecord(syncset.Set{Number: set})
		first := h.Offset()
		h.AppendStamp(s)
		if h.IsStamped(first-1) || h.Unarchived(11) != first || h.Unarchived(10) != h.Offset() {
			t.Fatalf("the run does not begin at %d: %+v", first, h.stamped)
		}
		c.event(h)
		h.AppendStamp(s)
		if h.IsStamped(first) != c.lasts || !h.IsStamped(h.Offset()) {
			t.Errorf("after %s the run is %+v", name, h.stamped)
		}
	}
}

func FuzzParseStamp(f *testing.F) {
	const text = "STAMP 1000 ab,1,2,3,4,later later=1"
	if got, _ := ParseStamp([]byte(text)); !reflect.DeepEqual(got, Stamp{1000, []Archive{{0xab, 1, 2, 3, 4}}}) {
		f.Fatalf("%q gives %+v", text, got)
	}
	f.Add([]byte(text))
	f.Fuzz(func(t *testing.T, text []byte) {
		s, ok := ParseStamp(text)
		if again, _ := ParseStamp([]byte(s.String())); ok && !reflect.DeepEqual(again, s) {
			t.Errorf("%+v comes back as %+v", s, again)
		}
	})
}
