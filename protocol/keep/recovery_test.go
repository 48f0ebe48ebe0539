package keep_test

import (
	"bytes"
	"math"
	"reflect"
	"testing"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
)

// termsText is an encoding of Terms that every later release must be able to read.
const termsText = `{"wait_ms":1,"sent":2,"recovery":{"ticket":[48,49,50,51,52,53,54,55,56,57,97,98,99,100,101,102],` +
	`"point":{"tenure":18446744073709551615,"offset":3},"receipts":4,"taken":5,"output":6,"wait_ms":7,"waiting":8,` +
	`"idle":true}}`

func TestTerms(t *testing.T) {
	terms := keep.Terms{WaitMs: 1, Sent: 2, Recovery: &keep.Recovery{
		Token: token, Point: keep.Point{PrimaryTerm: math.MaxUint64, Offset: 3}, Receipts: 4, Taken: 5, Output: 6,
		WaitMs: 7, Waiting: 8, Idle: true,
	}}
	want := resp.AppendCommand(nil, "KEEPSESSION", "1", "RESUME", termsText)
	if got := terms.Greeting(keep.Resume); string(got) != string(want) {
		t.Errorf("the greeting is %q", got)
	}
	if got, ok := keep.ParseTerms([]byte(termsText)); !ok || !reflect.DeepEqual(got, terms) {
		t.Errorf("they are read as %+v, %t", got, ok)
	}
	if got, ok := keep.ParseTerms([]byte(`{"wait_ms":1,"of_a_later_release":[]}`)); !ok || got != (keep.Terms{WaitMs: 1}) {
		t.Errorf("with an unknown field they are read as %+v, %t", got, ok)
	}
	for _, text := range []string{
		"", "NEW", "[]", `{"wait_ms":-1}`, `{"sent":-1}`, `{"recovery":{"ticket":[256]}}`, "{}{}",
	} {
		if _, ok := keep.ParseTerms([]byte(text)); ok {
			t.Errorf("%q passes", text)
		}
	}
}

func TestOutcome(t *testing.T) {
	for line, outcome := range map[string]keep.Outcome{
		"+OK 0 0\r\n":                           {},
		"+OK 18446744073709551615 67108864\r\n": {Ran: math.MaxUint64, StateBytes: keep.CarriedMax},
	} {
		if got, ok := keep.ParseOutcome(line); !ok || got != outcome || string(outcome.Append(nil)) != line {
			t.Errorf("%q is read as %+v, %t, and written as %q", line, got, ok, outcome.Append(nil))
		}
	}
	for _, line := range []string{
		"", keep.OK, "+OK 1\r\n", "+OK 1 2 3\r\n", "+OK -1 2\r\n", "+OK 1 67108865\r\n", "-ERR 1 2\r\n", "+OK 1 2",
		"+OK 1 2\r\n+OK\r\n",
	} {
		if got, ok := keep.ParseOutcome(line); ok {
			t.Errorf("%q is read as %+v", line, got)
		}
	}
}

// FuzzHandshake checks that any input accepted as Terms or as an Outcome survives a round trip.
func FuzzHandshake(f *testing.F) {
	f.Add(termsText)
	f.Add("+OK 1 2\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		if terms, ok := keep.ParseTerms([]byte(text)); ok {
			words := bytes.Split(terms.Greeting(keep.New), []byte("\r\n"))
			if again, ok := keep.ParseTerms(words[len(words)-2]); !ok || !reflect.DeepEqual(again, terms) {
				t.Errorf("%+v become %+v", terms, again)
			}
		}
		if outcome, ok := keep.ParseOutcome(text); ok && string(outcome.Append(nil)) != text {
			t.Errorf("it is read as %+v", outcome)
		}
	})
}
