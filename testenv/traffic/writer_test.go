package traffic

import (
	"testing"
	"time"
)

func TestWriterFindsGapsAndLosses(t *testing.T) {
	at := time.Now()
	w := &Writer{}
	for i, ms := range []int{0, 900, 1000, 1700, 1750} {
		w.record(Write{N: i, At: at.Add(time.Duration(ms) * time.Millisecond)}, nil)
	}
	if got := w.Gap(at.Add(950 * time.Millisecond)); got != 700*time.Millisecond {
		t.Errorf("the longest gap is %v", got)
	}
	if lost, err := w.Lost(func(string) (string, error) { return "0,12,3,4,", nil }); lost != 2 || err != nil {
		t.Errorf("%d are lost: %v", lost, err)
	}
}
