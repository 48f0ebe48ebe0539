package main

import (
	"strings"
	"testing"
	"time"

	"valkey/testenv/traffic"
)

func TestSummaryAddsUpTheCellsOfAFault(t *testing.T) {
	cells, err := choose("killed/primary,replica,application/3s")
	if err != nil {
		t.Fatal(err)
	}
	both := func(fronted, aware traffic.Outcome) result {
		return result{Clients: append(seen(workers, fronted).Clients, seen(sentinelAware, aware).Clients...)}
	}
	quick, slow := traffic.Outcome{Pause: 200 * time.Millisecond}, traffic.Outcome{Pause: 6 * time.Second}
	harmed := traffic.Outcome{Pause: time.Second, Errors: []string{"EOF"}, Lost: 2, Doubled: 3}
	got := string(summarize([]verdict{
		{cell: cells[0], results: map[string][]result{
			ours: {duringStall(both(slow, slow)), both(quick, quick)}, stock: {both(harmed, harmed)},
		}},
		{cell: cells[1], results: map[string][]result{
			ours:  {both(traffic.Outcome{}, traffic.Outcome{Doubled: 1})},
			stock: {both(harmed, slow)}, lastRelease: {both(slow, slow)},
			direct: {both(traffic.Outcome{Doubled: 1}, slow)}, quickStock: {both(quick, slow)},
		}},
		{cell: cells[2], results: map[string][]result{ours: {both(harmed, quick)}}},
	}))
	tables := strings.Split(got, "\n\n")
	for i, want := range []string{
		"|\n| killed | 0.2 s | 0.0 s, 1 doubled | 0.2 s | 1.0 s, 2 failed, 4 jobs lost, 6 doubled |",
		"|\n| killed | 1.0 s, 1 failed, 2 jobs lost, 3 doubled | – |",
		"|---|",
	} {
		if !strings.HasSuffix(tables[i], want) {
			t.Errorf("table %d is\n%s\nwant it to end with\n%s", i, tables[i], want)
		}
	}
}

func TestSummaryCountsLostWritesApart(t *testing.T) {
	got := suffered([]traffic.Outcome{
		{Client: gateway, Lost: 100}, {Client: expiries, Lost: 20}, {Client: "go-redis-other-channel-2", Lost: 3},
		{Client: workers, Lost: 4}, {Client: "redis-py-workers-1", Lost: 2}, {Client: timedCounter, Lost: 1},
	})
	if want := "0.0 s, 1 write lost, 6 jobs lost, 123 messages lost"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAlikeSubjectsAreShownAndNotJudged(t *testing.T) {
	cells, err := choose("killed/primary,all/3s")
	if err != nil {
		t.Fatal(err)
	}
	fine := replay([]result{seen(workers, traffic.Outcome{})})
	harmed := replay([]result{seen(workers, traffic.Outcome{Lost: 5})})
	e := examiner{judge: shippedJudge, own: fine, alike: map[string]source{direct: harmed}}
	for i, want := range []int{1, 0} {
		if v := e.examine(t.Context(), cells[i]); v.fails() || len(v.results[direct]) != want {
			t.Errorf("%v: %s, with %d trials of %s", cells[i], v.word(), len(v.results[direct]), direct)
		}
	}
}

func TestALongerPauseOfSubscribersStandsApart(t *testing.T) {
	for pause, want := range map[time.Duration]string{
		3 * time.Second: "3.0 s",
		time.Minute:     "2.0 s (subscribers 60.0 s)",
	} {
		got := suffered([]traffic.Outcome{{Client: workers, Pause: 2 * time.Second}, {Client: gateway, Pause: pause}})
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
