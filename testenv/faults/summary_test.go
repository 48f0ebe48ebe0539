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
		}},
		{cell: cells[2], results: map[string][]result{ours: {both(harmed, quick)}}},
	}))
	tables := strings.Split(got, "\n\n")
	for i, want := range []string{
		"|\n| killed | 0.2 s | 0.2 s, 1 doubled | 1.0 s, 2 failed, 4 lost, 6 doubled |",
		"|\n| killed | 1.0 s, 1 failed, 2 lost, 3 doubled | 0.2 s | – |",
		"|---|",
	} {
		if !strings.HasSuffix(tables[i], want) {
			t.Errorf("table %d is\n%s\nwant it to end with\n%s", i, tables[i], want)
		}
	}
}
