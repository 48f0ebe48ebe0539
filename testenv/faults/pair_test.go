package main

import (
	"testing"
	"time"

	"valkey/testenv/traffic"
)

func TestAPairIsComparedWithThreeCopiesOnly(t *testing.T) {
	var (
		fine  = seen(sentinelAware, traffic.Outcome{Pause: time.Second})
		slow  = seen(sentinelAware, traffic.Outcome{Pause: time.Minute})
		alone = result{Alone: []string{"server"}}
	)
	for _, tt := range []struct {
		cell              string
		own, three, stock result
		want              string
	}{
		{"killed/pair-primary/3s", slow, fine, slow, "FAIL 1+0 sentinel/pause"},
		{"killed/pair-tie-breaker/3s", slow, slow, fine, "ok 1+0"},
		{"killed/primary/3s", slow, fine, slow, "ok 1+1"},
		{"frozen/pair-primary/0.7s", alone, fine, fine, "FAIL 1+0 fleet/wrong-server"},
		{"cut-peer/pair-primary/3s", alone, fine, fine, "ok 1+0"},
	} {
		cells, err := choose(tt.cell)
		if err != nil {
			t.Fatal(err)
		}
		e := examiner{judge: shippedJudge, own: replay([]result{tt.own}), references: map[string]source{
			threeCopies: replay([]result{tt.three}), stock: replay([]result{tt.stock}),
		}}
		if got := brief(e.examine(t.Context(), cells[0])); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.cell, got, tt.want)
		}
	}
}

func TestOnlyASetOfOneCountsAsAlone(t *testing.T) {
	for members, want := range map[string]bool{"a:1": true, "a:1,b:2": false} {
		if log := "* Strict mode leads a new set members=" + members + " set=1.a.2\n"; ledAlone.MatchString(log) != want {
			t.Errorf("%q: want %t", log, want)
		}
	}
}
