package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/history"
	"valkey/testenv/traffic"
)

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
		{findings: history.Findings{Twice: make([]history.Write, 1)}},
		{findings: history.Findings{Stale: make([]history.Lookup, 1)}},
		{findings: history.Findings{Undone: make([]history.Lookup, 1)}},
		{findings: history.Findings{Phantoms: []int64{1}}},
		{verdict: history.Verdict{Illegal: []string{"k"}}},
		{verdict: history.Verdict{Undecided: []string{"k"}}},
		{slots: &slotAudit{findings: []string{"two owners"}}},
		{fronts: []frontOutcome{{Outcome: traffic.Outcome{Lost: 1}}}},
		{fronts: []frontOutcome{{Outcome: traffic.Outcome{Doubled: 1}}}},
		{fronts: []frontOutcome{{Outcome: traffic.Outcome{Errors: []string{"EOF"}}, onlyPause: true}}},
		{trouble: errors.New("stall")},
	} {
		if r.failure() == nil {
			t.Errorf("this passes:%s", table(&r))
		}
	}
}

func TestMisplacedSlotsAndKeysAreFound(t *testing.T) {
	const key = "k"
	number := slot.Of([]byte(key))
	for want, spoil := range map[string]func(primary, replica, other *holdings){
		"":                      func(_, _, _ *holdings) {},
		"served by [one three]": func(_, _, other *holdings) { other.serves.Add(number) },
		"served by []":          func(primary, _, _ *holdings) { primary.serves.Remove(number) },
		"another shard's":       func(_, _, other *holdings) { other.keys, other.counted = []string{key}, 1 },
		"1 keys, and lists 0":   func(_, _, other *holdings) { other.counted = 1 },
		"different keys":        func(_, replica, _ *holdings) { replica.keys, replica.counted = nil, 0 },
	} {
		all := []holdings{
			{name: "one", serves: *slot.SetOf(slot.Range{Last: slot.Count - 1}), keys: []string{key}, counted: 1},
			{name: "two", keys: []string{key}, counted: 1},
			{name: "three", shard: 1},
		}
		spoil(&all[0], &all[1], &all[2])
		if got := strings.Join(misplaced(all), "; "); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("found %q, want %q", got, want)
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
		r.tally(operations, history.Journal{}, 1, until)
		if r.outage.Length() != want {
			t.Errorf("until %d: outage %d, want %d", until, r.outage.Length(), want)
		}
	}
}

// allFaults returns the faults of a strict cluster, which include those of a single fleet, and of a pair.
func allFaults() []fault {
	single := &sentinelFleet{trial: &trial{}}
	return append((&shardedFleet{sentinelFleet: single}).faults(), (&pairFleet{sentinelFleet: single}).faults()...)
}

func TestEveryFaultIsDocumented(t *testing.T) {
	page, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range allFaults() {
		if !strings.Contains(string(page), "`"+f.name+"`") {
			t.Errorf("testenv/chaos/README.md lacks %s", f.name)
		}
	}
}

func TestListedFaultsExist(t *testing.T) {
	if _, err := choose(allFaults(), strings.Join(slices.Concat(keepReplies, onlyPauses, wiping), ",")); err != nil {
		t.Error(err)
	}
}

// lossyServer answers each INCRBY with the next of answers. For an empty answer it closes the connection.
func lossyServer(t *testing.T, answers ...string) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() { // ends with the listener
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			for request := make([]byte, 1024); ; {
				n, _ := conn.Read(request)
				answer := "-ERR unknown command\r\n"
				if strings.Contains(string(request[:n]), "INCRBY") {
					answer, answers = answers[0], answers[1:]
				}
				if n == 0 || answer == "" {
					break
				}
				fmt.Fprint(conn, answer)
			}
			_ = conn.Close()
		}
	}()
	return l.Addr().String()
}

func TestARepeatedWriteIsAnotherOperation(t *testing.T) {
	const refused, lost, done = "-READONLY no\r\n", "", ":1\r\n"
	for _, c := range []struct {
		answers []string
		want    []history.Outcome
	}{
		{[]string{refused, done}, []history.Outcome{history.Acknowledged}},
		{[]string{lost, refused, done}, []history.Outcome{history.Acknowledged, history.Unknown}},
		{[]string{refused, refused, refused}, []history.Outcome{history.Refused}},
		{[]string{lost, refused, refused}, []history.Outcome{history.Unknown}},
	} {
		library, addr := &libraryClient{}, lossyServer(t, c.answers...)
		library.client = redis.NewClient(&redis.Options{MaxRetries: 2, MaxRetryBackoff: -1, DisableIdentity: true,
			Protocol: 2, Dialer: func(context.Context, string, string) (net.Conn, error) {
				conn, err := net.Dial("tcp", addr)
				if err != nil {
					return nil, err
				}
				return &watchedConn{TCPConn: conn.(*net.TCPConn), client: library}, nil
			}})
		user := &client{session: library}
		// The error is recorded as the operation's outcome.
		_ = new(workload).operate(user, "n", history.Action{Verb: history.Add, Value: 1})
		user.Close()
		var got []history.Outcome
		for _, o := range user.operations {
			got = append(got, o.Outcome)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%q: outcomes %v, want %v", c.answers, got, c.want)
		}
	}
}
