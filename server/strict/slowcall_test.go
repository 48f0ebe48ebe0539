package strict

import (
	"slices"
	"testing"
	"time"
)

func TestSlowCallWatch(t *testing.T) {
	beats := func(n int, turn, call uint64) []Running {
		return slices.Repeat([]Running{{Number: turn, Request: call}}, n)
	}
	for name, tt := range map[string]struct {
		seen []Running
		want string
	}{
		"brief":                   {beats(7, 1, 7), ""},
		"long":                    {beats(8, 1, 7), "7"},
		"a hung disk after it":    {slices.Concat(beats(1, 1, 7), beats(50, 2, 0)), ""},
		"a pipeline":              {slices.Concat(beats(4, 1, 3), beats(4, 1, 5), beats(4, 1, 7)), "3+"},
		"just ended":              {slices.Concat(beats(50, 1, 7), beats(9, 2, 0)), "7"},
		"long ended":              {slices.Concat(beats(50, 1, 7), beats(10, 2, 0)), ""},
		"a shorter one behind it": {slices.Concat(beats(50, 1, 7), beats(8, 2, 9)), "7"},
	} {
		var w slowCallWatch
		got := ""
		for _, now := range tt.seen {
			got = w.look([]Running{{}, now}, 100*time.Millisecond).String()
		}
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
