package clusternodes

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"valkey/internal/slot"
)

const sample = "a 10.0.0.1:1@2,host myself,master - 0 0 3 connected 0-5 7 [8->-b] [9-<-c]\n" +
	"b :0@0 slave,fail?,noaddr a 0 0 1 disconnected 9-2 x -1 16384 [16384->-a]\nshort line\n"

func TestParse(t *testing.T) {
	want := []Node{{
		ID: "a", Address: "10.0.0.1:1", BusPort: "2", Flags: []string{"myself", "master"}, Epoch: "3", Connected: true,
		Slots:     *slot.SetOf(slot.Range{Last: 5}, slot.Range{First: 7, Last: 7}),
		Migrating: map[int]string{8: "b"}, Importing: map[int]string{9: "c"},
	}, {
		ID: "b", Address: ":0", BusPort: "0", Flags: []string{"slave", "fail?", "noaddr"}, Primary: "a", Epoch: "1",
		Migrating: map[int]string{}, Importing: map[int]string{},
	}}
	if got := Parse(sample); !reflect.DeepEqual(got, want) || got[0].Suspected() || !got[1].Suspected() {
		t.Errorf("got %+v", got)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(sample)
	f.Add("b :0@0 slave,fail,noaddr a 0 0 1 down 9-99999\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, n := range Parse(text) {
			open := slices.AppendSeq(slices.Collect(maps.Keys(n.Migrating)), maps.Keys(n.Importing))
			if n.ID == "" || slices.ContainsFunc(open, func(i int) bool { return i < 0 || i >= slot.Count }) {
				t.Errorf("the node %q has the open slots %v", n.ID, open)
			}
		}
	})
}
