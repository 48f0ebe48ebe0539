package core

import (
	"slices"
	"testing"
)

func TestShrink(t *testing.T) {
	first := Log{Base: 10, Writes: 2, Increments: 1}
	next := Log{Base: 10, Writes: 2, Increments: 1, Joinable: true}
	long := Log{Base: 10, Writes: 10, Increments: 1, Joinable: true}
	busy := Log{Base: 1, Writes: 50, Increments: 1, Joinable: true}
	restored := Log{Base: 10, Writes: 2, Increments: 1, Joinable: true, Restored: true}
	for name, c := range map[string]struct {
		logs   []Log
		budget int64
		want   Plan
	}{
		"all fit":                   {[]Log{first, next}, 24, Plan{}},
		"the shortest are joined":   {[]Log{long, next, next}, 43, Plan{Join: []int{2}}},
		"one base is enough":        {[]Log{first, next, next, next}, 18, Plan{Join: []int{1, 2, 3}}},
		"as many writes as data":    {[]Log{long, long, long}, 50, Plan{Join: []int{1}}},
		"a join would cost history": {[]Log{long, long, long}, 40, Plan{Drop: []int{0}}},
		"a small first base":        {[]Log{{Base: 1, Writes: 2, Increments: 1}, next}, 5, Plan{Join: []int{1}}},
		"bases are not enough":      {[]Log{first, next, next}, 15, Plan{[]int{0}, []int{2}}},
		"a break needs its base":    {[]Log{first, first}, 23, Plan{Drop: []int{0}}},
		"small bases stay":          {[]Log{busy, busy, busy}, 151, Plan{Drop: []int{0}}},
		"up to a restore":           {[]Log{first, restored}, 14, Plan{Join: []int{1}}},
		"a restore's log goes last": {[]Log{restored, first, next}, 14, Plan{Drop: []int{1, 2}}},
		"no room":                   {[]Log{restored, first}, -1, Plan{Drop: []int{1, 0}}},
	} {
		if got := Shrink(c.logs, c.budget); !slices.Equal(got.Drop, c.want.Drop) || !slices.Equal(got.Join, c.want.Join) {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

// TestSteadyWritesKeepAHistory compares the history under a full budget with one in which every log keeps its base.
func TestSteadyWritesKeepAHistory(t *testing.T) {
	const writes, rounds = 100, 300
	for _, base := range []int64{1, 10, 50, 100, 300, 1000} {
		for _, unjoined := range []int{1, 2, 3, 5, 10, 30} {
			var logs []Log
			least, sum := rounds, 0
			for round := range unjoined + rounds {
				logs = afterRewrite(logs, base, writes, int64(unjoined)*(base+writes)+writes)
				kept := increments(logs)
				if round >= unjoined {
					least = min(least, kept)
					sum += kept
				}
			}
			if least < unjoined || sum < unjoined*rounds {
				t.Errorf("base %d: at least %d increments, and %d on average, against %d", base, least, sum/rounds, unjoined)
			}
		}
	}
}

// TestAdvisedDiskHoldsEveryHour runs ten hours of steady writes on the disk that the guide asks for. Sizes are in
// multiples of the data, and each rewrite follows that much of writes.
func TestAdvisedDiskHoldsEveryHour(t *testing.T) {
	for hourly := 1; hourly <= 60; hourly++ {
		var logs []Log
		for round := range 10 * hourly {
			for len(logs) > 0 && increments(logs[1:]) >= hourly {
				logs = logs[1:]
			}
			logs = afterRewrite(logs, 1, 1, int64(9+3*hourly)/2)
			if kept := increments(logs); kept < min(round+1, hourly) {
				t.Fatalf("of %d increments in an hour, %d are left", hourly, kept)
			}
		}
	}
}

func afterRewrite(logs []Log, base, writes, budget int64) []Log {
	logs = append(logs, Log{Base: base, Writes: writes, Increments: 1, Joinable: true})
	p := Shrink(logs, budget)
	for _, i := range slices.Backward(p.Join) {
		logs[i-1].Writes += logs[i].Writes
		logs[i-1].Increments += logs[i].Increments
		logs = slices.Delete(logs, i, i+1)
	}
	return logs[len(p.Drop):]
}

func increments(logs []Log) (n int) {
	for _, l := range logs {
		n += l.Increments
	}
	return n
}
