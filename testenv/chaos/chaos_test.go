package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/chaos/history"
)

func TestOnlyAPromiseMakesARefusal(t *testing.T) {
	for err, want := range map[error]history.Outcome{
		nil:                                       history.Acknowledged,
		errors.New("NOSYNCREPLICAS no set"):       history.Refused,
		fmt.Errorf("%w: %w", errNotSent, io.EOF):  history.Refused,
		errors.New("UNCOMMITTED role lost"):       history.Unknown,
		errors.New("within EXEC: READONLY"):       history.Unknown,
		errors.New("ERR something that is wrong"): history.Unknown,
		io.EOF:                 history.Unknown,
		os.ErrDeadlineExceeded: history.Unknown,
	} {
		if got := outcome(err); got != want {
			t.Errorf("%v: outcome %d, want %d", err, got, want)
		}
	}
}

func TestBothClientsRepliesFlattenAlike(t *testing.T) {
	raw := []any{[]any{testenv.Null("$-1"), "7"}, testenv.Simple("OK"), int64(2)}
	library := []any{[]any{nil, "7"}, "OK", int64(2)}
	for _, reply := range []any{raw, library} {
		if got := flatten(reply); !slices.Equal(got, []string{"", "7", "2"}) {
			t.Errorf("%v gives %q", reply, got)
		}
	}
	if got := flatten(testenv.Null("$-1")); got != nil {
		t.Errorf("a null gives %q", got)
	}
}

func TestEveryFindingFailsTheRun(t *testing.T) {
	if err := new(result).failure(); err != nil {
		t.Errorf("without findings: %v", err)
	}
	for _, r := range []result{
		{findings: history.Findings{Lost: make([]history.Write, 1)}},
		{findings: history.Findings{Stale: make([]history.Lookup, 1)}},
		{findings: history.Findings{Undone: make([]history.Lookup, 1)}},
		{findings: history.Findings{Phantoms: []int64{1}}},
		{verdict: history.Verdict{Illegal: []string{"k"}}},
		{verdict: history.Verdict{Undecided: []string{"k"}}},
		{trouble: errors.New("stall")},
	} {
		if r.failure() == nil {
			t.Errorf("this passes:%s", table(&r))
		}
	}
}

func TestOnlyAcknowledgedWritesEndAnOutage(t *testing.T) {
	at := func(back time.Duration, verb history.Verb, o history.Outcome) history.Operation {
		return history.Operation{Span: history.Span{Return: back, Outcome: o}, Action: history.Action{Verb: verb}}
	}
	operations := []history.Operation{at(2, history.Set, history.Acknowledged), at(4, history.Get, history.Acknowledged),
		at(5, history.Set, history.Unknown), at(8, history.Set, history.Acknowledged)}
	for until, want := range map[time.Duration]time.Duration{9: 6, 20: 12} {
		var r result
		if r.tally(operations, history.Journal{}, 1, until); r.outage != want {
			t.Errorf("until %d: outage %d, want %d", until, r.outage, want)
		}
	}
}

func TestEveryFaultIsDocumented(t *testing.T) {
	page, err := os.ReadFile("../../docs/chaos.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range (&sentinelFleet{trial: &trial{}}).faults() {
		if !strings.Contains(string(page), "`"+f.name+"`") {
			t.Errorf("docs/chaos.md lacks %s", f.name)
		}
	}
}
