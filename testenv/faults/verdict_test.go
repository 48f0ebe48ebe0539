package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/testenv/traffic"
)

var shippedJudge = judge{recoveryTime: 1500 * time.Millisecond, wait: 20 * time.Second}

func seen(client string, o traffic.Outcome) result {
	o.Client = client
	return result{Clients: []traffic.Outcome{o}}
}

func duringStall(r result) result {
	r.Stall = time.Second
	return r
}

// replay gives the results in turn, and then the last one again.
func replay(results []result) source {
	return func(_ context.Context, _ cell, round int) (result, error) {
		return results[min(round, len(results))-1], nil
	}
}

// brief has the verdict's word, the trials of ours and of stock, and the names of its findings.
func brief(v verdict) string {
	words := []string{v.word(), fmt.Sprint(len(v.results[ours]), "+", len(v.results[stock]))}
	for _, f := range v.found {
		words = append(words, f.name())
	}
	if len(v.unjudged) > 0 {
		words = append(words, "unjudged")
	}
	return strings.Join(words, " ")
}

func TestVerdicts(t *testing.T) {
	const crash, blip = "killed/primary/3s", "cut/application/3s"
	const scarce, listedCrash = "no-memory/primary/3s", "sometimes no-memory fleet/collector-crash<=1"
	type runs = []result
	var (
		eof       = []string{"EOF"}
		fine      = seen(workers, traffic.Outcome{Pause: 1500 * time.Millisecond})
		slow      = seen(workers, traffic.Outcome{Pause: 1501 * time.Millisecond})
		verySlow  = seen(workers, traffic.Outcome{Pause: 5 * time.Second})
		closed    = seen(workers, traffic.Outcome{Errors: eof})
		lossy     = seen(workers, traffic.Outcome{Lost: 1})
		twice     = seen(workers, traffic.Outcome{Doubled: 1})
		cutOff    = seen(workers, traffic.Outcome{Lost: 1, Errors: eof})
		rewound   = seen(patientCounter, traffic.Outcome{Lost: 1, Errors: eof})
		aware     = seen(sentinelAware, traffic.Outcome{Doubled: 1, Errors: eof, Pause: time.Minute})
		awareLoss = seen(sentinelAware, traffic.Outcome{Lost: 1, Errors: eof})
		exhausted = result{Traces: []string{"server: fatal error: runtime: out of memory"}}
		chained   = result{Failovers: 2, Traces: slices.Repeat(exhausted.Traces, 2)}
		hidden    = result{Traces: []string{exhausted.Traces[0], "server: panic: x"}}
		collected = result{Traces: []string{"server: fatal error: SIGSEGV" + collectorNote}}
		relapsed  = result{Traces: []string{collected.Traces[0], collected.Traces[0]}}
		flooded   = seen(workers, traffic.Outcome{Errors: []string{"EOF", "EOF"}})
		ruined    = result{NotWhole: "why", Outage: "who", Traces: []string{"panic: x"}, Exits: []string{"killed"}}
	)
	for _, tt := range []struct {
		name, cell, known string
		own, stock        runs
		want              string
	}{
		{"the promised pause", crash, "", runs{fine}, runs{fine}, "ok 1+1"},
		{"a longer pause", crash, "", runs{slow, fine}, runs{verySlow}, "FAIL 1+1 workers/pause"},
		{"an error", crash, "", runs{closed, fine}, nil, "FAIL 1+0 workers/errors"},
		{"a pause in a stall", crash, "", runs{duringStall(slow), fine}, nil, "ok 2+0"},
		{"pauses in stalls", crash, "", runs{duringStall(slow)}, nil, "ok 3+0 unjudged"},
		{"errors in stalls", crash, "", runs{duringStall(closed)}, nil, "FAIL 3+0 workers/errors"},
		{"a loss in a stall", crash, "", runs{duringStall(lossy), fine}, nil, "FAIL 1+0 workers/lost"},
		{"a double in a stall", crash, "", runs{duringStall(twice), fine}, nil, "FAIL 1+0 workers/doubled"},
		{"a client of the sentinels", crash, "", runs{aware}, nil, "ok 1+0"},
		{"its loss", crash, "", runs{awareLoss}, nil, "FAIL 1+0 sentinel/lost"},
		{"the fleet", blip, "", runs{ruined}, nil, "FAIL 1+0 fleet/not-whole fleet/outage fleet/trace fleet/exit"},
		{"one failover", crash, "", runs{{Failovers: 1}}, nil, "ok 1+0"},
		{"two", crash, "", runs{{Failovers: 2}}, nil, "FAIL 1+0 fleet/chain"},
		{"refused memory", "no-memory/primary/3s", "", runs{exhausted}, nil, "ok 1+0"},
		{"two servers end", "no-memory/all/3s", "", runs{chained}, nil, "ok 1+0"},
		{"one ends", "no-memory/all/3s", "", runs{{Failovers: 2, Traces: exhausted.Traces}}, nil, "FAIL 1+0 fleet/chain"},
		{"exhausted memory", crash, "", runs{exhausted}, nil, "FAIL 1+0 fleet/trace"},

		{"a silent loss", blip, "", runs{lossy}, runs{lossy}, "FAIL 1+1 workers/lost"},
		{"a silent double", blip, "", runs{twice}, runs{twice}, "FAIL 1+1 workers/doubled"},
		{"a lost write", blip, "", runs{rewound}, runs{rewound}, "FAIL 1+1 patient/lost"},
		{"as bad as stock", blip, "", runs{cutOff}, runs{closed}, "ok 1+1"},
		{"worse than stock", blip, "", runs{cutOff, fine}, runs{fine}, "FAIL 1+3 workers/lost workers/errors"},
		{"slower than stock", blip, "", runs{verySlow}, runs{fine}, "FAIL 1+3 workers/pause"},
		{"stock was lucky", blip, "", runs{verySlow}, runs{fine, verySlow}, "ok 1+2"},
		{"stock has no front port", "killed/application/3s", "", runs{closed}, runs{fine}, "ok 1+0"},

		{"listed", crash, "always killed */errors<=1", runs{closed}, nil, "known 1+0 workers/errors"},
		{"listed elsewhere", crash, "always cut */errors<=1", runs{closed}, nil, "FAIL 1+0 workers/errors"},
		{"more than listed", crash, "always killed */errors<=1", runs{cutOff}, nil, "FAIL 1+0 workers/lost workers/errors"},
		{"listed and fixed", crash, "always killed */errors<=1", runs{fine}, nil, "FAIL 3+0"},
		{"half fixed", crash, "always killed */errors<=1 */lost<=1", runs{closed}, nil, "FAIL 3+0 workers/errors"},
		{"listed and lucky", crash, "always killed */errors<=1", runs{fine, closed}, nil, "known 2+0 workers/errors"},
		{"a listed race", crash, "sometimes killed */errors<=1", runs{fine}, nil, "ok 1+0"},
		{"listed, without stock", blip, "stock cut */errors<=1", runs{closed}, nil, "ok 1+0"},
		{"level with stock", blip, "stock cut */errors<=1", runs{fine}, runs{fine}, "FAIL 3+1"},

		{"a pause at its bound", crash, "always killed */pause<=5s", runs{verySlow}, nil, "known 1+0 workers/pause"},
		{"a pause beyond it", crash, "always killed */pause<=4.9s", runs{verySlow}, nil, "FAIL 1+0 workers/pause"},
		{"errors beyond it", crash, "sometimes killed */errors<=1", runs{flooded}, nil, "FAIL 1+0 workers/errors"},
		{"beyond it beside stock", blip, "stock cut */errors<=1", runs{flooded}, runs{fine}, "FAIL 1+3 workers/errors"},
		{
			"beyond it in a later round", crash, "always killed */errors<=1 */lost<=1", runs{closed, flooded}, nil,
			"FAIL 2+0 workers/errors",
		},
		{"the collector's crash", scarce, listedCrash, runs{collected}, nil, "known 1+0 fleet/collector-crash"},
		{"two of them", scarce, listedCrash, runs{relapsed}, nil, "FAIL 1+0 fleet/collector-crash"},
		{"a panic without memory", scarce, listedCrash, runs{hidden}, nil, "FAIL 1+0 fleet/trace"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			cells, err1 := choose(tt.cell)
			known, err2 := parseKnown("cause:\n" + tt.known)
			if err := errors.Join(err1, err2); err != nil {
				t.Fatal(err)
			}
			e := examiner{judge: shippedJudge, known: known, own: replay(tt.own)}
			if tt.stock != nil {
				e.references = map[string]source{stock: replay(tt.stock)}
			}
			if got := brief(e.examine(t.Context(), cells[0])); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestUntriedCellFails(t *testing.T) {
	broken := func(context.Context, cell, int) (result, error) { return result{}, errors.New("no start") }
	for _, e := range []examiner{
		{own: broken},
		{own: replay([]result{{}}), references: map[string]source{lastRelease: broken}},
	} {
		if conclude(t.Output(), options{}, []verdict{e.examine(t.Context(), table()[0])}) == nil {
			t.Error("the run passes")
		}
	}
}
