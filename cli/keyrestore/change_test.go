package keyrestore

import (
	"slices"
	"testing"
)

func TestRunsKeepToTheirLimitAndSlot(t *testing.T) {
	weighing := func(key string, weight int64) keyChange {
		return keyChange{key: []byte(key), old: keyValue{memory: weight - keyOverheadBytes - int64(len(key))}}
	}
	changes := []keyChange{
		weighing("{a}1", 500), weighing("{a}2", 500), weighing("{a}3", 100), weighing("{b}1", 100),
		weighing("{b}2", 1001), weighing("{b}3", 500), weighing("{b}4", 501),
	}
	for bySlot, want := range map[bool][]int{false: {2, 2, 1, 1, 1}, true: {2, 1, 1, 1, 1, 1}} {
		var got []int
		for run := range runs(changes, 1000, bySlot) {
			got = append(got, len(run))
		}
		if !slices.Equal(got, want) {
			t.Errorf("by slot %v: the runs have %v keys, not %v", bySlot, got, want)
		}
	}
}

func TestLargeValueNeedsRoomBesideTheOldOne(t *testing.T) {
	for memory, want := range map[int64]growth{100: {}, scriptBytes: {peak: scriptBytes}} {
		var got growth
		got.add([]keyChange{{old: keyValue{memory: memory}, wanted: keyValue{memory: memory}}})
		if got != want {
			t.Errorf("replacing %d bytes needs %+v, not %+v", memory, got, want)
		}
	}
}
