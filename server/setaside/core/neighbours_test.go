package core

import (
	"testing"
	"time"
)

func TestPassing(t *testing.T) {
	var n Neighbours
	for _, step := range []struct{ minute, bytes, want int64 }{
		{0, 100, 0}, {1, 110, 10}, {2, 100, 0}, {3, 500, 30}, {4, 120, 20}, {62, 120, 20}, {63, 125, 5}, {64, 50, 0},
	} {
		if got := n.Passing(time.Unix(60*step.minute, 0), step.bytes, 10); got != step.want {
			t.Errorf("%+v: got %d", step, got)
		}
	}
}
