package main

import (
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/history"
)

func named(t *testing.T, name string) crossing {
	t.Helper()
	found, err := selectCrossings(name)
	if err != nil || len(found) != 1 {
		t.Fatalf("%s selects %d crossings: %v", name, len(found), err)
	}
	return found[0]
}

func pairsOf(crossings []crossing) map[[2]string]bool {
	pairs := map[[2]string]bool{}
	for _, c := range crossings {
		for _, a := range c.values() {
			for _, b := range c.values() {
				pairs[[2]string{a, b}] = true
			}
		}
	}
	return pairs
}

func TestPlanCoversEveryPair(t *testing.T) {
	all := allCrossings()
	planned := plan(all, 1)
	if got, want := pairsOf(planned), pairsOf(all); !maps.Equal(got, want) {
		t.Errorf("the plan has %d of %d pairs", len(got), len(want))
	}
	if least := len(states) * len(events); len(planned) > least*3/2 {
		t.Errorf("the plan has %d trials, where about %d do", len(planned), least)
	}
	if !slices.Equal(planned, plan(all, 1)) || slices.Equal(planned, plan(all, 2)) {
		t.Error("the plan does not follow from the seed")
	}
}

func TestEveryValueIsDocumented(t *testing.T) {
	page, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	for pair := range pairsOf(allCrossings()) {
		if pair[0] == pair[1] && !strings.Contains(string(page), "`"+pair[0]+"`") {
			t.Errorf("the page does not name %s", pair[0])
		}
	}
	for _, b := range breakages {
		if !strings.Contains(string(page), "`"+b.name+"`") {
			t.Errorf("the page does not name the breakage %s", b.name)
		}
	}
	for _, s := range steps {
		if !strings.Contains(string(page), "`"+s.name+"`") {
			t.Errorf("the page does not name the step %s", s.name)
		}
	}
}

func TestKnownFailuresAreValidated(t *testing.T) {
	if _, err := readExcuses(knownText, intendedText); err != nil {
		t.Error(err)
	}
	for line, want := range map[string]string{
		"loss | crash | missing | subject":         "can be listed",
		"task | crash | | subject":                 "is not",
		"task | crush | words | subject":           `the value "crush"`,
		"task | async,slot-move | words | subject": "no trial can combine",
	} {
		if _, err := parseKnown(line); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", line, err, want)
		}
	}
}

func TestKnownFailureExcusesNothingElse(t *testing.T) {
	known, err := parseKnown("task | restore,machine-down | not healthy | subject")
	if err != nil {
		t.Fatal(err)
	}
	listed := named(t, "async,tls,rdb,machine-down,restore,polite")
	refusal := failure{checkTask, errors.New("the fleet is not healthy")}
	for name, c := range map[string]struct {
		crossing crossing
		failures []failure
		fails    bool
	}{
		"as listed":       {listed, []failure{refusal}, false},
		"another state":   {named(t, "async,tls,rdb,healthy,restore,polite"), []failure{refusal}, true},
		"another symptom": {listed, []failure{{checkTask, errors.New("timeout")}}, true},
		"also a loss":     {listed, []failure{refusal, {checkLoss, refusal.err}}, true},
	} {
		var out strings.Builder
		r := report{out: &out, known: known, planned: 1}
		r.add(result{crossing: c.crossing, failures: c.failures})
		repeats := strings.Contains(out.String(), "ONLY="+c.crossing.String())
		if err := r.finish(); (err != nil) != c.fails || repeats != c.fails {
			t.Errorf("%s: %v\n%s", name, err, &out)
		}
	}
}

func TestOnlyDoubtfulTrialsAreRepeated(t *testing.T) {
	stalled := failure{checkService, errors.New("no reply")}
	beside := func(kind check) []failure { return []failure{stalled, {kind, errors.New("found")}} }
	for name, c := range map[string]struct {
		first, second []failure
		interrupted   bool
		repeats       int
		fails         bool
	}{
		"passes":                 {},
		"passes the second time": {first: []failure{stalled}, repeats: 1},
		"fails twice":            {first: []failure{stalled}, second: []failure{stalled}, repeats: 1, fails: true},
		"is interrupted":         {first: []failure{stalled}, interrupted: true, repeats: 1, fails: true},
		"loses writes":           {first: beside(checkLoss), fails: true},
		"doubles writes":         {first: beside(checkDoubling), fails: true},
		"discards keys":          {first: beside(checkDiscard), fails: true},
		"diverges":               {first: beside(checkEquality), fails: true},
		"panics":                 {first: beside(checkPanic), fails: true},
	} {
		trial := named(t, "async,tls,rdb,healthy,crash,polite")
		results := make(chan result, 2)
		results <- result{crossing: trial, failures: c.first, folder: "first-folder"}
		results <- result{crossing: named(t, "strict,tls,rdb,healthy,crash,polite")}
		close(results)
		var out strings.Builder
		r, repeats := report{out: &out, planned: 2}, 0
		r.collect(results, func(first result) (result, bool) {
			repeats++
			if len(results) > 0 {
				t.Errorf("%s: the trial is repeated beside another", name)
			}
			return result{crossing: first.crossing, failures: c.second}, !c.interrupted
		})
		err := r.finish()
		flaky := strings.Contains(out.String(), "!!! FLAKY async,tls,rdb,healthy,crash,polite: service: no reply\n")
		namesLogs := strings.Contains(out.String(), "logs: first-folder")
		if repeats != c.repeats || (err != nil) != c.fails || flaky != (repeats > 0 && !c.fails) ||
			namesLogs != (c.first != nil) {
			t.Errorf("%s: %d repetitions, %v\n%s", name, repeats, err, &out)
		}
	}
}

