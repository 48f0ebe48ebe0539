package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/testenv/history"
)

func against(own, theirs costs) heat { return heat{ours: {costs: &own}, stock: {costs: &theirs}} }

func failing(kind check) result {
	return result{costs: &costs{}, failures: []failure{{kind, errors.New("found")}}}
}

func TestOnlyClearDifferencesAreWorse(t *testing.T) {
	c := named(t, "async,tls,rdb,healthy,crash,repeating")
	for _, row := range []struct {
		measure               string
		theirs, chance, clear costs
	}{
		{"lost writes", costs{}, costs{lostWrites: 50}, costs{lostWrites: 51}},
		{"lost writes", costs{lostWrites: 400}, costs{lostWrites: 850}, costs{lostWrites: 851}},
		{"lost keys", costs{}, costs{}, costs{lostKeys: 1}},
		{"doublings", costs{}, costs{doublings: 2, doubledWrites: 500}, costs{doublings: 3, doubledWrites: 3}},
		{"exits", costs{}, costs{}, costs{exits: 1}},
		{"full syncs", costs{fullSyncs: 1}, costs{fullSyncs: 4}, costs{fullSyncs: 5}},
		{"outage", costs{outage: 5 * time.Second}, costs{outage: 20 * time.Second}, costs{outage: patience}},
	} {
		bad := against(row.clear, row.theirs)
		found := judge(c, []heat{bad, bad})
		if len(found) != 1 || !strings.HasPrefix(found[0].String(), "worse: than stock in "+row.measure) {
			t.Errorf("%s: a clear difference gives %v", row.measure, found)
		}
		for name, heats := range map[string][]heat{
			"within chance":        {against(row.chance, row.theirs)},
			"better":               {against(row.theirs, row.clear)},
			"ours is good once":    {bad, against(row.theirs, row.theirs), bad},
			"stock is as bad once": {bad, against(row.clear, row.clear), bad},
		} {
			if found := judge(c, heats); found != nil {
				t.Errorf("%s, %s: %v", row.measure, name, found)
			}
		}
	}
}

func TestMarginOfLossFollowsTheEvent(t *testing.T) {
	for values, margin := range map[string]int{
		"rdb,partition": 300, "rdb,restart-all": 1000, "aof-always,restart-all": 50,
	} {
		c := named(t, "async,tls,healthy,polite,"+values)
		isWorse := func(lost int) bool { return judge(c, []heat{against(costs{lostWrites: lost}, costs{})}) != nil }
		if isWorse(margin) || !isWorse(margin+1) {
			t.Errorf("%s: the margin is not %d", values, margin)
		}
	}
}

func TestEachReferenceCounts(t *testing.T) {
	c := named(t, "async,tls,rdb,healthy,crash,repeating")
	clean, exits, undone := result{costs: &costs{}}, result{costs: &costs{exits: 1}}, failing(checkEdit)
	for _, row := range []struct {
		heat heat
		want string
	}{
		{heat{ours: exits, stock: exits, lastRelease: clean}, "[worse: than release in exits: [1] against [0]]"},
		{heat{ours: undone, stock: clean, lastRelease: undone}, "[worse: than stock in edit: found]"},
		{heat{ours: undone, stock: undone, lastRelease: clean}, "[worse: than release in edit: found]"},
		{heat{ours: undone, stock: undone, lastRelease: {}}, "[edit: found]"},
		{heat{ours: {failures: failing(checkRecovery).failures}, stock: clean}, "[worse: than stock in recovery: found]"},
		{heat{ours: failing(checkLoss), stock: clean}, "[loss: found]"},
		{heat{ours: clean, stock: failing(checkLoss)}, "[]"},
	} {
		if got := fmt.Sprint(judge(c, []heat{row.heat})); got != row.want {
			t.Errorf("got %s, want %s", got, row.want)
		}
	}
}

func TestReportOfComparison(t *testing.T) {
	c := named(t, "async,tls,rdb,healthy,crash,repeating")
	known, err := readExcuses("worse | crash | in exits | subject", "worse | crash | than stock in outage | reason")
	if err != nil {
		t.Fatal(err)
	}
	slow := costs{outage: time.Minute}
	for want, h := range map[string]heat{
		"intended: reason":                      against(slow, costs{}),
		"1 passed":                              against(slow, costs{}),
		"1 failed as known":                     against(costs{exits: 1, outage: time.Minute}, costs{}),
		"repeat: make comparison":               {ours: {costs: &slow}, lastRelease: {costs: &costs{}}},
		"!!! SKIPPED the comparison with stock": {ours: {costs: &slow}, stock: {}},
	} {
		var out strings.Builder
		r := report{options: options{compare: true}, out: &out, known: known, planned: 1}
		r.add(result{crossing: c, heats: []heat{h}, failures: judge(c, []heat{h})})
		if err := r.finish(); (err != nil) != strings.HasPrefix(want, "repeat") || !strings.Contains(out.String(), want) {
			t.Errorf("want %q, got %v\n%s", want, err, &out)
		}
	}
	if _, err := readExcuses("", "service | crash | words | reason"); err == nil {
		t.Error("a broken promise can be listed as intended")
	}
}

func TestDoublesAreCounted(t *testing.T) {
	var attempts []attempt
	for connection := range 3 {
		for order := range 2 {
			write := history.Write{Number: int64(len(attempts))}
			attempts = append(attempts, attempt{Write: write, order: order, connection: connection})
		}
	}
	for _, row := range []struct {
		final               []int64
		writes, connections int
	}{
		{[]int64{4, 5}, 0, 0},
		{[]int64{0, 1, 4, 5}, 2, 1},
		{[]int64{0, 1, 2, 3, 4, 5}, 4, 2},
	} {
		writes, connections := countDoubles(executed(attempts, row.final))
		if writes != row.writes || connections != row.connections {
			t.Errorf("%+v: got %d writes on %d connections", row, writes, connections)
		}
	}
}

func TestRefusalsDoNotEndAnOutage(t *testing.T) {
	writes := []history.Write{
		{Span: history.Span{Return: 29}},
		{Span: history.Span{Return: 20}},
		{Span: history.Span{Return: 25, Outcome: history.Refused}},
		{Span: history.Span{Return: 22}},
	}
	if got := longestOutage(writes); got != 7 {
		t.Errorf("the outage is %d, want 7", got)
	}
}

func TestComparisonMeetsStockInEveryValue(t *testing.T) {
	wanted := slices.Concat(compared, []string{
		"pause,multiplexing", "late-replica,repeating", "tight-disk,no-files", "async,edited-restart",
	})
	for seed := range uint64(3) {
		planned, err := planComparison(allCrossings(), seed)
		if err != nil || len(planned) > 55 {
			t.Fatalf("seed %d: %d trials: %v", seed, len(planned), err)
		}
		for _, values := range wanted {
			onStock := func(c crossing) bool { return !c.mode.isStrict() && c.hasAll(strings.Split(values, ",")) }
			if has := slices.ContainsFunc(planned, onStock); has != (values != "loops") {
				t.Errorf("seed %d: a trial on stock has %s: %t", seed, values, has)
			}
		}
	}
}
