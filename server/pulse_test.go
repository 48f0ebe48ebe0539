package server

import (
	"testing"
	"time"
)

func TestStarvationNeedsSeveralMissedPulsesWithoutWork(t *testing.T) {
	const ms = time.Millisecond
	for name, tt := range map[string]struct {
		took      []time.Duration
		ran, want time.Duration
	}{
		"starved":               {[]time.Duration{50 * ms, 200 * ms, 200 * ms, 300 * ms}, 4 * ms, 700 * ms},
		"one long stall":        {[]time.Duration{50 * ms, 50 * ms, 5000 * ms}, 0, 0},
		"throttled by a cgroup": {[]time.Duration{100 * ms, 140 * ms, 100 * ms, 100 * ms}, 5 * ms, 0},
		"busy":                  {[]time.Duration{300 * ms, 300 * ms, 300 * ms}, 150 * ms, 0},
		"recovered":             {[]time.Duration{200 * ms, 200 * ms, 200 * ms, 50 * ms}, 0, 0},
	} {
		var s starvation
		var got time.Duration
		for _, took := range tt.took {
			got = s.add(took, tt.ran)
		}
		if got != tt.want {
			t.Errorf("%s: starved for %v, want %v", name, got, tt.want)
		}
	}
}