func TestListOfCI(t *testing.T) {
	listed, err := options{trials: "ci.txt"}.choose()
	if err != nil {
		t.Fatal(err)
	}
	covered := pairsOf(listed)
	for pair := range pairsOf(allCrossings()) {
		// CI builds no earlier release, and has no time for the long operator event or to wait for writes that never resume.
		// Of the states and events that are specific to a strict cluster, it has time for only one. Of the mistakes,
		// it has time for two, and of the power cuts for one.
		exempt := slices.Contains([]string{
			"last-release", "operator", "breakage", "late-replica", "stall-twice", primaryPowerCut,
			movingIn, adoption, shardRemoval, "new-machine", "old-folders", "stale-successor",
			wrongTime, wrongFile, editedSwitch, abandonedTask, abandonedRunbook,
		}, pair[0])
		if pair[0] == pair[1] && !covered[pair] && !exempt {
			t.Errorf("no trial has %s", pair[0])
		}
	}
}

// TestCIRisksLastCopies checks the choices of CI's seed. A switch of persistence puts the last copy of a write at
// risk only if it reaches every server, and none of them keeps running.
func TestCIRisksLastCopies(t *testing.T) {
	listed, err := options{trials: "ci.txt"}.choose()
	if err != nil {
		t.Fatal(err)
	}
	want := switching{toggle: logOff, everywhere: true, together: true}
	for _, m := range []mode{async, strict} {
		if !slices.ContainsFunc(listed, func(c crossing) bool {
			o := newOperator(&trial{options: options{seed: 1}, crossing: c})
			return c.mode == m && c.event.name == liveSwitch && o.drawSwitching() == want
		}) {
			t.Errorf("no %s trial draws %+v", m, want)
		}
	}
}

func TestListsAreValidated(t *testing.T) {
	const valid = "async,tls,rdb,healthy,crash,polite\n"
	for text, want := range map[string]string{
		"# nothing\n":                            "no trial is listed",
		valid + "async,crash":                    "is no trial",
		"async,tls,rdb,healthy,slot-move,polite": "is no trial",
		valid + valid:                            "twice",
	} {
		if _, err := parseTrials(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

func TestJournalAudit(t *testing.T) {
	writes := []history.Write{
		{Number: 1, Span: history.Span{Call: 1}},
		{Number: 2, Span: history.Span{Call: 2}},
		{Number: 3, Span: history.Span{Call: 3, Outcome: history.Refused}},
		{Number: 4, Span: history.Span{Call: 4, Outcome: history.Unknown}},
	}
	for _, c := range []struct {
		final        []int64
		promisedFrom time.Duration
		fails        bool
	}{
		{[]int64{1, 2}, 0, false},
		{[]int64{2}, 0, true},
		{[]int64{2, 4}, 2, false},
		{[]int64{1}, 2, true},
		{[]int64{1, 2, 3}, 9, true},
	} {
		if err := auditJournal(writes, c.final, c.promisedFrom); (err != nil) != c.fails {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// TestErasure checks that a write counts as erased if it was acknowledged and was once complete in an AOF, but no copy
// of it is left.
func TestErasure(t *testing.T) {
	log := testenv.AppendCommand(nil, "SREM", journalKey, 3) // A removal is no copy of a write.
	var writes []history.Write
	for n, outcome := range []history.Outcome{
		history.Acknowledged, history.Acknowledged, history.Unknown, history.Acknowledged,
	} {
		writes = append(writes, history.Write{Number: int64(n), Span: history.Span{Outcome: outcome}})
		log = testenv.AppendCommand(log, "SADD", journalKey, n)
	}
	held, err := new(operator).writesIn(map[string][]byte{"torn.aof": log[:len(log)-1]})
	if got := erased(writes, held, map[int64]bool{0: true}); err != nil || len(got) != 1 || got[0].Number != 1 {
		t.Errorf("erased are %v: %v", got, err)
	}
}

func TestChangedContentsAreNoticed(t *testing.T) {
	var data oldData
	good := contents{sums: map[string]uint64{listKey: checksum(data.list()...)}}
	for n := range oldKeys {
		good.sums[oldKey(n)] = checksum(data.value(n))
	}
	if err := errors.Join(data.verify(good), good.compare(good)); err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(contents){
		"a missing key": func(c contents) { delete(c.sums, oldKey(7)) },
		"a wrong value": func(c contents) { c.sums[oldKey(7)] = checksum(data.value(8)) },
	} {
		bad := contents{sums: maps.Clone(good.sums)}
		change(bad)
		if data.verify(bad) == nil || bad.compare(good) == nil {
			t.Errorf("%s passes", name)
		}
	}
}
