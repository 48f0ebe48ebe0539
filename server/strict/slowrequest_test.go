package strict

import (
	"testing"
	"time"
)

func TestSlowRequestWatch(t *testing.T) {
	const long, short = 250 * time.Millisecond, 25 * time.Millisecond
	for name, tt := range map[string]struct {
		period   time.Duration
		requests []uint64
		want     string
	}{
		"a brief command":             {long, []uint64{7, 7}, ""},
		"a long command":              {long, []uint64{7, 7, 7}, "s@7"},
		"brief under a short lease":   {short, []uint64{7, 7, 7, 7, 7}, ""},
		"long under a short lease":    {short, []uint64{7, 7, 7, 7, 7, 7, 7, 7, 7, 7}, "s@7"},
		"a long command behind one":   {long, []uint64{3, 7, 7, 7}, "s@7"},
		"a long pipeline":             {long, []uint64{0, 3, 5, 7}, "s@3+"},
		"other work after the turn":   {long, []uint64{3, 0, 0, 0}, ""},
		"a pipeline of fast commands": {long, []uint64{0, 0, 0}, ""},
	} {
		var w slowRequestWatch
		for _, request := range tt.requests {
			w.look(Running{Session: "s", Number: 1, Request: request}, tt.period)
		}
		if got := w.slowRequest(true).String(); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
		if got := w.slowRequest(false).String(); tt.want != "" && got != "s" {
			t.Errorf("%s: an older replica gets %q", name, got)
		}
	}
}

func TestSilenceClearsASlowRequest(t *testing.T) {
	for _, lease := range []time.Duration{100 * time.Millisecond, time.Second} {
		// The sentinels take at least the lease, and at least 250 ms, to give up a silent primary.
		if lasts := slowRequestLasts(lease); lasts < lease/2 || lasts >= max(lease, 250*time.Millisecond) {
			t.Errorf("under a lease of %v, a beat counts for %v", lease, lasts)
		}
	}
}
