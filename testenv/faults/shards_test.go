package main

import (
	"os"
	"strings"
	"testing"
	"time"

	"valkey/testenv/traffic"
)

func TestVerdictsWithShards(t *testing.T) {
	var (
		second  = traffic.Outcome{Pause: time.Second}
		tooLong = traffic.Outcome{Pause: 1501 * time.Millisecond}
		away    = traffic.Outcome{Pause: 3 * time.Second}
		failing = traffic.Outcome{Errors: []string{"EOF"}}
	)
	for _, tt := range []struct {
		cell, client string
		own          traffic.Outcome
		want         string
	}{
		{"frozen/shards-primary/3s", "go-redis-counter-1", second, "ok 1+1"},
		{"frozen/shards-primary/3s", "go-redis-pipeline", second, "ok 1+1"},
		{"frozen/shards-primary/3s", "go-redis-counter-2", second, "FAIL 1+1 go-redis-counter-2/pause"},
		{"frozen/shards-replica/3s", "redis-py-workers-3", second, "FAIL 1+1 redis-py-workers-3/pause"},
		{"cut/shards-primary/3s", "go-redis-counter-2", second, "ok 1+1"},
		{"frozen/moving-primary/3s", "go-redis-counter-2", second, "ok 1+1"},
		{"cut/shards-primaries/3s", "go-redis-pipeline", tooLong, "FAIL 1+1 go-redis-pipeline/pause"},
		{"killed/rebalancing-primary/3s", "redis-py-script-1", failing, "FAIL 1+0 redis-py-script-1/errors"},
		{"dropped-flow/moving-application/3s", "go-redis-pipeline", tooLong, "FAIL 1+1 go-redis-pipeline/pause"},
		{"cut/shards-application/3s", "go-redis-pipeline", away, "ok 1+1"},
		{"cut/shards-application/3s", "go-redis-pipeline", failing, "FAIL 1+1 go-redis-pipeline/errors"},
		{"killed/shards-application/3s", "go-redis-pipeline", traffic.Outcome{Doubled: 1}, "ok 1+0"},
		{"killed/shards-application/3s", "go-redis-pipeline", traffic.Outcome{Lost: 1}, "FAIL 1+0 go-redis-pipeline/lost"},
	} {
		cells, err := choose(tt.cell)
		if err != nil {
			t.Fatal(err)
		}
		own := replay([]result{seen(tt.client, tt.own)})
		flawless := replay([]result{seen(tt.client, traffic.Outcome{})})
		// Stock does as badly as ours, which must excuse nothing.
		e := examiner{judge: shippedJudge, own: own, references: map[string]source{stock: own, lastRelease: flawless}}
		if got := brief(e.examine(t.Context(), cells[0])); got != tt.want {
			t.Errorf("%s, %s: got %q, want %q", tt.cell, tt.client, got, tt.want)
		}
	}
}

func TestPageNamesEveryPlaceOfShards(t *testing.T) {
	page, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, at := range shardPlaces {
		if !strings.Contains(string(page), "| `"+string(at.place)+"` |") {
			t.Errorf("README.md does not explain %s", at.place)
		}
	}
}

func TestSummarySetsStocksLibrariesApart(t *testing.T) {
	cells, err := choose("cut/shards-primaries")
	if err != nil {
		t.Fatal(err)
	}
	got := string(summarize([]verdict{{cell: cells[0], results: map[string][]result{
		ours:  {seen("go-redis-pipeline", traffic.Outcome{Pause: time.Second})},
		stock: {seen("valkey-go-counter-1", traffic.Outcome{Pause: time.Minute, Doubled: 2})},
	}}}))
	if want := "| cut | 1.0 s | – | 60.0 s, 2 doubled | – |\n"; strings.Count(got, want) != 1 {
		t.Errorf("got\n%s\nwant the row %s", got, want)
	}
}
