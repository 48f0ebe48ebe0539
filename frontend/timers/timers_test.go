package timers_test

import (
	"testing"
	"time"

	"valkey/frontend/timers"
)

const ms = time.Millisecond

func TestTimeouts(t *testing.T) {
	type timeouts struct{ crash, detection, link, silence, wait int64 }
	for s, want := range map[timers.Settings]timeouts{
		{DownAfter: 30000 * ms}:                                               {0, 30000, 20000, 30000, 0},
		{DownAfter: 500 * ms, CrashAfter: 200 * ms}:                           {200, 200, 333, 500, 0},
		{DownAfter: 5000 * ms, RecoverWithin: 1500 * ms}:                      {150, 150, 500, 750, 20000},
		{DownAfter: 5000 * ms, RecoverWithin: 500 * ms}:                       {100, 100, 250, 250, 10000},
		{DownAfter: 600 * ms, CrashAfter: 50 * ms, RecoverWithin: 1500 * ms}:  {50, 50, 400, 600, 15600},
		{DownAfter: 900 * ms, CrashAfter: 800 * ms, RecoverWithin: 1500 * ms}: {150, 150, 500, 750, 15900},
	} {
		got := timeouts{
			s.Crash().Milliseconds(), s.Detection().Milliseconds(), timers.Link(s.Silence()).Milliseconds(),
			s.Silence().Milliseconds(), s.Wait().Milliseconds(),
		}
		if got != want {
			t.Errorf("%v gives %+v, want %+v", s, got, want)
		}
	}
}
